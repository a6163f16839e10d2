//! Where does a message's horizontal line start and end, and how much of it has the message covered?
//!
//! ```text
//! ┝━━┓                │   a departure, from the sender to the vertical *lane* of a slow message
//! ├──┃───────────────▶│   a quick message. This one is *outbound*: it goes from the agent to the service.
//! │  ┃ ×──────────────┤   a lost message
//! │  ┗━━━━━━━━━━━━━━━▶│   a landing, from the lane to the receiver
//!  └─── row_area ────┘
//!      └ label_area ─┘
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Message;

use super::ArrowArea;
use crate::stage::scene::Scene;
use crate::stage::sequence::Stage;
use crate::stage::sequence::arrows::starts_crossing_at;
use crate::stage::sequence::diagram::Arrow;
use crate::stage::sequence::messages::{is_connection_refusal, is_network_copy};
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::write_clipped;
use crate::widgets::pane::fill;

/// The progress of a line that is fully drawn.
const FULL_PERMILLE: u64 = 1_000;

/// A line between two cells of a row, both included.
pub(super) struct Segment {
    pub(super) from: u16,
    pub(super) to: u16,
    /// The symbols at `from` and at `to`, such as `├` and `▶`.
    tail: &'static str,
    head: &'static str,
    /// A lost message has its final head (`×`) from the start. Any other has an arrowhead while it travels.
    is_lost: bool,
    /// How much of the line is drawn, in thousandths.
    progress: u64,
    pub(super) role: StyleRole,
    pub(super) stroke: Stroke,
}

impl Segment {
    pub(super) const fn points_right(&self) -> bool {
        self.from < self.to
    }

    /// Scales a distance by the progress: halfway, 10 cells become 5.
    pub(super) fn travelled_part_of(&self, cells: u16) -> u16 {
        u16::try_from(u64::from(cells) * self.progress / FULL_PERMILLE).unwrap_or(cells)
    }
}

impl Stage<'_> {
    pub(super) fn segment_of(&self, arrow: Arrow, message: &Message, area: ArrowArea) -> Segment {
        let ArrowArea { row_area, label_area } = area;
        match arrow {
            Arrow::SingleRow(_) => match message.arrives_at() {
                Some(arrival) => self.quick_segment(row_area, label_area, message, arrival),
                None => self.lost_segment(row_area, label_area, message),
            },
            Arrow::Departure(lane) => self.departure_segment(row_area, message, lane),
            Arrow::Landing(lane) => self.landing_segment(row_area, message, lane),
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
            // A copy starts inside the network: after the lanes, and at least an eighth of the way across.
            let first_cell_after_lanes = label_area.x - 1;
            (first_cell_after_lanes.max(row_area.x + row_area.width / 8), appearance.glyph(Glyph::COPY))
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
        if self.is_unread(message) { appearance.glyph(Glyph::Unread) } else { appearance.arrowhead(direction(message)) }
    }

    /// How much of this period the animation has covered, in thousandths. A period of no length is complete.
    fn progress(&self, from: Time, until: Time) -> u64 {
        (self.scene.animated_until().since(from).as_ms() * FULL_PERMILLE)
            .checked_div(until.since(from).as_ms())
            .unwrap_or(FULL_PERMILLE)
            .min(FULL_PERMILLE)
    }

    /// Draws a segment from its tail to the cell that its head has reached.
    pub(super) fn draw_segment(&self, frame: &mut Frame<'_>, y: u16, segment: &Segment, head_x: u16) {
        let appearance = self.scene.appearance;
        let style = appearance.line_style(segment.role);
        let body = Rect::new(segment.from.min(head_x), y, segment.from.abs_diff(head_x), 1);
        fill(frame, body, appearance.line_symbol(segment.stroke, LEFT | RIGHT), style);
        write_clipped(frame, (segment.from, y), segment.tail, 1, style);
        let moving_head = appearance.arrowhead(if segment.points_right() { RIGHT } else { LEFT });
        let is_under_way = segment.progress < FULL_PERMILLE && !segment.is_lost;
        write_clipped(frame, (head_x, y), if is_under_way { moving_head } else { segment.head }, 1, style);
    }
}

const fn direction(message: &Message) -> u8 {
    if message.is_outbound() { RIGHT } else { LEFT }
}

/// The cell beside the receiver's column.
const fn receiver_x(row_area: Rect, message: &Message) -> u16 {
    if message.is_outbound() { row_area.right() - 1 } else { row_area.x }
}
