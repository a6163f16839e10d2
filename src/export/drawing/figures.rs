//! The geometry of backgrounds, box-drawing characters, blocks and arrowheads.
//!
//! Each cell adds *pieces*, which are rectangles or straight lines, and neighbouring pieces are merged: `───` becomes
//! one line. A background is a *tile*, or a *chip* with round corners if it stands alone.

use std::collections::BTreeMap;

use super::{CELL_WIDTH, Pen, Shape};
use crate::tui::theme::rgb::Rgb;

const HALF_WIDTH: i32 = CELL_WIDTH / 2;
/// The radius of a chip's corners.
const RADIUS: i32 = 5;

/// The quadrant characters, by their set of quadrants: upper left 1, upper right 2, lower left 4, lower right 8.
const QUADRANTS: &str = " ▘▝▀▖▌▞▛▗▚▐▜▄▙▟█";
/// Bars of one to seven eighths of a cell.
const BARS: &str = "▁▂▃▄▅▆▇";

// Directions, as steps along x and y.
const UP: (i32, i32) = (0, -1);
const DOWN: (i32, i32) = (0, 1);
const LEFT: (i32, i32) = (-1, 0);
const RIGHT: (i32, i32) = (1, 0);

/// A rectangle, or a straight line if it has no width or no height.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Piece {
    pen: Pen,
    colour: Rgb,
    x: i32,
    y: i32,
    width: i32,
    height: i32,
}

pub(super) struct Figures {
    row_height: i32,
    /// These are merged with their neighbours at the end.
    pieces: Vec<Piece>,
    shapes: Vec<Shape>,
}

impl Figures {
    pub(super) const fn new(row_height: i32) -> Self {
        Self { row_height, pieces: Vec::new(), shapes: Vec::new() }
    }

    pub(super) fn add_background(&mut self, x: i32, y: i32, width: i32, colour: Rgb) {
        self.push(Piece { pen: Pen::Tile, colour, x, y, width, height: self.row_height });
    }

    /// Adds the cell whose top left corner is at `x` and `y`. Returns `false` if its symbol is no figure.
    pub(super) fn add(&mut self, symbol: &str, x: i32, y: i32, colour: Rgb) -> bool {
        if symbol.is_ascii() {
            return false;
        }
        let cell = Piece { pen: Pen::Block, colour, x, y, width: CELL_WIDTH, height: self.row_height };
        let light = Piece { pen: Pen::Light, ..cell };
        let heavy = Piece { pen: Pen::Heavy, ..cell };
        match symbol {
            "─" => self.add_line(light, LEFT, RIGHT),
            "│" => self.add_line(light, UP, DOWN),
            "━" => self.add_line(heavy, LEFT, RIGHT),
            "┃" => self.add_line(heavy, UP, DOWN),
            "╌" => self.add_line(Piece { pen: Pen::Dashed, ..cell }, LEFT, RIGHT),
            "┊" => self.add_line(Piece { pen: Pen::Dashed, ..cell }, UP, DOWN),
            "═" => [y - 2, y + 2].into_iter().for_each(|y| self.add_line(Piece { y, ..light }, LEFT, RIGHT)),
            "╵" => self.add_line(light, UP, (0, 0)),
            "┼" => [(LEFT, RIGHT), (UP, DOWN)].into_iter().for_each(|(from, to)| self.add_line(light, from, to)),
            "├" => self.add_tee(light, RIGHT),
            "┤" => self.add_tee(light, LEFT),
            "┬" => self.add_tee(light, DOWN),
            "┴" => self.add_tee(light, UP),
            "┝" => self.add_tee(heavy, RIGHT),
            "┥" => self.add_tee(heavy, LEFT),
            "┰" => self.add_tee(heavy, DOWN),
            "╭" => self.add_corner(light, DOWN, RIGHT),
            "╮" => self.add_corner(light, DOWN, LEFT),
            "╰" => self.add_corner(light, UP, RIGHT),
            "╯" => self.add_corner(light, UP, LEFT),
            "┏" => self.add_corner(heavy, DOWN, RIGHT),
            "┓" => self.add_corner(heavy, DOWN, LEFT),
            "┗" => self.add_corner(heavy, UP, RIGHT),
            "┛" => self.add_corner(heavy, UP, LEFT),
            "▶" => self.add_arrowhead(cell, RIGHT),
            "◀" => self.add_arrowhead(cell, LEFT),
            "▼" => self.add_arrowhead(cell, DOWN),
            "▲" => self.add_arrowhead(Piece { y: y - cell.height / 4, ..cell }, UP),
            "▏" => self.push(Piece { width: 1, ..cell }),
            "▒" | "▓" => self.push(Piece { pen: Pen::Shade, ..cell }),
            "▰" => self.add_timer(Piece { pen: Pen::Solid, ..cell }),
            "▱" => self.add_timer(Piece { pen: Pen::Shade, ..cell }),
            _ => return self.add_block(cell, symbol),
        }
        true
    }

    /// Extends the last piece if it can, which is the common case.
    fn push(&mut self, piece: Piece) {
        if !self.pieces.last_mut().is_some_and(|last| last.extend_right(piece)) {
            self.pieces.push(piece);
        }
    }

    /// A straight line between two edges of a cell. The direction `(0, 0)` is its middle.
    fn add_line(&mut self, cell: Piece, from: (i32, i32), to: (i32, i32)) {
        let (x, y) = cell.edge(from.min(to));
        let (right, bottom) = cell.edge(from.max(to));
        self.push(Piece { x, y, width: right - x, height: bottom - y, ..cell });
    }

    /// A light line, with a branch in the cell's pen.
    fn add_tee(&mut self, cell: Piece, branch: (i32, i32)) {
        let (dx, dy) = branch;
        self.add_line(Piece { pen: Pen::Light, ..cell }, (dy, dx), (-dy, -dx));
        self.add_line(cell, (0, 0), branch);
    }

    /// A round corner. It overlaps the lines that it joins, so that no seam shows.
    fn add_corner(&mut self, cell: Piece, (_, dy): (i32, i32), (dx, _): (i32, i32)) {
        let (x, y) = cell.edge((0, 0));
        let start = y + dy * (cell.height / 2 + 1);
        let bend = y + dy * HALF_WIDTH;
        let data = format!("M{x} {start}V{bend}Q{x} {y} {} {y}h{dx}", x + dx * HALF_WIDTH);
        self.shapes.push(Shape::Path { pen: cell.pen, colour: cell.colour, data });
    }

    /// A triangle that overlaps the end of its line, and reaches towards the border that it points at.
    fn add_arrowhead(&mut self, cell: Piece, (dx, dy): (i32, i32)) {
        const LENGTH: i32 = 15;
        const SPREAD: i32 = 7;
        let (x, y) = cell.edge((-dx, -dy));
        let corner =
            |along: i32, across: i32| format!("{} {}", x + along * dx + across * dy, y + along * dy + across * dx);
        let data = format!("M{} {} {}z", corner(-1, -SPREAD), corner(LENGTH, 0), corner(-1, SPREAD));
        self.shapes.push(Shape::Path { pen: Pen::Solid, colour: cell.colour, data });
    }

    /// A part of a timer's bar.
    fn add_timer(&mut self, cell: Piece) {
        self.push(Piece { y: cell.y + cell.height / 2 - 4, height: 8, ..cell });
    }

    fn add_block(&mut self, cell: Piece, symbol: &str) -> bool {
        let position_in = |symbols: &str| symbols.chars().zip(0..).find(|(one, _)| symbol.chars().eq([*one]));
        if let Some((_, set)) = position_in(QUADRANTS) {
            let half = Piece { width: HALF_WIDTH, height: cell.height / 2, ..cell };
            for index in (0..4).filter(|index| set >> index & 1 == 1) {
                self.push(Piece { x: cell.x + index % 2 * half.width, y: cell.y + index / 2 * half.height, ..half });
            }
        } else if let Some((_, index)) = position_in(BARS) {
            let height = cell.height * (index + 1) / 8;
            self.push(Piece { y: cell.y + cell.height - height, height, ..cell });
        } else {
            return false;
        }
        true
    }

    /// With `has_chips`, a background that has no neighbour gets round corners.
    pub(super) fn into_shapes(mut self, has_chips: bool) -> Vec<Shape> {
        // Merge along rows, and then along columns. Sorting puts each piece directly after the one that it continues.
        self.pieces.sort_by_key(|piece| (piece.pen, piece.colour, piece.y, piece.height, piece.x));
        self.pieces.dedup_by(|next, last| last.extend_right(*next));
        self.pieces.sort_by_key(|piece| (piece.pen, piece.colour, piece.x, piece.width, piece.y));
        self.pieces.dedup_by(|next, last| last.extend_down(*next));
        if has_chips {
            self.join_caps();
        }

        // Tiles sort before all other pieces.
        let backgrounds = &self.pieces[..self.pieces.partition_point(|piece| piece.pen == Pen::Tile)];
        let is_chip = |piece: &Piece| has_chips && !backgrounds.iter().any(|other| other.is_beside(piece));
        // Block letters have hundreds of pieces, which come and go together.
        let mut blocks: BTreeMap<Rgb, String> = BTreeMap::new();
        for piece in &self.pieces {
            let (pen, data) = match piece.pen {
                Pen::Tile if is_chip(piece) => (Pen::Chip, piece.rounded()),
                Pen::Block => {
                    blocks.entry(piece.colour).or_default().push_str(&piece.outline());
                    continue;
                }
                pen => (pen, piece.outline()),
            };
            self.shapes.push(Shape::Path { pen, colour: piece.colour, data });
        }
        self.shapes.extend(blocks.into_iter().map(|(colour, data)| Shape::Path { pen: Pen::Block, colour, data }));
        self.shapes
    }

    /// Half blocks above and below a background make a tall label. They become part of it, so that it has one outline.
    fn join_caps(&mut self) {
        let mut others = self.pieces.split_off(self.pieces.partition_point(|piece| piece.pen == Pen::Tile));
        for tile in &mut self.pieces {
            others.retain(|other| other.pen != Pen::Block || !tile.join_cap(*other));
        }
        self.pieces.append(&mut others);
    }
}

impl Piece {
    /// The middle of the edge in a direction.
    const fn edge(&self, (dx, dy): (i32, i32)) -> (i32, i32) {
        (self.x + (1 + dx) * self.width / 2, self.y + (1 + dy) * self.height / 2)
    }

    /// Grows by a piece that continues this one to the right, and returns whether it did.
    fn extend_right(&mut self, next: Self) -> bool {
        let continues = next == Self { x: self.x + self.width, width: next.width, ..*self };
        self.width += if continues { next.width } else { 0 };
        continues
    }

    fn extend_down(&mut self, next: Self) -> bool {
        let continues = next == Self { y: self.y + self.height, height: next.height, ..*self };
        self.height += if continues { next.height } else { 0 };
        continues
    }

    /// Grows by a block of its colour and width that touches it from above or below, and returns whether it did.
    fn join_cap(&mut self, block: Self) -> bool {
        let mut cap = Self { pen: self.pen, ..block };
        if cap.extend_down(*self) {
            *self = cap;
            return true;
        }
        self.extend_down(cap)
    }

    const fn is_beside(&self, other: &Self) -> bool {
        let shares_rows = self.y < other.y + other.height && other.y < self.y + self.height;
        shares_rows && (self.x + self.width == other.x || other.x + other.width == self.x)
    }

    fn outline(&self) -> String {
        match *self {
            Self { x, y, width, height: 0, .. } => format!("M{x} {y}h{width}"),
            Self { x, y, width: 0, height, .. } => format!("M{x} {y}v{height}"),
            Self { x, y, width, height, .. } => format!("M{x} {y}h{width}v{height}H{x}z"),
        }
    }

    /// The outline with round corners. It is a little wider, so that its text has a margin.
    fn rounded(&self) -> String {
        let (left, right) = (self.x - 2, self.x + self.width + 2);
        let (top, bottom) = (self.y, self.y + self.height);
        let r = RADIUS;
        format!(
            "M{} {top}H{}q{r} 0 {r} {r}V{}q0 {r}-{r} {r}H{}q-{r} 0-{r}-{r}V{}q0-{r} {r}-{r}",
            left + r,
            right - r,
            bottom - r,
            left + r,
            top + r,
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The paths of some rows of symbols.
    fn paths(rows: &[&str]) -> Vec<String> {
        let mut figures = Figures::new(24);
        for (row, y) in rows.iter().zip((0..).step_by(24)) {
            for (symbol, x) in row.chars().zip((0..).step_by(12)) {
                figures.add(&symbol.to_string(), x, y, Rgb::default());
            }
        }
        let data = |shape| if let Shape::Path { data, .. } = shape { Some(data) } else { None };
        figures.into_shapes(true).into_iter().filter_map(data).collect()
    }

    #[test]
    fn lines_run_through_their_junctions_unbroken() {
        assert_eq!(paths(&["│  │", "├──┤", "│  │"]), ["M6 0v72", "M6 36h36", "M42 0v72"]);
    }

    #[test]
    fn corners_and_arrowheads_overlap_their_lines() {
        assert_eq!(
            paths(&["━┓", " ┃", " ▼"]),
            ["M18 25V18Q18 12 12 12h-1", "M11 47 18 63 25 47z", "M0 12h12", "M18 24v24"]
        );
    }

    #[test]
    fn a_label_between_half_blocks_is_one_chip() {
        let colour = Rgb::default();
        let mut figures = Figures::new(24);
        figures.add("▄", 0, 0, colour);
        figures.add_background(0, 24, 12, colour);
        figures.add("▀", 0, 48, colour);

        let tall = Piece { pen: Pen::Tile, colour, x: 0, y: 12, width: 12, height: 48 };
        assert_eq!(figures.into_shapes(true), [Shape::Path { pen: Pen::Chip, colour, data: tall.rounded() }]);
    }

    #[test]
    fn blocks_merge_into_one_path() {
        assert_eq!(paths(&["▗▄▖", "▐█▌"]), ["M6 12h24v36H6z"]);
    }
}
