//! The TUI of retryscope. Use it through the `retryscope` crate.

pub mod tui;

use retryscope_core::{advise, challenge, lesson, model, search, sim, trace};
