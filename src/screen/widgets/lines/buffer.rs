//! Fast writes to the frame buffer.

use std::num::NonZeroU16;

use ratatui::Frame;
use ratatui::buffer::{Buffer, Cell, CellDiffOption};
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use ratatui::text::Line;
use retryscope_core::model::text::{plain_width, width};

/// Writes a line into the first row of an area, with an ellipsis if it is too long.
pub(crate) fn write(frame: &mut Frame<'_>, row: Rect, line: &Line<'_>) {
    let row = row.intersection(frame.area());
    let mut x = row.x;
    if row.is_empty() {
        return;
    }
    for span in line {
        let room = row.right() - x;
        let style = line.style.patch(span.style);
        x += put(frame, (x, row.y), &span.content, room.into(), style);
        if x + 1 >= row.right() && width(span.content.trim_end()) > room.into() {
            return end_with_ellipsis(frame, row, style);
        }
    }
}

/// Replaces the last character of a row, which can be a wide one.
pub(super) fn end_with_ellipsis(frame: &mut Frame<'_>, row: Rect, style: Style) {
    let last = row.right() - 1;
    if last > row.x && width(frame.buffer_mut()[(last - 1, row.y)].symbol()) > 1 {
        put(frame, (last - 1, row.y), "\u{2026} ", 2, style);
    } else {
        put(frame, (last, row.y), "\u{2026}", 1, style);
    }
}

/// Makes a style replace a cell's modifiers instead of adding to them.
pub(crate) const fn replacing(style: Style) -> Style {
    let sub_modifier = Modifier::all().difference(style.add_modifier);
    Style { sub_modifier, ..style }
}

/// Writes at most `room` columns of text and returns how many it used.
///
/// Grapheme segmentation would dominate a frame's cost, so text with one column per character takes a fast path.
pub(crate) fn put(frame: &mut Frame<'_>, (x, y): (u16, u16), text: &str, room: usize, style: Style) -> u16 {
    let buffer = frame.buffer_mut();
    let style = replacing(style);
    let Some(columns) = plain_width(text) else {
        let taken = buffer.set_stringn(x, y, text, room, style).0.saturating_sub(x);
        for cell in cells(buffer, Rect::new(x, y, taken, 1)) {
            // Style the cell under a wide character too, so that it is cleared when a narrow one replaces it.
            cell.set_style(style).set_diff_option(CellDiffOption::None);
        }
        return taken;
    };
    let room = buffer.area.right().saturating_sub(x).min(u16::try_from(room).unwrap_or(u16::MAX));
    let taken = room.min(u16::try_from(columns).unwrap_or(u16::MAX));
    for (cell, char) in cells(buffer, Rect::new(x, y, taken, 1)).iter_mut().zip(text.chars()) {
        // Writing a space over a space is the most common case.
        if char != ' ' || cell.symbol() != " " {
            cell.set_char(char);
        }
        cell.set_style(style).set_diff_option(diff_option(char.is_ascii()));
    }
    taken
}

/// Declares a symbol one column wide, which saves a width lookup per cell when frames are diffed.
pub(crate) const fn diff_option(is_ascii: bool) -> CellDiffOption {
    if is_ascii { CellDiffOption::None } else { CellDiffOption::ForcedWidth(NonZeroU16::MIN) }
}

/// The cells of one row, as a slice.
pub(crate) fn cells(buffer: &mut Buffer, row: Rect) -> &mut [Cell] {
    if row.is_empty() {
        return &mut [];
    }
    let start = buffer.index_of(row.x, row.y);
    &mut buffer.content[start..start + usize::from(row.width)]
}
