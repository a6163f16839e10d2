//! Draws [figures](super): backgrounds, box-drawing characters, blocks and arrowheads.
//!
//! Each cell adds [pieces](super::piece), and neighbouring pieces are merged. With cells of 12 by 24 units, `───` adds
//! three lines of length 12, which become the SVG path `M0 12h36`. Corners and arrowheads are never merged, so they
//! become paths at once.
//!
//! A background can have round corners if no other background is beside it.

use std::collections::BTreeMap;

use retryscope_screen::theme::rgb::Rgb;

use super::piece::{CENTRE, DOWN, Direction, LEFT, Piece, RIGHT, UP};
use super::{CELL_WIDTH, Corners, Pen, Shape};

const HALF_WIDTH: i32 = CELL_WIDTH / 2;

/// The index of each character is the sum of its filled quadrants: upper left 1, upper right 2, lower left 4 and lower
/// right 8. For example, `▀` has the index 3.
const QUADRANTS: &str = " ▘▝▀▖▌▞▛▗▚▐▜▄▙▟█";
/// Bars of one to seven eighths of a cell.
const BARS: &str = "▁▂▃▄▅▆▇";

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
        self.push(Piece { pen: Pen::SquareBackground, colour, x, y, width, height: self.row_height });
    }

    /// Adds the cell whose top left corner is at `x` and `y`. Returns `false` if its symbol is not a figure.
    pub(super) fn try_add(&mut self, symbol: &str, x: i32, y: i32, colour: Rgb) -> bool {
        if symbol.is_ascii() {
            return false;
        }

        // These templates cover the whole cell. The methods below draw a part of a template, with its pen and colour.
        let cell = Piece { pen: Pen::Block, colour, x, y, width: CELL_WIDTH, height: self.row_height };
        let light = Piece { pen: Pen::LightLine, ..cell };
        let heavy = Piece { pen: Pen::HeavyLine, ..cell };
        match symbol {
            "─" => self.add_line(light, LEFT, RIGHT),
            "│" => self.add_line(light, UP, DOWN),
            "━" => self.add_line(heavy, LEFT, RIGHT),
            "┃" => self.add_line(heavy, UP, DOWN),
            "╌" => self.add_line(Piece { pen: Pen::DashedLine, ..cell }, LEFT, RIGHT),
            "┊" => self.add_line(Piece { pen: Pen::DashedLine, ..cell }, UP, DOWN),
            "═" => {
                self.add_line(Piece { y: y - 2, ..light }, LEFT, RIGHT);
                self.add_line(Piece { y: y + 2, ..light }, LEFT, RIGHT);
            }
            "╵" => self.add_line(light, UP, CENTRE),
            "┼" => {
                self.add_line(light, LEFT, RIGHT);
                self.add_line(light, UP, DOWN);
            }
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
            // An upward arrowhead would stand on the cell's bottom edge. Raise it to near the middle.
            "▲" => self.add_arrowhead(Piece { y: y - cell.height / 4, ..cell }, UP),
            "▏" => self.push(Piece { width: 1, ..cell }),
            "▒" | "▓" => self.push(Piece { pen: Pen::Shade, ..cell }),
            "▰" => self.add_timer(Piece { pen: Pen::SmoothFill, ..cell }),
            "▱" => self.add_timer(Piece { pen: Pen::Shade, ..cell }),
            _ => return self.try_add_block(cell, symbol),
        }
        true
    }

    /// Extends the last piece if it can, which is the common case.
    fn push(&mut self, piece: Piece) {
        let is_merged = self.pieces.last_mut().is_some_and(|last| last.extend_right(piece));
        if !is_merged {
            self.pieces.push(piece);
        }
    }

    /// A straight line between two opposite edges of a cell, or between an edge and the centre.
    fn add_line(&mut self, cell: Piece, from: Direction, to: Direction) {
        // Directions are ordered from left to right, and from top to bottom.
        let (x, y) = cell.point(from.min(to));
        let (right, bottom) = cell.point(from.max(to));
        self.push(Piece { x, y, width: right - x, height: bottom - y, ..cell });
    }

    /// A junction such as `├`. The line that runs through is always light. The branch uses the cell's pen.
    fn add_tee(&mut self, cell: Piece, branch: Direction) {
        let (from, to) = if matches!(branch, LEFT | RIGHT) { (UP, DOWN) } else { (LEFT, RIGHT) };
        self.add_line(Piece { pen: Pen::LightLine, ..cell }, from, to);
        self.add_line(cell, CENTRE, branch);
    }

    /// A round corner, which enters the cell vertically and curves to one side. Each end reaches one unit beyond the
    /// cell, so that no seam shows.
    fn add_corner(&mut self, cell: Piece, vertical: Direction, horizontal: Direction) {
        let (x, y) = cell.point(CENTRE);
        let start_y = y + vertical.dy * (cell.height / 2 + 1);
        let curve_start_y = y + vertical.dy * HALF_WIDTH;
        let curve_end_x = x + horizontal.dx * HALF_WIDTH;
        let data = format!("M{x} {start_y}V{curve_start_y}Q{x} {y} {curve_end_x} {y}h{}", horizontal.dx);
        self.shapes.push(Shape::Path { pen: cell.pen, colour: cell.colour, data });
    }

    /// A triangle whose base overlaps the end of its line by one unit.
    fn add_arrowhead(&mut self, cell: Piece, Direction { dx, dy }: Direction) {
        const LENGTH: i32 = 15;
        const HALF_BASE: i32 = 7;
        // The vertices are measured from the point at which the line enters the cell: along the arrow, and across it.
        let (x, y) = cell.point(Direction { dx: -dx, dy: -dy });
        let vertex =
            |along: i32, across: i32| format!("{} {}", x + along * dx + across * dy, y + along * dy + across * dx);
        let data = format!("M{} {} {}z", vertex(-1, -HALF_BASE), vertex(LENGTH, 0), vertex(-1, HALF_BASE));
        self.shapes.push(Shape::Path { pen: Pen::SmoothFill, colour: cell.colour, data });
    }

    /// A part of a timer's bar, in the middle of the row.
    fn add_timer(&mut self, cell: Piece) {
        const HEIGHT: i32 = 8;
        self.push(Piece { y: cell.y + cell.height / 2 - HEIGHT / 2, height: HEIGHT, ..cell });
    }

    /// Returns `false` if the symbol is in neither [`QUADRANTS`] nor [`BARS`].
    fn try_add_block(&mut self, cell: Piece, symbol: &str) -> bool {
        if let Some(filled_bits) = index_in(QUADRANTS, symbol) {
            let width = HALF_WIDTH;
            let height = cell.height / 2;
            for (bit, column, row) in [(1, 0, 0), (2, 1, 0), (4, 0, 1), (8, 1, 1)] {
                if filled_bits & bit != 0 {
                    self.push(Piece { x: cell.x + column * width, y: cell.y + row * height, width, height, ..cell });
                }
            }
            return true;
        }
        if let Some(index) = index_in(BARS, symbol) {
            let eighths = index + 1;
            let height = cell.height * eighths / 8;
            self.push(Piece { y: cell.y + cell.height - height, height, ..cell });
            return true;
        }
        false
    }

    pub(super) fn into_shapes(mut self, corners: Corners) -> Vec<Shape> {
        // Merge along rows, and then along columns. Sorting puts each piece directly after the one that it continues.
        // In `dedup_by`, `last` grows to cover `next` if it can, and `next` is then removed.
        self.pieces.sort_by_key(|piece| (piece.pen, piece.colour, piece.y, piece.height, piece.x));
        self.pieces.dedup_by(|next, last| last.extend_right(*next));
        self.pieces.sort_by_key(|piece| (piece.pen, piece.colour, piece.x, piece.width, piece.y));
        self.pieces.dedup_by(|next, last| last.extend_down(*next));
        if corners == Corners::Round {
            self.merge_blocks_into_backgrounds();
        }

        let backgrounds = &self.pieces[..self.background_count()];
        // Large letters consist of hundreds of blocks that appear together, so all blocks of a colour share one path.
        let mut blocks: BTreeMap<Rgb, String> = BTreeMap::new();
        for piece in &self.pieces {
            let Piece { pen, colour, .. } = *piece;
            let is_rounded = pen == Pen::SquareBackground
                && corners == Corners::Round
                && !backgrounds.iter().any(|background| background.is_beside(piece));
            if is_rounded {
                self.shapes.push(Shape::Path { pen: Pen::RoundedBackground, colour, data: piece.rounded_path_data() });
            } else if pen == Pen::Block {
                blocks.entry(colour).or_default().push_str(&piece.path_data());
            } else {
                self.shapes.push(Shape::Path { pen, colour, data: piece.path_data() });
            }
        }
        self.shapes.extend(blocks.into_iter().map(|(colour, data)| Shape::Path { pen: Pen::Block, colour, data }));
        self.shapes
    }

    /// The TUI makes a label taller with `▄▄▄` above its background and `▀▀▀` below. Merging those blocks into the
    /// background gives the label one outline, whose corners can be rounded.
    fn merge_blocks_into_backgrounds(&mut self) {
        let mut others = self.pieces.split_off(self.background_count());
        for background in &mut self.pieces {
            others.retain(|other| {
                let is_merged = other.pen == Pen::Block && background.extend_up_or_down(*other);
                !is_merged
            });
        }
        self.pieces.append(&mut others);
    }

    /// The pieces must be sorted by pen, which puts the backgrounds first.
    fn background_count(&self) -> usize {
        self.pieces.partition_point(|piece| piece.pen == Pen::SquareBackground)
    }
}

fn index_in(characters: &str, symbol: &str) -> Option<i32> {
    let (_, index) = characters.chars().zip(0..).find(|(character, _)| symbol.chars().eq([*character]))?;
    Some(index)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The paths of some rows of symbols.
    fn paths(rows: &[&str]) -> Vec<String> {
        let mut figures = Figures::new(24);
        for (row, y) in rows.iter().zip((0..).step_by(24)) {
            for (symbol, x) in row.chars().zip((0..).step_by(12)) {
                figures.try_add(&symbol.to_string(), x, y, Rgb::default());
            }
        }
        let data = |shape| if let Shape::Path { data, .. } = shape { Some(data) } else { None };
        figures.into_shapes(Corners::Round).into_iter().filter_map(data).collect()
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
    fn a_label_between_half_blocks_is_one_rounded_background() {
        let colour = Rgb::default();
        let mut figures = Figures::new(24);
        figures.try_add("▄", 0, 0, colour);
        figures.add_background(0, 24, 12, colour);
        figures.try_add("▀", 0, 48, colour);

        let tall = Piece { pen: Pen::SquareBackground, colour, x: 0, y: 12, width: 12, height: 48 };
        assert_eq!(
            figures.into_shapes(Corners::Round),
            [Shape::Path { pen: Pen::RoundedBackground, colour, data: tall.rounded_path_data() }]
        );
    }

    #[test]
    fn blocks_merge_into_one_path() {
        assert_eq!(paths(&["▗▄▖", "▐█▌"]), ["M6 12h24v36H6z"]);
    }
}
