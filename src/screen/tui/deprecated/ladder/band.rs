//! Rasterises messages as Braille lines. No screen uses this module, which remains for API compatibility.
//!
//! Time runs to the right, so a request slopes down and a response up. Each cell is 2 *dots* wide and 4 high. A line is
//! *strong* if it is a request that the agent sent, and not a copy.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{Message, MessageId, Payload, Trace};

use super::axis::Axis;
pub use super::messages::role;
use super::messages::visible_messages;
use crate::theme::{Glyph, StyleRole};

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
        let mut before = [None; 2];
        for message in visible_messages(trace, axis, until).filter(|message| only.is_none_or(|only| only == message.id))
        {
            let line = Line::of(message, trace, axis, rows);
            // Skip a line that would look the same as the previous one.
            let appearance = Some((line.dot, line.wide / 2, line.role, message.is_outbound()));
            if std::mem::replace(&mut before[usize::from(line.is_strong())], appearance) == appearance {
                continue;
            }
            // A copy is a doubled line.
            let copy = matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
            for offset in if copy { 0..2 } else { 0..1 } {
                line.draw(axis, until, |x, y, all, at| {
                    // An unobserved message is dashed.
                    if !line.unseen || (x + y) % 4 < 2 {
                        band.set(&line, x + offset * 3, y, all, at);
                    }
                });
            }
            if message.arrives_at().is_none() {
                band.mark_end(&line, axis, until);
            }
        }
        band
    }

    pub fn rows(&self) -> impl Iterator<Item = &[Cell]> {
        self.cells.chunks(self.columns)
    }

    /// The cell that contains a dot.
    fn cell(&mut self, x: u64, y: u64) -> Option<&mut Cell> {
        let column = usize::try_from(x / 2).ok().filter(|column| *column < self.columns)?;
        self.cells.get_mut(usize::try_from(y / 4).ok()? * self.columns + column)
    }

    /// Sets one dot, or `all` the dots in its column of the cell.
    fn set(&mut self, line: &Line, x: u64, y: u64, all: bool, at: Time) {
        let Some(cell) = self.cell(x, y) else { return };
        let upright = BRAILLE[usize::from(x % 2 == 1)];
        let bit = upright[usize::try_from(y % 4).unwrap_or(0)];
        let bits = if all { upright[0] | upright[1] | upright[2] | upright[3] } else { bit };
        // The line is the first in this cell if no other dot is set. A strong line counts only strong dots.
        let before = if line.is_strong() { cell.strong } else { cell.dots };
        let is_first = (before | bit).is_power_of_two();
        cell.dots |= bits;
        if cell.strong != 0 && !line.is_strong() {
            return;
        }
        if line.is_strong() {
            cell.strong |= bits;
        }
        cell.at = if is_first { at } else { cell.at.min(at) };
        if is_first || cell.role != Some(line.role) {
            cell.slope = line.slope(y % 4);
        }
        cell.role = Some(line.role);
    }

    fn mark_end(&mut self, line: &Line, axis: &Axis, until: Time) {
        let at = line.end;
        if at <= until
            && let Some(cell) = self.cell(axis.dot(at), line.y(at))
        {
            let end = Some(if line.unseen { Glyph::Unsure } else { Glyph::Lost });
            *cell = Cell { end, role: Some(line.role), at, ..*cell };
        }
    }
}

/// The column and row of a message, if it is in flight.
pub fn place(message: &Message, trace: &Trace, axis: &Axis, rows: u16, at: Time) -> Option<(u16, u16)> {
    let line = Line::of(message, trace, axis, rows);
    let row = u16::try_from(line.y(at) / 4).ok()?;
    (line.start <= at && at < line.end).then(|| (axis.column(at), row))
}

/// The bits of Braille dots, by column and row.
const BRAILLE: [[u8; 4]; 2] = [[0x01, 0x02, 0x04, 0x40], [0x08, 0x10, 0x20, 0x80]];

struct Line {
    message: Message,
    start: Time,
    /// The arrival time, or the halfway point of a lost message.
    end: Time,
    /// The actual or expected arrival time.
    across: Time,
    /// The starting position, in dots.
    dot: u64,
    /// The horizontal distance from `start` to `across`, in dots.
    wide: u64,
    /// The lowest row of dots, at the service.
    last_dot: u64,
    steep: bool,
    role: StyleRole,
    /// Whether only one end was observed.
    unseen: bool,
}

impl Line {
    fn of(message: &Message, trace: &Trace, axis: &Axis, rows: u16) -> Self {
        let start = message.sent_at;
        let latency = trace.scenario().network.latency;
        let across = message.arrives_at().unwrap_or(start + latency);
        let end = if message.arrives_at().is_some() { across } else { start + SimDuration::ms(latency.as_ms() / 2) };
        let last_dot = (u64::from(rows) * 4).saturating_sub(1);
        let dot = axis.dot(start);
        let wide = axis.dot(across) - dot;
        let role = role(trace, message);
        let unseen = trace.is_unseen(message.id);
        Self { message: *message, start, end, across, dot, wide, last_dot, steep: wide < last_dot, role, unseen }
    }

    /// Whether it is an original request, which is drawn bold.
    const fn is_strong(&self) -> bool {
        matches!(self.message.payload, Payload::Request { copy_of: None, .. })
    }

    /// The dot row at an instant: 0 at the agent.
    fn y(&self, at: Time) -> u64 {
        let gone = at.since(self.start).as_ms();
        let whole = self.across.since(self.start).as_ms();
        let down = (gone * self.last_dot).checked_div(whole).unwrap_or(self.last_dot).min(self.last_dot);
        if self.message.is_outbound() { down } else { self.last_dot - down }
    }

    /// Visits the dots along the line's longer dimension, so that it has no holes. Vertical parts take one step per
    /// cell.
    fn draw(&self, axis: &Axis, until: Time, mut dot: impl FnMut(u64, u64, bool, Time)) {
        let end = self.end.min(until);
        if !self.steep {
            for x in axis.dot(self.start)..=axis.dot(end) {
                let at = axis.time(x).max(self.start).min(end);
                dot(x, self.y(at), false, at);
            }
            return dot(axis.dot(end), self.y(end), false, end);
        }
        let whole = self.across.since(self.start).as_ms();
        let at = |step: u64| self.start + SimDuration::ms((whole * step).checked_div(self.last_dot).unwrap_or(0));
        let y = |step: u64| if self.message.is_outbound() { step } else { self.last_dot - step };
        // Once it is in the last column, it stays there.
        let mut x = self.dot;
        let last_x = axis.dot(end);
        for first in (0..=self.last_dot).step_by(4) {
            let last = self.last_dot.min(first + 3);
            let is_passed = at(last) <= end && (x == last_x || x == axis.dot(at(last)));
            if is_passed && !self.unseen {
                dot(x, y(first), true, at(first));
                continue;
            }
            for step in (first..=last).take_while(|step| at(*step) <= end) {
                x = if x == last_x { x } else { axis.dot(at(step)) };
                dot(x, y(step), false, at(step));
            }
        }
    }

    fn slope(&self, y_in_cell: u64) -> &'static str {
        match (self.steep, self.message.is_outbound(), y_in_cell) {
            (true, true, _) => "\\",
            (true, false, _) => "/",
            (false, _, 0) => "'",
            (false, _, 3) => ".",
            (false, ..) => "-",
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
                    line.draw(&axis, trace.end(), |_, y, all, _| {
                        rows_seen.extend(if all { y / 4 * 4..=y / 4 * 4 + 3 } else { y..=y });
                        steps += 1;
                    });
                    // Most lines of a long run are vertical, and must cost one step per row.
                    let is_upright = axis.dot(line.start) == axis.dot(line.end);
                    assert!(!is_upright || steps <= u64::from(rows).max(2), "{steps} steps in {rows} rows");
                    assert!(rows_seen.contains(&0) && rows_seen.contains(&line.last_dot));
                }
            }
        }
    }
}
