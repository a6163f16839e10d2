//! The terminal UI. It depends only on the core and platform crates, so it builds in parallel with `outside`.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests simulate plain scenarios"))]

#[doc(hidden)]
pub mod internal;
pub mod tui;

use retryscope_core::{advise, challenge, lesson, model, search, sim, trace};
