//! A scrolling list with a selection.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::lines::{LineBuilder, capped_u16, indented, write};
use crate::theme::{Appearance, StyleRole};

/// The area of each row on screen, with its index.
pub(crate) type Rows = Vec<(Rect, usize)>;

/// Draws the rows around the selection and a count of the hidden ones. `row` receives an index and a width.
pub(crate) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    (selected, len): (usize, usize),
    row: impl Fn(usize, usize) -> LineBuilder,
) -> Rows {
    draw_with_headings(frame, area, appearance, (Some(selected), len), |_| false, row)
}

/// Like [`draw`], for a list that may have no selection.
pub(crate) fn draw_optional(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    (selected, len): (Option<usize>, usize),
    row: impl Fn(usize, usize) -> LineBuilder,
) {
    draw_with_headings(frame, area, appearance, (selected, len), |_| false, row);
}

/// Like [`draw_optional`], for a list in which some rows are headings. The count of hidden rows leaves those out.
pub(crate) fn draw_with_headings(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    (selected, len): (Option<usize>, usize),
    is_heading: impl Fn(usize) -> bool,
    row: impl Fn(usize, usize) -> LineBuilder,
) -> Rows {
    let cut = len > usize::from(area.height);
    let shown = window(selected.unwrap_or(0), len, area.height.saturating_sub(u16::from(cut)));
    let room = usize::from(area.width).saturating_sub(2);
    for (n, row_area) in shown.clone().zip(area.rows()) {
        write(frame, row_area, &LineBuilder::list_row(appearance, Some(n) == selected).append(row(n, room)).line());
        if Some(n) == selected {
            frame.buffer_mut().set_style(indented(row_area), appearance.filled(StyleRole::Key));
        }
    }
    if cut && area.height > 1 {
        let items = |rows: Range<usize>| rows.filter(|n| !is_heading(*n)).count();
        let text = format!("  {}", beyond(items(0..shown.start), items(shown.end..len)));
        let last = Rect { y: area.bottom() - 1, height: 1, ..area };
        write(frame, last, &Line::styled(text, appearance.style(StyleRole::Dim)));
    }
    area.rows().zip(shown).collect()
}

/// Splits an area into a list, a separator and a description. The list keeps at least `least` rows.
pub(crate) fn above(area: Rect, len: usize, description_rows: usize, least: usize) -> [Rect; 3] {
    let room = usize::from(area.height).saturating_sub(1 + description_rows).max(least);
    let list_rows = capped_u16(len.min(room));
    Layout::vertical([Constraint::Length(list_rows), Constraint::Length(1), Constraint::Fill(1)]).areas(area)
}

pub(crate) fn beyond(above: usize, below: usize) -> String {
    match (above, below) {
        (0, 0) => String::new(),
        (0, below) => format!("{below} more below"),
        (above, 0) => format!("{above} more above"),
        (above, below) => format!("{above} more above, {below} below"),
    }
}

/// The visible range of a list, centred on the selection if possible. It has at least one item.
pub(crate) fn window(selected: usize, len: usize, room: u16) -> Range<usize> {
    let shown = usize::from(room.max(1)).min(len);
    let first = selected.saturating_sub((shown.max(1) - 1) / 2).min(len - shown);
    first..first + shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_selection_is_always_visible() {
        for (len, room) in (1..20).flat_map(|len| (0..25).map(move |room| (len, room))) {
            for selected in 0..len {
                let window = window(selected, len, room);
                assert!(window.contains(&selected) && window.end <= len, "{selected} of {len} in {room}: {window:?}");
            }
        }
    }
}
