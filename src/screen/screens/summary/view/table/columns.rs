//! Divides the width of the summary's table among the fault names and a column for each strategy.
//!
//! The names get about a fifth, and the strategies share the rest. If the strategies do not all fit, they scroll with
//! the cursor. For the 16 runs in a tall area:
//!
//! | Width | Fault names | Each strategy | |
//! |--:|--:|--:|---|
//! | 120 | 18 | 25 | The names need less than a fifth. |
//! | 80 | 18 | 15 | The names get more than a fifth, so that their descriptions fit. |
//! | 70 | 14 | 13 | The names get a fifth. |
//! | 44 | 11 | 8 | The names give up their margin, so that a phone shows all four strategies. |

use std::ops::Range;

use ratatui::layout::Rect;

use super::rows::{NORMAL_CELL_ROWS, height_with_lines, height_without_lines};
use super::{BORDER_THICKNESS, STANDARD_STRATEGIES};
use crate::runs::grid::Grid;
use crate::widgets::geometry::DESKTOP_COLUMNS_MIN;
use crate::widgets::lines::capped_u16;
use crate::widgets::list;

/// The four standard faults, and the user's own.
const USUAL_FAULTS_MAX: usize = 5;

/// Limits on the width of the fault names, with their margin.
pub(super) const FAULT_NAMES_WIDTH_MIN: u16 = 12;
const FAULT_NAMES_WIDTH_MAX: u16 = 24;
/// The width of a description such as "response is lost", with its margin.
const FAULT_DESCRIPTIONS_WIDTH: u16 = 18;

/// Widths of a strategy's column, with the line on its left.
const PHONE_COLUMN_WIDTH_MIN: u16 = 8;
pub(super) const COLUMN_WIDTH_MIN: u16 = 11;
const COLUMN_WIDTH_COMFORTABLE: u16 = 14;
const COLUMN_WIDTH_MAX: u16 = 32;

pub(super) struct Columns {
    pub(super) names_width: u16,
    /// The indices of the visible strategies.
    pub(super) strategies: Range<usize>,
    /// The distance from one cell to the next, including the line between them.
    pub(super) pitch: u16,
}

impl Columns {
    pub(super) fn new(area: Rect, grid: &Grid) -> Self {
        let names_width = fault_names_width(area, grid);

        // Without horizontal lines, the table is not a closed box, so its cells may take the right border's column.
        // This is always measured in normal type, so an area has the same columns in large type.
        let has_room_for_box = area.height >= height_with_lines(grid, NORMAL_CELL_ROWS);
        let right_border = if has_room_for_box { BORDER_THICKNESS } else { 0 };
        let cells_width = area.width.saturating_sub(names_width + right_border);

        let column_min = if uses_phone_columns(area, grid) { PHONE_COLUMN_WIDTH_MIN } else { COLUMN_WIDTH_MIN };
        let strategies = list::visible_range(grid.cursor().strategy, grid.strategies.len(), cells_width / column_min);
        let pitch = (cells_width / capped_u16(strategies.len())).clamp(1, COLUMN_WIDTH_MAX);
        Self { names_width, strategies, pitch }
    }
}

/// The width of the left column, which has each fault's name (`lost-ack`) and description (`response is lost`).
fn fault_names_width(area: Rect, grid: &Grid) -> u16 {
    const MARGIN: u16 = 1;

    let descriptions_fit =
        area.width >= FAULT_DESCRIPTIONS_WIDTH + COLUMN_WIDTH_COMFORTABLE * capped_u16(grid.strategies.len());
    let min = if descriptions_fit { FAULT_DESCRIPTIONS_WIDTH } else { FAULT_NAMES_WIDTH_MIN };

    // More faults than usual means that the further presets are listed too, and those have long names.
    // Without long names, the column never needs more width than the descriptions do.
    let has_long_names = grid.faults.len() > USUAL_FAULTS_MAX;
    let max = if has_long_names { FAULT_NAMES_WIDTH_MAX } else { FAULT_DESCRIPTIONS_WIDTH };
    let width = (area.width / 5).clamp(min, max);

    // On the narrowest phones, the names give their margin to the strategies, and so go below `min`.
    let is_narrowest = area.width <= FAULT_NAMES_WIDTH_MIN + PHONE_COLUMN_WIDTH_MIN * capped_u16(STANDARD_STRATEGIES);
    if is_narrowest && uses_phone_columns(area, grid) { width - MARGIN } else { width }
}

/// Whether the standard strategies squeeze into narrower columns, so that a phone shows them all. Each cell then needs
/// two rows, because the noun of "2 charges" goes below the number.
fn uses_phone_columns(area: Rect, grid: &Grid) -> bool {
    let has_two_rows_per_cell = area.height >= height_without_lines(grid, NORMAL_CELL_ROWS);
    area.width < DESKTOP_COLUMNS_MIN && grid.strategies.len() <= STANDARD_STRATEGIES && has_two_rows_per_cell
}

pub(in crate::screens::summary::view) fn width_max(grid: &Grid) -> u16 {
    let strategies = capped_u16(grid.strategies.len().max(STANDARD_STRATEGIES));
    COLUMN_WIDTH_MAX.saturating_mul(strategies).saturating_add(FAULT_DESCRIPTIONS_WIDTH + BORDER_THICKNESS)
}
