//! Pane borders.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::lines::{cells, cut, diff_option, put, replacing};
use crate::theme::symbols::{DOWN, LEFT, RIGHT, UP};
use crate::theme::{Appearance, Glyph, StyleRole};

/// A rounded border with a title.
#[derive(Clone, Copy)]
pub(crate) struct Border<'a> {
    pub(crate) appearance: Appearance,
    pub(crate) title: &'a str,
    pub(crate) is_highlighted: bool,
    /// The colour of the line, unless it is highlighted.
    pub(crate) role: StyleRole,
}

impl<'a> Border<'a> {
    pub(crate) const fn new(appearance: Appearance, title: &'a str) -> Self {
        Self { appearance, title, is_highlighted: false, role: StyleRole::Dim }
    }

    /// Draws the border and returns the area inside it.
    pub(crate) fn draw(self, frame: &mut Frame<'_>, area: Rect) -> Rect {
        if area.height < 2 || area.width < 6 {
            return Rect { height: 0, ..area };
        }
        let appearance = self.appearance;
        let role = if self.is_highlighted { StyleRole::Key } else { self.role };
        let style = if role == StyleRole::Dim { appearance.border() } else { appearance.style(role) };
        let height = area.height - 2;
        let inner = Rect::new(area.x + 1, area.y + 1, area.width - 2, height);
        edge(frame, area, appearance, DOWN, style);
        for x in [area.x, inner.right()] {
            fill(frame, Rect { x, width: 1, ..inner }, appearance.junction(UP | DOWN), style);
        }
        edge(frame, Rect { y: inner.bottom(), ..area }, appearance, UP, style);
        if !self.title.is_empty() {
            let decoration = if self.is_highlighted { 4 } else { 2 };
            let title = cut(appearance, self.title, usize::from(inner.width) - decoration);
            let (title, style) = if self.is_highlighted {
                (format!(" {} {title} ", appearance.glyph(Glyph::Chosen)), appearance.filled(StyleRole::Key))
            } else {
                (format!(" {title} "), appearance.style(StyleRole::Title))
            };
            put(frame, (inner.x, area.y), &title, inner.width.into(), style);
        }
        inner
    }
}

/// Draws a horizontal edge in the first row of `area`, with corners that turn to the `vertical` sides.
fn edge(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, vertical: u8, style: Style) {
    let row = Rect { height: 1, ..area };
    fill(frame, row, appearance.junction(LEFT | RIGHT), style);
    fill(frame, Rect { width: 1, ..row }, appearance.junction(vertical | RIGHT), style);
    fill(
        frame,
        Rect { x: row.right().saturating_sub(1), width: 1, ..row },
        appearance.junction(vertical | LEFT),
        style,
    );
}

/// Fills an area with a one-column symbol.
pub(crate) fn fill(frame: &mut Frame<'_>, area: Rect, symbol: &str, style: Style) {
    let style = replacing(style);
    let diff_option = diff_option(symbol.is_ascii());
    for row in area.intersection(frame.area()).rows() {
        for cell in cells(frame.buffer_mut(), row) {
            cell.set_symbol(symbol).set_style(style).set_diff_option(diff_option);
        }
    }
}
