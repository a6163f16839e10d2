//! The horizontal part of a message's path. It grows as the message travels, and carries its label along.
//!
//! A quick message crosses the whole In flight column in one row. A slow one has two horizontal parts, which a vertical
//! [lane](super) joins:
//!
//! ```text
//! ┝━━┓ req 1 no key   │   `Arrow::Departure`: from the sender to the lane, with the label beside the line
//! ├──┃─ req 2 no key ▶│   `Arrow::SingleRow`: a quick message, with the label inside the line
//! │  ┃ × response lost┤   `Arrow::SingleRow`: a lost message stops short of its receiver
//! │  ┗━━ request 1 ━━▶│   `Arrow::Landing`: from the lane to the receiver
//! ```

mod segment;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::lesson::Pane;
use retryscope_core::trace::{Message, MessageId, Payload, names};

use super::starts_crossing_at;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Arrow, Row, RowKind};
use crate::stage::sequence::label::Label;
use crate::stage::sequence::messages::is_connection_refusal;
use crate::stage::sequence::numbers::CAUSE_NUMBER_COLUMNS;
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, UP};
use crate::widgets::lines::{LineBuilder, capped_u16, write_clipped, write_line};
use segment::Segment;

/// A label inside a line has a space on either side.
const LABEL_PADDING: u16 = 2;
const HEAD_WIDTH: u16 = 1;
const TAIL_WIDTH: u16 = 1;

/// One row of the In flight column.
#[derive(Clone, Copy)]
pub(super) struct ArrowArea {
    pub(super) row_area: Rect,
    /// The part of the row to the right of the lanes. It never includes the row's first cell.
    pub(super) label_area: Rect,
}

impl Stage<'_> {
    /// Draws the arrow of a row, and returns it. `None` if the row has no arrow, or the arrow is not visible yet.
    pub(super) fn draw_arrow_if_revealed(
        &self,
        frame: &mut Frame<'_>,
        area: ArrowArea,
        row_index: usize,
        row: &Row,
    ) -> Option<Arrow> {
        let arrow = row.arrow?;
        let id = self.diagram.message_in(row)?;
        let message = self.scene.trace.message(id);
        let would_hang_in_mid_air = matches!(arrow, Arrow::SingleRow(_)) && self.outlasts_page(message);
        if would_hang_in_mid_air || !self.is_arrow_visible(message, arrow, row_index, row) {
            return None;
        }

        let segment = self.segment_of(arrow, message, area);
        // With several agents, a label can leave out the agent's name if the Agent column has it in the same row.
        let row_names_agent = row.agent_cell.is_some_and(|cell| cell.agent == message.agent);
        let label = self.message_label(message, arrow, segment.role, row_names_agent);
        self.draw_with_label(frame, area, row_index, message, &segment, label);

        if let (Arrow::SingleRow(_), Payload::Request { copy_of: Some(original), .. }) = (arrow, message.payload) {
            self.join_copy_to_original(frame, row_index, original, &segment);
        }
        Some(arrow)
    }

    fn is_arrow_visible(&self, message: &Message, arrow: Arrow, row_index: usize, row: &Row) -> bool {
        let has_been_sent = self.scene.shows_departure(message);
        // While a lesson asks the audience to predict a request's key, that request's arrow is not drawn.
        if !has_been_sent || self.is_key_withheld(message) {
            return false;
        }

        match arrow {
            Arrow::Departure(_) => true,
            Arrow::Landing(_) => self.has_turned_to_receiver(message, row_index),
            // A quick message appears with its row or when it starts to move, whichever is first. For example, a
            // response that leaves at 00:02 is drawn in the row of its arrival, 00:04. Its arrow must already grow
            // while that row is still hidden.
            Arrow::SingleRow(_) => {
                let is_row_revealed = row.at <= self.scene.revealed_until();
                let has_moved = starts_crossing_at(self.scene.trace, message) < self.scene.animated_until();
                is_row_revealed || has_moved
            }
        }
    }

    /// Joins the network's copy of a request to its original, if that is the arrow directly above:
    ///
    /// ```text
    /// ├──┬─ request 1 ─▶│
    /// │  └─── copy ────▶│
    /// ```
    fn join_copy_to_original(&self, frame: &mut Frame<'_>, row_index: usize, original: MessageId, copy: &Segment) {
        let appearance = self.scene.appearance;
        let rows_above = &self.diagram.rows[..row_index];
        let Some(original_row) = rows_above.iter().rposition(|row| row.kind != RowKind::Filler) else { return };
        if rows_above[original_row].arrow != Some(Arrow::SingleRow(original)) {
            return;
        }

        let corner = self.row_area(self.columns.in_flight_rows(), row_index);
        let style = appearance.line_style(copy.role);
        write_clipped(frame, (copy.from, corner.y), appearance.junction_symbol(UP | RIGHT), 1, style);
        for row in original_row..row_index {
            let row_area = self.row_area(self.columns.in_flight_rows(), row);
            let is_out_of_view = row_area.is_empty();
            if is_out_of_view {
                continue;
            }
            let is_on_line = frame
                .buffer_mut()
                .cell((copy.from, row_area.y))
                .is_some_and(|cell| cell.symbol() == appearance.junction_symbol(LEFT | RIGHT));
            let symbol = if row > original_row {
                appearance.junction_symbol(UP | DOWN)
            } else if is_on_line {
                appearance.down_tee_symbol(copy.stroke)
            } else {
                // The branch would overwrite the original's label.
                continue;
            };
            write_clipped(frame, (copy.from, row_area.y), symbol, 1, style);
        }
    }

    /// Draws a line together with its label, which travels with the message.
    ///
    /// ```text
    /// ┝━━┓ req 1 no key   │   The line turns into a vertical lane, so the label is beside the line.
    /// ├──┃─ req 2 no key ▶│   The label is inside the line.
    ///  └─── row_area ────┘
    ///      └ label_area ─┘
    /// ```
    ///
    /// The agent is on the left, and the service is on the right. `label_area` starts after the last lane, or in the
    /// row's second cell if there are no lanes. Every x is a column of the screen.
    ///
    /// A line is animated. Its *tail* (`├`) stays in the cell `segment.from`, while its *head* (`▶`) moves towards the
    /// cell `segment.to`.
    fn draw_with_label(
        &self,
        frame: &mut Frame<'_>,
        area: ArrowArea,
        row_index: usize,
        message: &Message,
        segment: &Segment,
        label: Label,
    ) {
        let ArrowArea { row_area, label_area } = area;
        // Any part of the label may be dropped to make it fit.
        let label = label.with_all_fields_optional();

        // A message's cause number is part of its label, unless the message never arrives.
        let (label, cells_for_number) = if never_arrives(message) {
            (label, self.draw_cause_number_beyond_line(frame, row_area, row_index, message))
        } else {
            (self.with_cause_numbers(label, row_index, Pane::InFlight), 0)
        };
        let free_cells = label_area.width.saturating_sub(cells_for_number);

        let is_label_beside_line = segment.from.max(segment.to) < label_area.x;
        if is_label_beside_line {
            self.draw_segment(frame, row_area.y, segment, segment.to);
            write_line(frame, label_area, &label.fit_to_width(free_cells).into_line());
        } else {
            let text_width_max = free_cells.saturating_sub(self.cells_around_label(message, segment, label_area));
            self.draw_with_label_inside(frame, label_area, segment, label.fit_to_width(text_width_max));
        }
    }

    /// Draws the row's cause number, if any, where a lost message would have arrived. Returns the cells that it takes.
    /// For a response, that is on the left, beside the agent: `│ 1  × response lost┤`.
    fn draw_cause_number_beyond_line(
        &self,
        frame: &mut Frame<'_>,
        row_area: Rect,
        row_index: usize,
        message: &Message,
    ) -> u16 {
        let Some(number) = self.lowest_cause_number_in(row_index, Pane::InFlight) else { return 0 };
        let x = if message.is_outbound() { row_area.right() - CAUSE_NUMBER_COLUMNS } else { row_area.x };
        let style = self.scene.appearance.filled(StyleRole::WARNING);
        write_clipped(frame, (x, row_area.y), &format!(" {number} "), CAUSE_NUMBER_COLUMNS.into(), style);
        CAUSE_NUMBER_COLUMNS
    }

    /// The cells of `label_area` that a label inside its line has to leave free: for the ends of the arrow, for a
    /// little of the line, and for padding.
    fn cells_around_label(&self, message: &Message, segment: &Segment, label_area: Rect) -> u16 {
        /// A narrower label area has no cells to spare for the line.
        const WIDE_AREA_MIN: u16 = 20;
        const VISIBLE_LINE: u16 = 2;

        // A lost message, a resend and a copy have long labels, which may cover the whole line.
        let has_long_label = never_arrives(message) || names::is_resend_or_copy(self.scene.trace, message.id);
        let line_cells = if label_area.width >= WIDE_AREA_MIN && !has_long_label { VISIBLE_LINE } else { 0 };

        cells_for_arrow_ends(message, segment, label_area) + line_cells + LABEL_PADDING
    }

    fn draw_with_label_inside(&self, frame: &mut Frame<'_>, label_area: Rect, segment: &Segment, label: LineBuilder) {
        let padded_label_width = if label.width() == 0 { 0 } else { capped_u16(label.width()) + LABEL_PADDING };
        let head_x = head_x(segment, label_area, padded_label_width);
        self.draw_segment(frame, label_area.y, segment, head_x);

        // Centre the label in the part of `label_area` that lies between the two ends of the line.
        let (left_end, right_end) =
            if segment.points_right() { (segment.from, head_x) } else { (head_x, segment.from) };
        let between_ends = label_area.x.max(left_end + 1)..label_area.right().min(right_end);
        let spare_cells = between_ends.end.saturating_sub(between_ends.start + padded_label_width);
        let x = between_ends.start + spare_cells / 2;
        let width = padded_label_width.min(label_area.right().saturating_sub(x));
        write_line(frame, Rect { x, width, ..label_area }, &label.padded().into_line());
    }
}

/// The cells of `label_area` that the ends of an arrow take. In the sketches, `^` marks that area. They have no lanes,
/// so it starts in the second cell.
const fn cells_for_arrow_ends(message: &Message, segment: &Segment, label_area: Rect) -> u16 {
    let starts_inside_area = segment.from >= label_area.x;
    if message.is_outbound() && starts_inside_area {
        // │    └─ copy ─▶│   The network makes a copy on the way, so its tail `└` comes after some blank cells.
        //   ^^^^^^^^^^^^^
        let blank_cells = segment.from - label_area.x;
        blank_cells + TAIL_WIDTH + HEAD_WIDTH
    } else if message.is_outbound() {
        // ├──── req 2 ──▶│   The tail is on the agent's border, so only the head counts.
        //   ^^^^^^^^^^^^^
        HEAD_WIDTH
    } else if is_connection_refusal(message) {
        // │◀── refused ──│   This error starts short of the service's border, so its tail is the last `─`.
        //   ^^^^^^^^^^^^^
        TAIL_WIDTH
    } else {
        // │◀── charged ──┤   The head is in the first cell, and the tail is on the service's border.
        //   ^^^^^^^^^^^^^
        0
    }
}

/// The cell that the head has reached. The line is always long enough to hold its label, so the head starts just beyond
/// the label, and moves from there to `segment.to`.
fn head_x(segment: &Segment, label_area: Rect, padded_label_width: u16) -> u16 {
    if segment.points_right() {
        // ├─ req 1 ▶        │   at the start
        // ├───── req 1 ────▶│   at the end
        let label_start = label_area.x.max(segment.from + TAIL_WIDTH);
        // Even a long label must not push the head onto the Ledger's border.
        let first_head_x = (label_start + padded_label_width).min(label_area.right() - HEAD_WIDTH);
        first_head_x + segment.travelled_part_of(segment.to.saturating_sub(first_head_x))
    } else {
        // │       ◀ charged ┤   at the start
        // │◀─── charged ────┤   at the end
        let label_end = label_area.right().min(segment.from);
        let first_head_x = label_end.saturating_sub(padded_label_width + HEAD_WIDTH);
        first_head_x - segment.travelled_part_of(first_head_x.saturating_sub(segment.to))
    }
}

/// True of a lost message, and of a request whose connection is refused. The error that tells the agent of that refusal
/// is a separate message, which does arrive.
fn never_arrives(message: &Message) -> bool {
    message.arrives_at().is_none()
}
