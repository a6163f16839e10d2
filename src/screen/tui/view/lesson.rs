//! The text of a lesson page: title page, narration, links and presenter notes.

mod question;
mod score;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
pub(super) use score::lines as score;

use super::lines::{self, LineBuilder, columns_in, cut, extent, lower, paragraph, styled};
use super::text_block::{Priority, TextBlock, prose};
use super::{Scene, caption};
use crate::model::text::width;
use crate::tui::app::{App, Medium, Screen};
use crate::tui::keymap::{self, Action, Context};
use crate::tui::lesson::{Link, PageKind};
use crate::tui::theme::StyleRole;

/// The most rows of a note on the audience's screen. The presenter's terminal shows all of it.
pub(super) const NOTE_ROWS: usize = 4;

/// What to do after the talk: a goal, its command and its page of the manual.
const NEXT_STEPS: [[&str; 3]; 2] = [
    ["Fix your agent:", "retryscope starter", "docs/fix.md"],
    ["Guard MCP tools:", "retryscope guard", "docs/guard.md"],
];

/// Adds the text of the current page of the run screen.
pub(super) fn page(text: &mut TextBlock, app: &App, scene: &Scene<'_>, columns: usize) {
    let lesson = app.lesson_state();
    match (lesson.page().kind, &lesson.beat().question) {
        (PageKind::Results, _) => score::quiz_results(text, app, columns),
        (PageKind::Question, Some(question)) => {
            narration(text, app, StyleRole::Text, columns);
            question::ask(text, app, question, columns);
        }
        (PageKind::Answer, Some(question)) if app.is_playing_answer() => {
            question::playback(text, scene, question, columns);
        }
        (PageKind::Answer, Some(question)) => {
            question::reveal(text, app, question, columns);
            narration(text, app, StyleRole::Title, columns);
        }
        _ if lesson.is_title_page() && !lesson.is_at_end() => title_page(text, app, columns),
        _ => {
            narration(text, app, StyleRole::Title, columns);
            ending(text, app, columns);
        }
    }
    if app.is_stepped() {
        let event = |rows| {
            styled(app.appearance(), StyleRole::Request, caption::lines(scene, columns, rows).1).collect::<Vec<_>>()
        };
        text.add_space();
        text.add_expandable(Priority::High, event(1), event(2));
    }
}

fn title_page(text: &mut TextBlock, app: &App, columns: usize) {
    let appearance = app.appearance();
    let title = cut(appearance, &app.lesson_state().lesson.title, columns.saturating_sub(2));
    text.add(Priority::Required, [Line::styled(format!(" {title} "), appearance.filled(StyleRole::Title))]);
    text.add_space();
    narration(text, app, StyleRole::Title, columns);
    text.add_space();
    text.add_button(button(app, "Enter", 5, "Follow the walkthrough", columns), Action::PageForward);
    if !app.is_locked() {
        text.add_button(button(app, "Esc", 5, "Pick a strategy and a fault yourself", columns), Action::Close);
    }
}

fn button(app: &App, key: &str, key_columns: usize, label: &str, columns: usize) -> Line<'static> {
    let key = LineBuilder::new(app.appearance()).text(StyleRole::Key, format!(" {key}")).pad_to(key_columns + 3);
    key.cut(StyleRole::Text, label, columns).line()
}

/// Adds the page's sentences, each on its own line if there is room.
pub(super) fn narration(text: &mut TextBlock, app: &App, role: StyleRole, columns: usize) {
    let sentences: Vec<&str> = app.lesson_state().narration().iter().map(|sentence| &**sentence).collect();
    let separate: Vec<_> = sentences.iter().map(|sentence| prose(app.appearance(), role, sentence, columns)).collect();
    // Sentences that wrap are easier to tell apart with a blank line. A question needs that row.
    let is_spaced = app.lesson_state().page().kind == PageKind::Text && separate.iter().any(|lines| lines.len() > 1);
    let separate = if is_spaced { separate.join(&Line::default()) } else { separate.concat() };
    text.add_expandable(Priority::Required, prose(app.appearance(), role, &sentences.join(" "), columns), separate);
}

/// On a last page, adds the score and the links onward.
pub(super) fn ending(text: &mut TextBlock, app: &App, columns: usize) {
    let lesson = app.lesson_state();
    if !lesson.is_at_end() || app.medium == Medium::Page {
        return;
    }
    text.add(Priority::Required, score(app.appearance(), &lesson.score(), columns));
    text.add_space();
    if app.screen == Screen::Summary && !lesson.is_quiz() {
        text.add(Priority::Required, NEXT_STEPS.map(|step| next_step(app, step, columns)));
    }
    for Link { key, label, .. } in lesson.links() {
        if let Some(binding) = keymap::named(Context::Lesson, key) {
            text.add_button(button(app, key, width(key), label, columns), binding.action);
        }
    }
}

/// `Fix your agent:  retryscope starter  docs/fix.md`.
fn next_step(app: &App, [goal, command, page]: [&'static str; 3], columns: usize) -> Line<'static> {
    let appearance = app.appearance();
    let goal = LineBuilder::new(appearance).text(StyleRole::Title, format!(" {goal:<17}"));
    goal.styled_text(format!("{command:<20}"), appearance.code()).cut(StyleRole::Text, page, columns).line()
}

/// Draws the narration at the top of an area and returns the rest.
pub(super) fn draw_above(frame: &mut Frame<'_>, area: Rect, app: &App) -> Rect {
    if app.medium == Medium::Page {
        return area;
    }
    let mut text = TextBlock::default();
    narration(&mut text, app, StyleRole::Title, columns_in(area));
    ending(&mut text, app, columns_in(area));
    paragraph(frame, area, &text.lines().cloned().collect::<Vec<_>>())
}

/// The presenter's note for the page in at most `rows`, if notes are switched on.
pub(super) fn notes(app: &App, columns: usize, rows: usize) -> impl Iterator<Item = Line<'static>> {
    let note = match app.lesson_state() {
        lesson if !lesson.begun => "the lesson has not started. F5 or l opens it.",
        lesson => lesson.beat().note.as_ref().map_or("none for this page.", |note| &**note),
    };
    let lines = if app.notes {
        lines::wrap_to_rows(app.appearance(), &format!("Note: {note}"), columns, rows)
    } else {
        Vec::new()
    };
    styled(app.appearance(), StyleRole::Late, lines)
}

/// Draws the note at the bottom of an area and returns the rest.
pub(super) fn notes_below(frame: &mut Frame<'_>, area: Rect, app: &App, rows: usize) -> Rect {
    let notes: Vec<_> = notes(app, columns_in(area), rows).collect();
    let height = area.height.saturating_sub(extent(notes.len()));
    paragraph(frame, lower(area, height.into()), &notes);
    Rect { height, ..area }
}
