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
//! A Braille cell is 2 *dots* wide and 4 high. Every `x` and `y` counts dots from the top left.
//!
//! A cell has only one colour. Where lines cross, a *strong* line sets that colour. The strong lines are the requests
//! that the agent sent. Every other line, such as a response or the network's copy of a request, is *weak*.
//!
//! A line is *dashed* if a recorded run observed only one end of its message.

mod line;

use line::{Line, Point};
use retryscope_core::model::Time;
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

/// One character of the band.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cell {
    /// The Braille dots, as in U+2800.
    pub dots: u8,
    /// The dots that belong to a strong line.
    pub strong: u8,
    /// The line's slope as a character, such as `/`. It replaces the dots if the terminal has only ASCII.
    pub slope: &'static str,
    /// The role from which the theme picks the colour. `None` in an empty cell.
    pub role: Option<StyleRole>,
    /// The time at which a message passes through the cell.
    pub at: Time,
    /// The marker at the end of a lost message.
    pub end: Option<Glyph>,
}

/// The look of a line. Two lines with the same shape nearly coincide, so only one of them needs to be drawn.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Shape {
    start_x: u64,
    width_in_cells: u64,
    role: StyleRole,
    is_outbound: bool,
}

impl Band {
    /// Rasterises all messages, or `only` one, up to `until`.
    pub fn new(trace: &Trace, axis: &Axis, rows: u16, until: Time, only: Option<MessageId>) -> Self {
        let columns = usize::from(axis.columns);
        let mut band = Self { columns, cells: vec![Cell::default(); columns * usize::from(rows)] };

        let mut previous_strong_shape = None;
        let mut previous_weak_shape = None;
        for message in visible_messages(trace, axis, until).filter(|message| only.is_none_or(|only| only == message.id))
        {
            let line = Line::of(message, trace, axis, rows);
            // In a long run, many messages fall on the same dots. Skip a line that would only retrace the previous line
            // of the same strength.
            let shape = Shape {
                start_x: line.start_x,
                width_in_cells: line.width / CELL_WIDTH,
                role: line.role,
                is_outbound: message.is_outbound(),
            };
            let previous_shape = if line.is_strong() { &mut previous_strong_shape } else { &mut previous_weak_shape };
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
        let x_offsets: &[u64] = if is_copy { &[0, COPY_OFFSET] } else { &[0] };
        for offset in x_offsets {
            line.for_each_point(axis, until, |point| {
                // A dashed line draws about two dots, and then skips as many.
                let rough_distance_along_line = point.x + point.y;
                let is_between_dashes = line.is_dashed && rough_distance_along_line % (2 * DASH_LENGTH) >= DASH_LENGTH;
                if !is_between_dashes {
                    self.draw_point(line, Point { x: point.x + offset, ..point });
                }
            });
        }
        if line.message.arrives_at().is_none() {
            self.mark_loss(line, axis, until);
        }
    }

    fn draw_point(&mut self, line: &Line, point: Point) {
        let Some(cell) = self.cell(point.x, point.y) else { return };
        cell.update_time_slope_and_colour(line, &point);

        // On a vertical line, one point can stand for all four dots of its column.
        let new_dots = if point.fills_cell_height {
            column_bits(&point).iter().fold(0, |bits, bit| bits | bit)
        } else {
            dot_bit(&point)
        };
        cell.dots |= new_dots;
        if line.is_strong() {
            cell.strong |= new_dots;
        }
    }

    /// Marks the end of a message that never arrives. A dashed line was not fully observed, so its loss is unsure.
    fn mark_loss(&mut self, line: &Line, axis: &Axis, until: Time) {
        let at = line.end;
        if at <= until
            && let Some(cell) = self.cell(axis.dot(at), line.y(at))
        {
            let loss_marker = if line.is_dashed { Glyph::Unsure } else { Glyph::Lost };
            *cell = Cell { end: Some(loss_marker), role: Some(line.role), at, ..*cell };
        }
    }
}

/// How a new point ranks against the dots that its cell already has.
enum Precedence {
    /// The point is weak, and the cell has a strong dot. The cell keeps its time, slope and colour.
    Yields,
    /// The point is the first of its strength in the cell, and sets all three.
    TakesOver,
    /// The cell has other dots of the same strength. It gets the earliest time, and the colour that is drawn last.
    Shares,
}

impl Cell {
    /// A cell can show many dots, but has only one time, slope and colour. This updates them for a point that is about
    /// to be drawn.
    fn update_time_slope_and_colour(&mut self, line: &Line, point: &Point) {
        let slope = line.ascii_symbol(point.y % CELL_HEIGHT);
        match self.precedence_of(line, point) {
            Precedence::Yields => {}
            Precedence::TakesOver => *self = Self { at: point.at, slope, role: Some(line.role), ..*self },
            Precedence::Shares => {
                self.at = self.at.min(point.at);
                // A line usually has several dots in a cell. Its first dot sets the colour and the slope, and further
                // dots of that colour leave them alone.
                let is_new_colour = self.role != Some(line.role);
                if is_new_colour {
                    self.slope = slope;
                    self.role = Some(line.role);
                }
            }
        }
    }

    fn precedence_of(&self, line: &Line, point: &Point) -> Precedence {
        let has_strong_line = self.strong != 0;
        if has_strong_line && !line.is_strong() {
            return Precedence::Yields;
        }

        let weak_dots = self.dots & !self.strong;
        let dots_of_same_strength = if line.is_strong() { self.strong } else { weak_dots };
        // An earlier dot in the very same position is painted over, so it does not count.
        let other_dots = dots_of_same_strength & !dot_bit(point);
        if other_dots == 0 { Precedence::TakesOver } else { Precedence::Shares }
    }
}

/// The bits of the four dots in the point's half of its cell, from top to bottom.
const fn column_bits(point: &Point) -> [u8; 4] {
    let [left, right] = BRAILLE;
    if point.x.is_multiple_of(CELL_WIDTH) { left } else { right }
}

fn dot_bit(point: &Point) -> u8 {
    column_bits(point)[usize::try_from(point.y % CELL_HEIGHT).unwrap_or(0)]
}

/// The column and row of a message, if it is in flight.
pub fn place(message: &Message, trace: &Trace, axis: &Axis, rows: u16, at: Time) -> Option<(u16, u16)> {
    let line = Line::of(message, trace, axis, rows);
    let row = u16::try_from(line.y(at) / CELL_HEIGHT).ok()?;
    (line.start <= at && at < line.end).then(|| (axis.column(at), row))
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::Scenario;
    use retryscope_core::sim::simulate;
    use retryscope_core::trace::IdlePeriods;

    use super::*;

    #[test]
    fn every_line_touches_both_edges_at_any_size() {
        for (columns, rows) in [(1, 1), (7, 1), (30, 2), (190, 30)] {
            for scenario in Scenario::presets() {
                let trace = simulate(&scenario).unwrap();
                let axis = Axis::new(&IdlePeriods::between([trace.end()]), columns);
                for message in trace.messages().filter(|message| message.arrives_at().is_some()) {
                    let line = Line::of(message, &trace, &axis, rows);
                    let mut ys_seen = Vec::new();
                    let mut steps = 0;
                    line.for_each_point(&axis, trace.end(), |Point { y, fills_cell_height, .. }| {
                        let cell_top = y - y % CELL_HEIGHT;
                        ys_seen.extend(if fills_cell_height { cell_top..cell_top + CELL_HEIGHT } else { y..y + 1 });
                        steps += 1;
                    });
                    // Most lines of a long run are vertical, and must cost one step per row.
                    let is_upright = axis.dot(line.start) == axis.dot(line.end);
                    assert!(!is_upright || steps <= u64::from(rows).max(2), "{steps} steps in {rows} rows");
                    assert!(ys_seen.contains(&0) && ys_seen.contains(&line.bottom_y));
                }
            }
        }
    }
}
