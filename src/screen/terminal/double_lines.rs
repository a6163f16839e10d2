//! The escape sequences for a line in double size, which the VT100 introduced.
//!
//! Such a line takes two rows. A row keeps its size when it is overwritten or erased, until it is reset.

// Each of these applies to the cursor's row.
const UPPER_HALF: &str = "\u{1b}#3";
const LOWER_HALF: &str = "\u{1b}#4";
const NORMAL_SIZE: &str = "\u{1b}#5";

/// Moves the cursor to a row, counted from 0. The terminal counts from 1.
fn move_to(row: u16) -> String {
    format!("\u{1b}[{};1H", row + 1)
}

/// Makes a row and the next one a line in double size.
pub(super) fn set(upper_row: u16) -> String {
    format!("{}{UPPER_HALF}{}{LOWER_HALF}", move_to(upper_row), move_to(upper_row + 1))
}

/// Returns both rows to normal size.
pub(super) fn reset(upper_row: u16) -> String {
    format!("{}{NORMAL_SIZE}{}{NORMAL_SIZE}", move_to(upper_row), move_to(upper_row + 1))
}

/// Returns both rows to normal size, and clears the screen. Clearing also resets the rows if a resize has moved them.
pub(super) fn reset_and_clear(upper_row: u16) -> String {
    reset(upper_row) + "\u{1b}[2J"
}
