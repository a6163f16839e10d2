//! Pane borders.
//!
//! ```text
//! ╭ Title ──────╮   ╭ ▸ Highlighted ─╮
//! ╰─────────────╯   ╰────────────────╯
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::lines::{diff_option, replacing_modifiers, row_cells, truncate, write_clipped};
use crate::theme::symbols::{DOWN, LEFT, RIGHT, UP};
use crate::theme::{Appearance, Glyph, StyleRole};

/// The spaces before and after a title.
const TITLE_PADDING: u16 = 2;
/// The marker of a highlighted title, and the space after it.
const MARKER_COLUMNS: u16 = 2;
/// Two corners, and everything around a title.
const WIDTH_MIN: u16 = 2 + TITLE_PADDING + MARKER_COLUMNS;

/// A rounded border with a title.
#[derive(Clone, Copy)]
pub(crate) struct PaneBorder<'a> {
    pub(crate) appearance: Appearance,
    pub(crate) title: &'a str,
    pub(crate) is_highlighted: bool,
    /// The colour of the line, unless it is highlighted.
    pub(crate) role: StyleRole,
}

impl<'a> PaneBorder<'a> {
    pub(crate) const fn new(appearance: Appearance, title: &'a str) -> Self {
        Self { appearance, title, is_highlighted: false, role: StyleRole::Dim }
    }

    /// Draws the border and returns the area inside it, which is empty if no border fits.
    pub(crate) fn draw(self, frame: &mut Frame<'_>, area: Rect) -> Rect {
        if area.height < 2 || area.width < WIDTH_MIN {
            return Rect { height: 0, ..area };
        }
        let appearance = self.appearance;
        let role = if self.is_highlighted { StyleRole::Highlight } else { self.role };
        let style = if role == StyleRole::Dim { appearance.border_style() } else { appearance.style(role) };

        let inner = Rect::new(area.x + 1, area.y + 1, area.width - 2, area.height - 2);
        draw_edge(frame, area, appearance, DOWN, style);
        for x in [area.x, inner.right()] {
            fill(frame, Rect { x, width: 1, ..inner }, appearance.junction_symbol(UP | DOWN), style);
        }
        draw_edge(frame, Rect { y: inner.bottom(), ..area }, appearance, UP, style);
        if !self.title.is_empty() {
            self.draw_title(frame, Rect { y: area.y, height: 1, ..inner });
        }
        inner
    }

    fn draw_title(self, frame: &mut Frame<'_>, top_edge: Rect) {
        let appearance = self.appearance;
        let (title, style) = if self.is_highlighted {
            let title = truncate(appearance, self.title, (top_edge.width - TITLE_PADDING - MARKER_COLUMNS).into());
            (format!(" {} {title} ", appearance.glyph(Glyph::Chosen)), appearance.filled(StyleRole::Highlight))
        } else {
            let title = truncate(appearance, self.title, (top_edge.width - TITLE_PADDING).into());
            (format!(" {title} "), appearance.style(StyleRole::Title))
        };
        write_clipped(frame, (top_edge.x, top_edge.y), &title, top_edge.width.into(), style);
    }
}

/// Draws a horizontal edge in the first row of `area`, whose corners turn `DOWN` at the top or `UP` at the bottom.
fn draw_edge(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, turn: u8, style: Style) {
    let row = Rect { height: 1, ..area };
    fill(frame, row, appearance.junction_symbol(LEFT | RIGHT), style);
    fill(frame, Rect { width: 1, ..row }, appearance.junction_symbol(turn | RIGHT), style);
    let right_corner = Rect { x: row.right().saturating_sub(1), width: 1, ..row };
    fill(frame, right_corner, appearance.junction_symbol(turn | LEFT), style);
}

/// Fills an area with a one-column symbol.
pub(crate) fn fill(frame: &mut Frame<'_>, area: Rect, symbol: &str, style: Style) {
    let style = replacing_modifiers(style);
    // When ratatui compares frames, it looks up the width of each non-ASCII symbol. This option saves that lookup.
    let diff_option = diff_option(symbol.is_ascii());
    for row in area.intersection(frame.area()).rows() {
        for cell in row_cells(frame.buffer_mut(), row) {
            cell.set_symbol(symbol).set_style(style).set_diff_option(diff_option);
        }
    }
}
