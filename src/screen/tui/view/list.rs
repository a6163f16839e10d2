//! A scrolling list with a selection.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::lines::{LineBuilder, extent, indented, write};
use crate::tui::theme::{Appearance, StyleRole};

/// Draws the rows around the selection and a count of the hidden ones. `row` receives an index and a width.
pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    look: Appearance,
    (choice, all): (usize, usize),
    row: impl Fn(usize, usize) -> LineBuilder,
) {
    let cut = all > usize::from(area.height);
    let shown = window(choice, all, area.height.saturating_sub(u16::from(cut)));
    let room = usize::from(area.width).saturating_sub(2);
    for (n, place) in shown.clone().zip(area.rows()) {
        write(frame, place, &LineBuilder::list_row(look, n == choice).append(row(n, room)).line());
        if n == choice {
            frame.buffer_mut().set_style(indented(place), look.selection());
        }
    }
    if cut && area.height > 1 {
        let text = format!("  {}", beyond(shown.start, all - shown.end));
        let last = Rect { y: area.bottom() - 1, height: 1, ..area };
        write(frame, last, &Line::styled(text, look.style(StyleRole::Dim)));
    }
}

/// Splits an area into a list, a separator and a description. The list keeps at least `least` rows.
pub(super) fn above(area: Rect, all: usize, words: usize, least: usize) -> [Rect; 3] {
    let room = usize::from(area.height).saturating_sub(1 + words).max(least);
    let high = extent(all.min(room));
    Layout::vertical([Constraint::Length(high), Constraint::Length(1), Constraint::Fill(1)]).areas(area)
}

pub(super) fn beyond(above: usize, below: usize) -> String {
    match (above, below) {
        (0, below) => format!("{below} more below"),
        (above, 0) => format!("{above} more above"),
        (above, below) => format!("{above} more above, {below} below"),
    }
}

/// The visible range of a list, centred on the selection if possible. It has at least one item.
pub(super) fn window(choice: usize, all: usize, room: u16) -> Range<usize> {
    let shown = usize::from(room.max(1)).min(all);
    let first = choice.saturating_sub((shown.max(1) - 1) / 2).min(all - shown);
    first..first + shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_selection_is_always_visible() {
        for (all, room) in (1..20).flat_map(|all| (0..25).map(move |room| (all, room))) {
            for choice in 0..all {
                let window = window(choice, all, room);
                assert!(window.contains(&choice) && window.end <= all, "{choice} of {all} in {room}: {window:?}");
            }
        }
    }
}
