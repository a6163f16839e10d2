//! The Timeline row: the whole run to scale, with the playhead and a mark for each event so far.
//!
//! ```text
//!  Timeline ●━━━━━━━━━━━━━━━━━━━━◷━●$✓━━▲──────────────────────────
//! ```

use ratatui::Frame;
use ratatui::layout::{Position, Rect};
use retryscope_core::lesson::Pane;

use super::input::{Click, ViewInput};
use super::scene::Scene;
use crate::model::{SimDuration, TICK, Time};
use crate::runs::clock::events_until;
use crate::theme::symbols::UP;
use crate::theme::{Glyph, StyleRole};
use crate::trace::{Event, EventKind};
use crate::widgets::lines::{extent, put};
use crate::widgets::outcome::{effect_symbol, reported};
use crate::widgets::pane::fill;

const TITLE: &str = "Timeline";
/// How many events of one cell are read, which keeps the cost of a frame independent of the run's length.
const EVENTS_PER_CELL: usize = 12;

/// The mapping between times and cells.
struct Scale {
    area: Rect,
    end: Time,
}

/// An event's symbol. Of those in one cell, the one with the highest weight is drawn.
#[derive(Clone, Copy)]
struct Mark {
    weight: u8,
    symbol: &'static str,
    role: StyleRole,
}

impl Scale {
    fn new(row: Rect, end: Time) -> Option<Self> {
        let before = extent(TITLE.len()) + 2;
        let width = row.width.checked_sub(before + extent(end.to_string().len()) + 2)?;
        (width > 1 && row.height > 0).then_some(Self { area: Rect { x: row.x + before, width, height: 1, ..row }, end })
    }

    fn last_cell(&self) -> u64 {
        u64::from(self.area.width - 1)
    }

    fn cell(&self, at: Time) -> u16 {
        let cell = (at.min(self.end).as_ms() * self.last_cell()).checked_div(self.end.as_ms()).unwrap_or(0);
        u16::try_from(cell).unwrap_or(0)
    }

    /// The first instant of a cell.
    fn time(&self, cell: u16) -> Time {
        Time::from_ms((u64::from(cell) * self.end.as_ms()).div_ceil(self.last_cell()))
    }
}

pub(crate) fn draw(frame: &mut Frame<'_>, row: Rect, input: &ViewInput<'_>, scene: &Scene<'_>) {
    let Some(scale) = Scale::new(row, scene.until) else { return };
    let appearance = scene.appearance;
    let area = scale.area;
    input.add_targets(
        area.columns().filter_map(|cell| Some((cell, Click::Seek(time_at(row, scene, cell.as_position())?)))),
    );
    let title = if scene.is_focused(Pane::Ladder) {
        appearance.filled(StyleRole::Key)
    } else {
        appearance.style(StyleRole::Title)
    };
    put(frame, (row.x + 1, row.y), TITLE, TITLE.len(), title);
    // An earlier sight of the end would tell the audience that something arrives late.
    if scene.revealed() >= scene.until {
        let end = scene.until.to_string();
        put(frame, (area.right() + 1, row.y), &end, end.len(), appearance.style(StyleRole::Text));
    }
    let playhead = scale.cell(scene.motion);
    fill(frame, area, appearance.glyph(Glyph::Horizontal), appearance.style(StyleRole::Dim));
    fill(
        frame,
        Rect { width: playhead + 1, ..area },
        appearance.glyph(Glyph::Holding),
        appearance.style(StyleRole::Text),
    );
    let mut draw_mark = |cell: u16, symbol, style| _ = put(frame, (area.x + cell, row.y), symbol, 1, style);
    draw_mark(playhead, appearance.arrowhead(UP), appearance.style(StyleRole::Cursor));
    for (cell, mark) in marks(scene, &scale) {
        let style = if cell == playhead { appearance.filled(mark.role) } else { appearance.line_style(mark.role) };
        draw_mark(cell, mark.symbol, style);
    }
}

/// The time that a click seeks to: that of the cell's last event, or else a whole tick.
fn time_at(row: Rect, scene: &Scene<'_>, position: Position) -> Option<Time> {
    let scale = Scale::new(row, scene.until).filter(|scale| scale.area.contains(position))?;
    let cell = position.x - scale.area.x;
    let start = scale.time(cell);
    let event =
        scene.trace.event_before(scale.time(cell + 1).max(start + SimDuration::ms(1))).filter(|at| *at >= start);
    let tick = Time::from_ms(start.as_ms().next_multiple_of(TICK.as_ms()));
    Some(
        event
            .unwrap_or(if scale.cell(tick) == cell {
                tick
            } else {
                start.back(SimDuration::ms(start.as_ms() % TICK.as_ms()))
            })
            .min(scene.until),
    )
}

fn marks(scene: &Scene<'_>, scale: &Scale) -> Vec<(u16, Mark)> {
    let trace = scene.trace;
    let now = scene.world.at;
    let mut marks = Vec::new();
    let mut index = 0;
    while let Some(first) = trace.event(index).filter(|event| event.at <= now) {
        let cell = scale.cell(first.at);
        let last = scale.time(cell + 1).back(SimDuration::ms(1)).max(first.at).min(now);
        let next = events_until(trace, last);
        let events = (index..next).rev().take(EVENTS_PER_CELL).filter_map(|index| trace.event(index));
        let events = events.filter_map(|event| mark(scene, event));
        marks.extend(
            events.chain(effect_mark(scene, first.at, last)).max_by_key(|mark| mark.weight).map(|mark| (cell, mark)),
        );
        index = next;
    }
    marks
}

fn mark(scene: &Scene<'_>, event: &Event) -> Option<Mark> {
    let (weight, glyph, role) = match event.what {
        EventKind::AttemptStarted { .. } => (1, Glyph::OnItsWay, StyleRole::Request),
        EventKind::TimedOut { .. } => (2, Glyph::TimedOut, StyleRole::Unknown),
        EventKind::HarnessCrashed { .. } => (3, Glyph::Crashed, StyleRole::Bad),
        EventKind::Reported(report) => (4, reported(report).1, reported(report).0),
        _ => return None,
    };
    Some(Mark { weight, symbol: scene.appearance.glyph(glyph), role })
}

/// The mark of the last effect in a period.
fn effect_mark(scene: &Scene<'_>, from: Time, until: Time) -> Option<Mark> {
    let ledger = scene.world.ledger;
    let charge = ledger[..ledger.partition_point(|charge| charge.at <= until)].last()?;
    if charge.at < from || charge.nth == 0 || scene.staging.hide.contains(&Pane::Ledger) {
        return None;
    }
    let symbol = effect_symbol(scene.appearance, scene.trace.args_of(charge));
    Some(Mark { weight: 5, symbol, role: if charge.nth > 1 { StyleRole::Alarm } else { StyleRole::Good } })
}
