//! One point per page: the panes that a lesson page talks about are highlighted, and the others are dimmed.

use ratatui::Frame;
use ratatui::layout::Rect;

use super::lines::replacing;
use crate::lesson::Pane;
use crate::tui::app::App;
use crate::tui::theme::{Appearance, StyleRole};

#[derive(Default)]
pub(super) struct Emphasis {
    appearance: Appearance,
    panes: Vec<Pane>,
    /// Whether the page is about its code or its chat.
    pub(super) is_on_exhibit: bool,
}

impl Emphasis {
    /// Nothing is emphasised outside the lesson, or while an answer plays.
    pub(super) fn of(app: &App) -> Self {
        let Some(lesson) = app.lesson().filter(|_| !app.is_playing_answer()) else { return Self::default() };
        let staging = lesson.staging();
        Self {
            appearance: app.appearance(),
            panes: staging.focus.iter().copied().chain(lesson.pane()).collect(),
            is_on_exhibit: staging.code.is_some() || (staging.chat.is_some() && !app.is_stepped()),
        }
    }

    pub(super) fn is_on(&self, pane: Pane) -> bool {
        self.panes.contains(&pane)
    }

    /// Dims a pane that has been drawn, unless it is under discussion.
    pub(super) fn dim_pane(&self, frame: &mut Frame<'_>, area: Rect, pane: Pane) {
        if !self.is_on(pane) {
            self.dim(frame, area);
        }
    }

    /// Dims an area if the page emphasises anything. It loses its colours and weights, but keeps its glyphs and words.
    pub(super) fn dim(&self, frame: &mut Frame<'_>, area: Rect) {
        if self.is_on_exhibit || !self.panes.is_empty() {
            frame.buffer_mut().set_style(area, replacing(self.appearance.style(StyleRole::Dim)));
        }
    }
}
