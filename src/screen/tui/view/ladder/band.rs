//! The wire of the ladder: which dot of which cell each message passes through, and when.

use super::axis::Axis;
pub use super::route::role;
use super::route::visible_messages;
use crate::model::{Span, Time};
use crate::trace::{Message, MessageId, Payload, Trace};
use crate::tui::theme::{Glyph, StyleRole};

/// The wire as cells of Braille dots, agent above and service below.
pub struct Band {
    columns: usize,
    cells: Vec<Cell>,
}

/// What stands in a cell of the wire. Of messages that cross in one cell, a request gives the colour, else the later one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cell {
    /// The Braille dots, as in U+2800.
    pub dots: u8,
    /// Those of them that a request of the agent's own passes through: it is a stronger line.
    pub strong: u8,
    /// The line's slope, for those who cannot see Braille; falling lines go to the service.
    pub slope: &'static str,
    pub role: Option<StyleRole>,
    /// When it passes here first.
    pub at: Time,
    /// How a message ends here that does not arrive.
    pub end: Option<Glyph>,
}

impl Band {
    /// The wire of a run, or of it one message alone, `rows` high, as far as it is known at `until`.
    pub fn new(trace: &Trace, axis: &Axis, rows: u16, until: Time, only: Option<MessageId>) -> Self {
        let columns = usize::from(axis.columns);
        let mut band = Self { columns, cells: vec![Cell::default(); columns * usize::from(rows)] };
        let mut before = [None; 2];
        for message in visible_messages(trace, axis, until).filter(|message| only.is_none_or(|only| only == message.id))
        {
            let line = Line::of(message, trace, axis, rows);
            // Of lines that leave at one dot, are as wide to a column, and look alike, the first is drawn.
            let looks = Some((line.dot, line.wide / 2, line.role, message.is_outbound()));
            if std::mem::replace(&mut before[usize::from(line.is_strong())], looks) == looks {
                continue;
            }
            // A copy is a doubled line.
            let copy = matches!(message.payload, Payload::Request { copy_of: Some(_), .. });
            for offset in if copy { 0..2 } else { 0..1 } {
                line.draw(axis, until, |x, y, all, at| {
                    // What was not seen is a broken line.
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

    /// The cell in which a dot stands.
    fn cell(&mut self, x: u64, y: u64) -> Option<&mut Cell> {
        let column = usize::try_from(x / 2).ok().filter(|column| *column < self.columns)?;
        self.cells.get_mut(usize::try_from(y / 4).ok()? * self.columns + column)
    }

    /// A line passes a dot; or, from there on, all that stand above each other in its cell.
    fn set(&mut self, line: &Line, x: u64, y: u64, all: bool, at: Time) {
        let Some(cell) = self.cell(x, y) else { return };
        let upright = BRAILLE[usize::from(x % 2 == 1)];
        let bit = upright[usize::try_from(y % 4).unwrap_or(0)];
        let bits = if all { upright[0] | upright[1] | upright[2] | upright[3] } else { bit };
        // The first of its strength here says when.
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
        if let Some(cell) = self.cell(axis.dot(at), line.y(at)).filter(|_| at <= until) {
            let end = Some(if line.unseen { Glyph::Unsure } else { Glyph::Lost });
            *cell = Cell { end, role: Some(line.role), at, ..*cell };
        }
    }
}

/// The column and the row in which a message is at an instant; none where it is not on its way then.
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
    /// Where the line ends: at its arrival, or half way where it is lost.
    end: Time,
    /// When it would be across.
    across: Time,
    /// The dot at which it starts, and how many it would need across.
    dot: u64,
    wide: u64,
    last_dot: u64,
    steep: bool,
    role: StyleRole,
    /// What became of it, or where it came from, was not seen.
    unseen: bool,
}

impl Line {
    fn of(message: &Message, trace: &Trace, axis: &Axis, rows: u16) -> Self {
        let start = message.sent_at;
        let latency = trace.scenario().network.latency;
        let across = message.arrives_at().unwrap_or(start + latency);
        let end = if message.arrives_at().is_some() { across } else { start + Span::ms(latency.as_ms() / 2) };
        let last_dot = (u64::from(rows) * 4).saturating_sub(1);
        let dot = axis.dot(start);
        let wide = axis.dot(across) - dot;
        let role = role(trace, message);
        let unseen = trace.is_unseen(message.id);
        Self { message: *message, start, end, across, dot, wide, last_dot, steep: wide < last_dot, role, unseen }
    }

    /// Whether it is a request of the agent's own. A copy is fine and doubled, so that close behind it is told from it.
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

    /// Goes along the line dot by dot: down its height where it is steep, else across its width, so that
    /// it has no holes and is one dot thick. Where it is upright in a cell, it passes all the dots there at once: of the many
    /// lines of a long run, nearly all are.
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
        let at = |step: u64| self.start + Span::ms((whole * step).checked_div(self.last_dot).unwrap_or(0));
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
    use super::*;
    use crate::model::Scenario;
    use crate::sim::simulate;
    use crate::trace::Idle;

    #[test]
    fn every_line_touches_both_shores_in_any_size() {
        for (columns, rows) in [(1, 1), (7, 1), (30, 2), (190, 30)] {
            for scenario in Scenario::presets() {
                let trace = simulate(&scenario).unwrap();
                let axis = Axis::new(&Idle::between([trace.end()]), columns);
                for message in trace.messages().filter(|message| message.arrives_at().is_some()) {
                    let line = Line::of(message, &trace, &axis, rows);
                    let mut rows_seen = Vec::new();
                    let mut steps = 0;
                    line.draw(&axis, trace.end(), |_, y, all, _| {
                        rows_seen.extend(if all { y / 4 * 4..=y / 4 * 4 + 3 } else { y..=y });
                        steps += 1;
                    });
                    // A long run has many lines, and nearly all are upright: each costs a step a row.
                    let is_upright = axis.dot(line.start) == axis.dot(line.end);
                    assert!(!is_upright || steps <= u64::from(rows).max(2), "{steps} steps in {rows} rows");
                    assert!(rows_seen.contains(&0) && rows_seen.contains(&line.last_dot));
                }
            }
        }
    }
}
