//! Fast writes to ratatui's frame buffer.
//!
//! A *wide* character, such as `日`, is stored in one cell and also covers the next.

use std::num::NonZeroU16;

use ratatui::Frame;
use ratatui::buffer::{Buffer, Cell, CellDiffOption};
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use ratatui::text::Line;
use retryscope_core::model::text::{plain_width, width};

const ONE_COLUMN: NonZeroU16 = NonZeroU16::MIN;
const ELLIPSIS: &str = "\u{2026}";
const ELLIPSIS_AND_SPACE: &str = "\u{2026} ";

/// Writes a line into the first row of an area, with an ellipsis if it is too long.
pub(crate) fn write_line(frame: &mut Frame<'_>, row: Rect, line: &Line<'_>) {
    let row = row.intersection(frame.area());
    if row.is_empty() {
        return;
    }

    let mut x = row.x;
    for span in line {
        let max_columns = row.right() - x;
        let style = line.style.patch(span.style);
        x += write_clipped(frame, (x, row.y), &span.content, max_columns.into(), style);
        // One column can stay unused, if the next character is wide.
        let is_row_full = x + 1 >= row.right();
        if is_row_full && width(span.content.trim_end()) > max_columns.into() {
            return end_with_ellipsis(frame, row, style);
        }
    }
}

/// Replaces the last character of a row, which can be a wide one.
pub(super) fn end_with_ellipsis(frame: &mut Frame<'_>, row: Rect, style: Style) {
    let last = row.right() - 1;
    let ends_with_wide_character = last > row.x && width(frame.buffer_mut()[(last - 1, row.y)].symbol()) > 1;
    if ends_with_wide_character {
        write_clipped(frame, (last - 1, row.y), ELLIPSIS_AND_SPACE, 2, style);
    } else {
        write_clipped(frame, (last, row.y), ELLIPSIS, 1, style);
    }
}

/// Makes a style replace a cell's modifiers instead of adding to them.
pub(crate) const fn replacing_modifiers(style: Style) -> Style {
    let sub_modifier = Modifier::all().difference(style.add_modifier);
    Style { sub_modifier, ..style }
}

/// Writes at most `max_columns` columns of text and returns how many it used.
///
/// Grapheme segmentation would dominate a frame's cost, so text with one column per character takes a fast path.
pub(crate) fn write_clipped(
    frame: &mut Frame<'_>,
    (x, y): (u16, u16),
    text: &str,
    max_columns: usize,
    style: Style,
) -> u16 {
    let buffer = frame.buffer_mut();
    let style = replacing_modifiers(style);
    let Some(columns) = plain_width(text) else {
        return write_graphemes(buffer, (x, y), text, max_columns, style);
    };

    let max_columns = buffer.area.right().saturating_sub(x).min(u16::try_from(max_columns).unwrap_or(u16::MAX));
    let used_columns = max_columns.min(u16::try_from(columns).unwrap_or(u16::MAX));
    for (cell, char) in row_cells(buffer, Rect::new(x, y, used_columns, 1)).iter_mut().zip(text.chars()) {
        // Writing a space over a space is the most common case.
        if char != ' ' || cell.symbol() != " " {
            cell.set_char(char);
        }
        cell.set_style(style).set_diff_option(diff_option(char.is_ascii()));
    }
    used_columns
}

/// The slow path of [`write_clipped`], for text that may have wide or combining characters.
fn write_graphemes(buffer: &mut Buffer, (x, y): (u16, u16), text: &str, max_columns: usize, style: Style) -> u16 {
    let (end_x, _) = buffer.set_stringn(x, y, text, max_columns, style);
    let used_columns = end_x.saturating_sub(x);
    for cell in row_cells(buffer, Rect::new(x, y, used_columns, 1)) {
        // Style the cell under a wide character too, so that it is cleared when a narrow one replaces it.
        cell.set_style(style).set_diff_option(CellDiffOption::None);
    }
    used_columns
}

/// The diff option for a symbol that is one column wide. ratatui needs each symbol's width when it compares two frames.
/// Declaring the width of a non-ASCII symbol saves that lookup.
pub(crate) const fn diff_option(is_ascii: bool) -> CellDiffOption {
    if is_ascii { CellDiffOption::None } else { CellDiffOption::ForcedWidth(ONE_COLUMN) }
}

/// The cells of one row, as a slice.
pub(crate) fn row_cells(buffer: &mut Buffer, row: Rect) -> &mut [Cell] {
    if row.is_empty() {
        return &mut [];
    }
    let start = buffer.index_of(row.x, row.y);
    &mut buffer.content[start..start + usize::from(row.width)]
}
