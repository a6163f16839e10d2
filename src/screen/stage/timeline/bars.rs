//! A lane of states, each as a bar that lasts until the next one.
//!
//! A bar has a whole word or none. The words of the last bar stay at its start, and the bar grows beneath them.

use std::ops::Range;

use super::axis::Axis;
use super::{Piece, columns};
use crate::model::Time;
use crate::theme::{Appearance, Glyph, StyleRole};

pub(super) struct Bar {
    pub(super) from: Time,
    pub(super) role: StyleRole,
    /// Alternatives, longest first.
    pub(super) words: Vec<String>,
    /// Follows the words if there is room.
    pub(super) remark: Option<&'static str>,
    /// Precedes the words if there is room.
    pub(super) glyph: Option<Glyph>,
    /// Whether it is shown however short it is. It then gets a column, and its word points to it from the bar before.
    pub(super) is_essential: bool,
}

impl Bar {
    pub(super) fn new(from: Time, role: StyleRole, words: &[&str]) -> Self {
        let words = words.iter().map(|word| (*word).to_owned()).collect();
        Self { from, role, words, remark: None, glyph: None, is_essential: false }
    }

    /// The words with the remark, and then without it.
    fn labels(&self) -> impl Iterator<Item = String> {
        let remarked = self.words.first().zip(self.remark).map(|(word, remark)| format!("{word} {remark}"));
        remarked.into_iter().chain(self.words.iter().cloned())
    }

    pub(super) fn label_within(&self, room: u16) -> Option<String> {
        self.labels().find(|label| columns(label) <= room)
    }
}

/// Places bars up to the column `head`.
pub(super) fn place(appearance: Appearance, axis: &Axis, bars: &[Bar], head: u16) -> Vec<Piece> {
    let mut pieces = Vec::new();
    // The first column after the latest word.
    let mut first_free = 0;
    let mut previous_role = None;
    for (index, (bar, extent)) in bars.iter().zip(extents(axis, bars, head)).enumerate() {
        let style = appearance.tinted(bar.role);
        let room = extent.end - extent.start;
        let lead = match bar.glyph {
            Some(glyph) => format!("{} ", appearance.glyph(glyph)),
            None if extent.start == 0 || (bar.role == StyleRole::Bad && previous_role != Some(bar.role)) => {
                " ".to_owned()
            }
            None => appearance.left_edge().to_owned(),
        };
        let is_growing = index + 1 == bars.len() && extent.end < axis.width && bar.role != StyleRole::Bad;
        if is_growing {
            pieces.extend(growing(appearance, axis, bar, &lead, extent));
            break;
        }
        let text = bar
            .label_within(room.saturating_sub(columns(&lead)))
            .map(|label| format!("{lead}{label}"))
            .or_else(|| bar.label_within(room));
        let needs_pointer = text.is_none() && bar.is_essential;
        let outside = if needs_pointer {
            previous_role.and_then(|role| pointer(appearance, bar, first_free..extent.start, role))
        } else {
            None
        };

        if room > 0 {
            let text = text.unwrap_or_else(|| lead.trim_end().to_owned());
            first_free = extent.start + columns(&text);
            previous_role = Some(bar.role);
            pieces.extend([Piece::repeated(extent.clone(), " ", style), Piece::new(extent.start, text, style)]);
        }
        pieces.extend(outside);
    }
    pieces
}

fn extents(axis: &Axis, bars: &[Bar], head: u16) -> Vec<Range<u16>> {
    let mut extents: Vec<Range<u16>> = Vec::new();
    for (index, bar) in bars.iter().enumerate() {
        let own = axis.column(bar.from);
        let start = extents.last().map_or(own, |previous| previous.end);
        let end = match bars.get(index + 1) {
            Some(next) => axis.column(next.from).max(own + u16::from(bar.is_essential)),
            // A wrong ledger stays wrong, so its bar has room for its words at once.
            None if bar.role == StyleRole::Bad => head.max(start + columns(&bar.words[0]) + 2).min(axis.width),
            None => head,
        };
        extents.push(start..end.max(start));
    }
    extents
}

/// The last bar, and the part of its words that it has not reached yet.
fn growing(appearance: Appearance, axis: &Axis, bar: &Bar, lead: &str, extent: Range<u16>) -> [Piece; 3] {
    let label = bar.label_within((axis.width - extent.start).saturating_sub(columns(lead)));
    let text = format!("{lead}{} ", label.unwrap_or_default());
    let is_reached = |end: &usize| columns(&text[..*end]) <= extent.end - extent.start;
    let boundary = text.char_indices().map(|(index, _)| index).chain([text.len()]).take_while(is_reached).last();
    let (inside, ahead) = text.split_at(boundary.unwrap_or(0));

    let style = appearance.tinted(bar.role);
    [
        Piece::repeated(extent.clone(), " ", style),
        Piece::new(extent.start, inside, style),
        Piece::new(extent.start + columns(inside), ahead, appearance.quiet(bar.role)),
    ]
}

/// The word of a bar that is too short for it, at the end of the `free` columns of the bar before.
fn pointer(appearance: Appearance, bar: &Bar, free: Range<u16>, role: StyleRole) -> Option<Piece> {
    let text = format!("{}{}", bar.words.last()?, appearance.glyph(Glyph::Chosen));
    let column = free.end.checked_sub(columns(&text)).filter(|column| *column > free.start)?;
    Some(Piece::new(column, text, appearance.tinted(role)))
}
