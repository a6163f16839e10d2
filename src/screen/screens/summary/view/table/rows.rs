//! Divides the height of the summary's table among its header and a row for each fault.
//!
//! In a short area, the table first drops its horizontal lines, then shrinks its cells, and finally scrolls with the
//! cursor. For the 16 runs in normal type, whose header has two rows:
//!
//! | Height | Horizontal lines | Height of a cell | Visible faults |
//! |--:|---|--:|--:|
//! | 15 | Yes | 2 | 4 |
//! | 14 | No | 2 | 4 |
//! | 9 | No | 1 | 4 |
//! | 5 | No | 1 | 3 |

use std::ops::Range;

use super::{BORDER_THICKNESS, STANDARD_STRATEGIES};
use crate::runs::grid::Grid;
use crate::widgets::letters::{FULL_LETTER_SIZE, QUARTER_LETTER_SIZE};
use crate::widgets::lines::capped_u16;
use crate::widgets::list;

/// Heights of a cell: for two rows of text, for small block letters, and for full-size block letters.
pub(super) const NORMAL_CELL_ROWS: u16 = 2;
const LARGE_CELL_ROWS: u16 = QUARTER_LETTER_SIZE.height;
const CELL_ROWS_MAX: u16 = FULL_LETTER_SIZE.height;

pub(super) struct Rows {
    pub(super) header_height: u16,
    /// The indices of the visible faults.
    pub(super) faults: Range<usize>,
    /// The distance from one cell to the next, including any line between them.
    pub(super) pitch: u16,
    pub(super) has_lines: bool,
}

impl Rows {
    /// In *large type*, a cell shows its count in block letters, which are several rows tall.
    pub(super) fn new(height: u16, grid: &Grid, is_large_type: bool) -> Self {
        // Choose the height of a cell first. Horizontal lines are added only if there is still room for them.
        let has_large_cells = is_large_type && height >= height_without_lines(grid, LARGE_CELL_ROWS);
        let cell_rows = if has_large_cells { LARGE_CELL_ROWS } else { NORMAL_CELL_ROWS };
        let has_lines = height >= height_with_lines(grid, cell_rows);

        // Divide the height. With lines, the cells grow to fill it. Without lines, they stay within `cell_rows`.
        let header_height = header_height(grid);
        let bottom_border = if has_lines { BORDER_THICKNESS } else { 0 };
        let cells_height = height.saturating_sub(header_height + bottom_border);
        let faults = list::visible_range(grid.cursor().fault, grid.faults.len(), cells_height);
        let pitch_max = if has_lines { CELL_ROWS_MAX + BORDER_THICKNESS } else { cell_rows };
        let pitch = (cells_height / capped_u16(faults.len())).clamp(1, pitch_max);

        Self { header_height, faults, pitch, has_lines }
    }
}

/// A strategy's name wraps within its column. More strategies mean narrower columns, so the names get a third row.
fn header_height(grid: &Grid) -> u16 {
    if grid.strategies.len() > STANDARD_STRATEGIES { 3 } else { 2 }
}

/// The height of the whole table, if each cell has `cell_rows`.
pub(super) fn height_without_lines(grid: &Grid, cell_rows: u16) -> u16 {
    header_height(grid) + cell_rows * capped_u16(grid.faults.len())
}

/// The height of the whole table, with a line above each cell and another at the bottom.
pub(super) fn height_with_lines(grid: &Grid, cell_rows: u16) -> u16 {
    height_without_lines(grid, cell_rows + BORDER_THICKNESS) + BORDER_THICKNESS
}

pub(in crate::screens::summary::view) fn preferred_height_in_normal_type(grid: &Grid) -> u16 {
    height_with_lines(grid, NORMAL_CELL_ROWS)
}

/// Includes a spare row in each cell.
pub(in crate::screens::summary::view) fn preferred_height_in_large_type(grid: &Grid) -> u16 {
    height_with_lines(grid, LARGE_CELL_ROWS + 1)
}
