//! The terminal program. It and `outside` rest on the core alone, and are built side by side.

pub mod tui;

use retryscope_core::{advise, challenge, lesson, model, search, sim, trace};
