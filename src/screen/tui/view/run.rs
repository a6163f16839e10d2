//! The run screen, shared by the lesson and free exploration.
//!
//! ```text
//! ─ verify then retry × late-commit ──────────────── 00:37  ▮▮ paused ─
//!  Strategy  1 naive retry [2 verify then retry] …                        selectors
//!  Fault  f  none  lost-ack [late-commit] redelivery
//!  The service charges acme $49.00.                ╭ Code ────────────╮   text; code from 120x40
//! ╭ Agent ──────────────╮╭ In flight ──────────╮╭ Ledger ─────────────╮   panes
//!        Reported: nothing yet               Ledger: 1 charge             status
//! ╭ Timeline ─────────────────────────────────────────────────────────╮
//!  ←→ tick  space play  1-4 strategy  f fault  s summary  ? help  q quit  footer
//! ```

use ratatui::Frame;
use ratatui::layout::{Position, Rect};
use ratatui::text::Line;

use super::layout::{self, Demand, RunLayout};
use super::lines::{columns_in, lower, paragraph, write_all};
use super::pane::{self, Border};
use super::text_block::TextBlock;
use super::{Scene, calls, chrome, code, event_log, lesson, narration, panes, selectors, status, timeline};
use crate::lesson::Pane;
use crate::trace::Trace;
use crate::tui::app::{App, Click, Medium};
use crate::tui::lesson::{LessonState, PageKind};
use crate::tui::theme::symbols::UP;
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// Terminals narrower than this get shorter titles.
pub(super) const NARROW: u16 = 70;
/// The fewest rows of a timeline with a border and a scale.
const BORDERED_TIMELINE_MIN: u16 = layout::TIMELINE_MIN + 2;

/// The fewest rows of a table of calls.
const CALLS_MIN: u16 = 3;

/// The layout, with the text that was fitted into it.
struct Composition {
    layout: RunLayout,
    text: TextBlock,
    notes: Vec<Line<'static>>,
}

fn compose(area: Rect, app: &App, scene: &Scene<'_>) -> Composition {
    let mut text = narration::text(app, scene, layout::text_columns(area, app), area.height);
    let notes: Vec<_> = lesson::notes(app, columns_in(layout::content(area)), lesson::NOTE_ROWS).collect();
    let page_allows = |lesson: &LessonState| {
        let has_own_choices = lesson.page().kind != PageKind::Text || lesson.is_title_page();
        !lesson.is_quiz() && (!has_own_choices || layout::has_code(area, app))
    };
    let has_selectors = app.medium == Medium::Terminal && !app.is_observed() && app.lesson().is_none_or(page_allows);
    let demand = Demand { text_rows: text.required_rows(), note_rows: notes.len(), has_selectors };
    let layout = RunLayout::new(area, app, demand);
    text.fit(layout.text.height);
    Composition { layout, text, notes }
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let scene = Scene::of(app, app.trace());
    let Composition { layout, text, notes } = compose(area, app, &scene);
    selectors::draw(frame, layout.selectors, app);
    write_all(frame, layout.text, text.lines());
    if !layout.code.is_empty() {
        Border::new(app.appearance(), narration::heading(app)).draw(frame, layout.text_pane);
        event_log::draw(frame, layout.events, &scene);
        code::draw(frame, layout.code, &scene, app.previous_strategy());
    }
    panes::draw(frame, layout.panes, &scene, highlighted_pane(app));
    if layout.panes[0].height < panes::CLOSED_MIN {
        // The status band doubles as the bottom border of the panes.
        pane::edge(frame, layout.status, app.appearance(), UP, app.appearance().style(StyleRole::Dim));
    }
    status::draw(frame, layout.status, &scene);
    if layout.code.is_empty() && app.shows_code() {
        code::draw(frame, layout.timeline, &scene, app.previous_strategy());
    } else {
        draw_timeline(frame, layout.timeline, app, &scene);
    }
    paragraph(frame, layout.notes, &notes);
    chrome::page(frame, area, app, &title(app, area.width), &chrome::clock(app));
}

pub(super) fn click_at(area: Rect, app: &App, position: Position) -> Option<Click> {
    let Composition { layout, text, .. } = compose(area, app, &Scene::of(app, app.trace()));
    if layout.text.contains(position) {
        return text.action_at(position.y - layout.text.y).map(Click::Action);
    }
    selectors::cell_at(layout.selectors, app, position).map(Click::Run)
}

/// The pane that the lesson points to.
fn highlighted_pane(app: &App) -> Option<Pane> {
    if app.is_playing_answer() { None } else { app.lesson()?.pane() }
}

fn draw_timeline(frame: &mut Frame<'_>, mut area: Rect, app: &App, scene: &Scene<'_>) {
    if app.lesson().is_none() {
        let timeline_min =
            area.height.saturating_sub(CALLS_MIN).clamp(BORDERED_TIMELINE_MIN, BORDERED_TIMELINE_MIN + 2);
        area = calls::draw(frame, area, scene, timeline_min);
    }
    if area.height < BORDERED_TIMELINE_MIN {
        return timeline::draw(frame, area, scene);
    }
    let title = match app.lesson() {
        // In a quiz, the name of the fault could give the answer away.
        Some(lesson) if !lesson.is_quiz() => format!("Timeline: {}", name(app.appearance(), scene.trace)),
        _ => "Timeline".to_owned(),
    };
    let is_highlighted = highlighted_pane(app) == Some(Pane::Ladder);
    Border { is_highlighted, ..Border::new(app.appearance(), &title) }.draw(frame, area);
    // The scale is drawn on the bottom border.
    timeline::draw(frame, lower(area, 1), scene);
}

/// The text of the title bar.
pub(super) fn title(app: &App, columns: u16) -> String {
    if let Some(lesson) = app.lesson() {
        return lesson.title();
    }
    let run = name(app.appearance(), app.trace());
    match &*app.trace().scenario().name {
        "" if columns < NARROW => run,
        "" => format!("retryscope  {run}"),
        name => format!("{name}  {run}"),
    }
}

/// The strategy (or the source of a recorded run) and the fault.
pub(super) fn name(appearance: Appearance, trace: &Trace) -> String {
    format!("{} {} {}", trace.client_name(), appearance.glyph(Glyph::Times), trace.scenario().fault.name)
}
