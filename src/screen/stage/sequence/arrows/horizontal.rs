//! The horizontal part of a message's path. It grows as the message travels, and carries its label along.
//!
//! A quick message crosses the *whole* column in one row. A slow one has two horizontal parts: its *departure* from the
//! sender to a vertical lane, and its *landing* from that lane to the receiver. `span` is one row of the In flight
//! column, and `label_area` is the part of it to the right of the lanes.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::names;
use retryscope_core::lesson::Pane;
use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{Message, MessageId, Payload};

use super::turns_at;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Row, RowKind, Wire};
use crate::stage::sequence::messages::is_connection_refusal;
use crate::stage::sequence::numbers::NUMBER_COLUMNS;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, capped_u16, put, write};
use crate::widgets::pane::fill;

/// The width of a label's area from which some of the line always stays visible beside the label.
const LINE_BESIDE_LABEL_FROM: u16 = 20;

/// The progress of a line that is fully drawn.
const COMPLETE: u64 = 1_000;

/// A line between two cells of a row, both included.
struct Segment {
    from: u16,
    to: u16,
    /// The symbols at `from` and at `to`, such as `├` and `▶`.
    tail: &'static str,
    head: &'static str,
    /// Whether the message is lost. Its label says so at once, and so does its head.
    is_lost: bool,
    /// How much of it is drawn, in thousandths.
    progress: u64,
    role: StyleRole,
    stroke: Stroke,
}

impl Stage<'_> {
    /// Draws the row's arrow, with its label inside `label_area`. Returns whether there is one yet.
    pub(super) fn draw_horizontal(
        &self,
        frame: &mut Frame<'_>,
        span: Rect,
        label_area: Rect,
        index: usize,
        row: &Row,
    ) -> bool {
        let (Some(wire), Some(id)) = (row.wire, self.diagram.message_in(row)) else { return false };
        let message = self.scene.trace.message(id);
        let is_drawn = match wire {
            Wire::Landing(_) => self.has_turned(message, index),
            // It appears once it has moved, or the clock has reached its row.
            Wire::Whole(_) => {
                turns_at(self.scene.trace, message) < self.scene.revealed_smoothly() || row.at <= self.scene.revealed()
            }
            Wire::Departure(_) => true,
        };
        if !is_drawn || !self.scene.shows_departure(message) || self.is_withheld(message) {
            return false;
        }

        let segment = match wire {
            Wire::Whole(_) => self.whole(span, label_area, message),
            Wire::Departure(lane) => self.departure(span, message, lane),
            Wire::Landing(lane) => self.landing(span, message, lane),
        };

        let has_sender = row.agent.is_some_and(|cell| cell.agent == message.agent);
        let is_lost = message.arrives_at().is_none();
        // A request's departure ends at its lane, so its label stands beside the line: `┝━━┓ req 1`.
        let is_beside = segment.from.max(segment.to) < label_area.x;
        let mut taken = if is_beside { 0 } else { self.columns_around_label(message, &segment, label_area) };
        let mut label = self.message_label(message, wire, segment.role, has_sender).whole_or_nothing();
        if !is_lost {
            label = self.numbered(label, index, Pane::Wire);
        } else if let Some(number) = self.number_in(index, Pane::Wire) {
            // The number refers to the list of the outcome's causes. A lost message's line stops short, which leaves
            // room for it.
            let x = if message.is_outbound() { span.right() - NUMBER_COLUMNS } else { span.x };
            put(
                frame,
                (x, span.y),
                &format!(" {number} "),
                NUMBER_COLUMNS.into(),
                self.scene.appearance.filled(StyleRole::Late),
            );
            taken += NUMBER_COLUMNS;
        }
        let label = label.fit(label_area.width.saturating_sub(taken));

        if is_beside {
            self.draw_segment(frame, span.y, &segment, segment.to);
            write(frame, label_area, &label.line());
        } else {
            self.draw_labelled(frame, label_area, &segment, label);
        }
        if let (Wire::Whole(_), Payload::Request { copy_of: Some(original), .. }) = (wire, message.payload) {
            self.draw_branch(frame, index, original, &segment);
        }
        true
    }

    /// The columns of `label_area` that a label inside its line has to leave free.
    fn columns_around_label(&self, message: &Message, segment: &Segment, label_area: Rect) -> u16 {
        const PADDING: u16 = 2;
        const VISIBLE_LINE: u16 = 2;

        // The name of a lost message, a resend or a copy needs all the room.
        let has_long_name = message.arrives_at().is_none() || names::is_repeat(self.scene.trace, message.id);
        let mut columns = PADDING;
        if label_area.width >= LINE_BESIDE_LABEL_FROM && !has_long_name {
            columns += VISIBLE_LINE;
        }
        if message.is_outbound() {
            // The head, and everything up to the tail. The head of a message to the agent is outside the area.
            columns += 1 + (segment.from + 1).saturating_sub(label_area.x);
        }
        if is_connection_refusal(message) {
            // Its line starts within the column.
            columns += 1;
        }
        columns
    }

    /// The line of a quick or a lost message. It is dashed if the message is *unseen*: only one end was recorded.
    fn whole(&self, span: Rect, label_area: Rect, message: &Message) -> Segment {
        let appearance = self.scene.appearance;
        let trace = self.scene.trace;
        let is_unseen = trace.is_unseen(message.id);
        let stroke = if is_unseen { Stroke::Dashed } else { Stroke::Light };
        let mut segment = Segment {
            from: self.sender_x(message),
            to: receiver_x(span, message),
            tail: appearance.tee(stroke, direction(message)),
            head: self.head(message),
            is_lost: message.arrives_at().is_none(),
            progress: COMPLETE,
            role: self.message_role(message),
            stroke,
        };

        if let Some(arrival) = message.arrives_at() {
            segment.progress = self.progress(turns_at(self.scene.trace, message), arrival);
            if is_unseen {
                segment.from = if message.is_outbound() { span.x } else { span.right() - 1 };
                segment.tail = appearance.glyph(Glyph::Unsure);
            } else if is_connection_refusal(message) {
                // The error does not come from the service.
                segment.from = span.right() - 1;
                segment.tail = appearance.stroke_of(stroke, LEFT | RIGHT);
            } else if matches!(message.payload, Payload::Request { copy_of: Some(_), .. }) {
                // The network makes a copy, not the agent.
                segment.from = (label_area.x - 1).max(span.x + span.width / 8);
                segment.tail = appearance.glyph(Glyph::More);
            }
        } else {
            // A message that never arrives travels for half the usual latency, and stops short of its receiver.
            let halfway = SimDuration::ms(trace.scenario().network.latency.as_ms() / 2);
            segment.progress = self.progress(message.sent_at, (message.sent_at + halfway).min(self.scene.until));
            segment.head = appearance.glyph(if is_unseen { Glyph::Unsure } else { Glyph::Lost });
            let short_by = span.width / 4;
            segment.to =
                if message.is_outbound() { segment.to - short_by } else { label_area.x.max(segment.to + short_by) };
        }
        segment
    }

    /// Joins a copy to its original, if that is the arrow directly above.
    fn draw_branch(&self, frame: &mut Frame<'_>, index: usize, original: MessageId, copy: &Segment) {
        let appearance = self.scene.appearance;
        let above = self.diagram.rows[..index].iter().rposition(|row| row.kind != RowKind::Filler);
        let Some(top) = above.filter(|top| self.diagram.rows[*top].wire == Some(Wire::Whole(original))) else { return };
        let corner = self.line_of(self.columns.in_flight_rows(), index);
        put(frame, (copy.from, corner.y), appearance.junction(UP | RIGHT), 1, appearance.line_style(copy.role));
        for row in top..index {
            let span = self.line_of(self.columns.in_flight_rows(), row);
            let is_on_line = frame
                .buffer_mut()
                .cell((copy.from, span.y))
                .is_some_and(|cell| cell.symbol() == appearance.junction(LEFT | RIGHT));
            // In the original's row, the branch is left out if it would overwrite the label.
            if row > top || is_on_line {
                let symbol = if row == top { appearance.branch(copy.stroke) } else { appearance.junction(UP | DOWN) };
                put(frame, (copy.from, span.y), symbol, span.width.into(), appearance.line_style(copy.role));
            }
        }
    }

    fn departure(&self, span: Rect, message: &Message, lane: usize) -> Segment {
        let appearance = self.scene.appearance;
        let lane = &self.diagram.lanes[lane];
        let (role, stroke) = self.lane_style(lane);
        let is_copy = matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
        Segment {
            from: if is_copy { span.x } else { self.sender_x(message) },
            to: self.track_x(lane),
            tail: if is_copy { appearance.glyph(Glyph::More) } else { appearance.tee(stroke, direction(message)) },
            head: appearance.stroke_of(stroke, DOWN | if message.is_outbound() { LEFT } else { RIGHT }),
            is_lost: false,
            progress: COMPLETE,
            role,
            stroke,
        }
    }

    fn landing(&self, span: Rect, message: &Message, lane: usize) -> Segment {
        let lane = &self.diagram.lanes[lane];
        let (role, stroke) = self.lane_style(lane);
        Segment {
            from: self.track_x(lane),
            to: receiver_x(span, message),
            tail: self.scene.appearance.stroke_of(stroke, UP | direction(message)),
            head: self.head(message),
            is_lost: false,
            progress: message
                .arrives_at()
                .map_or(0, |arrival| self.progress(turns_at(self.scene.trace, message), arrival)),
            role,
            stroke,
        }
    }

    /// The border of the sender's column.
    fn sender_x(&self, message: &Message) -> u16 {
        if message.is_outbound() { self.columns.in_flight.x - 1 } else { self.columns.in_flight.right() }
    }

    /// An arrowhead, or a mark that stops short of an agent that no longer listens.
    fn head(&self, message: &Message) -> &'static str {
        let appearance = self.scene.appearance;
        if self.is_unread(message) { appearance.glyph(Glyph::Never) } else { appearance.arrowhead(direction(message)) }
    }

    /// How much of this period has been revealed, in thousandths. A period of no length is complete.
    fn progress(&self, from: Time, until: Time) -> u64 {
        (self.scene.revealed_smoothly().since(from).as_ms() * COMPLETE)
            .checked_div(until.since(from).as_ms())
            .unwrap_or(COMPLETE)
            .min(COMPLETE)
    }

    /// Draws as much of a segment as the message has covered, but always enough to hold the label.
    fn draw_labelled(&self, frame: &mut Frame<'_>, area: Rect, segment: &Segment, label: LineBuilder) {
        let length = if label.width() == 0 { 0 } else { capped_u16(label.width()) + 2 };
        let covered = |cells: u16| u16::try_from(u64::from(cells) * segment.progress / COMPLETE).unwrap_or(cells);
        // `tip` is the cell of the head, which starts at `nearest`. The label is centred between `left` and `right`.
        let (tip, left, right) = if segment.from < segment.to {
            let left = area.x.max(segment.from + 1);
            let nearest = (left + length).min(area.right() - 1);
            let tip = nearest + covered(segment.to.saturating_sub(nearest));
            (tip, left, tip)
        } else {
            let right = area.right().min(segment.from);
            let nearest = right.saturating_sub(length + 1);
            let tip = nearest - covered(nearest.saturating_sub(segment.to));
            (tip, area.x.max(tip + 1), right)
        };
        self.draw_segment(frame, area.y, segment, tip);

        let x = left + right.saturating_sub(left + length) / 2;
        write(frame, Rect { x, width: length.min(area.right().saturating_sub(x)), ..area }, &label.padded().line());
    }

    fn draw_segment(&self, frame: &mut Frame<'_>, y: u16, segment: &Segment, tip: u16) {
        let appearance = self.scene.appearance;
        let style = appearance.line_style(segment.role);
        let body = Rect::new(segment.from.min(tip), y, segment.from.abs_diff(tip), 1);
        fill(frame, body, appearance.stroke_of(segment.stroke, LEFT | RIGHT), style);
        put(frame, (segment.from, y), segment.tail, 1, style);
        let moving = appearance.arrowhead(if segment.from < segment.to { RIGHT } else { LEFT });
        let is_under_way = segment.progress < COMPLETE && !segment.is_lost;
        put(frame, (tip, y), if is_under_way { moving } else { segment.head }, 1, style);
    }
}

const fn direction(message: &Message) -> u8 {
    if message.is_outbound() { RIGHT } else { LEFT }
}

/// The cell beside the receiver's column.
const fn receiver_x(span: Rect, message: &Message) -> u16 {
    if message.is_outbound() { span.right() - 1 } else { span.x }
}
