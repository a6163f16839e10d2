//! The horizontal part of a message's path. It grows as the message travels, and carries its label along.
//!
//! A quick message crosses the whole In flight column in one row. A slow one has two horizontal parts,
//! which a vertical *lane* joins:
//!
//! ```text
//! ┝━━┓ req 1 no key   │   `Arrow::Departure`: from the sender to the lane, with the label beside the line
//! ├──┃─ req 2 no key ▶│   `Arrow::SingleRow`: a quick message, with the label inside the line
//! │  ┃ × response lost┤   `Arrow::SingleRow`: a lost message stops short of its receiver
//! │  ┗━━ request 1 ━━▶│   `Arrow::Landing`: from the lane to the receiver
//! ```

mod labelling;
mod segment;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::trace::{Message, MessageId, Payload};
use segment::Segment;

use super::starts_crossing_at;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Arrow, Row, RowKind};
use crate::theme::symbols::{DOWN, LEFT, RIGHT, UP};
use crate::widgets::lines::write_clipped;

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
        if !self.is_arrow_visible(message, arrow, row_index, row) {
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
}
