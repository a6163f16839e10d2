//! Waiting in the Agent column: the bar of a wait, its deadline, and the timers that count down to it.
//!
//! ```text
//!  00:00   ┃ attempt 1 ▰▰▰▰▱▱ 18 s left
//!  00:12   ● ┃
//!  00:20   ┊ ┊
//!  00:30   ┊ ◷ timeout
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::world::{Activity, Attempt};

use super::Stage;
use super::diagram::{AgentEntry, Row};
use super::label::Label;
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::geometry::split;
use crate::widgets::lines::{LineBuilder, capped_u16, put, time_left, write};

const ROLE: StyleRole = StyleRole::Unknown;
/// The most bars side by side. Further agents share the last.
const BARS_MAX: usize = 3;
/// The fewest and the most cells of a countdown's bar.
const COUNTDOWN_CELLS: std::ops::RangeInclusive<usize> = 3..=30;
/// The word "left" is added only if the bar keeps this many cells.
const CELLS_WITH_WORD: usize = 8;

impl Stage<'_> {
    /// The part of a row of the Agent column that is to the right of the waits' bars.
    pub(super) fn beside_wait_bars(&self, index: usize) -> Rect {
        let bars = capped_u16(self.scene.trace.agents().len().min(BARS_MAX));
        split(self.line_of(self.columns.agent_text(), index), bars + 1)[1]
    }

    fn draw_bar_cell(&self, frame: &mut Frame<'_>, index: usize, agent: AgentId, stroke: Stroke) {
        let appearance = self.scene.appearance;
        let line = self.line_of(self.columns.agent_text(), index);
        let x = line.x + capped_u16(agent.index().min(BARS_MAX - 1));
        put(
            frame,
            (x, line.y),
            appearance.stroke_of(stroke, UP | DOWN),
            line.width.into(),
            appearance.line_style(ROLE),
        );
    }

    pub(super) fn draw_wait_bars(&self, frame: &mut Frame<'_>) {
        let reach = self.reach();
        for (index, row) in self.rows().filter(|(index, row)| *index <= reach && row.agent.is_none()) {
            for agent in self.scene.trace.agents().filter(|agent| row.agents.is_waiting(*agent)) {
                self.draw_bar_cell(frame, index, agent, Stroke::Heavy);
            }
        }
    }

    /// Whether the picture shows a moment at which timers run.
    fn has_timers(&self) -> bool {
        let scene = self.scene;
        // A lesson page can stop between two events with the same time. The old timer has then run out, and the next
        // has not started.
        let is_mid_instant = scene.event_limit.is_some();
        !scene.is_finished() && !is_mid_instant && scene.revealed() == scene.world.at && !self.withholds_a_key()
    }

    /// An agent's pending attempt and its deadline.
    fn running_attempt(&self, agent: AgentId) -> Option<(Attempt, Time)> {
        let Activity::Attempting(_) = self.scene.world.doing_of(agent) else { return None };
        let attempt = self.scene.world.last_attempt_of(agent)?;
        Some((attempt, attempt.times_out_at?))
    }

    /// The row in view from which an agent's pending attempt has left.
    fn row_of_countdown(&self, agent: AgentId) -> Option<usize> {
        let (attempt, _) = self.running_attempt(agent)?;
        if !self.has_timers() {
            return None;
        }

        let found = self.rows().find(|(_, row)| {
            let own = row.agent.filter(|cell| cell.agent == agent && cell.at == attempt.started_at);
            own.is_some_and(|cell| matches!(cell.entry, AgentEntry::Attempt { .. }))
        });
        found.map(|(index, _)| index)
    }

    /// Fits a row's label into `columns`, followed by a countdown if its attempt is pending.
    pub(super) fn with_countdown(&self, label: Label, index: usize, columns: u16) -> LineBuilder {
        let agent = self.diagram.rows[index].agent.map(|cell| cell.agent);
        let counting = agent.filter(|agent| self.row_of_countdown(*agent) == Some(index));
        match counting.and_then(|agent| self.running_attempt(agent)) {
            Some((attempt, deadline)) => self.countdown(label, attempt, deadline, columns),
            None => label.fit(columns),
        }
    }

    /// The bar is as long as fits. Every part keeps its width while the time runs out.
    fn countdown(&self, label: Label, attempt: Attempt, deadline: Time, columns: u16) -> LineBuilder {
        let appearance = self.scene.appearance;
        let timeout = deadline.since(attempt.started_at);
        let remaining = format!(" {:>1$}", time_left(deadline.since(self.scene.world.at)), time_left(timeout).len());
        let Some(room) =
            usize::from(columns).checked_sub(width(&remaining)).filter(|room| *room >= label.required_columns())
        else {
            return label.fit(columns);
        };

        // Reserve room for the bar, or the row would read `makes a new key 18 s`.
        let bar_columns = if self.compares_keys() { COUNTDOWN_CELLS.start() + 1 } else { 0 };
        let words_columns = room.saturating_sub(bar_columns).max(label.required_columns());
        let line = label.fit(capped_u16(words_columns));
        let free = room.saturating_sub(line.width() + 1);
        let word = if free >= CELLS_WITH_WORD + " left".len() { " left" } else { "" };
        let cells = (free - word.len()).min(*COUNTDOWN_CELLS.end());

        let mut text = String::new();
        if COUNTDOWN_CELLS.contains(&cells) {
            let left_ms = deadline.since(self.scene.revealed_smoothly()).as_ms();
            let full = (left_ms * cells as u64).div_ceil(timeout.as_ms().max(1));
            let full = usize::try_from(full).unwrap_or(cells).min(cells);
            let [full_cell, empty_cell] = [Glyph::TimerFull, Glyph::TimerEmpty].map(|glyph| appearance.glyph(glyph));
            text = format!(" {}{}", full_cell.repeat(full), empty_cell.repeat(cells - full));
        }
        line.styled_text(text + &remaining + word, appearance.line_style(ROLE))
    }

    /// The time from which the rows of the current wait count. An event that no agent sees does not interrupt the wait.
    /// `None` if the clock is not in a wait.
    fn start_of_wait(&self) -> Option<Time> {
        let present = self.diagram.rows.get(self.present)?;
        if let Some(wait) = present.wait() {
            return Some(wait.from);
        }
        let mut since_last_entry =
            self.diagram.rows[..=self.present].iter().rev().take_while(|row| row.agent.is_none());
        if since_last_entry.any(|row| row.wait().is_some()) { Some(present.until) } else { None }
    }

    /// Draws the timers that have no row of their own, and the deadlines. Both appear only during a wait.
    pub(super) fn draw_timers(&self, frame: &mut Frame<'_>) {
        let Some(wait_start) = self.start_of_wait() else { return };
        if !self.has_timers() {
            return;
        }

        let mut free_rows = (self.present..self.in_view().end).filter(|index| !self.has_agent_text(*index));
        let mut first_free = self.present + 1;
        for agent in self.scene.trace.agents() {
            let Some(index) = free_rows.clone().next() else { break };
            let line = self.beside_wait_bars(index);
            if let Some(timer) = self.timer(agent, line.width) {
                write(frame, line, &timer.line());
                free_rows.next();
                first_free = index + 1;
            }
        }

        // A scrolled stage has free rows below the clock only if more events follow. A deadline drawn in those rows
        // would tell the audience that the run goes on.
        if self.top > 0 && !self.scene.is_game {
            return;
        }
        let agents = self.scene.trace.agents();
        let mut deadlines: Vec<_> = agents.filter_map(|agent| Some((self.running_attempt(agent)?.1, agent))).collect();
        deadlines.sort_by_key(|(at, _)| *at);

        let below_timers = first_free;
        let mut rows_of_deadlines = Vec::new();
        for (deadline, agent) in deadlines {
            let row = self.draw_way_to_deadline(frame, wait_start, deadline, first_free);
            for index in (below_timers..row).filter(|index| !rows_of_deadlines.contains(index)) {
                self.draw_bar_cell(frame, index, agent, Stroke::Dashed);
            }
            let label = self.label_of(agent).with(ROLE, self.with_glyph(Glyph::TimedOut, ["timeout"]));
            let line = self.line_of(self.columns.agent_text(), row);
            write(frame, line, &label.fit(line.width).line());
            rows_of_deadlines.push(row);
            first_free = row + 1;
        }
    }

    /// Draws the axis ahead as it would be if the timeout were the next event, and returns the timeout's row.
    ///
    /// It ignores the run's later rows, which would give away whether the timeout fires.
    fn draw_way_to_deadline(&self, frame: &mut Frame<'_>, from: Time, deadline: Time, first_free: usize) -> usize {
        let appearance = self.scene.appearance;
        let is_of_wait = |row: &&Row| row.wait().is_some_and(|wait| wait.from == from);
        let first = self.present + 1 - self.diagram.rows[..=self.present].iter().rev().take_while(is_of_wait).count();
        let ahead: Vec<_> = self.diagram.spacing.wait(from, deadline).take(self.in_view().len()).collect();
        let last = (first + ahead.len()).min(self.in_view().end - 1).max(first_free);

        for index in first_free..=last {
            let line = self.line_of(self.columns.agent, index);
            let dashes = appearance.stroke_of(Stroke::Dashed, UP | DOWN);
            put(frame, (line.x, line.y + 1), dashes, line.width.min(1).into(), appearance.border());
            let round_time = ahead.get(index - first).and_then(|row| row.wait()?.round_time);
            if let Some(time) = round_time.filter(|time| index < last && *time > self.scene.world.at) {
                self.draw_time(frame, index, time, appearance.style(StyleRole::Dim));
            }
        }
        self.draw_time(frame, last, deadline, appearance.line_style(ROLE));
        last
    }

    /// What an agent is waiting for, with a time that changes at every tick.
    fn timer(&self, agent: AgentId, columns: u16) -> Option<LineBuilder> {
        let world = &self.scene.world;
        let label = self.label_of(agent);
        let countdown = |name: &str, until: Time| {
            let left = time_left(until.since(world.at));
            // In words, a time with hours may not fit.
            let as_clock =
                Some((Time::ZERO + until.since(world.at)).to_string()).filter(|clock| clock.len() < left.len());
            let forms = [format!("{name}: {left} left"), format!("{name} {left}"), format!("{left} left"), left];
            forms.into_iter().chain(as_clock).collect()
        };
        let stopwatch = |since: Time| {
            let waited = time_left(world.at.since(since));
            vec![format!("has waited {waited}"), waited]
        };

        let forms = match world.doing_of(agent) {
            Activity::Nothing | Activity::Reported => return None,
            Activity::Pausing { until } => countdown("backs off", until),
            Activity::Down { until } => countdown("down", until),
            Activity::LookingUp(id) => stopwatch(self.scene.trace.message(id).sent_at),
            // The attempt's own row already has the countdown.
            Activity::Attempting(_) if self.row_of_countdown(agent).is_some() => return None,
            Activity::Attempting(_) => match self.running_attempt(agent) {
                Some((attempt, deadline)) => return Some(self.countdown(label, attempt, deadline, columns)),
                // This attempt has no known deadline.
                None => stopwatch(world.last_attempt_of(agent)?.started_at),
            },
        };
        Some(label.with(StyleRole::Text, forms).fit(columns))
    }
}
