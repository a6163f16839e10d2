//! The key bar: as many of the screen's keys as fit in one row.

use ratatui::Frame;
use ratatui::layout::Rect;

use crate::model::text::width;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{LineBuilder, write};

/// The label that replaces that of the space bar after a duplicate.
pub(crate) const SEE_THE_FIX: &str = "see the fix";

/// Entries get their columns in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// Help, back and quit.
    Exit,
    /// The controls without which the screen cannot be used.
    Core,
    /// Keys that are worth more than the menu, which also leads to them.
    Important,
    Menu,
    Screen,
    /// Keys that are only shown in a wide terminal.
    Extra,
}

#[derive(Clone)]
pub(crate) struct KeyHint {
    pub(crate) key: String,
    pub(crate) label: &'static str,
    pub(crate) rank: Rank,
    /// Whether the key is highlighted as the best one to press now.
    pub(crate) is_suggested: bool,
}

impl KeyHint {
    fn width(&self) -> usize {
        width(&self.key) + 1 + self.label.len()
    }
}

pub(super) fn draw(frame: &mut Frame<'_>, row: Rect, appearance: Appearance, hints: &[KeyHint]) {
    let mut entries = hints.to_vec();
    let columns = usize::from(row.width);
    let essential: usize = entries.iter().filter(|entry| entry.rank <= Rank::Core).map(|entry| entry.width() + 2).sum();
    let is_tight = essential > columns + 1;
    let (margin, gap) = if is_tight { ("", " ") } else { (" ", "  ") };
    if is_tight {
        for entry in &mut entries {
            entry.key = abbreviated(&entry.key).to_owned();
            entry.label = abbreviated(entry.label);
        }
    }
    let mut shown: Vec<usize> = (0..entries.len()).collect();
    shown.sort_by_key(|index| entries[*index].rank);
    let mut room = columns + gap.len() - margin.len();
    shown.retain(|index| {
        let remaining = room.checked_sub(entries[*index].width() + gap.len());
        room = remaining.unwrap_or(room);
        remaining.is_some()
    });
    shown.sort_unstable();
    let mut line = LineBuilder::new(appearance).text(StyleRole::Text, margin);
    for KeyHint { key, label, is_suggested, .. } in shown.into_iter().map(|index| &entries[index]) {
        line = if *is_suggested {
            line.styled_text(format!("{key} {label}"), appearance.filled(StyleRole::Key)).text(StyleRole::Text, gap)
        } else {
            line.text(StyleRole::Key, key.clone()).text(StyleRole::Dim, format!(" {label}{gap}"))
        };
    }
    write(frame, row, &line.line());
}

/// A shorter key name or label for narrow terminals.
fn abbreviated(key: &str) -> &str {
    match key {
        "←→" => "→",
        "space" => "spc",
        SEE_THE_FIX => "the fix",
        _ => key,
    }
}
