//! The rectangles and straight lines of a drawing: how they merge, and their SVG path data.
//!
//! `x` and `y` are the top left corner, and `y` grows downwards. Lengths are in the units of the SVG's `viewBox`.
//! A *pen* is the style in which a piece is painted, such as a dashed line or an opaque fill.

use retryscope_screen::theme::rgb::Rgb;

use super::Pen;

/// The radius of a round corner.
const RADIUS: i32 = 5;
/// A rounded rectangle is this much wider on each side, so that its text has a margin.
const PADDING: i32 = 2;

/// A step from the centre of a cell. Left sorts before right, and up before down.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Direction {
    pub(super) dx: i32,
    pub(super) dy: i32,
}

pub(super) const CENTRE: Direction = Direction { dx: 0, dy: 0 };
pub(super) const UP: Direction = Direction { dx: 0, dy: -1 };
pub(super) const DOWN: Direction = Direction { dx: 0, dy: 1 };
pub(super) const LEFT: Direction = Direction { dx: -1, dy: 0 };
pub(super) const RIGHT: Direction = Direction { dx: 1, dy: 0 };

/// A rectangle, or a straight line if it has no width or no height.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Piece {
    pub(super) pen: Pen,
    pub(super) colour: Rgb,
    pub(super) x: i32,
    pub(super) y: i32,
    pub(super) width: i32,
    pub(super) height: i32,
}

impl Piece {
    /// The `x` and `y` of the middle of the edge in a direction, or of the centre.
    pub(super) const fn point(&self, Direction { dx, dy }: Direction) -> (i32, i32) {
        (self.x + (1 + dx) * self.width / 2, self.y + (1 + dy) * self.height / 2)
    }

    /// Absorbs `next` if it starts at the right edge, with the same pen, colour and height. Returns whether it did.
    pub(super) fn extend_right(&mut self, next: Self) -> bool {
        let continues = next == Self { x: self.x + self.width, width: next.width, ..*self };
        if continues {
            self.width += next.width;
        }
        continues
    }

    pub(super) fn extend_down(&mut self, next: Self) -> bool {
        let continues = next == Self { y: self.y + self.height, height: next.height, ..*self };
        if continues {
            self.height += next.height;
        }
        continues
    }

    /// Absorbs `block` if it is directly above or below, with the same colour and width. Returns whether it did.
    ///
    /// This joins a row of `▄▄▄` to the background below it. Those are painted with different pens, so any pen matches.
    pub(super) fn extend_up_or_down(&mut self, block: Self) -> bool {
        let block = Self { pen: self.pen, ..block };
        let is_above = block == Self { y: self.y - block.height, height: block.height, ..*self };
        if is_above {
            self.y = block.y;
            self.height += block.height;
            return true;
        }
        self.extend_down(block)
    }

    pub(super) const fn is_beside(&self, other: &Self) -> bool {
        let shares_rows = self.y < other.y + other.height && other.y < self.y + self.height;
        shares_rows && (self.x + self.width == other.x || other.x + other.width == self.x)
    }

    pub(super) fn path_data(&self) -> String {
        match *self {
            Self { x, y, width, height: 0, .. } => format!("M{x} {y}h{width}"),
            Self { x, y, width: 0, height, .. } => format!("M{x} {y}v{height}"),
            Self { x, y, width, height, .. } => format!("M{x} {y}h{width}v{height}H{x}z"),
        }
    }

    /// Runs clockwise from the top left. Each `H` or `V` is a side, and each `q` is a corner.
    pub(super) fn rounded_path_data(&self) -> String {
        let (left, right) = (self.x - PADDING, self.x + self.width + PADDING);
        let (top, bottom) = (self.y, self.y + self.height);
        let r = RADIUS;
        let (inner_left, inner_right) = (left + r, right - r);
        let (inner_top, inner_bottom) = (top + r, bottom - r);
        format!(
            "M{inner_left} {top}\
             H{inner_right}q{r} 0 {r} {r}\
             V{inner_bottom}q0 {r}-{r} {r}\
             H{inner_left}q-{r} 0-{r}-{r}\
             V{inner_top}q0-{r} {r}-{r}"
        )
    }
}
