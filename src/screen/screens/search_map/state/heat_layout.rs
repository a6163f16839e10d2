//! The layout of the map tab. The size of its `cells` also decides how many runs are simulated.

use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::{Layout, Rect};

/// The width from which the legend is beside the cells.
const SIDE_LEGEND_FROM: u16 = 110;
const SIDE_LEGEND_COLUMNS: u16 = 40;
const Y_AXIS_COLUMNS: u16 = 9;

/// ```text
/// headline
/// y_axis  cells        legend, if the tab is wide
///         x_axis
/// description
/// legend, otherwise
/// ```
pub(crate) struct MapAreas {
    /// The headline, and below it the names of the axes.
    pub headline: Rect,
    pub(crate) y_axis: Rect,
    pub cells: Rect,
    pub(crate) x_axis: Rect,
    /// Describes the cell under the cursor.
    pub description: Rect,
    pub legend: Rect,
}

impl MapAreas {
    pub(crate) fn new(tab: Rect) -> Self {
        let is_wide = tab.width >= SIDE_LEGEND_FROM;
        let legend_columns = if is_wide { SIDE_LEGEND_COLUMNS } else { 0 };
        let legend_rows = if is_wide { 0 } else { 2 };
        // A taller tab adds blank rows to the two rows of text.
        let headline_rows = match tab.height {
            0..20 => 2,
            20..26 => 3,
            26.. => 4,
        };

        let rows = [Length(headline_rows), Fill(1), Length(1), Length(2), Length(legend_rows)];
        let [headline, middle, below_cells, description, bottom] = Layout::vertical(rows).areas(tab);
        let columns = [Length(Y_AXIS_COLUMNS), Fill(1), Length(1), Length(legend_columns)];
        let [y_axis, cells, _gap, side] = Layout::horizontal(columns).areas(middle);
        let x_axis = Rect { x: cells.x, width: cells.width, ..below_cells };
        Self { headline, y_axis, cells, x_axis, description, legend: if is_wide { side } else { bottom } }
    }
}
