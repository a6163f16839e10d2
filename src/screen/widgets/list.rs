//! A scrolling list with a selection. If some rows do not fit, the last row of the area says how many are hidden.
//!
//! ```text
//!  lost-ack
//! ▸late-commit
//!  redelivery
//!   1 more above, 4 below
//! ```

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::lines::{LineBuilder, capped_u16, without_left_margin, write_line};
use crate::theme::{Appearance, StyleRole};

/// The area of each row on screen, with its index.
pub(crate) type ListRowAreas = Vec<(Rect, usize)>;

/// Draws a list of `len` rows, scrolled to the row at index `selected`, and a count of the hidden rows.
/// `build_row` receives an index and a width.
pub(crate) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    selected: usize,
    len: usize,
    build_row: impl Fn(usize, usize) -> LineBuilder,
) -> ListRowAreas {
    draw_with_headings(frame, area, appearance, Some(selected), len, |_| false, build_row)
}

/// Like [`draw`], for a list that may have no selection.
pub(crate) fn draw_with_optional_selection(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    selected: Option<usize>,
    len: usize,
    build_row: impl Fn(usize, usize) -> LineBuilder,
) {
    draw_with_headings(frame, area, appearance, selected, len, |_| false, build_row);
}

/// Like [`draw_with_optional_selection`], for a list in which some rows are headings. The count of hidden rows leaves
/// those out.
pub(crate) fn draw_with_headings(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    selected: Option<usize>,
    len: usize,
    is_heading: impl Fn(usize) -> bool,
    build_row: impl Fn(usize, usize) -> LineBuilder,
) -> ListRowAreas {
    let overflows = len > usize::from(area.height);
    let list_rows = if overflows { area.height.saturating_sub(1) } else { area.height };
    let shown = visible_range(selected.unwrap_or(0), len, list_rows);

    // The selection marker and the right margin take one column each.
    let columns = usize::from(area.width).saturating_sub(2);
    for (index, row_area) in shown.clone().zip(area.rows()) {
        let is_selected = Some(index) == selected;
        let row = LineBuilder::list_row(appearance, is_selected).append(build_row(index, columns));
        write_line(frame, row_area, &row.into_line());
        if is_selected {
            frame.buffer_mut().set_style(without_left_margin(row_area), appearance.filled(StyleRole::Highlight));
        }
    }

    if overflows && area.height > 1 {
        let count_items = |rows: Range<usize>| rows.filter(|index| !is_heading(*index)).count();
        let text = format!("  {}", hidden_items_label(count_items(0..shown.start), count_items(shown.end..len)));
        let last = Rect { y: area.bottom() - 1, height: 1, ..area };
        write_line(frame, last, &Line::styled(text, appearance.style(StyleRole::Dim)));
    }
    area.rows().zip(shown).collect()
}

/// Splits an area into a list, a separator and a description. The list keeps at least `min_list_rows` rows.
pub(crate) fn split_list_and_description(
    area: Rect,
    len: usize,
    description_rows: usize,
    min_list_rows: usize,
) -> [Rect; 3] {
    let free_rows = usize::from(area.height).saturating_sub(1 + description_rows).max(min_list_rows);
    let list_rows = capped_u16(len.min(free_rows));
    Layout::vertical([Constraint::Length(list_rows), Constraint::Length(1), Constraint::Fill(1)]).areas(area)
}

/// Says how many items are hidden above and below the visible ones.
pub(crate) fn hidden_items_label(above: usize, below: usize) -> String {
    match (above, below) {
        (0, 0) => String::new(),
        (0, below) => format!("{below} more below"),
        (above, 0) => format!("{above} more above"),
        (above, below) => format!("{above} more above, {below} below"),
    }
}

/// The visible range of a list, centred on the selection if possible. Even with no free rows, the range
/// includes the selected item.
pub(crate) fn visible_range(selected: usize, len: usize, free_rows: u16) -> Range<usize> {
    let shown = usize::from(free_rows.max(1)).min(len);
    let rows_above_selection = shown.saturating_sub(1) / 2;
    let first = selected.saturating_sub(rows_above_selection).min(len - shown);
    first..first + shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_selection_is_always_visible() {
        for (len, free_rows) in (1..20).flat_map(|len| (0..25).map(move |free_rows| (len, free_rows))) {
            for selected in 0..len {
                let window = visible_range(selected, len, free_rows);
                assert!(
                    window.contains(&selected) && window.end <= len,
                    "{selected} of {len} in {free_rows}: {window:?}"
                );
            }
        }
    }
}
