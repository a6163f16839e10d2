//! Draws an event in a *narrow run*, which is one of several runs side by side.
//!
//! A row has room for the agent's words or for the ledger's entry, but not for both. So even an instant request takes
//! two rows, which are joined by a vertical *lane*:
//!
//! ```text
//! │ ●─╮ no key     │
//! │   ╰─────▶ ch_1 │
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::trace::Message;

use super::{RowAreas, SYMBOL_COLUMNS};
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Arrow, Lane, Row};
use crate::stage::sequence::label::Label;
use crate::stage::sequence::narrow::words::AgentSide;
use crate::widgets::lines::{write_clipped, write_line};

enum EventPicture<'a> {
    /// `●━┓ no key`: a message to the service enters its lane.
    LeavesAgent(&'a Lane),
    /// `╰───▶ ch_1`. The network's copy of a request can arrive without a lane.
    ReachesService(&'a Message, Option<&'a Lane>),
    /// `┏━━━━━━`: a slow response runs left to its lane.
    LeavesService(&'a Lane),
    /// `✓━┛ completed`: a slow response comes out of its lane.
    ReachesAgent(&'a Lane),
    /// `ch_1 (old)`: a ledger entry without a message, such as an effect from before the run.
    LedgerOnly,
    /// `◷ timed out`. A quick response and a lost request also have only a symbol and words.
    AgentOnly,
}

impl<'a> EventPicture<'a> {
    fn of(row: &Row, message: Option<&'a Message>, lanes: &'a [Lane]) -> Self {
        let (Some(arrow), Some(message)) = (row.arrow, message) else {
            return if row.ledger.is_some() { Self::LedgerOnly } else { Self::AgentOnly };
        };

        let goes_to_service = message.is_outbound();
        // A lost request stays in the row in which the agent sends it. An arrival has a row of its own.
        let has_own_row = row.agent_cell.is_none();
        let is_arrival_at_service = goes_to_service && has_own_row;
        match arrow {
            Arrow::Departure(lane) if goes_to_service => Self::LeavesAgent(&lanes[lane]),
            Arrow::Departure(lane) => Self::LeavesService(&lanes[lane]),
            Arrow::Landing(lane) if is_arrival_at_service => Self::ReachesService(message, Some(&lanes[lane])),
            Arrow::Landing(lane) => Self::ReachesAgent(&lanes[lane]),
            Arrow::SingleRow(_) if is_arrival_at_service => Self::ReachesService(message, None),
            Arrow::SingleRow(_) => Self::AgentOnly,
        }
    }
}

impl Stage<'_> {
    /// Draws a row's arrow and words. Returns `false` if there was nothing to draw, so that the row is still free.
    pub(super) fn draw_narrow_event(&self, frame: &mut Frame<'_>, areas: &RowAreas, row: &Row) -> bool {
        let message = self.diagram.message_in(row).map(|id| self.scene.trace.message(id));
        let row_area = areas.without_padding;
        match EventPicture::of(row, message, &self.diagram.lanes) {
            EventPicture::LeavesAgent(lane) => {
                let Some(side) = self.agent_side(row, message) else { return false };
                let (role, stroke) = self.lane_style(lane);
                // A request and its copies can leave together. The line then reaches the last of their lanes: `●─┬─┓`.
                self.draw_arrow_shaft(frame, areas, row_area.x..self.rightmost_x_departing_with(lane), role, stroke);
                self.draw_agent_side(frame, areas, side);
            }
            EventPicture::ReachesService(message, lane) => self.draw_arrow_to_ledger(frame, areas, row, message, lane),
            EventPicture::LeavesService(lane) => {
                let (role, stroke) = self.lane_style(lane);
                self.draw_arrow_shaft(frame, areas, self.narrow_lane_x(lane)..row_area.right(), role, stroke);
            }
            EventPicture::ReachesAgent(lane) => {
                let Some(side) = self.agent_side(row, message) else { return false };
                let (role, stroke) = self.lane_style(lane);
                self.draw_arrow_shaft(frame, areas, row_area.x..self.narrow_lane_x(lane), role, stroke);
                self.draw_agent_side(frame, areas, side);
            }
            EventPicture::LedgerOnly => {
                self.draw_narrow_ledger_entry(frame, areas, row, areas.rightmost_lane_x);
            }
            EventPicture::AgentOnly => {
                let Some(side) = self.agent_side(row, message) else { return false };
                self.draw_agent_side(frame, areas, side);
            }
        }
        true
    }

    fn draw_agent_side(&self, frame: &mut Frame<'_>, areas: &RowAreas, side: AgentSide) {
        let AgentSide { symbol, role, label } = if self.is_row_in_focus(areas.row_index) { side } else { side.faded() };
        let style = self.scene.appearance.line_style(role);
        write_clipped(frame, (areas.without_padding.x, areas.without_padding.y), symbol, SYMBOL_COLUMNS, style);
        // Any part of the label may be dropped to make it fit.
        write_after_lanes(frame, areas.after_lanes, label.with_all_fields_optional());
    }
}

/// Writes `label` with one blank column between the lanes and the words. An idempotency key on a coloured background
/// brings its own leading space, so a label that starts with a key begins one column further left.
fn write_after_lanes(frame: &mut Frame<'_>, after_lanes: Rect, label: Label) {
    let with_blank_column = Rect { x: after_lanes.x - 1, width: after_lanes.width + 1, ..after_lanes };
    let wider_line = label.clone().fit_to_width(with_blank_column.width).into_line();
    let starts_with_space = wider_line.spans.first().is_some_and(|span| span.content.starts_with(' '));
    if starts_with_space {
        write_line(frame, with_blank_column, &wider_line);
    } else {
        write_line(frame, after_lanes, &label.fit_to_width(after_lanes.width).into_line());
    }
}
