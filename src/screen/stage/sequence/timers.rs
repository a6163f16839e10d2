//! Shows that an agent is waiting, and for how much longer.
//!
//! An agent sends attempt 1 with a timeout of 30 s, and gets no response. At 00:12, the Agent column shows:
//!
//! ```text
//!  00:00   ┃ attempt 1 ▰▰▰▰▱▱ 18 s left   the *countdown*: a *gauge* and the time left
//!  00:12   ● ┃                            the clock `●` on the time axis, and the waiting agent's *bar* `┃`
//!  00:20   ┊ ┊
//!  00:30   ┊ ◷ timeout                    the deadline
//! ```
//!
//! A wait that does not belong to an attempt gets a *status* beside the bar, such as `backs off: 4 s left`.
//!
//! `present_row` is the row that the clock is in. A row's `wait()` is `Some` if the row only shows time passing.

mod deadlines;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::world::Activity;

use super::Stage;
use super::diagram::AgentEntry;
use super::label::Label;
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{LineBuilder, capped_u16, precise_duration, write_clipped, write_line};

const WAIT_ROLE: StyleRole = StyleRole::Unknown;
const DEADLINE_LABEL: &str = "timeout";
/// The most bars side by side. Further agents share the last.
const BARS_MAX: usize = 3;
const GAUGE_CELLS_MIN: usize = 3;
const GAUGE_CELLS_MAX: usize = 30;
/// The word "left" is added only if the gauge keeps this many cells.
const GAUGE_CELLS_BESIDE_WORD: usize = 8;

/// An attempt that waits for its response.
#[derive(Clone, Copy)]
struct PendingAttempt {
    started_at: Time,
    deadline: Time,
}

impl PendingAttempt {
    fn timeout(self) -> SimDuration {
        self.deadline.since(self.started_at)
    }
}

impl Stage<'_> {
    /// Draws each waiting agent's bar, in the rows that the clock has reached and whose Agent column is empty.
    pub(super) fn draw_wait_bars(&self, frame: &mut Frame<'_>) {
        // This is `present_row`, or a later row if the scene also shows the future.
        let last_reached_row = self.last_reached_row();
        let reached_rows_without_entry =
            self.rows_in_view().filter(|(row_index, row)| *row_index <= last_reached_row && row.agent_cell.is_none());
        for (row_index, row) in reached_rows_without_entry {
            for agent in self.scene.trace.agents().filter(|agent| row.activities_before.awaits_response(*agent)) {
                self.draw_bar_cell(frame, row_index, agent, Stroke::Heavy);
            }
        }
    }

    /// The part of a row of the Agent column that is to the right of the waits' bars.
    pub(super) fn beside_wait_bars(&self, row_index: usize) -> Rect {
        let bars = capped_u16(self.scene.trace.agents().len().min(BARS_MAX));
        let [_bars_and_gap, beside] = split_at_column(self.row_area(self.columns.agent_text(), row_index), bars + 1);
        beside
    }

    fn draw_bar_cell(&self, frame: &mut Frame<'_>, row_index: usize, agent: AgentId, stroke: Stroke) {
        let appearance = self.scene.appearance;
        let line = self.row_area(self.columns.agent_text(), row_index);
        let x = line.x + capped_u16(agent.index().min(BARS_MAX - 1));
        let bar = appearance.line_symbol(stroke, UP | DOWN);
        write_clipped(frame, (x, line.y), bar, line.width.into(), appearance.line_style(WAIT_ROLE));
    }

    /// Whether to leave out all countdowns, statuses and deadlines.
    fn hides_timers(&self) -> bool {
        let scene = self.scene;
        // A lesson page can stop between two events with the same time, such as a timeout and the retry. One wait has
        // then ended, and the next has not started.
        let is_mid_instant = scene.is_stopped_within_instant();
        // A preview, as in the editor, already shows the events after the clock, and so how each wait ends.
        let shows_future = scene.revealed_until() != scene.snapshot.at;
        // A page can also stop to ask the audience which idempotency key a request will carry. That request is not
        // drawn yet, so its wait must not be drawn either.
        scene.is_finished() || is_mid_instant || shows_future || self.hides_key_for_question()
    }

    /// `None` if the agent is not waiting for the response to an attempt, or its deadline is unknown.
    fn pending_attempt(&self, agent: AgentId) -> Option<PendingAttempt> {
        let Activity::Attempting(_) = self.scene.snapshot.doing_of(agent) else { return None };
        let attempt = self.scene.snapshot.last_attempt_of(agent)?;
        Some(PendingAttempt { started_at: attempt.started_at, deadline: attempt.times_out_at? })
    }

    /// The row in view in which an agent's pending attempt was sent.
    fn row_of_countdown(&self, agent: AgentId) -> Option<usize> {
        let attempt = self.pending_attempt(agent)?;
        if self.hides_timers() {
            return None;
        }

        let (row_index, _) = self.rows_in_view().find(|(_, row)| {
            let cell = row.agent_cell.filter(|cell| cell.agent == agent && cell.at == attempt.started_at);
            cell.is_some_and(|cell| matches!(cell.entry, AgentEntry::Attempt { .. }))
        })?;
        Some(row_index)
    }

    /// Fits a row's label into `columns`, followed by a countdown if its attempt is pending.
    pub(super) fn with_countdown(&self, label: Label, row_index: usize, columns: u16) -> LineBuilder {
        if let Some(cell) = self.diagram.rows[row_index].agent_cell
            && self.row_of_countdown(cell.agent) == Some(row_index)
            && let Some(attempt) = self.pending_attempt(cell.agent)
        {
            self.countdown(label, attempt, columns)
        } else {
            label.fit_to_width(columns)
        }
    }

    /// `attempt 1 ▰▰▰▰▱▱ 18 s left`. As room shrinks, it loses the word "left", then the gauge, and then the time.
    fn countdown(&self, label: Label, attempt: PendingAttempt, columns: u16) -> LineBuilder {
        // The time is padded to the width of the full timeout, so that nothing moves when `10 s` becomes `9 s`.
        let time_columns = precise_duration(attempt.timeout()).len();
        let time = format!(" {:>time_columns$}", precise_duration(attempt.deadline.since(self.scene.snapshot.at)));
        if label.required_columns() + width(&time) > usize::from(columns) {
            return label.fit_to_width(columns);
        }

        // A page that compares keys reserves room for a gauge: `new key ▰▰▱ 18 s`. Without one, its label and the
        // time would read as one phrase: `makes a new key 18 s`. Elsewhere, the gauge gets only what the label leaves.
        let reserved_for_gauge = if self.compares_keys_or_arguments() { " ".len() + GAUGE_CELLS_MIN } else { 0 };

        // attempt 1 ▰▰▰▰▱▱ 18 s
        // └──────────────┘        `before_time`, of which the label may take up to `label_columns`
        //           └────┘        `spare_columns`
        let before_time = usize::from(columns) - width(&time);
        let label_columns = before_time.saturating_sub(reserved_for_gauge).max(label.required_columns());
        let line = label.fit_to_width(capped_u16(label_columns));

        let spare_columns = before_time.saturating_sub(line.width() + " ".len());
        let style = self.scene.appearance.line_style(WAIT_ROLE);
        line.styled_text(self.gauge_and_time(attempt, &time, spare_columns), style)
    }

    /// Puts a gauge before `time` and the word "left" after it, as far as they fit in `spare_columns`.
    fn gauge_and_time(&self, attempt: PendingAttempt, time: &str, spare_columns: usize) -> String {
        let word = if spare_columns >= GAUGE_CELLS_BESIDE_WORD + " left".len() { " left" } else { "" };
        let cells = (spare_columns - word.len()).min(GAUGE_CELLS_MAX);
        let gauge = if cells >= GAUGE_CELLS_MIN { self.gauge(attempt, cells) } else { String::new() };
        gauge + time + word
    }

    /// A space and `cells` cells. The full cells show the share of the timeout that is left, rounded up.
    fn gauge(&self, attempt: PendingAttempt, cells: usize) -> String {
        // Unlike the text, the gauge also moves between two ticks of the clock.
        let left_ms = attempt.deadline.since(self.scene.animated_until()).as_ms();
        let full = (left_ms * cells as u64).div_ceil(attempt.timeout().as_ms().max(1));
        let full = usize::try_from(full).unwrap_or(cells).min(cells);

        let full_cell = self.scene.appearance.glyph(Glyph::TimerFull);
        let empty_cell = self.scene.appearance.glyph(Glyph::TimerEmpty);
        format!(" {}{}", full_cell.repeat(full), empty_cell.repeat(cells - full))
    }

    /// During a wait, draws the agents' statuses, and the deadlines below them.
    pub(super) fn draw_timers(&self, frame: &mut Frame<'_>) {
        if !self.is_clock_in_wait() || self.hides_timers() {
            return;
        }

        // Each status takes the next free row, from the clock's row down.
        let mut free_rows = (self.present_row..self.row_indices_in_view().end)
            .filter(|row_index| !self.has_agent_text(*row_index))
            .peekable();
        let mut row_below_statuses = self.present_row + 1;
        for agent in self.scene.trace.agents() {
            let Some(&row_index) = free_rows.peek() else { break };
            let line = self.beside_wait_bars(row_index);
            if let Some(status) = self.wait_status(agent, line.width) {
                write_line(frame, line, &status.into_line());
                free_rows.next();
                row_below_statuses = row_index + 1;
            }
        }

        // A stage that has scrolled draws no deadlines. Scrolling stops at the last row, so a deadline's position could
        // give away that the run is about to end. A game always draws them, because its ending is not decided yet.
        let is_scrolled = self.first_row_in_view > 0;
        if !is_scrolled || self.scene.is_game {
            self.draw_deadlines(frame, row_below_statuses);
        }
    }

    /// Whether the clock is in a row that only shows time passing, or has passed one since an agent last acted.
    fn is_clock_in_wait(&self) -> bool {
        let Some(present) = self.diagram.rows.get(self.present_row) else { return false };
        if present.wait().is_some() {
            return true;
        }

        // The clock may be in the row of an event that the agent cannot see, such as a late charge. That event does not
        // end the agent's wait, so look further up, as far as the agent's latest entry.
        let mut since_agent_acted =
            self.diagram.rows[..=self.present_row].iter().rev().take_while(|row| row.agent_cell.is_none());
        since_agent_acted.any(|row| row.wait().is_some())
    }

    /// What an agent is waiting for, with a time that changes as the clock moves.
    fn wait_status(&self, agent: AgentId, columns: u16) -> Option<LineBuilder> {
        let label = self.label_with_agent_name(agent);
        if let Some(attempt) = self.pending_attempt(agent) {
            // The countdown moves here once its attempt's row has scrolled out of view.
            let is_already_shown = self.row_of_countdown(agent).is_some();
            return if is_already_shown { None } else { Some(self.countdown(label, attempt, columns)) };
        }
        Some(label.with_required(StyleRole::Text, self.forms_without_countdown(agent)?).fit_to_width(columns))
    }

    /// The alternative texts of a status that has no gauge. `None` if the agent is not waiting.
    fn forms_without_countdown(&self, agent: AgentId) -> Option<Vec<String>> {
        let snapshot = &self.scene.snapshot;
        let now = snapshot.at;
        match snapshot.doing_of(agent) {
            Activity::Nothing | Activity::Reported => None,
            Activity::Pausing { until } => Some(time_left_forms("backs off", until.since(now))),
            Activity::Down { until } => Some(time_left_forms("down", until.since(now))),
            Activity::LookingUp(id) => Some(time_waited_forms(now.since(self.scene.trace.message(id).sent_at))),
            // This attempt has no known deadline.
            Activity::Attempting(_) => Some(time_waited_forms(now.since(snapshot.last_attempt_of(agent)?.started_at))),
        }
    }
}

/// Alternative texts, from `backs off: 4 s left` down to `4 s`.
fn time_left_forms(activity: &str, duration: SimDuration) -> Vec<String> {
    let left = precise_duration(duration);
    // A long time is shorter as a clock shows it: `59:58` for `59 min 58 s`.
    let as_clock = (Time::ZERO + duration).to_string();
    let shorter_clock = if as_clock.len() < left.len() { Some(as_clock) } else { None };

    let forms = [format!("{activity}: {left} left"), format!("{activity} {left}"), format!("{left} left"), left];
    forms.into_iter().chain(shorter_clock).collect()
}

fn time_waited_forms(duration: SimDuration) -> Vec<String> {
    let waited = precise_duration(duration);
    vec![format!("has waited {waited}"), waited]
}
