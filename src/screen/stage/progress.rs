//! The progress bar: a whole run on a linear time scale, with marks for the timeouts and effects so far.
//!
//! ```text
//!                       timeout  charge
//!  ▮▮ paused ━━━━━━━━━━━━━━━━━◷━━■━━━━━━●──────────────── 01:32
//! ```
//!
//! The *playhead* (`●`) is the clock's position. A click on the bar moves the clock.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::lesson::Pane;
use retryscope_core::model::text::width;
use retryscope_core::model::{SimDuration, TICK, Time};
use retryscope_core::trace::{EventKind, Trace};

use super::scene::Scene;
use crate::frame::input::{Click, ViewInput};
use crate::frame::titles;
use crate::runs::clock::{event_count_until, tick_at_or_before};
use crate::stage::timeout;
use crate::theme::symbols::{LEFT, RIGHT, Stroke};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{capped_u16, write_clipped};
use crate::widgets::pane::fill;

/// How many events of one column are read, which keeps the cost of a frame independent of the run's length.
const EVENTS_PER_COLUMN: usize = 16;

/// The columns before the bar, which hold `▮▮ paused` or the summary's clock.
const LABEL_COLUMNS: u16 = 11;
const COLUMNS_MIN: u16 = 8;

/// From the least important to the most. Of several marks in one column, the most important is drawn.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    Timeout,
    Effect,
    Duplicate,
}

impl Mark {
    fn of_event(trace: &Trace, event: EventKind) -> Option<Self> {
        match event {
            EventKind::TimedOut { .. } => Some(Self::Timeout),
            EventKind::Committed { charge, .. } => {
                let is_duplicate = trace.ledger()[charge.index()].nth > 1;
                Some(if is_duplicate { Self::Duplicate } else { Self::Effect })
            }
            _ => None,
        }
    }

    /// The pane of the stage that shows the same event. If a lesson page hides that pane, the mark is hidden too.
    const fn pane(self) -> Pane {
        match self {
            Self::Timeout => Pane::Agent,
            Self::Effect | Self::Duplicate => Pane::Ledger,
        }
    }

    const fn symbol_and_role(self, appearance: Appearance) -> (&'static str, StyleRole) {
        match self {
            Self::Timeout => (appearance.glyph(timeout::GLYPH), timeout::ROLE),
            Self::Effect => (appearance.effect_mark(), StyleRole::Good),
            Self::Duplicate => (appearance.glyph(Glyph::Failed), StyleRole::Bad),
        }
    }
}

/// Draws a run's bar in the last row of `area`. If the area has a second row, the first mark of each kind is named
/// there.
///
/// `bar_end` is the time at the bar's right edge. It can be later than the end of the run, because runs that are
/// compared all use the bar of the longest run.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, scene: &Scene<'_>, bar_end: Time) {
    let Some(scale) = Scale::new(area, bar_end) else { return };
    let hidden_panes = &scene.staging.hide;

    // The playhead glides slightly ahead of the clock, but a mark must wait until its event has happened.
    let playhead = if scene.is_finished() { None } else { Some(scene.animated_at) };
    let mut marks = marks_until(&scale, scene.trace, scene.last_complete_instant());
    marks.retain(|(_, mark)| !hidden_panes.contains(&mark.pane()));

    let label = if input.is_lesson_page() { String::new() } else { titles::playback_label(input) };
    draw_bar(frame, &scale, input.appearance, &label, &marks, playhead);
    if area.height > 1 {
        draw_names(frame, &scale, scene, &marks);
    }

    // A click normally snaps to an event in the clicked column. If a lesson page hides a pane, snapping would give away
    // the times of the hidden events, so it is turned off.
    let snap_to = if hidden_panes.is_empty() { Some(scene.trace) } else { None };
    // A click cannot move the clock beyond the end of the run, or beyond the latest time of a live run.
    let latest_time = scene.picture_end;
    input.add_click_targets(scale.click_targets(snap_to).map(|(cell, at)| (cell, Click::Seek(at.min(latest_time)))));
}

/// Draws one bar for several runs that play on one clock.
pub(crate) fn draw_shared(frame: &mut Frame<'_>, area: Rect, input: &ViewInput<'_>, runs: &[&Trace], now: Time) {
    let Some(end) = runs.iter().map(|run| run.end()).max() else { return };
    let Some(scale) = Scale::new(Rect { height: area.height.min(1), ..area }, end) else { return };
    let mut marks: Vec<(u16, Mark)> = runs.iter().flat_map(|run| marks_until(&scale, run, now)).collect();
    // The marks of all runs would merge into clumps, so only timeouts and duplicates get one.
    marks.retain(|(_, mark)| *mark != Mark::Effect);
    // `draw_bar` needs the marks by column, with the most important of each column last.
    marks.sort_unstable();

    let fast_forward_mark = if input.clock.is_fast_forwarding { input.appearance.fast_forward_mark() } else { "" };
    let label = format!("{} {fast_forward_mark}", tick_at_or_before(now));
    draw_bar(frame, &scale, input.appearance, &label, &marks, Some(now));
    input.add_click_targets(scale.click_targets(None).map(|(cell, at)| (cell, Click::Seek(at))));
}

/// The marks of a run up to `now`, from left to right, each with its column.
fn marks_until(scale: &Scale, trace: &Trace, now: Time) -> Vec<(u16, Mark)> {
    let mut marks = Vec::new();
    let mut index = 0;
    // Each iteration handles one column, whose events are `index..end_index`. Only the last few are read.
    while let Some(first) = trace.event(index).filter(|event| event.at <= now.min(scale.end)) {
        let column = scale.column(first.at);
        let end_index = event_count_until(trace, scale.last_instant(column).min(now));
        let events = (index..end_index).rev().take(EVENTS_PER_COLUMN).filter_map(|index| trace.event(index));
        if let Some(most_important) = events.filter_map(|event| Mark::of_event(trace, event.what)).max() {
            marks.push((column, most_important));
        }
        index = end_index;
    }
    marks
}

/// `marks` are sorted by column, and then by importance. Without a playhead, the run has ended and the bar is full.
fn draw_bar(
    frame: &mut Frame<'_>,
    scale: &Scale,
    appearance: Appearance,
    label: &str,
    marks: &[(u16, Mark)],
    playhead: Option<Time>,
) {
    let Rect { x, y, width, .. } = scale.area;
    let dim_style = appearance.style(StyleRole::Dim);
    // The label has a space on either side.
    write_clipped(frame, (x - LABEL_COLUMNS + 1, y), label, (LABEL_COLUMNS - 2).into(), dim_style);
    write_clipped(frame, (x + width + 1, y), &scale.end.to_string(), usize::MAX, dim_style);

    let playhead_column = playhead.map(|at| scale.column(at));
    fill(frame, scale.area, appearance.glyph(Glyph::Horizontal), appearance.border_style());
    let played = Rect { width: playhead_column.unwrap_or(width), ..scale.area };
    fill(frame, played, appearance.line_symbol(Stroke::Heavy, LEFT | RIGHT), dim_style);

    // The playhead pushes a mark to the left instead of hiding it, and that mark pushes its neighbour. With the
    // playhead in column 9, marks in columns 8 and 9 are drawn in 7 and 8.
    let mut last_drawn_column = None;
    for in_one_column in marks.chunk_by(|(left, _), (right, _)| left == right).rev() {
        let Some(&(exact_column, mark)) = in_one_column.last() else { continue };
        let is_taken = Some(exact_column) == playhead_column || Some(exact_column) == last_drawn_column;
        let column = if is_taken { exact_column.saturating_sub(1) } else { exact_column };
        last_drawn_column = Some(column);
        let (symbol, role) = mark.symbol_and_role(appearance);
        write_clipped(frame, (x + column, y), symbol, 1, appearance.line_style(role));
    }
    if let Some(playhead_column) = playhead_column {
        let style = appearance.style(StyleRole::Title);
        write_clipped(frame, (x + playhead_column, y), appearance.glyph(Glyph::PLAYHEAD), 1, style);
    }
}

/// Names the first mark of each kind in the row above the bar, as far as the names do not collide.
fn draw_names(frame: &mut Frame<'_>, scale: &Scale, scene: &Scene<'_>, marks: &[(u16, Mark)]) {
    let mut named = Vec::new();
    let mut first_free_column = 0;
    for (column, mark) in marks {
        let name = match mark {
            Mark::Timeout => "timeout",
            Mark::Effect => &scene.trace.scenario().task.effect().noun,
            Mark::Duplicate => "duplicate",
        };
        // A timeout's name ends at its mark, because an effect often follows closely.
        let columns = capped_u16(width(name));
        let preferred_start = if *mark == Mark::Timeout { (column + 1).saturating_sub(columns) } else { *column };
        let start_within_area = preferred_start.min(scale.area.width.saturating_sub(columns));
        let start = start_within_area.max(first_free_column);
        let fits_above_mark = start <= *column && start + columns <= scale.area.width;
        if named.contains(mark) || !fits_above_mark {
            continue;
        }
        let (_, role) = mark.symbol_and_role(scene.appearance);
        let style = scene.appearance.without_emphasis(role);
        write_clipped(frame, (scale.area.x + start, scale.area.y - 1), name, columns.into(), style);
        named.push(*mark);
        first_free_column = start + columns + 1;
    }
}

/// Converts between the times of a run and the columns of its bar.
///
/// For example, if a run of 100 s has a bar with columns 0 to 10, then column 3 covers 00:30 to 00:39.999. A click in
/// that column *snaps* to its latest event, such as a charge at 00:33. Without an event, the click seeks to 00:39.
struct Scale {
    /// The cells of the bar, without the texts on either side.
    area: Rect,
    /// The time of the last column.
    end: Time,
}

impl Scale {
    /// The bar in the last row of an area. `None` if there is no room for it.
    fn new(area: Rect, end: Time) -> Option<Self> {
        // Times are divided by `end`, so it must not be zero.
        let end = if end == Time::ZERO { end + TICK } else { end };
        // The end time follows the bar, with a space on either side.
        let end_columns = capped_u16(end.to_string().len()) + 2;
        let width = area.width.checked_sub(LABEL_COLUMNS + end_columns)?;
        let area = Rect { x: area.x + LABEL_COLUMNS, width, ..area.rows().next_back()? };
        (width >= COLUMNS_MIN).then_some(Self { area, end })
    }

    fn last_column(&self) -> u64 {
        u64::from(self.area.width) - 1
    }

    fn column(&self, at: Time) -> u16 {
        u16::try_from(at.min(self.end).as_ms() * self.last_column() / self.end.as_ms()).unwrap_or(0)
    }

    /// The latest time that [`Self::column`] maps to this column: 1 ms before the next column starts.
    fn last_instant(&self, column: u16) -> Time {
        let next_column_start_ms = ((u64::from(column) + 1) * self.end.as_ms()).div_ceil(self.last_column());
        Time::from_ms(next_column_start_ms - 1).min(self.end)
    }

    /// Each cell of the bar, with the time that a click on it seeks to.
    fn click_targets(&self, snap_to: Option<&Trace>) -> impl Iterator<Item = (Rect, Time)> {
        self.area.columns().zip(0..).map(move |(cell, column)| (cell, self.seek_time(column, snap_to)))
    }

    /// The time to which a click in `column` moves the clock. `snap_to` is the run to whose events the click snaps.
    fn seek_time(&self, column: u16, snap_to: Option<&Trace>) -> Time {
        if column == 0 {
            return Time::ZERO;
        }
        let column_end = self.last_instant(column);
        if column_end == self.end {
            return self.end;
        }

        let whole_second = tick_at_or_before(column_end);
        match snap_to.and_then(|trace| event_at_or_before(trace, column_end)) {
            Some(event_at) if self.column(event_at) == column => event_at,
            // The event is in an earlier column. Rounding down must not take the clock back past that event.
            Some(event_at) => whole_second.max(event_at),
            None => whole_second,
        }
    }
}

fn event_at_or_before(trace: &Trace, at: Time) -> Option<Time> {
    trace.event_before(at + SimDuration::ms(1))
}
