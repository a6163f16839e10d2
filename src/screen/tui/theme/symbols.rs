//! Box-drawing characters and arrowheads, with their ASCII fallbacks.

use super::Appearance;

// The sides of a cell that a line touches, as bit flags.
pub(in crate::tui) const UP: u8 = 1;
pub(in crate::tui) const DOWN: u8 = 2;
pub(in crate::tui) const LEFT: u8 = 4;
pub(in crate::tui) const RIGHT: u8 = 8;

impl Appearance {
    /// The character that joins the given sides of a cell.
    pub(in crate::tui) const fn junction(self, sides: u8) -> &'static str {
        const UNICODE: [&str; 16] = [" ", "│", "│", "│", "─", "╯", "╮", "┤", "─", "╰", "╭", "├", "─", "┴", "┬", "┼"];
        const ASCII: [&str; 16] = [" ", "|", "|", "|", "-", "'", ".", "+", "-", "'", ".", "+", "-", "+", "+", "+"];
        let index = (sides & 15) as usize;
        if self.ascii { ASCII[index] } else { UNICODE[index] }
    }

    /// The arrowhead that points to one side.
    pub(in crate::tui) const fn arrowhead(self, side: u8) -> &'static str {
        let (unicode, ascii) = match side {
            UP => ("▲", "^"),
            DOWN => ("▼", "v"),
            LEFT => ("◀", "<"),
            _ => ("▶", ">"),
        };
        if self.ascii { ascii } else { unicode }
    }

    /// The arrow in running text, as in `key → ch_1`.
    pub(in crate::tui) const fn right_arrow(self) -> &'static str {
        if self.ascii { "->" } else { "→" }
    }
}
