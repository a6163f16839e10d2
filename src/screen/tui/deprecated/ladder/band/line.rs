//! Finds the Braille dots that a message passes in the [band](super).
//!
//! For example, in a band of two rows, a request leaves at `y` 0 and arrives at `y` 7. Its response runs from 7
//! back to 0.
//!
//! A *step* is a vertical distance from the sender, in dots. Both of those messages go from step 0 to step 7.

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
    /// The time at which the line ends: when the message arrives, or when a lost message is halfway across.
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

    /// Visits the points up to `until`. It walks along the line's longer dimension, so that the line has no holes.
    pub(super) fn for_each_point(&self, axis: &Axis, until: Time, mut visit: impl FnMut(Point)) {
        let end = self.end.min(until);
        if self.is_steep() {
            return self.for_each_steep_point(axis, end, visit);
        }

        for x in axis.dot(self.start)..=axis.dot(end) {
            let at = axis.time(x).max(self.start).min(end);
            visit(Point::dot(x, self.y(at), at));
        }
        // The loop uses the earliest time at each `x`, so its last point may stop short of the end of the line.
        visit(Point::dot(axis.dot(end), self.y(end), end));
    }

    /// Walks from the sender to the receiver, one row of cells at a time.
    ///
    /// In a long run, most messages take less time than one dot stands for, so their lines are vertical. To save work,
    /// a solid line that crosses a cell vertically gets one point for the whole cell, instead of four.
    fn for_each_steep_point(&self, axis: &Axis, end: Time, mut visit: impl FnMut(Point)) {
        for cell_index in 0..=self.bottom_y / CELL_HEIGHT {
            let first_step = cell_index * CELL_HEIGHT;
            let last_step = self.bottom_y.min(first_step + CELL_HEIGHT - 1);

            let x_before_cell = self.x_of_step(axis, first_step.saturating_sub(1));
            let is_vertical = x_before_cell == self.x_of_step(axis, last_step);
            let crosses_whole_cell = self.time_of_step(last_step) <= end;
            if crosses_whole_cell && is_vertical && !self.is_dashed {
                let at = self.time_of_step(first_step);
                visit(Point { x: x_before_cell, y: self.y_of_step(first_step), at, fills_cell_height: true });
                continue;
            }

            for step in first_step..=last_step {
                let at = self.time_of_step(step);
                if at > end {
                    return;
                }
                visit(Point::dot(self.x_of_step(axis, step), self.y_of_step(step), at));
            }
        }
    }

    /// The time at which the message reaches a step. It moves at a constant speed.
    fn time_of_step(&self, step: u64) -> Time {
        self.start + SimDuration::ms((self.transit_ms * step).checked_div(self.bottom_y).unwrap_or(0))
    }

    fn x_of_step(&self, axis: &Axis, step: u64) -> u64 {
        // A vertical line needs no lookup on the axis.
        if self.width == 0 { self.start_x } else { axis.dot(self.time_of_step(step)) }
    }

    fn y_of_step(&self, step: u64) -> u64 {
        if self.message.is_outbound() { step } else { self.bottom_y - step }
    }

    /// The `y` of the message at an instant. A message that takes no time is always at its receiver.
    pub(super) fn y(&self, at: Time) -> u64 {
        let elapsed_ms = at.since(self.start).as_ms();
        let step = (elapsed_ms * self.bottom_y).checked_div(self.transit_ms).unwrap_or(self.bottom_y);
        self.y_of_step(step.min(self.bottom_y))
    }

    /// The character for a terminal without Braille. A steep line shows its direction, and a shallow line shows
    /// whether it passes through the top, the middle or the bottom of the cell.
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
