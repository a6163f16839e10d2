//! Draws an event in a [narrow run](crate::stage::sequence::narrow).
//!
//! A row has room for the agent's words or for the ledger's entry, but not for both. So even an instant request takes
//! two rows, which are joined by a [lane](crate::stage::sequence::diagram::Lane):
//!
//! ```text
//! │ ●─╮ no key     │
//! │   ╰─────▶ ch_1 │
//! ```

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::trace::Message;

use super::{RowAreas, SYMBOL_COLUMNS};
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Arrow, Lane, Row};
use crate::stage::sequence::label::Label;
use crate::stage::sequence::narrow::words::AgentSide;
use crate::theme::symbols::{RIGHT, Stroke};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, capped_u16, replacing_modifiers, write_clipped, write_line};

/// The most columns of a ledger entry, so that the arrow beside it can carry a name.
const ENTRY_COLUMNS_MAX: u16 = 14;

// Widths, in columns.
const SPACE: u16 = 1;
const TIP: u16 = 1;
const COPY_MARK: u16 = 1;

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

    /// Draws the row's ledger entry, if any, at the right edge. Returns the number of columns used, which includes a
    /// space before the entry. The entry and its space fit between `left_limit` and the right edge.
    fn draw_narrow_ledger_entry(&self, frame: &mut Frame<'_>, areas: &RowAreas, row: &Row, left_limit: u16) -> u16 {
        let Some(label) = self.ledger_side_label(row) else { return 0 };
        let label = self.grey_unless_in_focus(label, areas.row_index);

        let line = areas.without_padding;
        let free_columns = line.right().saturating_sub(left_limit + SPACE);
        let is_beside_arrow = row.arrow.is_some();
        let columns_max = if is_beside_arrow { free_columns.min(ENTRY_COLUMNS_MAX) } else { free_columns };
        let words = label.fit_to_width(columns_max).into_line();
        let word_columns = capped_u16(words.width()).min(free_columns);
        write_line(frame, Rect { x: line.right() - word_columns, width: word_columns, ..line }, &words);

        let used_columns = SPACE + word_columns;
        if self.is_duplicate(row) {
            let area = Rect { x: line.right() - used_columns, width: used_columns, ..line };
            frame.buffer_mut().set_style(area, replacing_modifiers(self.scene.appearance.style(StyleRole::Alarm)));
        }
        used_columns
    }

    /// Draws a message that reaches the service, and the ledger's entry for it.
    ///
    /// ```text
    /// ┗━┃━━ request 1 ━▶ ch_2
    ///     ^^^^^^^^^^^^^^^^^^^ after_lanes
    /// ```
    ///
    /// Here, request 1 leaves its lane, and passes behind another. The entry `ch_2` is drawn first, at the right edge.
    /// The arrow gets the width that remains.
    fn draw_arrow_to_ledger(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        row: &Row,
        message: &Message,
        lane: Option<&Lane>,
    ) {
        let appearance = self.scene.appearance;
        let y = areas.without_padding.y;
        let right_edge = areas.without_padding.right();

        if let Some(lane) = lane {
            // ┗━━ request 1 ━▶ ch_2
            // There is a blank column between the lanes and `after_lanes`. A long entry can push the tip `▶` into it.
            let leftmost_tip_x = areas.after_lanes.x - 1;
            let entry_left_limit = leftmost_tip_x + TIP;
            let entry_columns = self.draw_narrow_ledger_entry(frame, areas, row, entry_left_limit);
            let tip_x = right_edge.saturating_sub(entry_columns + TIP).max(leftmost_tip_x);

            let (role, stroke) = self.lane_style(lane);
            self.draw_arrow_shaft(frame, areas, self.narrow_lane_x(lane)..tip_x, role, stroke);
            write_clipped(frame, (tip_x, y), appearance.arrowhead(RIGHT), TIP.into(), appearance.line_style(role));
            self.draw_name_on_shaft(frame, areas, areas.after_lanes.x..tip_x, message, role);
        } else {
            // ≡──── copy ────▶ ch_2
            // The network has copied a request, and the copy leaves and arrives within this row. It has no lane, so
            // its arrow starts at the mark `≡`.
            let mark_x = areas.after_lanes.x;
            let entry_left_limit = mark_x + COPY_MARK + TIP;
            let entry_columns = self.draw_narrow_ledger_entry(frame, areas, row, entry_left_limit);
            let tip_x = right_edge.saturating_sub(entry_columns + TIP).max(mark_x);

            let role = self.message_role(message);
            self.draw_arrow_shaft(frame, areas, mark_x..tip_x, role, Stroke::Light);
            write_clipped(frame, (tip_x, y), appearance.arrowhead(RIGHT), TIP.into(), appearance.line_style(role));
            let mark = appearance.glyph(Glyph::COPY);
            write_clipped(frame, (mark_x, y), mark, COPY_MARK.into(), appearance.line_style(role));
            self.draw_name_on_shaft(frame, areas, mark_x + COPY_MARK..tip_x, message, role);
        }
    }

    /// Centres a message's name on `shaft`, between two spaces. A name that does not fit is omitted. The viewer can
    /// still follow the arrow back to its request.
    fn draw_name_on_shaft(
        &self,
        frame: &mut Frame<'_>,
        areas: &RowAreas,
        shaft: Range<u16>,
        message: &Message,
        role: StyleRole,
    ) {
        let name_columns = shaft.end.saturating_sub(shaft.start + 2 * SPACE);
        let name = self.scene.trace.message_label(message.id);
        let name = self.label_with_agent_name(message.agent).with_required(role, [name]).longest_line();
        if name.width() <= name_columns.into() {
            let x = shaft.start + (name_columns - capped_u16(name.width())) / 2;
            let padded = LineBuilder::new(self.scene.appearance).text(role, " ").append(name).text(role, " ");
            write_line(frame, Rect { x, width: shaft.end - x, ..areas.without_padding }, &padded.into_line());
        }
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
