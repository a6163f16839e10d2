//! The run screen, shared by the lesson and free exploration.
//!
//! ```text
//! ─ verify then retry × late-commit ──────────────── 00:37  ▮▮ paused ─
//!  Strategy  1 naive retry [2 verify then retry] …                        selectors
//!  Fault  f  none  lost-ack [late-commit] redelivery                      (not in the lesson)
//!  The service charges acme $49.00.                ╭ Code ────────────╮   text; code from 120x40
//! ╭ Agent ──────────────╮╭ In flight ──────────╮╭ Ledger ─────────────╮   panes
//!        Reported: nothing yet               Ledger: 1 charge             status
//! ╭ Timeline ─────────────────────────────────────────────────────────╮
//!  ←→ tick  space play  1-4 strategy  f fault  s summary  ? help  q quit  footer
//! ```

use ratatui::Frame;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;
use ratatui::text::Line;

use super::code::CodePane;
use super::emphasis::Emphasis;
use super::layout::{self, Demand, RunLayout};
use super::lines::{centered, columns_in, cut, lower, paragraph, write_all};
use super::pane::{self, Border};
use super::text_block::TextBlock;
use super::{Scene, calls, chat, chrome, event_log, lesson, narration, panes, selectors, slide, status, timeline};
use crate::lesson::{Chat, Pane};
use crate::model::Contract;
use crate::model::by_name::Preset as _;
use crate::trace::Trace;
use crate::tui::app::{App, Click, Medium};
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
    let has_selectors = app.medium == Medium::Terminal && !app.is_observed() && app.lesson().is_none();
    let shows_code = app.shows_code() && !layout::has_code(area, app) && !app.is_playing_answer();
    let demand = Demand { text_rows: text.required_rows(), note_rows: notes.len(), has_selectors, shows_code };
    let layout = RunLayout::new(area, app, demand);
    text.fit(layout.text.height);
    Composition { layout, text, notes }
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    if let Some(slide) = app.slide() {
        return slide::draw(frame, area, app, slide);
    }
    let scene = Scene::of(app, app.trace());
    let emphasis = Emphasis::of(app);
    let Composition { layout, text, notes } = compose(area, app, &scene);
    selectors::draw(frame, layout.selectors, app);
    Border::new(app.appearance(), narration::heading(app)).draw(frame, layout.text_pane);
    write_all(frame, layout.text, text.lines());
    match chat_of(app) {
        Some(chat) => draw_outcome(frame, &layout, &scene, &emphasis, chat),
        None => draw_explanation(frame, &layout, app, &scene, &emphasis),
    }
    if layout.panes[0].height < panes::CLOSED_MIN {
        // The status band doubles as the bottom border of the panes.
        pane::edge(frame, layout.status, app.appearance(), UP, app.appearance().style(StyleRole::Dim));
    }
    status::draw(frame, layout.status, &scene);
    paragraph(frame, layout.notes, &notes);
    chrome::page(frame, area, app, &title(app, area.width), &status(app, area.width));
}

/// The page's chat. Stepping the clock reveals the run behind it.
fn chat_of(app: &App) -> Option<&Chat> {
    if app.is_stepped() { None } else { app.lesson()?.staging().chat.as_ref() }
}

/// The panes, the timeline and the code. In a small terminal, the code takes the timeline's place.
fn draw_explanation(frame: &mut Frame<'_>, layout: &RunLayout, app: &App, scene: &Scene<'_>, emphasis: &Emphasis) {
    panes::draw(frame, layout.panes, scene, emphasis);
    if layout.code.is_empty() && app.shows_code() && !app.is_playing_answer() {
        return draw_code(frame, layout.timeline, app, scene, emphasis);
    }
    draw_timeline(frame, layout.timeline, app, scene, emphasis);
    emphasis.dim_pane(frame, layout.timeline, Pane::Ladder);
    if !layout.code.is_empty() {
        // Like beliefs, the sentences about events could answer an open question.
        if scene.beliefs {
            event_log::draw(frame, layout.events, scene);
        } else {
            draw_hidden(frame, layout.events, scene, "Events");
        }
        emphasis.dim(frame, layout.events);
        draw_code(frame, layout.code, app, scene, emphasis);
        if !emphasis.is_on_exhibit {
            emphasis.dim(frame, layout.code);
        }
    }
}

/// The chat and how the run turned out, with nothing that explains it.
fn draw_outcome(frame: &mut Frame<'_>, layout: &RunLayout, scene: &Scene<'_>, emphasis: &Emphasis, chat: &Chat) {
    panes::draw_outcome(frame, layout.panes, scene, emphasis);
    if layout.code.is_empty() {
        return chat::draw(frame, layout.timeline, scene, chat);
    }
    let area = if layout.events.is_empty() { layout.code } else { layout.events.union(layout.code) };
    chat::draw(frame, area, scene, chat);
    let inner = Border::new(scene.appearance, "Timeline").draw(frame, layout.timeline);
    centered(frame, lower(inner, usize::from(inner.height / 2)), "What happened in between?", Style::new());
    emphasis.dim(frame, layout.timeline);
}

fn draw_code(frame: &mut Frame<'_>, area: Rect, app: &App, scene: &Scene<'_>, emphasis: &Emphasis) {
    let appearance = scene.appearance;
    match app.code_in(&scene.world) {
        Some(code) => CodePane { appearance, code: &code, is_highlighted: emphasis.is_on_exhibit }.draw(frame, area),
        None => draw_hidden(frame, area, scene, "Code"),
    }
}

/// A pane that is empty while a question is open.
fn draw_hidden(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, title: &str) {
    let inner = Border::new(scene.appearance, title).draw(frame, area);
    if !inner.is_empty() {
        let notice = Line::styled("Hidden until the answer.", scene.appearance.style(StyleRole::Dim));
        paragraph(frame, lower(inner, 1), &[notice]);
    }
}

pub(super) fn click_at(area: Rect, app: &App, position: Position) -> Option<Click> {
    let Composition { layout, text, .. } = compose(area, app, &Scene::of(app, app.trace()));
    if layout.text.contains(position) {
        return text.action_at(position.y - layout.text.y).map(Click::Action);
    }
    selectors::cell_at(layout.selectors, app, position).map(Click::Run)
}

fn draw_timeline(frame: &mut Frame<'_>, mut area: Rect, app: &App, scene: &Scene<'_>, emphasis: &Emphasis) {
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
    let is_highlighted = emphasis.is_on(Pane::Ladder);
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

/// The right side of the title bar: the contract, unless it is the default or unknown, and the clock.
pub(super) fn status(app: &App, columns: u16) -> String {
    let clock = chrome::clock(app);
    match contract_label(app, columns) {
        Some(contract) => format!("{contract}  {clock}"),
        None => clock,
    }
}

/// `contract: stripe-v1`, unless the contract is the default or unknown.
pub(super) fn contract_label(app: &App, columns: u16) -> Option<String> {
    let contract = &app.trace().scenario().contract;
    if !app.trace().knows_contract() || Contract::known().first() == Some(contract) {
        return None;
    }
    let label = if columns < NARROW { "" } else { "contract: " };
    Some(format!("{label}{}", cut(app.appearance(), &contract.name, usize::from(columns / 4))))
}

/// The strategy (or the source of a recorded run) and the fault.
pub(super) fn name(appearance: Appearance, trace: &Trace) -> String {
    format!("{} {} {}", trace.client_name(), appearance.glyph(Glyph::Times), trace.scenario().fault.name)
}
