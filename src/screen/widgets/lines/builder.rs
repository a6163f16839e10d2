//! Builds a line from styled pieces.

use std::borrow::Cow;

use ratatui::style::Style;
use ratatui::text::{Line, Span};
use retryscope_core::model::text::width;

use super::truncate;
use crate::theme::{Appearance, Glyph, StyleRole};

/// A builder for a line of styled spans.
pub(crate) struct LineBuilder {
    pub(crate) appearance: Appearance,
    spans: Vec<Span<'static>>,
}

impl LineBuilder {
    pub(crate) const fn new(appearance: Appearance) -> Self {
        Self { appearance, spans: Vec::new() }
    }

    pub(crate) fn text(mut self, role: StyleRole, text: impl Into<Cow<'static, str>>) -> Self {
        self.spans.push(Span::styled(text, self.appearance.style(role)));
        self
    }

    pub(crate) fn glyph(self, role: StyleRole, glyph: Glyph) -> Self {
        let symbol = self.appearance.glyph(glyph);
        self.text(role, symbol)
    }

    /// Appends text in an explicit style.
    pub(crate) fn styled_text(mut self, text: impl Into<Cow<'static, str>>, style: Style) -> Self {
        self.spans.push(Span::styled(text, style));
        self
    }

    pub(crate) fn pad_to(self, column: usize) -> Self {
        let blanks = column.saturating_sub(self.width());
        self.text(StyleRole::Text, " ".repeat(blanks))
    }

    /// Adds a space on each side.
    pub(crate) fn padded(self) -> Self {
        Self::new(self.appearance).text(StyleRole::Text, " ").append(self).text(StyleRole::Text, " ")
    }

    pub(crate) fn append(mut self, more: Self) -> Self {
        self.spans.extend(more.spans);
        self
    }

    pub(crate) fn width(&self) -> usize {
        self.spans.iter().map(|span| width(&span.content)).sum()
    }

    /// Appends text if the line then fits in `columns`.
    pub(crate) fn text_if_fits(self, role: StyleRole, text: String, columns: usize) -> Self {
        if self.width() + width(&text) <= columns { self.text(role, text) } else { self }
    }

    /// Appends text, truncated so that the line fits in `columns`.
    pub(crate) fn truncated_text(self, role: StyleRole, text: &str, columns: usize) -> Self {
        let text = truncate(self.appearance, text, columns.saturating_sub(self.width()));
        self.text(role, text)
    }

    /// Appends a progress bar that is `permille` thousandths full.
    pub(crate) fn progress_bar(
        self,
        role: StyleRole,
        columns: usize,
        permille: u64,
        full: Glyph,
        empty: Glyph,
    ) -> Self {
        let filled = usize::try_from(permille.min(1_000) * columns as u64 / 1_000).unwrap_or(columns);
        let full = self.appearance.glyph(full).repeat(filled);
        let empty = self.appearance.glyph(empty).repeat(columns - filled);
        self.text(role, full).text(StyleRole::Dim, empty)
    }

    /// Starts a list row, with a marker if it is selected.
    pub(crate) fn list_row(appearance: Appearance, is_selected: bool) -> Self {
        Self::new(appearance)
            .text(StyleRole::Highlight, if is_selected { appearance.glyph(Glyph::Chosen) } else { " " })
    }

    pub(crate) fn into_line(self) -> Line<'static> {
        Line::from(self.spans)
    }
}
