//! Draws *lanes*, the vertical paths of messages in flight, when several runs are side by side.
//!
//! ```text
//! │ ●─┬─┓ no key   │   a request leaves the agent's symbol `●`, and the network duplicates it
//! │   │ ┃ copy     │
//! │   ╰─┃───▶ ch_1 │   the request lands
//! │     ▼          │   the copy is still in flight
//! ```

use ratatui::Frame;
use retryscope_core::internal::names;

use super::{LANE_TO_WORDS_COLUMNS, RowAreas, padding};
use crate::stage::sequence::Stage;
use crate::stage::sequence::arrows::VisibleLane;
use crate::stage::sequence::diagram::Lane;
use crate::stage::sequence::messages::is_network_copy;
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, UP};
use crate::widgets::lines::{capped_u16, write_clipped, write_line};

/// The width that is kept free for words such as `no key`. This limits the number of lanes side by side. Lanes that do
/// not fit are drawn on top of the last lane.
const WORD_COLUMNS: u16 = 8;
/// This many lanes are drawn side by side even if the words then get less room.
const LANES_MIN: u16 = 2;

impl Stage<'_> {
    /// Draws one row of the lanes.
    pub(super) fn draw_narrow_lanes(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        has_clock_reached_row: bool,
        lanes_in_row: &[&VisibleLane<'_>],
    ) {
        let appearance = self.scene.appearance;
        let row = areas.row_index;
        let rightmost_departure_x = lanes_in_row
            .iter()
            .filter(|visible| visible.lane.departure_row == Some(row))
            .map(|visible| visible.x)
            .max();
        for visible in lanes_in_row {
            let (role, stroke) = self.lane_style(visible.lane);
            let goes_to_service = self.scene.trace.message(visible.lane.message).is_outbound();
            let (sender_side, receiver_side) = if goes_to_service { (LEFT, RIGHT) } else { (RIGHT, LEFT) };
            let symbol = if visible.lane.departure_row == Some(row) {
                // If several lanes start in one row, the rightmost has the corner, and the others branch off the line.
                let is_branch = Some(visible.x) != rightmost_departure_x;
                if is_branch {
                    appearance.down_tee_symbol(stroke)
                } else {
                    appearance.line_symbol(stroke, DOWN | sender_side)
                }
            } else if visible.lane.landing_row == Some(row) && has_clock_reached_row {
                // The lane turns towards its receiver only once the clock has reached this row.
                appearance.line_symbol(stroke, UP | receiver_side)
            } else if row == visible.last_row {
                // The message is still in flight, and has got as far as this row.
                appearance.arrowhead(DOWN)
            } else {
                appearance.line_symbol(stroke, UP | DOWN)
            };
            write_clipped(frame, (visible.x, areas.without_padding.y), symbol, 1, appearance.line_style(role));
        }
    }

    /// Writes `copy` beside the lane of a delayed copy, one row below its departure. The departure row itself may be
    /// taken by the words of the original request.
    pub(super) fn draw_name_of_late_copy(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        lanes_in_row: &[&VisibleLane<'_>],
    ) {
        let has_late_copy_just_departed = lanes_in_row.iter().any(|VisibleLane { lane, .. }| {
            let is_late_copy = lane.is_delayed && is_network_copy(self.scene.trace.message(lane.message));
            is_late_copy && lane.row_below_departure() == areas.row_index
        });
        if has_late_copy_just_departed {
            // The last call makes the word optional, so that it is left out if it does not fit, instead of being cut.
            let label =
                self.empty_label().with_required(StyleRole::Late, [names::COPY.short]).with_all_fields_optional();
            write_line(frame, areas.after_lanes, &label.fit_to_width(areas.after_lanes.width).into_line());
        }
    }

    /// The screen column of a lane. The lanes follow the agent's symbol `●` at equal distances:
    ///
    /// ```text
    /// │ ● ┃ ┃ no key │   in a wide area, `gap` is 1
    /// │●┃┃ no key│       in a narrow area, `gap` is 0
    /// ```
    pub(super) fn narrow_lane_x(&self, lane: &Lane) -> u16 {
        let content_area = self.columns.content_area();
        let gap = padding(content_area);
        let symbol_x = content_area.x + gap;
        let columns_per_lane = 1 + gap;

        let columns_for_lanes = content_area.width.saturating_sub(gap + LANE_TO_WORDS_COLUMNS + WORD_COLUMNS);
        let lanes_that_fit = (columns_for_lanes / columns_per_lane).max(LANES_MIN);
        // The leftmost lane has `position` 0 and number 1.
        let lane_number = capped_u16(lane.position) + 1;
        symbol_x + columns_per_lane * lane_number.min(lanes_that_fit)
    }

    /// Several lanes can start in one row, as when the network duplicates a request.
    pub(super) fn rightmost_x_departing_with(&self, lane: &Lane) -> u16 {
        let together = self.diagram.lanes.iter().filter(|other| other.departure_row == lane.departure_row);
        together.map(|other| self.narrow_lane_x(other)).fold(0, u16::max)
    }
}
