//! The escape sequences for a line in double size, which the VT100 introduced.
//!
//! `ESC # 3` makes the cursor's row the upper half of such a line, and `ESC # 4` the lower half. A row stays that way
//! when it is overwritten or erased, until `ESC # 5` resets it. Rows are counted from 0 here, and from 1 in a sequence.

/// Makes a row and the next one a line in double size.
pub(super) fn set(upper: u16) -> String {
    format!("\u{1b}[{};1H\u{1b}#3\u{1b}[{};1H\u{1b}#4", upper + 1, upper + 2)
}

/// Returns both rows to normal size.
pub(super) fn reset(upper: u16) -> String {
    format!("\u{1b}[{};1H\u{1b}#5\u{1b}[{};1H\u{1b}#5", upper + 1, upper + 2)
}

/// Returns both rows to normal size, and clears the screen. Clearing also resets the rows if a resize has moved them.
pub(super) fn reset_and_clear(upper: u16) -> String {
    reset(upper) + "\u{1b}[2J"
}
