//! The first row of the Timeline: a labelled scale with the playhead.

use std::ops::Range;

use super::axis::Axis;
use super::marks::{self, Mark};
use super::{Piece, columns};
use crate::frame::input::{Playback, ViewInput};
use crate::model::Time;
use crate::theme::symbols::RIGHT;
use crate::theme::{Appearance, Glyph, StyleRole};

/// The clock, in bold. It starts at the present, and so covers only the empty future.
pub(super) struct Playhead {
    position: Time,
    clock: Time,
    state: String,
}

impl Playhead {
    pub(super) fn new(input: &ViewInput<'_>, clock: Time, position: Time) -> Self {
        let plays = input.appearance.arrowhead(RIGHT);
        let state = match input.clock.playback {
            Playback::Paused | Playback::Frozen => format!("{} ", input.appearance.glyph(Glyph::Paused)),
            _ if input.clock.is_hurried => format!("{plays}{plays} "),
            Playback::Playing { .. } | Playback::Live => format!("{plays}  "),
            Playback::Still | Playback::NextPageIn(_) | Playback::Ended => String::new(),
        };
        Self { position, clock, state }
    }

    /// The flag, no further left than `first_free`.
    fn flag(&self, appearance: Appearance, axis: &Axis, first_free: u16) -> Piece {
        let column = axis.column(self.position).max(first_free);
        let mut text = format!("{}{} {}", appearance.left_edge(), self.clock, self.state);
        if column + columns(&text) > axis.width {
            text = self.clock.to_string();
        }
        Piece::new(column.min(axis.width.saturating_sub(columns(&text))), text, appearance.style(StyleRole::Title))
    }
}

/// The scale alone, because the lanes show the progress and the events.
pub(super) fn above_lanes(appearance: Appearance, axis: &Axis, playhead: &Playhead) -> Vec<Piece> {
    let flag = playhead.flag(appearance, axis, 0);
    let mut pieces = vec![line(appearance, axis)];
    pieces.extend(labels(appearance, axis, &flag, &[]));
    pieces.push(flag);
    pieces
}

pub(super) fn with_marks(appearance: Appearance, axis: &Axis, playhead: &Playhead, marks: Vec<Mark>) -> Vec<Piece> {
    let marks = marks::place(axis, marks);
    let taken: Vec<u16> = marks.iter().map(|(column, _)| *column).collect();
    let flag = playhead.flag(appearance, axis, taken.last().map_or(0, |column| column + 1));

    let mut pieces = vec![line(appearance, axis)];
    pieces.extend(labels(appearance, axis, &flag, &taken));
    pieces
        .extend(marks.iter().map(|(column, mark)| Piece::new(*column, mark.symbol, appearance.line_style(mark.role))));
    pieces.push(flag);
    pieces
}

fn line(appearance: Appearance, axis: &Axis) -> Piece {
    Piece::repeated(0..axis.span, appearance.glyph(Glyph::Horizontal), appearance.style(StyleRole::Dim))
}

/// The times of the scale. Each follows its tick, or precedes it if marks are in the way. None is partly covered.
fn labels(appearance: Appearance, axis: &Axis, flag: &Piece, marks: &[u16]) -> Vec<Piece> {
    let tick = appearance.left_edge();
    let flag = flag.column..flag.column + columns(&flag.text);
    let has_mark = |range: Range<u16>| marks.iter().any(|mark| range.contains(mark));
    let mut pieces = Vec::new();
    let mut first_free = 0;
    for time in axis.labelled_times() {
        let column = axis.column(time);
        // A mark in the column of the tick takes its place.
        let gap = if marks.contains(&column) { " " } else { "" };
        let mut text = format!("{tick}{gap}{time} ");
        let mut start = column;
        if has_mark(column + 1..column + columns(&text)) {
            text = format!(" {time}{gap}{tick}");
            match (column + 1).checked_sub(columns(&text)) {
                Some(before) if !has_mark(before..column) => start = before,
                _ => continue,
            }
        }

        let end = start + columns(&text);
        if first_free <= start && end <= axis.width && (end <= flag.start || flag.end < start) {
            pieces.push(Piece::new(start, text, appearance.style(StyleRole::Dim)));
            first_free = end;
        }
    }
    pieces
}
