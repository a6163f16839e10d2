//! The Compare screen: one timeline per run, on a shared axis.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};

use super::lines::{LineBuilder, extent};
use super::timeline::Plan;
use super::timeline::axis::Axis;
use super::{Scene, chrome, comparison, lesson, list, run, timeline, write};
use crate::model::SimDuration;
use crate::sim::TooManyEvents;
use crate::trace::Trace;
use crate::tui::app::{App, Screen};
use crate::tui::compare::{Compare, CompareBy, Runs};
use crate::tui::theme::StyleRole;

/// The minimum height of a run: name, messages and service.
const ROW_MIN: u16 = 3;
/// The width of a run's name.
const NAME: usize = 24;
/// The width of the count and the belief, with the gap before them.
const STATE: usize = 24;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let Some(compare) = &app.analysis.compare else { return };
    let title = if app.lesson().is_some() { run::title(app, area.width) } else { title(app, compare) };
    let body = chrome::page(frame, area, app, &title, &run::status(app, area.width));
    let (body, caption_min) = app.lesson().map_or((body, 1), |_| {
        let body = lesson::draw_above(frame, body, app);
        let spare = usize::from(body.height.saturating_sub(1 + extent(compare.runs.rows.len()) * ROW_MIN));
        (lesson::notes_below(frame, body, app, spare.clamp(1, lesson::NOTE_ROWS)), 0)
    });
    draw_runs(frame, body, app, &compare.runs, caption_min);
}

/// Draws the caption, each run's timeline and the shared scale.
pub(super) fn draw_runs(frame: &mut Frame<'_>, area: Rect, app: &App, runs: &Runs, caption_min: u16) {
    let count = extent(runs.rows.len()).max(1);
    // Rows that do not divide evenly among the runs go to the caption.
    let room = area.height.saturating_sub(1 + caption_min);
    let (row_height, shown) = match room / count {
        row_height if row_height >= ROW_MIN => (row_height, count),
        _ => (ROW_MIN, (room / ROW_MIN).max(1)),
    };
    let spare = room - (row_height * shown).min(room);
    let caption_rows = caption_min + if caption_min == 0 { 0 } else { spare.min(if area.height > 28 { 3 } else { 2 }) };
    let heights = [caption_rows, row_height * shown, 1].map(Constraint::Length);
    let [caption, body, scale] = Layout::vertical(heights).areas(area);
    if caption_min > 0 {
        draw_caption(frame, caption, app, runs);
    }

    let axis =
        Axis::of_runs(&runs.traces().collect::<Vec<_>>(), &runs.idle, SimDuration::ZERO, timeline::columns(area.width));
    // The divergence marker would distract from a lesson page.
    let divergence = if app.lesson().is_none() { runs.parts.map(|(_, parts)| parts.at) } else { None };
    let plan = Plan { axis: &axis, has_scale: false, divergence };
    for (top, n) in body.rows().step_by(row_height.into()).zip(list::window(runs.row, runs.rows.len(), shown)) {
        let row = Rect { height: row_height, ..top }.intersection(body);
        draw_row(frame, row, app, runs, n, &plan);
    }
    if let Some(trace) = runs.traces().next() {
        timeline::draw_scale(frame, scale, &Scene::of(app, trace), &plan);
    }
    let hidden = runs.rows.len().saturating_sub(shown.into());
    if hidden > 0 {
        // The scale's row is empty below the lane names.
        write(frame, scale, &LineBuilder::new(app.appearance()).text(StyleRole::Dim, format!(" {hidden} more")).line());
    }
}

fn title(app: &App, compare: &Compare) -> String {
    let cell = compare.base();
    let grid = app.grid();
    match compare.by {
        CompareBy::Strategies => format!("{} strategies under {}", grid.strategies.len(), grid.faults[cell.fault].name),
        CompareBy::Faults => format!("{}: {} faults", grid.strategies[cell.strategy].title(), grid.faults.len()),
    }
}

/// A row's settings, padded to a common width and shortened if necessary.
fn note(runs: &Runs, n: usize, room: usize) -> String {
    let widest = |lead| runs.rows.iter().map(|row| short(&row.note, lead).len()).max().unwrap_or(0);
    let lead = if widest("") > room { "key " } else { "" };
    format!("{:<padded_width$}", short(&runs.rows[n].note, lead), padded_width = widest(lead))
}

fn short<'a>(note: &'a str, lead: &str) -> &'a str {
    note.strip_prefix(lead).unwrap_or(note)
}

fn draw_caption(frame: &mut Frame<'_>, area: Rect, app: &App, runs: &Runs) {
    let shown: Vec<(&str, &Trace)> =
        runs.rows.iter().filter_map(|row| Some((&*row.subject, row.trace.as_deref()?))).collect();
    let chosen = &runs.rows[runs.row];
    if let Some(trace) = &chosen.trace {
        comparison::draw_caption(frame, area, &shown, runs.parts, (&chosen.subject, &Scene::of(app, trace)));
    }
}

fn draw_row(frame: &mut Frame<'_>, area: Rect, app: &App, runs: &Runs, n: usize, plan: &Plan<'_>) {
    // The What if screen has its own list.
    let is_list = app.screen == Screen::Compare;
    // A lesson page has no cursor.
    let chosen = n == runs.row && is_list && app.lesson().is_none();
    let [head, chart] = Layout::vertical([Constraint::Length(1), Constraint::Fill(1)]).areas(area);
    let columns = usize::from(head.width);
    let words = LineBuilder::list_row(app.appearance(), chosen);
    let role = if chosen { StyleRole::Cursor } else { StyleRole::Title };
    let row = &runs.rows[n];
    let name = if is_list { format!("{} {}", n + 1, row.name) } else { row.name.clone() };
    let words = words.cut(role, &name, (NAME - 1).min(columns / 2 + 1)).pad_to(NAME.min(columns / 2 + 2));
    let note = note(runs, n, columns.saturating_sub(NAME + STATE));
    let apart = if note.is_empty() { "" } else { "  " };
    let words = words.text(StyleRole::Text, format!("{note}{apart}"));
    let Some(trace) = &row.trace else {
        return write(frame, head, &words.cut(StyleRole::Bad, &format!("  {TooManyEvents}"), columns).line());
    };
    let scene = Scene::of(app, trace);
    let state = comparison::state(&scene, columns.saturating_sub(words.width()));
    write(frame, head, &words.append(state).line());
    timeline::draw_planned(frame, chart, &scene, plan);
}
