//! Finds the Braille dots that a message passes in the *band*, the strip between the agent above and the service below.
//!
//! A cell is 2 dots wide and 4 high. Every `x` and `y` counts dots from the top left, and time runs to the right. For
//! example, in a band of two rows, a request leaves at `y` 0 and arrives at `y` 7. Its response runs from 7 back to 0.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{Message, Payload, Trace};

use super::{Axis, CELL_HEIGHT, role};
use crate::theme::StyleRole;

/// A dot on a line, and the time at which the message passes it.
#[derive(Clone, Copy)]
pub(super) struct Point {
    pub(super) x: u64,
    pub(super) y: u64,
    pub(super) at: Time,
    /// Whether the dots above and below it in the same cell are set too.
    pub(super) fills_cell_height: bool,
}

impl Point {
    const fn dot(x: u64, y: u64, at: Time) -> Self {
        Self { x, y, at, fills_cell_height: false }
    }
}

/// The path of one message through the band.
pub(super) struct Line {
    pub(super) message: Message,
    pub(super) start: Time,
    /// The arrival time, or the halfway point of a lost message.
    pub(super) end: Time,
    /// How long the message takes to reach the other side, or would take if it were not lost.
    transit_ms: u64,
    pub(super) start_x: u64,
    /// The width of the whole transit, in dots.
    pub(super) width: u64,
    /// The lowest row of dots, at the service.
    pub(super) bottom_y: u64,
    pub(super) role: StyleRole,
    /// A line is dashed if a recorded run observed only one end of its message.
    pub(super) is_dashed: bool,
}

impl Line {
    pub(super) fn of(message: &Message, trace: &Trace, axis: &Axis, rows: u16) -> Self {
        let start = message.sent_at;
        let latency = trace.scenario().network.latency;
        let (arrival, end) = match message.arrives_at() {
            Some(arrival) => (arrival, arrival),
            // A lost message heads for its usual arrival time, but its line ends halfway.
            None => (start + latency, start + SimDuration::ms(latency.as_ms() / 2)),
        };
        let start_x = axis.dot(start);
        Self {
            message: *message,
            start,
            end,
            transit_ms: arrival.since(start).as_ms(),
            start_x,
            width: axis.dot(arrival) - start_x,
            bottom_y: (u64::from(rows) * CELL_HEIGHT).saturating_sub(1),
            role: role(trace, message),
            is_dashed: trace.is_unseen(message.id),
        }
    }

    /// Whether it is an original request, which is drawn bold.
    pub(super) const fn is_strong(&self) -> bool {
        matches!(self.message.payload, Payload::Request { copy_of: None, .. })
    }

    const fn is_steep(&self) -> bool {
        let height = self.bottom_y;
        self.width < height
    }

    /// Visits the points up to `until`. It steps along the line's longer dimension, so that the line has no holes.
    pub(super) fn for_each_point(&self, axis: &Axis, until: Time, mut visit: impl FnMut(Point)) {
        let end = self.end.min(until);
        if self.is_steep() {
            return self.for_each_steep_point(axis, end, visit);
        }

        for x in axis.dot(self.start)..=axis.dot(end) {
            let at = axis.time(x).max(self.start).min(end);
            visit(Point::dot(x, self.y(at), at));
        }
        visit(Point::dot(axis.dot(end), self.y(end), end));
    }

    /// Walks from the sender to the receiver. A *step* is the vertical distance from the sender, in dots.
    fn for_each_steep_point(&self, axis: &Axis, end: Time, mut visit: impl FnMut(Point)) {
        let mut x = self.start_x;
        let end_x = axis.dot(end);
        for cell_index in 0..=self.bottom_y / CELL_HEIGHT {
            let first_step = cell_index * CELL_HEIGHT;
            let last_step = self.bottom_y.min(first_step + CELL_HEIGHT - 1);

            // Most lines of a long run are vertical, so one point covers a whole cell if it can.
            let leaves_cell_at = self.time_of_step(last_step);
            let has_left_cell = leaves_cell_at <= end;
            let crosses_cell_vertically = has_left_cell && (x == end_x || x == axis.dot(leaves_cell_at));
            if crosses_cell_vertically && !self.is_dashed {
                let at = self.time_of_step(first_step);
                visit(Point { x, y: self.y_of_step(first_step), at, fills_cell_height: true });
                continue;
            }

            for step in first_step..=last_step {
                let at = self.time_of_step(step);
                if at > end {
                    break;
                }
                // Once `x` has reached `end_x`, the rest of the line is vertical, which saves the lookup.
                if x != end_x {
                    x = axis.dot(at);
                }
                visit(Point::dot(x, self.y_of_step(step), at));
            }
        }
    }

    fn time_of_step(&self, step: u64) -> Time {
        self.start + SimDuration::ms((self.transit_ms * step).checked_div(self.bottom_y).unwrap_or(0))
    }

    fn y_of_step(&self, step: u64) -> u64 {
        if self.message.is_outbound() { step } else { self.bottom_y - step }
    }

    /// The `y` of the message at an instant.
    pub(super) fn y(&self, at: Time) -> u64 {
        let elapsed_ms = at.since(self.start).as_ms();
        let step = (elapsed_ms * self.bottom_y).checked_div(self.transit_ms).unwrap_or(self.bottom_y);
        self.y_of_step(step.min(self.bottom_y))
    }

    pub(super) fn ascii_symbol(&self, y_in_cell: u64) -> &'static str {
        if self.is_steep() {
            return if self.message.is_outbound() { "\\" } else { "/" };
        }
        match y_in_cell {
            0 => "'",
            3 => ".",
            _ => "-",
        }
    }
}
