//! Box-drawing characters and arrowheads, with their ASCII fallbacks.

use super::Appearance;

// The sides of a cell that a line touches, as bit flags.
pub(crate) const UP: u8 = 1;
pub(crate) const DOWN: u8 = 2;
pub(crate) const LEFT: u8 = 4;
pub(crate) const RIGHT: u8 = 8;

/// The kind of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stroke {
    Light,
    Heavy,
    Dashed,
}

impl Appearance {
    /// The light line that joins the given sides of a cell. For example, `DOWN | RIGHT` is `╭`.
    pub(crate) const fn junction_symbol(self, sides: u8) -> &'static str {
        const UNICODE: [&str; 16] = [" ", "│", "│", "│", "─", "╯", "╮", "┤", "─", "╰", "╭", "├", "─", "┴", "┬", "┼"];
        const ASCII: [&str; 16] = [" ", "|", "|", "|", "-", "'", ".", "+", "-", "'", ".", "+", "-", "+", "+", "+"];
        let index = (sides & 15) as usize;
        if self.ascii { ASCII[index] } else { UNICODE[index] }
    }

    /// A straight line or a corner in the given stroke. A shape that is not listed here is drawn light.
    pub(crate) const fn line_symbol(self, stroke: Stroke, sides: u8) -> &'static str {
        let (unicode, ascii) = match (stroke, sides) {
            (Stroke::Heavy, sides) if sides == LEFT | RIGHT => ("━", "="),
            (Stroke::Heavy, sides) if sides == UP | DOWN => ("┃", "H"),
            (Stroke::Heavy, sides) if sides == DOWN | LEFT => ("┓", "."),
            (Stroke::Heavy, sides) if sides == DOWN | RIGHT => ("┏", "."),
            (Stroke::Heavy, sides) if sides == UP | LEFT => ("┛", "'"),
            (Stroke::Heavy, sides) if sides == UP | RIGHT => ("┗", "'"),
            (Stroke::Dashed, sides) if sides == LEFT | RIGHT => ("╌", "~"),
            (Stroke::Dashed, sides) if sides == UP | DOWN => ("┊", ":"),
            _ => return self.junction_symbol(sides),
        };
        if self.ascii { ascii } else { unicode }
    }

    /// A vertical border from which a line leaves to one side.
    pub(crate) const fn side_tee_symbol(self, stroke: Stroke, side: u8) -> &'static str {
        match (stroke, side) {
            (Stroke::Heavy, RIGHT) if !self.ascii => "┝",
            (Stroke::Heavy, LEFT) if !self.ascii => "┥",
            _ => self.junction_symbol(UP | DOWN | side),
        }
    }

    /// A horizontal line from which another leaves downwards.
    pub(crate) const fn down_tee_symbol(self, stroke: Stroke) -> &'static str {
        if matches!(stroke, Stroke::Heavy) && !self.ascii { "┰" } else { self.junction_symbol(LEFT | RIGHT | DOWN) }
    }

    /// One cell of the bar that an effect draws down the Ledger pane.
    pub(crate) const fn effect_bar(self) -> &'static str {
        if self.ascii { "#" } else { "▌" }
    }

    /// The mark beside the clock while playback fast-forwards a wait.
    pub(crate) const fn fast_forward_mark(self) -> &'static str {
        if self.ascii { ">" } else { "»" }
    }

    /// The mark of an effect on the progress bar.
    pub(crate) const fn effect_mark(self) -> &'static str {
        if self.ascii { "#" } else { "■" }
    }

    /// An empty box in a checklist.
    pub(crate) const fn checkbox(self) -> &'static str {
        if self.ascii { "o" } else { "□" }
    }

    /// The arrowhead that points to one side.
    pub(crate) const fn arrowhead(self, side: u8) -> &'static str {
        let (unicode, ascii) = match side {
            UP => ("▲", "^"),
            DOWN => ("▼", "v"),
            LEFT => ("◀", "<"),
            _ => ("▶", ">"),
        };
        if self.ascii { ascii } else { unicode }
    }

    /// A game's tricks: one mark for each that is used, and another for each that is left.
    pub(crate) fn trick_marks(self, used: usize, left: usize) -> String {
        let (full, empty) = if self.ascii { ("#", "-") } else { ("●", "○") };
        full.repeat(used) + &empty.repeat(left)
    }

    /// The arrow in running text, as in `key → ch_1`.
    pub(crate) const fn right_arrow(self) -> &'static str {
        if self.ascii { "->" } else { "→" }
    }
}
