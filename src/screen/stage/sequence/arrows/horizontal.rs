//! The horizontal part of a message's path. It grows as the message travels, and carries its label along.
//!
//! A quick message crosses the whole In flight column (`Pane::Wire`) in one row. A slow one has two horizontal parts,
//! which a vertical *lane* joins:
//!
//! ```text
//! ┝━━┓ req 1 no key   │   `Arrow::Departure`: from the sender to the lane, with the label beside the line
//! ├──┃─ req 2 no key ▶│   `Arrow::SingleRow`: a quick message, with the label inside the line
//! │  ┃ × response lost┤   `Arrow::SingleRow`: a lost message stops short of its receiver
//! │  ┗━━ request 1 ━━▶│   `Arrow::Landing`: from the lane to the receiver
//!  └─── row_area ────┘
//!      └ label_area ─┘    the part of the row to the right of the lanes, which never includes the row's first cell
//! ```
//!
//! The *tail* of a line is the end at which the message starts, and the *head* is the other end.
//!
//! An *outbound* message goes right, from the agent to the service. A *copy* is a request that the network duplicates.
//!
//! Rows appear in steps, up to the time `revealed_until`. Arrows move smoothly, up to the time `animated_until`.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::names;
use retryscope_core::lesson::Pane;
use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{Message, MessageId, Payload};

use super::starts_crossing_at;
use crate::stage::scene::Scene;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Arrow, Row, RowKind};
use crate::stage::sequence::messages::{is_connection_refusal, is_network_copy};
use crate::stage::sequence::numbers::CAUSE_NUMBER_COLUMNS;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, capped_u16, write_clipped, write_line};
use crate::widgets::pane::fill;

/// In a label area at least this wide, a label inside a line leaves some of that line visible.
const VISIBLE_LINE_WIDTH_MIN: u16 = 20;

/// A label inside a line has a space on either side.
const LABEL_PADDING: u16 = 2;
const HEAD_WIDTH: u16 = 1;
const TAIL_WIDTH: u16 = 1;

/// The progress of a line that is fully drawn.
const FULL_PERMILLE: u64 = 1_000;

/// A line between two cells of a row, both included.
struct Segment {
    from: u16,
    to: u16,
    /// The symbols at `from` and at `to`, such as `├` and `▶`.
    tail: &'static str,
    head: &'static str,
    /// A lost message has its final head (`×`) from the start. Any other has an arrowhead while it travels.
    is_lost: bool,
    /// How much of the line is drawn, in thousandths.
    progress: u64,
    role: StyleRole,
    stroke: Stroke,
}

impl Segment {
    /// Scales a distance by the progress: halfway, 10 cells become 5.
    fn travelled_part_of(&self, cells: u16) -> u16 {
        u16::try_from(u64::from(cells) * self.progress / FULL_PERMILLE).unwrap_or(cells)
    }
}

impl Stage<'_> {
    /// Draws the arrow of a row, and returns it. `None` if the row has no arrow, or the arrow is not visible yet.
    pub(super) fn draw_arrow_if_revealed(
        &self,
        frame: &mut Frame<'_>,
        row_area: Rect,
        label_area: Rect,
        row_index: usize,
        row: &Row,
    ) -> Option<Arrow> {
        let arrow = row.arrow?;
        let id = self.diagram.message_in(row)?;
        let message = self.scene.trace.message(id);
        if !self.is_arrow_visible(message, arrow, row_index, row) {
            return None;
        }

        let segment = match arrow {
            Arrow::SingleRow(_) => match message.arrives_at() {
                Some(arrival) => self.quick_segment(row_area, label_area, message, arrival),
                None => self.lost_segment(row_area, label_area, message),
            },
            Arrow::Departure(lane) => self.departure_segment(row_area, message, lane),
            Arrow::Landing(lane) => self.landing_segment(row_area, message, lane),
        };

        // With several agents, a label can leave out the agent's name if the Agent column has it in the same row.
        let row_names_agent = row.agent_cell.is_some_and(|cell| cell.agent == message.agent);
        // Any part of the label may be dropped to make it fit.
        let mut label = self.message_label(message, arrow, segment.role, row_names_agent).with_all_fields_optional();
        let mut free_cells = label_area.width;

        // The Why screen puts a number on each message that is a cause of the outcome.
        if !is_lost(message) {
            label = self.with_cause_numbers(label, row_index, Pane::Wire);
        } else if let Some(number) = self.lowest_cause_number_in(row_index, Pane::Wire) {
            // A lost message has its number in the gap before the receiver: `│ 1  × response lost┤`.
            let x = if message.is_outbound() { row_area.right() - CAUSE_NUMBER_COLUMNS } else { row_area.x };
            let style = self.scene.appearance.filled(StyleRole::WARNING);
            write_clipped(frame, (x, row_area.y), &format!(" {number} "), CAUSE_NUMBER_COLUMNS.into(), style);
            free_cells = free_cells.saturating_sub(CAUSE_NUMBER_COLUMNS);
        }

        let ends_before_label_area = segment.from.max(segment.to) < label_area.x;
        if ends_before_label_area {
            // The label is beside the line: `┝━━┓ req 1`.
            self.draw_segment(frame, row_area.y, &segment, segment.to);
            write_line(frame, label_area, &label.fit_to_width(free_cells).into_line());
        } else {
            // The label is inside the line: `├── req 2 ─▶`.
            let label_cells = free_cells.saturating_sub(self.cells_around_label(message, &segment, label_area));
            self.draw_labelled(frame, label_area, &segment, label.fit_to_width(label_cells));
        }

        if let (Arrow::SingleRow(_), Payload::Request { copy_of: Some(original), .. }) = (arrow, message.payload) {
            self.join_copy_to_original(frame, row_index, original, &segment);
        }
        Some(arrow)
    }

    fn is_arrow_visible(&self, message: &Message, arrow: Arrow, row_index: usize, row: &Row) -> bool {
        let has_been_sent = self.scene.shows_departure(message);
        // A request is withheld if its key would give away the answer to a lesson's question.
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

    /// The line of a quick message, which crosses in one row.
    fn quick_segment(&self, row_area: Rect, label_area: Rect, message: &Message, arrival: Time) -> Segment {
        let appearance = self.scene.appearance;
        // A recording of a real client may have seen only the sending of a message, or only its arrival.
        let is_partly_recorded = self.scene.trace.is_unseen(message.id);
        let stroke = if is_partly_recorded { Stroke::Dashed } else { Stroke::Light };

        // The line touches the sender's border only if the message is known to come from there.
        let (from, tail) = if is_partly_recorded {
            let beside_sender = if message.is_outbound() { row_area.x } else { row_area.right() - 1 };
            (beside_sender, appearance.glyph(Glyph::Unsure))
        } else if is_connection_refusal(message) {
            // A refused connection never reached the service, so the error starts just short of the Ledger.
            (row_area.right() - 1, appearance.line_symbol(stroke, LEFT | RIGHT))
        } else if is_network_copy(message) {
            // A copy starts in the network: to the right of the lanes, and at least an eighth of the way across.
            ((label_area.x - 1).max(row_area.x + row_area.width / 8), appearance.glyph(Glyph::COPY))
        } else {
            (self.sender_x(message), appearance.side_tee_symbol(stroke, direction(message)))
        };
        Segment {
            from,
            to: receiver_x(row_area, message),
            tail,
            head: self.head_symbol(message),
            is_lost: false,
            progress: self.progress(starts_crossing_at(self.scene.trace, message), arrival),
            role: self.message_role(message),
            stroke,
        }
    }

    /// The line of a message that never arrives. It covers three quarters of the way, in half the usual latency.
    fn lost_segment(&self, row_area: Rect, label_area: Rect, message: &Message) -> Segment {
        let Scene { appearance, trace, picture_end, .. } = *self.scene;
        // If a recording saw only the sending, the message may have arrived after all.
        let is_partly_recorded = trace.is_unseen(message.id);
        let (stroke, head) =
            if is_partly_recorded { (Stroke::Dashed, Glyph::Unsure) } else { (Stroke::Light, Glyph::Lost) };

        let receiver_x = receiver_x(row_area, message);
        let short_by = row_area.width / 4;
        // A response travels left, and must also stop before it reaches a lane.
        let to = if message.is_outbound() { receiver_x - short_by } else { label_area.x.max(receiver_x + short_by) };

        let travel_time = SimDuration::ms(trace.scenario().network.latency.as_ms() / 2);
        // Playback stops at `picture_end`, and must not leave the line half drawn.
        let lost_at = (message.sent_at + travel_time).min(picture_end);
        Segment {
            from: self.sender_x(message),
            to,
            tail: appearance.side_tee_symbol(stroke, direction(message)),
            head: appearance.glyph(head),
            is_lost: true,
            progress: self.progress(message.sent_at, lost_at),
            role: self.message_role(message),
            stroke,
        }
    }

    /// The cells of `label_area` that a label inside its line has to leave free: for the ends of the arrow, for a
    /// little of the line, and for padding.
    fn cells_around_label(&self, message: &Message, segment: &Segment, label_area: Rect) -> u16 {
        const VISIBLE_LINE: u16 = 2;

        // `^` marks `label_area`, which never includes the row's first cell.
        let end_cells = if message.is_outbound() && segment.from >= label_area.x {
            // │    └─ copy ─▶│   The area includes blank cells, the tail and the head.
            //   ^^^^^^^^^^^^^
            (segment.from - label_area.x) + TAIL_WIDTH + HEAD_WIDTH
        } else if message.is_outbound() {
            // ├──── req 2 ──▶│   The area includes the head.
            //   ^^^^^^^^^^^^^
            HEAD_WIDTH
        } else if is_connection_refusal(message) {
            // │◀── refused ──│   The area includes the tail, which is the last `─`.
            //   ^^^^^^^^^^^^^
            TAIL_WIDTH
        } else {
            // │◀── charged ──┤   The area includes neither end.
            //   ^^^^^^^^^^^^^
            0
        };

        // A lost message, a resend and a copy have long labels, which may cover the whole line.
        let has_long_label = is_lost(message) || names::is_resend_or_copy(self.scene.trace, message.id);
        let line_cells = if label_area.width >= VISIBLE_LINE_WIDTH_MIN && !has_long_label { VISIBLE_LINE } else { 0 };

        end_cells + line_cells + LABEL_PADDING
    }

    /// Joins a copy to its original, if that is the arrow directly above:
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

    fn departure_segment(&self, row_area: Rect, message: &Message, lane: usize) -> Segment {
        let appearance = self.scene.appearance;
        let lane = &self.diagram.lanes[lane];
        let (role, stroke) = self.lane_style(lane);
        let is_copy = is_network_copy(message);
        Segment {
            from: if is_copy { row_area.x } else { self.sender_x(message) },
            to: self.lane_x(lane),
            tail: if is_copy {
                appearance.glyph(Glyph::COPY)
            } else {
                appearance.side_tee_symbol(stroke, direction(message))
            },
            head: appearance.line_symbol(stroke, DOWN | if message.is_outbound() { LEFT } else { RIGHT }),
            is_lost: false,
            progress: FULL_PERMILLE,
            role,
            stroke,
        }
    }

    fn landing_segment(&self, row_area: Rect, message: &Message, lane: usize) -> Segment {
        let lane = &self.diagram.lanes[lane];
        let (role, stroke) = self.lane_style(lane);
        Segment {
            from: self.lane_x(lane),
            to: receiver_x(row_area, message),
            tail: self.scene.appearance.line_symbol(stroke, UP | direction(message)),
            head: self.head_symbol(message),
            is_lost: false,
            progress: message
                .arrives_at()
                .map_or(0, |arrival| self.progress(starts_crossing_at(self.scene.trace, message), arrival)),
            role,
            stroke,
        }
    }

    /// The border of the sender's column.
    fn sender_x(&self, message: &Message) -> u16 {
        if message.is_outbound() { self.columns.in_flight.x - 1 } else { self.columns.in_flight.right() }
    }

    /// The symbol at the end of a complete line. It is an arrowhead, unless the agent has stopped waiting and so never
    /// reads the message.
    fn head_symbol(&self, message: &Message) -> &'static str {
        let appearance = self.scene.appearance;
        if self.is_unread(message) { appearance.glyph(Glyph::UNREAD) } else { appearance.arrowhead(direction(message)) }
    }

    /// How much of this period the animation has covered, in thousandths. A period of no length is complete.
    fn progress(&self, from: Time, until: Time) -> u64 {
        (self.scene.animated_until().since(from).as_ms() * FULL_PERMILLE)
            .checked_div(until.since(from).as_ms())
            .unwrap_or(FULL_PERMILLE)
            .min(FULL_PERMILLE)
    }

    /// Draws as much of a segment as the message has covered, but always enough to hold the label. The head starts just
    /// beyond the label, and moves from there to `segment.to`.
    fn draw_labelled(&self, frame: &mut Frame<'_>, label_area: Rect, segment: &Segment, label: LineBuilder) {
        let label_width = if label.width() == 0 { 0 } else { capped_u16(label.width()) + LABEL_PADDING };

        let points_right = segment.from < segment.to;
        let head_x = if points_right {
            // ├─ req 1 ▶        │   at the start
            // ├───── req 1 ────▶│   at the end
            let label_start = label_area.x.max(segment.from + TAIL_WIDTH);
            // Even a long label must not push the head onto the Ledger's border.
            let first_head_x = (label_start + label_width).min(label_area.right() - HEAD_WIDTH);
            first_head_x + segment.travelled_part_of(segment.to.saturating_sub(first_head_x))
        } else {
            // │       ◀ charged ┤   at the start
            // │◀─── charged ────┤   at the end
            let label_end = label_area.right().min(segment.from);
            let first_head_x = label_end.saturating_sub(label_width + HEAD_WIDTH);
            first_head_x - segment.travelled_part_of(first_head_x.saturating_sub(segment.to))
        };
        self.draw_segment(frame, label_area.y, segment, head_x);

        // Centre the label in the part of `label_area` that lies between the two ends of the line.
        let (left_end, right_end) = if points_right { (segment.from, head_x) } else { (head_x, segment.from) };
        let between_ends = label_area.x.max(left_end + 1)..label_area.right().min(right_end);
        let spare_cells = between_ends.end.saturating_sub(between_ends.start + label_width);
        let x = between_ends.start + spare_cells / 2;
        let width = label_width.min(label_area.right().saturating_sub(x));
        write_line(frame, Rect { x, width, ..label_area }, &label.padded().into_line());
    }

    /// Draws a segment from its tail to the cell that its head has reached.
    fn draw_segment(&self, frame: &mut Frame<'_>, y: u16, segment: &Segment, head_x: u16) {
        let appearance = self.scene.appearance;
        let style = appearance.line_style(segment.role);
        let body = Rect::new(segment.from.min(head_x), y, segment.from.abs_diff(head_x), 1);
        fill(frame, body, appearance.line_symbol(segment.stroke, LEFT | RIGHT), style);
        write_clipped(frame, (segment.from, y), segment.tail, 1, style);
        let moving_head = appearance.arrowhead(if segment.from < segment.to { RIGHT } else { LEFT });
        let is_under_way = segment.progress < FULL_PERMILLE && !segment.is_lost;
        write_clipped(frame, (head_x, y), if is_under_way { moving_head } else { segment.head }, 1, style);
    }
}

fn is_lost(message: &Message) -> bool {
    message.arrives_at().is_none()
}

const fn direction(message: &Message) -> u8 {
    if message.is_outbound() { RIGHT } else { LEFT }
}

/// The cell beside the receiver's column.
const fn receiver_x(row_area: Rect, message: &Message) -> u16 {
    if message.is_outbound() { row_area.right() - 1 } else { row_area.x }
}
