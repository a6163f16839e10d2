//! The escape sequences for a line in double size, which the VT100 introduced.
//!
//! Such a line takes two rows. A row keeps its size when it is overwritten or erased, until it is reset.

// Each of these applies to the cursor's row.
const UPPER_HALF: &str = "\u{1b}#3";
const LOWER_HALF: &str = "\u{1b}#4";
const NORMAL_SIZE: &str = "\u{1b}#5";

/// The upper row of the line in double size, before and after a frame. `None` if there is no such line.
#[derive(Clone, Copy)]
pub(super) struct DoubledRow {
    pub(super) old: Option<u16>,
    pub(super) new: Option<u16>,
}

impl DoubledRow {
    pub(super) fn has_changed(self) -> bool {
        self.old != self.new
    }

    /// Adds the escape sequences that reset the old row before a frame's `text`, and double the new row after it.
    pub(super) fn resize_around(self, mut text: String) -> String {
        if !text.is_empty() {
            text.insert_str(0, &self.old.map_or_default(reset));
            text += &self.new.map_or_default(set);
        }
        text
    }
}

/// Moves the cursor to a row, counted from 0. The terminal counts from 1.
fn move_to(row: u16) -> String {
    format!("\u{1b}[{};1H", row + 1)
}

/// Makes a row and the next one a line in double size.
fn set(upper_row: u16) -> String {
    format!("{}{UPPER_HALF}{}{LOWER_HALF}", move_to(upper_row), move_to(upper_row + 1))
}

/// Returns both rows to normal size.
fn reset(upper_row: u16) -> String {
    format!("{}{NORMAL_SIZE}{}{NORMAL_SIZE}", move_to(upper_row), move_to(upper_row + 1))
}

/// Returns both rows to normal size, and clears the screen. Clearing also resets the rows if a resize has moved them.
pub(super) fn reset_and_clear(upper_row: u16) -> String {
    reset(upper_row) + "\u{1b}[2J"
}
