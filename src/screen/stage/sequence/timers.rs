//! The running timers in the Agent column, and the deadlines that they count down to.

use ratatui::Frame;

use super::Stage;
use super::diagram::RowKind;
use super::label::{Label, Rank};
use crate::model::{AgentId, SimDuration, TICK, Time};
use crate::stage::scene::Scene;
use crate::theme::{Glyph, StyleRole};
use crate::trace::world::Activity;
use crate::widgets::lines::{time_left, write};

/// The lengths of a timer's bar, of which the longest that fits is used.
const BAR_COLUMNS: [usize; 6] = [24, 18, 12, 8, 6, 4];

impl Stage<'_> {
    pub(super) fn draw_timers(&self, frame: &mut Frame<'_>) {
        let world = &self.scene.world;
        // Within an instant, the old timer has run out and the next has not started.
        let is_mid_instant = self.scene.event_limit.is_some();
        if world.ended || is_mid_instant || self.scene.revealed() > world.at || self.withholds_a_key() {
            return;
        }
        let column = self.columns.agent_text();
        let is_free = |index: &usize| self.diagram.rows.get(*index).is_none_or(|row| self.agent_label(row).is_none());
        let mut free_rows = (self.front..self.in_view().end).filter(is_free);
        let mut below_timers = 0;
        for agent in self.scene.trace.agents() {
            let Some(label) = self.timer_label(agent) else { continue };
            let Some(index) = free_rows.next() else { break };
            write(frame, self.line_of(column, index), &label.fit(column.width).line());
            below_timers = index + 1;
        }
        // A stage that scrolls has rows ahead only if the run goes on, so a deadline there would give that away.
        if self.top == 0 && below_timers > 0 {
            self.draw_deadlines(frame, below_timers);
        }
    }

    /// Draws the deadline of every pending attempt, whether or not it will be reached, in `first_row` or below.
    fn draw_deadlines(&self, frame: &mut Frame<'_>, mut first_row: usize) {
        let Scene { trace, world, appearance, .. } = self.scene;
        let column = self.columns.agent_text();
        let latest = trace.event_before(world.at + SimDuration::ms(1)).unwrap_or(Time::ZERO);
        let mut deadlines: Vec<_> =
            trace.agents().filter_map(|agent| Some((self.deadline_of(agent)?, agent))).collect();
        deadlines.sort_by_key(|(at, _)| *at);
        for (at, agent) in deadlines {
            let row = self.diagram.deadline_row(latest, at).min(self.in_view().end - 1).max(first_row);
            let dashes = |count| appearance.glyph(Glyph::LookingUp).repeat(count);
            let words = format!("{} timeout", dashes(2));
            let label = self.label_of(agent).with(StyleRole::Unknown, [words, "timeout".to_owned()]).fit(column.width);
            let rest = usize::from(column.width).saturating_sub(label.width());
            let tail = if rest > 1 { format!(" {}", dashes(rest - 1)) } else { String::new() };
            let line = label.styled_text(tail, appearance.line_style(StyleRole::Unknown));
            write(frame, self.line_of(column, row), &line.line());
            self.draw_time(frame, row, at, StyleRole::Unknown);
            first_row = row + 1;
        }
    }

    fn is_in_wait(&self) -> bool {
        self.diagram.rows.get(self.front).is_some_and(|row| matches!(row.kind, RowKind::Wait(_)))
    }

    fn deadline_of(&self, agent: AgentId) -> Option<Time> {
        let world = &self.scene.world;
        let Activity::Attempting(_) = world.doing_of(agent) else { return None };
        world.last_attempt_of(agent)?.times_out_at
    }

    /// What an agent is waiting for, with a time that changes at every tick.
    fn timer_label(&self, agent: AgentId) -> Option<Label> {
        let world = &self.scene.world;
        let label = self.label_of(agent);
        let countdown = |label: Label, name: &str, until: Time| {
            let left = time_left(until.since(world.at));
            label.with(
                StyleRole::Text,
                [format!("{name}: {left} left"), format!("{name} {left}"), format!("{left} left"), left],
            )
        };
        let stopwatch = |label: Label, since: Time| {
            let waited = time_left(world.at.since(since));
            label.with(StyleRole::Text, [format!("has waited {waited}"), waited])
        };
        Some(match world.doing_of(agent) {
            Activity::Nothing | Activity::Reported => return None,
            // The next tick ends this pause anyway.
            Activity::Pausing { until } if until.since(world.at) <= TICK && !self.is_in_wait() => return None,
            Activity::Pausing { until } => countdown(label, "backs off", until),
            Activity::Down { until } => countdown(label, "down", until),
            Activity::LookingUp(id) => stopwatch(label, self.scene.trace.message(id).sent_at),
            Activity::Attempting(_) => {
                let attempt = world.last_attempt_of(agent)?;
                let Some(deadline) = attempt.times_out_at else { return Some(stopwatch(label, attempt.started_at)) };
                let timeout = deadline.since(attempt.started_at);
                // A constant width keeps the bar from changing its length.
                let remaining = format!("{:>1$}", time_left(deadline.since(world.at)), time_left(timeout).len());
                let left = format!("{remaining} left");
                let bars = BAR_COLUMNS.map(|columns| {
                    self.bar(columns, deadline.since(self.scene.revealed_smoothly()).as_ms(), timeout.as_ms())
                });
                label
                    .with_optional(Rank::High, StyleRole::Unknown, bars)
                    .with(StyleRole::Text, [left])
                    .or_as_last_resort(remaining)
            }
        })
    }

    fn bar(&self, columns: usize, left_ms: u64, whole_ms: u64) -> String {
        let full = (left_ms * columns as u64).div_ceil(whole_ms.max(1));
        let full = usize::try_from(full).unwrap_or(columns).min(columns);
        let glyph = |glyph| self.scene.appearance.glyph(glyph);
        glyph(Glyph::TimerFull).repeat(full) + &glyph(Glyph::TimerEmpty).repeat(columns - full)
    }
}
