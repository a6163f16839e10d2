//! The progress bar: a whole run to one scale, with marks for the timeouts and effects so far.
//!
//! ```text
//!                       timeout  charge
//!  ▮▮ paused ━━━━━━━━━━━━━━━━━◷━━■━━━━━━●──────────────── 01:32
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::lesson::Pane;
use retryscope_core::model::text::width;
use retryscope_core::model::{SimDuration, TICK, Time};
use retryscope_core::trace::{EventKind, Trace};

use super::scene::Scene;
use crate::frame::input::{Click, ViewInput};
use crate::frame::titles;
use crate::runs::clock::{events_until, tick_at_or_before};
use crate::theme::symbols::{LEFT, RIGHT, Stroke};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{capped_u16, put};
use crate::widgets::pane::fill;

/// The columns before the bar, which hold `▮▮ paused` or the summary's clock.
const LABEL_COLUMNS: u16 = 11;
const COLUMNS_MIN: u16 = 8;
/// How many events of one column are read, which keeps the cost of a frame independent of the run's length.
const EVENTS_PER_COLUMN: usize = 16;

/// From the least important to the most. Of several marks in one column, the most important is drawn.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    Timeout,
    Effect,
    Duplicate,
}

impl Mark {
    const fn look(self, appearance: Appearance) -> (&'static str, StyleRole) {
        match self {
            Self::Timeout => (appearance.glyph(Glyph::TimedOut), StyleRole::Unknown),
            Self::Effect => (appearance.effect_mark(), StyleRole::Good),
            Self::Duplicate => (appearance.glyph(Glyph::Failed), StyleRole::Bad),
        }
    }
}

/// The mapping between times and the cells of the bar.
struct Scale {
    area: Rect,
    end: Time,
}

impl Scale {
    /// The bar in the last row of an area. `None` if there is no room for it.
    fn new(area: Rect, end: Time) -> Option<Self> {
        let end = if end == Time::ZERO { end + TICK } else { end };
        let width = area.width.checked_sub(LABEL_COLUMNS + capped_u16(end.to_string().len()) + 2)?;
        let area = Rect { x: area.x + LABEL_COLUMNS, width, ..area.rows().next_back()? };
        (width >= COLUMNS_MIN).then_some(Self { area, end })
    }

    fn last_column(&self) -> u64 {
        u64::from(self.area.width) - 1
    }

    fn column(&self, at: Time) -> u16 {
        u16::try_from(at.min(self.end).as_ms() * self.last_column() / self.end.as_ms()).unwrap_or(0)
    }

    fn last_instant(&self, column: u16) -> Time {
        let next_ms = ((u64::from(column) + 1) * self.end.as_ms()).div_ceil(self.last_column());
        Time::from_ms(next_ms - 1).min(self.end)
    }

    /// The time that a click in a column seeks to: that of its last event. In a column without one, it is the latest
    /// whole second or earlier event.
    fn stop_in(&self, column: u16, events: Option<&Trace>) -> Time {
        let last = self.last_instant(column);
        if column == 0 || last == self.end {
            return if column == 0 { Time::ZERO } else { last };
        }
        let event = events.and_then(|trace| trace.event_before(last + SimDuration::ms(1))).unwrap_or_default();
        if self.column(event) == column { event } else { event.max(tick_at_or_before(last)) }
    }

    /// The marks of a run up to `now`, from left to right, each with its column.
    fn marks(&self, trace: &Trace, now: Time) -> Vec<(u16, Mark)> {
        let mut marks = Vec::new();
        let mut index = 0;
        while let Some(first) = trace.event(index).filter(|event| event.at <= now.min(self.end)) {
            let column = self.column(first.at);
            let next = events_until(trace, self.last_instant(column).clamp(first.at, now));
            let events = (index..next).rev().take(EVENTS_PER_COLUMN).filter_map(|index| trace.event(index));
            let mark = events.filter_map(|event| match event.what {
                EventKind::TimedOut { .. } => Some(Mark::Timeout),
                EventKind::Committed { charge, .. } if trace.ledger()[charge.index()].nth > 1 => Some(Mark::Duplicate),
                EventKind::Committed { .. } => Some(Mark::Effect),
                _ => None,
            });
            marks.extend(mark.max().map(|mark| (column, mark)));
            index = next;
        }
        marks
    }
}

/// Draws a run's bar up to `end` in the last row of an area. With a row above it, the first marks get their names.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, scene: &Scene<'_>, end: Time) {
    let Some(scale) = Scale::new(area, end) else { return };
    let hidden = &scene.staging.hide;
    let mut marks = scale.marks(scene.trace, scene.settled());
    marks.retain(|(_, mark)| !hidden.contains(if *mark == Mark::Timeout { &Pane::Agent } else { &Pane::Ledger }));

    let playhead = (!scene.is_finished()).then_some(scene.motion);
    let label = if input.is_lesson_page() { String::new() } else { titles::playback(input) };
    draw_bar(frame, &scale, input.appearance, &label, &marks, playhead);
    if area.height > 1 {
        draw_names(frame, &scale, scene, &marks);
    }

    // A click that snapped to a hidden event would show its time.
    let events = hidden.is_empty().then_some(scene.trace);
    input.add_targets(targets(&scale, events).map(|(cell, at)| (cell, Click::Seek(at.min(scene.until)))));
}

/// Draws one bar for several runs that play on one clock.
pub(crate) fn draw_shared(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, runs: &[&Trace], now: Time) {
    let Some(end) = runs.iter().map(|run| run.end()).max() else { return };
    let Some(scale) = Scale::new(Rect { height: area.height.min(1), ..area }, end) else { return };
    let mut marks: Vec<(u16, Mark)> = runs.iter().flat_map(|run| scale.marks(run, now)).collect();
    // The marks of all runs would merge into clumps, so only timeouts and duplicates get one.
    marks.retain(|(_, mark)| *mark != Mark::Effect);
    marks.sort_unstable();

    let state = if input.clock.is_hurried { input.appearance.hurry() } else { "" };
    draw_bar(frame, &scale, input.appearance, &format!("{} {state}", tick_at_or_before(now)), &marks, Some(now));
    input.add_targets(targets(&scale, None).map(|(cell, at)| (cell, Click::Seek(at))));
}

fn targets(scale: &Scale, events: Option<&Trace>) -> impl Iterator<Item = (Rect, Time)> {
    scale.area.columns().zip(0..).map(move |(cell, column)| (cell, scale.stop_in(column, events)))
}

/// Without a playhead, the run has ended and the bar is full.
fn draw_bar(
    frame: &mut Frame<'_>,
    scale: &Scale,
    appearance: Appearance,
    label: &str,
    marks: &[(u16, Mark)],
    playhead: Option<Time>,
) {
    let Rect { x, y, width, .. } = scale.area;
    let past = appearance.style(StyleRole::Dim);
    put(frame, (x - LABEL_COLUMNS + 1, y), label, (LABEL_COLUMNS - 2).into(), past);
    put(frame, (x + width + 1, y), &scale.end.to_string(), usize::MAX, past);

    let head = playhead.map(|at| scale.column(at));
    fill(frame, scale.area, appearance.glyph(Glyph::Horizontal), appearance.border());
    let played = Rect { width: head.unwrap_or(width), ..scale.area };
    fill(frame, played, appearance.stroke_of(Stroke::Heavy, LEFT | RIGHT), past);

    // The playhead would hide a mark in its own column, so that mark moves one column to the left. If another mark is
    // there, that one moves left too.
    let mut taken = head;
    for same in marks.chunk_by(|one, next| one.0 == next.0).rev() {
        let Some((own_column, mark)) = same.last() else { continue };
        let column = if Some(*own_column) == taken { own_column.saturating_sub(1) } else { *own_column };
        taken = Some(column).filter(|column| column != own_column).or(head);
        let (symbol, role) = mark.look(appearance);
        put(frame, (x + column, y), symbol, 1, appearance.line_style(role));
    }
    if let Some(head) = head {
        put(frame, (x + head, y), appearance.glyph(Glyph::OnItsWay), 1, appearance.style(StyleRole::Title));
    }
}

/// Names the first mark of each kind in the row above the bar, as far as the names do not collide.
fn draw_names(frame: &mut Frame<'_>, scale: &Scale, scene: &Scene<'_>, marks: &[(u16, Mark)]) {
    let mut named = Vec::new();
    let mut first_free = 0;
    for (column, mark) in marks {
        let name = match mark {
            Mark::Timeout => "timeout",
            Mark::Effect => &scene.trace.scenario().task.effect().noun,
            Mark::Duplicate => "duplicate",
        };
        // A timeout's name ends at its mark, because an effect often follows closely.
        let columns = capped_u16(width(name));
        let start = if *mark == Mark::Timeout { (column + 1).saturating_sub(columns) } else { *column };
        let start = start.min(scale.area.width.saturating_sub(columns)).max(first_free);
        if named.contains(mark) || start > *column || start + columns > scale.area.width {
            continue;
        }
        let (_, role) = mark.look(scene.appearance);
        put(frame, (scale.area.x + start, scale.area.y - 1), name, columns.into(), scene.appearance.quiet(role));
        named.push(*mark);
        first_free = start + columns + 1;
    }
}
