//! The key bar: the bottom row, which lists as many of the screen's keyboard shortcuts as fit.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::text::width;

use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{LineBuilder, write_line};

const MARGIN: &str = " ";
const GAP: &str = "  ";

/// The priority of a hint, highest first. It decides which hints a narrow terminal keeps, and not their order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum HintRank {
    /// Help, back and quit.
    Exit,
    /// The controls without which the screen cannot be used.
    Core,
    /// Notable shortcuts, such as the one that opens the "Why" screen.
    Important,
    /// The key that opens the menu.
    Menu,
    /// The other keys of the current screen.
    Screen,
    /// Keys that the screen only inherits, such as the global ones. They fit only in a wide terminal.
    Extra,
}

#[derive(Clone)]
pub(crate) struct KeyHint {
    pub(crate) key: String,
    pub(crate) label: &'static str,
    pub(crate) rank: HintRank,
    /// Whether the key is highlighted as the best one to press now.
    pub(crate) is_suggested: bool,
}

impl KeyHint {
    fn width(&self) -> usize {
        width(&self.key) + " ".len() + self.label.len()
    }
}

pub(super) fn draw(frame: &mut Frame<'_>, row: Rect, appearance: Appearance, hints: &[KeyHint]) {
    let mut line = LineBuilder::new(appearance).text(StyleRole::Text, MARGIN);
    for index in fitting(hints, row.width.into()) {
        let KeyHint { key, label, is_suggested, .. } = &hints[index];
        line = if *is_suggested {
            line.styled_text(format!("{key} {label}"), appearance.filled(StyleRole::Highlight))
                .text(StyleRole::Text, GAP)
        } else {
            line.text(StyleRole::Highlight, key.clone()).text(StyleRole::Dim, format!(" {label}{GAP}"))
        };
    }
    write_line(frame, row, &line.into_line());
}

/// The indices of the hints that fit in `columns`, in display order.
fn fitting(hints: &[KeyHint], columns: usize) -> Vec<usize> {
    let mut by_rank: Vec<usize> = (0..hints.len()).collect();
    by_rank.sort_by_key(|index| hints[*index].rank);

    // Each hint is counted with the gap after it. The last one needs no gap, so start with one gap to spare.
    let mut columns_left = columns + GAP.len() - MARGIN.len();
    let mut shown = Vec::new();
    for index in by_rank {
        if let Some(remaining) = columns_left.checked_sub(hints[index].width() + GAP.len()) {
            columns_left = remaining;
            shown.push(index);
        }
    }
    shown.sort_unstable();
    shown
}
