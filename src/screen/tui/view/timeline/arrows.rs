//! Turns message routes into cells: lines, arrowheads and labels.

use super::axis::Axis;
use super::route::{self, Route};
use crate::model::Time;
use crate::trace::{Message, Payload, Trace};
use crate::tui::theme::symbols::{DOWN, LEFT, RIGHT, UP};
use crate::tui::theme::{Glyph, StyleRole};
use crate::tui::view::Scene;
use crate::tui::view::lines::extent;

const HORIZONTAL: u8 = LEFT | RIGHT;
const VERTICAL: u8 = UP | DOWN;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    Empty,
    /// A line that touches these sides of the cell.
    Line(u8),
    Arrowhead(u8),
    Glyph(Glyph),
    Letter(char),
}

#[derive(Clone, Copy)]
pub(super) struct Cell {
    pub(super) shape: Shape,
    pub(super) role: StyleRole,
}

/// The space between the two lanes.
pub(super) struct Arrows {
    columns: u16,
    rows: u16,
    cells: Vec<Cell>,
}

/// Alternative names of a message, longest first.
pub(in crate::tui::view) fn labels(trace: &Trace, message: &Message) -> Vec<String> {
    let number = trace.message_number(message.id);
    let full = trace.message_label(message.id);
    match message.payload {
        Payload::Request { copy_of: Some(_), .. } => vec![full, format!("copy of {number}"), "copy".to_owned()],
        Payload::Request { .. } => vec![full, format!("request {number}"), format!("req {number}")],
        Payload::Response { .. } if full.starts_with("response") => {
            let short = full.replace("response", "resp");
            vec![full, short, format!("resp {number}")]
        }
        Payload::Lookup { .. } => vec!["lookup".to_owned()],
        Payload::Finding { .. } => vec!["lookup result".to_owned(), "result".to_owned()],
        Payload::Response { .. } | Payload::LookupFailed { .. } => vec![full, "error".to_owned()],
        Payload::Notice { .. } => vec![full.split(' ').next().unwrap_or_default().to_owned()],
    }
}

/// Like [`labels`], but with the fault or the result of a lookup.
fn arrow_labels(trace: &Trace, route: &Route<'_>) -> Vec<String> {
    let message = route.message;
    match message.payload {
        _ if route.role == StyleRole::Lost && message.arrives_at().is_none() => {
            vec![format!("{} lost", message.word()), "lost".to_owned()]
        }
        Payload::Finding { found: Some(charge), .. } => {
            vec![format!("found {}", trace.effect_id(charge)), "found".to_owned()]
        }
        Payload::Finding { found: None, .. } => vec!["no match".to_owned(), "none".to_owned()],
        _ => {
            let mut labels = labels(trace, message);
            if route.role == StyleRole::Late {
                labels.insert(0, format!("{} delayed", labels[0]));
            }
            labels
        }
    }
}

impl Arrows {
    /// The messages sent by `until`. Parts that lie after the clock are dimmed or omitted.
    pub(super) fn new(scene: &Scene<'_>, axis: &Axis, rows: u16, until: Time) -> Self {
        let empty = Cell { shape: Shape::Empty, role: StyleRole::Dim };
        let cells = vec![empty; usize::from(axis.columns) * usize::from(rows)];
        let mut arrows = Self { columns: axis.columns, rows, cells };
        if arrows.cells.is_empty() {
            return arrows;
        }
        let mut routes = route::routes(scene.trace, axis, rows, until);
        // The marked message is drawn last, on top of the others.
        routes.sort_by_key(|route| scene.marked == Some(route.message.id));
        for route in &routes {
            arrows.add_line(scene, axis, route);
        }
        // In a crowded diagram a label could not be matched to its line, so only lost messages get one.
        let is_crowded = routes.len() > usize::from(axis.columns / 4);
        for route in routes.iter().filter(|route| !is_crowded || route.role == StyleRole::Lost) {
            arrows.add_label(scene, route);
        }
        arrows
    }

    pub(super) fn rows(&self) -> impl Iterator<Item = &[Cell]> {
        self.cells.chunks(self.columns.max(1).into())
    }

    fn index(&self, column: u16, row: u16) -> usize {
        usize::from(row) * usize::from(self.columns) + usize::from(column)
    }

    /// Lines merge into junctions and never cover an arrowhead. At a crossing, the vertical line passes in front.
    fn set(&mut self, column: u16, row: u16, shape: Shape, role: StyleRole) {
        let index = self.index(column, row);
        let old = self.cells[index];
        self.cells[index] = match (old.shape, shape) {
            (Shape::Line(HORIZONTAL), Shape::Line(VERTICAL)) => Cell { shape, role },
            (Shape::Line(VERTICAL), Shape::Line(HORIZONTAL))
            | (Shape::Arrowhead(_) | Shape::Glyph(_), Shape::Line(_)) => old,
            (Shape::Line(before), Shape::Line(added)) => {
                Cell { shape: Shape::Line(before | added), role: if role == StyleRole::Dim { old.role } else { role } }
            }
            _ => Cell { shape, role },
        };
    }

    fn add_line(&mut self, scene: &Scene<'_>, axis: &Axis, route: &Route<'_>) {
        let Route { message, start, end, track, .. } = *route;
        let now = scene.world.at;
        let is_sent = message.sent_at <= now;
        let is_in_flight = is_sent && message.arrives_at().is_some_and(|at| now < at);
        let is_marked = scene.marked == Some(message.id);
        let role =
            if is_marked && !scene.appearance.is_plain() { StyleRole::Title } else { current_role(scene, route) };
        // The style of the part that the message has yet to cover; `None` hides it.
        let ahead = if is_in_flight && !is_marked { scene.future.then_some(StyleRole::Dim) } else { Some(role) };
        let tip = axis.column(now).min(end.saturating_sub(1)).max(start + 1).min(end);

        let above = 0..track;
        let below = track + 1..self.rows;
        let (source_rows, target_rows) = if message.is_outbound() { (above, below) } else { (below, above) };
        let (source, target) = if message.is_outbound() { (UP, DOWN) } else { (DOWN, UP) };
        for row in source_rows {
            self.set(start, row, Shape::Line(VERTICAL), role);
        }
        for column in start..=end {
            let sides = if column == start { source } else { LEFT } | if column == end { target } else { RIGHT };
            let Some(role) = (if column <= tip { Some(role) } else { ahead }) else { break };
            self.set(column, track, Shape::Line(sides), role);
        }
        match (message.arrives_at(), ahead) {
            (None, _) => {
                let glyph = if scene.trace.is_unseen(message.id) { Glyph::Unsure } else { Glyph::Lost };
                self.set(end, track, Shape::Glyph(glyph), role);
            }
            (Some(at), Some(role)) if at > scene.until => self.set(end, track, Shape::Arrowhead(RIGHT), role),
            (Some(_), Some(role)) => {
                for row in target_rows {
                    self.set(end, row, Shape::Line(VERTICAL), role);
                }
                self.set(end, if target == DOWN { self.rows - 1 } else { 0 }, Shape::Arrowhead(target), role);
            }
            (Some(_), None) => {}
        }
        if is_in_flight {
            self.set(tip, track, Shape::Arrowhead(RIGHT), role);
        }
    }

    /// Writes the longest label that fits next to the line or on it.
    fn add_label(&mut self, scene: &Scene<'_>, route: &Route<'_>) {
        let role = current_role(scene, route);
        if route.role == StyleRole::Late && self.add_delay_label(scene, route, role) {
            return;
        }
        for label in arrow_labels(scene.trace, route) {
            if let Some((column, row)) = self.label_position(route, extent(label.len())) {
                return self.write(column, row, &label, role);
            }
        }
    }

    /// Names a delayed message at the start of its line, so that the name stays in place as other messages cross the
    /// line. Returns `false` if it does not fit there.
    fn add_delay_label(&mut self, scene: &Scene<'_>, route: &Route<'_>, role: StyleRole) -> bool {
        let name = scene.trace.message_label(route.message.id);
        let short = labels(scene.trace, route.message).pop().unwrap_or_default();
        let start = route.start + 1;
        let fits = |label: &String| {
            let length = extent(label.len());
            start + length <= route.end && self.is_all(start, route.track, length, Shape::Line(HORIZONTAL))
        };
        let delayed = |name: &str| format!("{name} delayed");
        let choices = [delayed(&name) + " ", delayed(&name), delayed(&short), name.clone()];
        // While the line is still too short, the full label goes after its tip.
        let full_end = (start + extent(choices[1].len())).min(route.end);
        if (start..full_end).any(|column| self.cells[self.index(column, route.track)].shape == Shape::Arrowhead(RIGHT))
        {
            return false;
        }
        let Some(label) = choices.into_iter().find(fits) else { return false };
        self.write(start, route.track, &label, role);
        true
    }

    fn write(&mut self, first_column: u16, row: u16, text: &str, role: StyleRole) {
        for (letter, column) in text.chars().zip(first_column..) {
            self.set(column, row, Shape::Letter(letter), role);
        }
    }

    fn label_position(&self, route: &Route<'_>, length: u16) -> Option<(u16, u16)> {
        let Route { message, start, end, track, .. } = *route;
        let free = |column: Option<u16>, row: Option<u16>| {
            column.zip(row).filter(|(column, row)| self.is_all(*column, *row, length, Shape::Empty))
        };
        let after = || free(Some(end + 2), Some(track));
        let before = || free(start.checked_sub(length + 1), Some(track));
        let beside = |row| {
            // The label may overhang the track, if most of it is next to it.
            let overhanging = (start.saturating_sub(length / 3)..=start + 1).rev();
            let mut columns = std::iter::once(start + 2).chain(overhanging).chain([start + 3]);
            columns.find_map(|column| free(Some(column), row))
        };
        let above = || beside(track.checked_sub(1));
        let below = || beside(Some(track + 1));
        let inline = || {
            let mut columns = start + 1..=end.saturating_sub(length);
            Some((columns.find(|column| self.is_all(*column, track, length, Shape::Line(HORIZONTAL)))?, track))
        };
        let past_tip = || {
            let end_of_line = (start..end).find(|column| self.cells[self.index(*column, track)].shape == Shape::Empty);
            free(end_of_line.map(|column| column + 1), Some(track))
        };
        if message.arrives_at().is_none() {
            after().or_else(above).or_else(below)
        } else if route.role == StyleRole::Late && end - start > length {
            inline().or_else(past_tip).or_else(above).or_else(below)
        } else if end - start + 1 >= length / 2 {
            above().or_else(inline).or_else(below)
        } else if message.is_outbound() {
            before().or_else(after)
        } else {
            after()
        }
    }

    /// Whether `length` cells all have `shape`, and no other label touches them.
    fn is_all(&self, column: u16, row: u16, length: u16, shape: Shape) -> bool {
        if row >= self.rows || column + length > self.columns {
            return false;
        }
        let at = |column: u16| self.cells[self.index(column.min(self.columns - 1), row)].shape;
        let sides = [[column.saturating_sub(2), column.saturating_sub(1)], [column + length + 1, column + length]];
        let is_letter = |column: u16| matches!(at(column), Shape::Letter(_));
        // One blank between two labels would make them read as one.
        let touches = |[far, near]: [u16; 2]| is_letter(near) || (is_letter(far) && at(near) == Shape::Empty);
        (column..column + length).all(|column| at(column) == shape) && !sides.into_iter().any(touches)
    }
}

fn current_role(scene: &Scene<'_>, route: &Route<'_>) -> StyleRole {
    match route.message {
        message if scene.marked == Some(message.id) => StyleRole::Cursor,
        message if message.sent_at > scene.world.at => StyleRole::Dim,
        _ => route.role,
    }
}
