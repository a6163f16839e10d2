//! A lane of states, each as a bar that lasts until the next one.
//!
//! A bar has a whole word or none. The words of the last bar follow the playhead until the bar has grown to hold them.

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
        let mut label = bar.label_within(room.saturating_sub(columns(&lead)));
        let mut outside = None;
        if is_growing {
            // A short form would soon be replaced, which would make the lane flicker.
            label = label.filter(|label| columns(label) >= columns(&bar.words[0]));
            outside = after_playhead(appearance, axis, bar, label.as_deref(), extent.end);
        }
        let text = match label {
            Some(label) => Some(format!("{lead}{label}")),
            None if is_growing => None,
            None => bar.label_within(room),
        };
        if text.is_none() && !is_growing && bar.is_essential {
            outside = previous_role.and_then(|role| pointer(appearance, bar, first_free..extent.start, role));
        }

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

/// The part of a growing bar's label that is not `inside` it yet.
fn after_playhead(appearance: Appearance, axis: &Axis, bar: &Bar, inside: Option<&str>, head: u16) -> Option<Piece> {
    let room = axis.width - head - 1;
    let text = match inside {
        None => bar.label_within(room)?,
        Some(label) if label == bar.words[0] => bar.remark.filter(|remark| columns(remark) <= room)?.to_owned(),
        Some(_) => return None,
    };
    Some(Piece::new(head + 1, text + " ", appearance.quiet(bar.role)))
}

/// The word of a bar that is too short for it, at the end of the `free` columns of the bar before.
fn pointer(appearance: Appearance, bar: &Bar, free: Range<u16>, role: StyleRole) -> Option<Piece> {
    let text = format!("{}{}", bar.words.last()?, appearance.glyph(Glyph::Chosen));
    let column = free.end.checked_sub(columns(&text)).filter(|column| *column > free.start)?;
    Some(Piece::new(column, text, appearance.tinted(role)))
}
