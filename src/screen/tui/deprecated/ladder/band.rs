//! Rasterises messages as Braille lines. No screen uses this module, which remains for API compatibility.
//!
//! The *band* is the strip between the agent and the service. Time runs to the right, and a lost message ends halfway:
//!
//! ```text
//! agent    ----------------------------------
//!           \              /     \
//!    request \   response /       x lost
//!             \          /
//! service  ----------------------------------
//! ```
//!
//! A Braille cell is 2 *dots* wide and 4 high. Every `x` and `y` counts dots from the top left. A line is *strong* if
//! it is a request that the agent sent, and not a copy that the network made.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{Message, MessageId, Payload, Trace};

use super::axis::Axis;
pub use super::messages::role;
use super::messages::visible_messages;
use crate::theme::{Glyph, StyleRole};

const CELL_WIDTH: u64 = 2;
const CELL_HEIGHT: u64 = 4;
/// The bits of a cell's dots, by column and row.
const BRAILLE: [[u8; 4]; 2] = [[0x01, 0x02, 0x04, 0x40], [0x08, 0x10, 0x20, 0x80]];
/// A copy of a request is drawn as two parallel lines, this many dots apart.
const COPY_OFFSET: u64 = 3;
/// The dots in each dash of a dashed line, and in each gap.
const DASH_LENGTH: u64 = 2;

/// A grid of Braille cells, with the agent above and the service below.
pub struct Band {
    columns: usize,
    cells: Vec<Cell>,
}

/// If messages cross in a cell, a request sets the colour, or else the later message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cell {
    /// The Braille dots, as in U+2800.
    pub dots: u8,
    /// The dots that belong to an original request.
    pub strong: u8,
    /// The ASCII fallback.
    pub slope: &'static str,
    pub role: Option<StyleRole>,
    /// The earliest time at which a message passes.
    pub at: Time,
    /// The marker at the end of a lost message.
    pub end: Option<Glyph>,
}

impl Band {
    /// Rasterises all messages, or `only` one, up to `until`.
    pub fn new(trace: &Trace, axis: &Axis, rows: u16, until: Time, only: Option<MessageId>) -> Self {
        let columns = usize::from(axis.columns);
        let mut band = Self { columns, cells: vec![Cell::default(); columns * usize::from(rows)] };

        let mut previous_strong_shape = None;
        let mut previous_other_shape = None;
        for message in visible_messages(trace, axis, until).filter(|message| only.is_none_or(|only| only == message.id))
        {
            let line = Line::of(message, trace, axis, rows);
            // Skip a line that would look the same as the previous line of its kind.
            let shape = (line.start_x, line.width / CELL_WIDTH, line.role, message.is_outbound());
            let previous_shape = if line.is_strong() { &mut previous_strong_shape } else { &mut previous_other_shape };
            if *previous_shape != Some(shape) {
                *previous_shape = Some(shape);
                band.draw_line(&line, axis, until);
            }
        }
        band
    }

    pub fn rows(&self) -> impl Iterator<Item = &[Cell]> {
        self.cells.chunks(self.columns)
    }

    /// The cell that contains a dot.
    fn cell(&mut self, x: u64, y: u64) -> Option<&mut Cell> {
        let column = usize::try_from(x / CELL_WIDTH).ok().filter(|column| *column < self.columns)?;
        self.cells.get_mut(usize::try_from(y / CELL_HEIGHT).ok()? * self.columns + column)
    }

    fn draw_line(&mut self, line: &Line, axis: &Axis, until: Time) {
        let is_copy = matches!(line.message.payload, Payload::Request { copy_of: Some(_), .. });
        let offsets: &[u64] = if is_copy { &[0, COPY_OFFSET] } else { &[0] };
        for offset in offsets {
            line.for_each_point(axis, until, |point| {
                let is_between_dashes = line.is_dashed && (point.x + point.y) % (2 * DASH_LENGTH) >= DASH_LENGTH;
                if !is_between_dashes {
                    self.draw_point(line, Point { x: point.x + offset, ..point });
                }
            });
        }
        if line.message.arrives_at().is_none() {
            self.mark_loss(line, axis, until);
        }
    }

    fn draw_point(&mut self, line: &Line, Point { x, y, at, fills_cell_height }: Point) {
        let Some(cell) = self.cell(x, y) else { return };
        let [left_bits, right_bits] = BRAILLE;
        let column_bits = if x.is_multiple_of(CELL_WIDTH) { left_bits } else { right_bits };
        let bit = column_bits[usize::try_from(y % CELL_HEIGHT).unwrap_or(0)];
        let bits = if fills_cell_height { column_bits.iter().sum() } else { bit };

        // The point is the first in its cell if no other dot is set. A strong line counts only strong dots.
        let earlier_dots = if line.is_strong() { cell.strong } else { cell.dots };
        let is_first = earlier_dots & !bit == 0;
        cell.dots |= bits;
        if line.is_strong() {
            cell.strong |= bits;
        } else if cell.strong != 0 {
            // The cell keeps the time, slope and colour of the strong line that crosses it.
            return;
        }

        cell.at = if is_first { at } else { cell.at.min(at) };
        if is_first || cell.role != Some(line.role) {
            cell.slope = line.ascii_symbol(y % CELL_HEIGHT);
        }
        cell.role = Some(line.role);
    }

    fn mark_loss(&mut self, line: &Line, axis: &Axis, until: Time) {
        let at = line.end;
        if at <= until
            && let Some(cell) = self.cell(axis.dot(at), line.y(at))
        {
            let end = Some(if line.is_dashed { Glyph::Unsure } else { Glyph::Lost });
            *cell = Cell { end, role: Some(line.role), at, ..*cell };
        }
    }
}

/// The column and row of a message, if it is in flight.
pub fn place(message: &Message, trace: &Trace, axis: &Axis, rows: u16, at: Time) -> Option<(u16, u16)> {
    let line = Line::of(message, trace, axis, rows);
    let row = u16::try_from(line.y(at) / CELL_HEIGHT).ok()?;
    (line.start <= at && at < line.end).then(|| (axis.column(at), row))
}

/// A dot on a line, and the time at which the message passes it.
#[derive(Clone, Copy)]
struct Point {
    x: u64,
    y: u64,
    at: Time,
    /// Whether the dots above and below it in the same cell are set too.
    fills_cell_height: bool,
}

impl Point {
    const fn dot(x: u64, y: u64, at: Time) -> Self {
        Self { x, y, at, fills_cell_height: false }
    }
}

/// The path of one message through the band.
struct Line {
    message: Message,
    start: Time,
    /// The arrival time, or the halfway point of a lost message.
    end: Time,
    /// How long the message takes to reach the other side, or would take if it were not lost.
    transit_ms: u64,
    start_x: u64,
    /// The width of the whole transit, in dots.
    width: u64,
    /// The lowest row of dots, at the service.
    bottom_y: u64,
    role: StyleRole,
    /// A line is dashed if a recorded run observed only one end of its message.
    is_dashed: bool,
}

impl Line {
    fn of(message: &Message, trace: &Trace, axis: &Axis, rows: u16) -> Self {
        let start = message.sent_at;
        let latency = trace.scenario().network.latency;
        let arrival = message.arrives_at().unwrap_or(start + latency);
        let end = if message.arrives_at().is_some() { arrival } else { start + SimDuration::ms(latency.as_ms() / 2) };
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
    const fn is_strong(&self) -> bool {
        matches!(self.message.payload, Payload::Request { copy_of: None, .. })
    }

    const fn is_steep(&self) -> bool {
        self.width < self.bottom_y
    }

    /// Visits the points up to `until`. It steps along the line's longer dimension, so that the line has no holes.
    fn for_each_point(&self, axis: &Axis, until: Time, mut visit: impl FnMut(Point)) {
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
        // Once `x` has reached `end_x`, the rest of the line is vertical, which saves calls to `axis.dot`.
        let end_x = axis.dot(end);
        for cell_index in 0..=self.bottom_y / CELL_HEIGHT {
            let first_step = cell_index * CELL_HEIGHT;
            let last_step = self.bottom_y.min(first_step + CELL_HEIGHT - 1);

            // Most lines of a long run are vertical, so one point covers a whole cell if it can.
            let leaves_cell_at = self.time_of_step(last_step);
            let crosses_cell_vertically = leaves_cell_at <= end && (x == end_x || x == axis.dot(leaves_cell_at));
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
    fn y(&self, at: Time) -> u64 {
        let elapsed_ms = at.since(self.start).as_ms();
        let step = (elapsed_ms * self.bottom_y).checked_div(self.transit_ms).unwrap_or(self.bottom_y);
        self.y_of_step(step.min(self.bottom_y))
    }

    fn ascii_symbol(&self, y_in_cell: u64) -> &'static str {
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

#[cfg(test)]
mod tests {
    use retryscope_core::model::Scenario;
    use retryscope_core::sim::simulate;
    use retryscope_core::trace::IdlePeriods;

    use super::*;

    #[test]
    fn every_line_touches_both_lanes_at_any_size() {
        for (columns, rows) in [(1, 1), (7, 1), (30, 2), (190, 30)] {
            for scenario in Scenario::presets() {
                let trace = simulate(&scenario).unwrap();
                let axis = Axis::new(&IdlePeriods::between([trace.end()]), columns);
                for message in trace.messages().filter(|message| message.arrives_at().is_some()) {
                    let line = Line::of(message, &trace, &axis, rows);
                    let mut rows_seen = Vec::new();
                    let mut steps = 0;
                    line.for_each_point(&axis, trace.end(), |Point { y, fills_cell_height, .. }| {
                        rows_seen.extend(if fills_cell_height { y / 4 * 4..=y / 4 * 4 + 3 } else { y..=y });
                        steps += 1;
                    });
                    // Most lines of a long run are vertical, and must cost one step per row.
                    let is_upright = axis.dot(line.start) == axis.dot(line.end);
                    assert!(!is_upright || steps <= u64::from(rows).max(2), "{steps} steps in {rows} rows");
                    assert!(rows_seen.contains(&0) && rows_seen.contains(&line.bottom_y));
                }
            }
        }
    }
}
