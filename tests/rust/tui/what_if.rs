//! The What if screen, and the circumstances that it puts in force.

pub(super) mod answers;
mod attribution;
mod circumstances;
mod messages;
mod pairs;
pub(super) mod questions;
pub(super) mod reasons;

use retryscope_screen::app::App;

use crate::tui::paint::{press, press_unchecked};

/// Opens the list and selects a question by its number, from 1 to 12.
fn select(app: &mut App, number: usize) {
    // The list opens on the row that was selected last.
    press(app, "x");
    press_unchecked(app, "1");
    press(app, &"↓ ".repeat(number - 1));
}

/// Opens the run of a question on the stage.
fn ask(app: &mut App, number: usize) {
    select(app, number);
    press(app, "Enter");
}
