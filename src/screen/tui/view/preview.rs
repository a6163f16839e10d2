//! A run on a screen other than the run screen: its timeline and, as room allows, its panes, events and code.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::text::Line;

use super::emphasis::Emphasis;
use super::lines::{LineBuilder, beside, columns_in, extent, lower, paragraph};
use super::pane::Border;
use super::{Scene, code, layout, panes, status, timeline};
use crate::trace::{Event, EventKind, Trace, story};
use crate::tui::theme::{Appearance, StyleRole};

const COLUMNS_MIN: u16 = 40;
const TIMELINE_MIN: u16 = 8;
const EVENTS_MIN: u16 = 3;
/// The smallest area in which the timeline, the panes and the events each get a border.
const FULL_COLUMNS: u16 = 60;
const FULL_ROWS: u16 = 24;
/// The width from which the events and the code are side by side.
const SIDE_BY_SIDE: u16 = 110;
/// With this many rows left for them, they are stacked at any width.
const STACKED_ROWS: u16 = 30;

/// Draws a finished run.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, trace: &Trace) {
    let scene = Scene::whole(appearance, trace);
    if is_large(area) {
        draw_full(frame, area, &scene);
    } else {
        draw_finished(frame, area, &scene);
    }
}

/// Draws a finished run's timeline and events, as far as they fit.
fn draw_finished(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    if area.height < EVENTS_MIN || area.width < COLUMNS_MIN {
        return;
    }
    let events = events(scene, area);
    let timeline_rows = match area.height {
        rows if rows < TIMELINE_MIN => 0,
        rows if rows < timeline::ROWS_MAX => rows,
        rows => rows.saturating_sub(extent(events.len() + 1)).clamp(TIMELINE_MIN, timeline::ROWS_MAX),
    };
    if timeline_rows > 0 {
        timeline::draw(frame, Rect { height: timeline_rows, ..area }, scene);
    }
    paragraph(frame, lower(area, usize::from(timeline_rows + timeline_rows.min(1))), &events);
}

/// Draws text, and a finished run below it.
pub(super) fn below(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    text: &[Line<'_>],
    trace: Option<&Trace>,
) {
    let rest = paragraph(frame, area, text);
    if let Some(trace) = trace {
        draw(frame, lower(rest, 1), appearance, trace);
    }
}

/// Like [`below`], but without the panes and the code, however large the area is.
pub(super) fn timeline_below(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    text: &[Line<'_>],
    trace: Option<&Trace>,
) {
    let rest = paragraph(frame, area, text);
    if let Some(trace) = trace {
        draw_finished(frame, lower(rest, 1), &Scene::whole(appearance, trace));
    }
}

/// Draws a run at the current time. The timeline comes first and takes all the rows that it can use.
pub(super) fn draw_current(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    if is_large(area) {
        draw_full(frame, area, scene);
    } else {
        draw_timeline(frame, area, scene);
    }
}

/// Draws only the timeline and, in the rows that it cannot use, the events.
pub(super) fn draw_timeline(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let height = area.height.min(timeline::ROWS_MAX - 1 + extent(scene.trace.agents().len()));
    timeline::draw(frame, Rect { height, ..area }, scene);
    let rest = lower(area, usize::from(height + 1));
    if rest.height >= EVENTS_MIN {
        paragraph(frame, rest, &events(scene, rest));
    }
}

pub(super) const fn is_large(area: Rect) -> bool {
    area.width >= FULL_COLUMNS && area.height >= FULL_ROWS
}

/// The timeline, the three panes, the status band, the events and the code. Spare rows go between them.
fn draw_full(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let is_tall = area.height >= 44;
    let timeline_rows = if is_tall { 13 } else { 10 };
    let pane_rows = if is_tall { 11 } else { 8 };
    let status_rows = if is_tall { 3 } else { 1 };
    let room = area.height - timeline_rows - pane_rows - status_rows;

    // The code of a real client is unknown.
    let code_rows = if scene.trace.observed().is_none() { code::rows(scene) } else { 0 };
    let is_beside = code_rows > 0 && area.width >= SIDE_BY_SIDE && room < STACKED_ROWS;
    let event_columns = area.width - if is_beside { layout::CODE_COLUMNS } else { 0 };
    let events = events(scene, Rect { width: event_columns - 2, height: room, ..area });
    let event_rows = extent(events.len() + 2).max(if is_beside { code_rows } else { 0 }).min(room);
    let stacked_code_rows = if !is_beside && event_rows + code_rows <= room { code_rows } else { 0 };

    let gap = (room - event_rows - stacked_code_rows) / 4;
    let mut rest = lower(area, gap.into());
    let mut take = |height: u16, gap: u16| {
        let taken = Rect { height, ..rest };
        rest = lower(rest, usize::from(height + gap));
        taken
    };
    let timeline = take(timeline_rows, gap);
    Border::new(scene.appearance, "Timeline").draw(frame, timeline);
    timeline::draw(frame, lower(timeline, 1), scene);
    panes::draw(frame, layout::three_panes(take(pane_rows, 0)), scene, &Emphasis::default());
    let status = take(status_rows, gap);
    if !status.is_empty() {
        status::draw(frame, status, scene);
    }
    let [event_pane, beside_events] = layout::split(take(event_rows, 0), event_columns);
    Border::new(scene.appearance, "Events").draw(frame, event_pane);
    paragraph(frame, event_pane.inner(Margin::new(1, 1)), &events);
    let code_pane = if is_beside { beside_events } else { take(stacked_code_rows, 0) };
    if !code_pane.is_empty() {
        code::draw(frame, code_pane, scene, None);
    }
}

/// The visible events, with one line more than fits to trigger the ellipsis. Sends and arrivals are left to the timeline.
fn events(scene: &Scene<'_>, area: Rect) -> Vec<Line<'static>> {
    let rows = usize::from(area.height) + 1;
    let timed: Vec<(String, &Event)> = (0..)
        .map_while(|index| scene.trace.event(index))
        .take_while(|event| scene.future || event.at <= scene.world.at)
        .filter(|event| !matches!(event.what, EventKind::Sent(_) | EventKind::Arrived(_)))
        .take(rows)
        .map(|event| (event.at.to_string(), event))
        .collect();
    let indent = timed.iter().map(|(time, _)| time.len() + 2).max().unwrap_or(0);
    let lines = timed.into_iter().flat_map(|(time, event)| {
        let time = LineBuilder::new(scene.appearance).text(StyleRole::Dim, time);
        let role = if event.at <= scene.world.at { StyleRole::Text } else { StyleRole::Dim };
        beside(time, indent, role, &story::sentence(scene.trace, event), columns_in(area))
    });
    lines.take(rows).collect()
}
