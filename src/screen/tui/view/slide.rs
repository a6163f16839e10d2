//! The pages of a lesson that show no run: text, code and the diagram.

mod diagram;
mod text;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::code::CodePane;
use super::lines::{columns_in, extent, lower, paragraph};
use super::text_block::TextBlock;
use super::{chrome, layout, lesson, narration, run};
use crate::lesson::Slide;
use crate::tui::app::{App, Medium};
use crate::tui::theme::StyleRole;

/// The width of a slide in a wide terminal.
const COLUMNS_MAX: u16 = 118;
/// The most rows of a status message.
const NOTICE_ROWS: usize = 3;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, slide: &Slide) {
    let status = if app.is_kiosk() { chrome::clock(app) } else { String::new() };
    let body = chrome::page(frame, area, app, &run::title(app, area.width), &status);
    let body = layout::centered_columns(body, COLUMNS_MAX);
    let body = lesson::notes_below(frame, body, app, lesson::NOTE_ROWS);
    let body = draw_below(frame, body, &footnotes(app, columns_in(body)));
    match slide {
        Slide::Text { title, link } => text::draw(frame, body, app, title.as_deref(), link.as_deref()),
        Slide::Diagram(roles) => {
            let area = draw_narration(frame, body, app, diagram::ROWS_MAX);
            diagram::draw(frame, area, app, roles);
        }
        _ => {
            let Some(code) = app.code() else { return };
            let rows = extent(code.lines.len() + 4);
            let area = draw_narration(frame, body, app, rows);
            CodePane { appearance: app.appearance(), code: &code, is_highlighted: false }.draw(frame, area);
        }
    }
}

/// A status message, or on the last page the score.
fn footnotes(app: &App, columns: usize) -> Vec<Line<'static>> {
    let lesson = app.lesson_state();
    match narration::notice(app, columns, NOTICE_ROWS) {
        Some(notice) => notice,
        None if lesson.is_at_end() => lesson::score(app.appearance(), &lesson.score(), columns),
        None => Vec::new(),
    }
}

/// Draws lines at the bottom of an area and returns the rest.
fn draw_below(frame: &mut Frame<'_>, area: Rect, lines: &[Line<'_>]) -> Rect {
    let height = area.height.saturating_sub(extent(lines.len()));
    paragraph(frame, lower(area, height.into()), lines);
    Rect { height, ..area }
}

/// Draws the page's sentences and returns the area of the figure below them. Together they are centred vertically.
fn draw_narration(frame: &mut Frame<'_>, area: Rect, app: &App, figure_rows: u16) -> Rect {
    let mut text = TextBlock::default();
    // An exported page has the text in its HTML.
    if app.medium == Medium::Terminal && !app.lesson_state().narration().is_empty() {
        lesson::narration(&mut text, app, StyleRole::Title, columns_in(area));
        text.add_space();
    }
    text.fit(area.height.saturating_sub(figure_rows));
    let spare = area.height.saturating_sub(text.rows() + figure_rows);
    let rest = paragraph(frame, lower(area, usize::from(spare / 2)), &text.lines().cloned().collect::<Vec<_>>());
    Rect { height: rest.height.min(figure_rows), ..rest }
}
