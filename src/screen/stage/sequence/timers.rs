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
//! A wait without a countdown, such as a backoff, gets a *status* beside the clock: `backs off: 4 s left`. This file
//! decides when timers are shown, and draws the statuses.

mod bars;
mod countdown;
mod deadlines;

use ratatui::Frame;
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::world::Activity;

use super::Stage;
use super::diagram::Row;
use crate::theme::StyleRole;
use crate::widgets::lines::{LineBuilder, precise_duration, write_line};

/// The colour of the bars, countdowns and deadlines. While an agent waits, the result of its attempt is unknown.
const WAIT_ROLE: StyleRole = StyleRole::Unknown;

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
    /// During a wait, draws the agents' statuses, and the deadlines below them.
    pub(super) fn draw_timers(&self, frame: &mut Frame<'_>) {
        if !self.is_clock_in_wait() || self.hides_timers() {
            return;
        }

        // Each status takes the next free row, from the clock's row (`present_row`) down. An agent without a status
        // leaves the row to the next agent.
        let mut free_rows = (self.present_row..self.row_indices_in_view().end)
            .filter(|row_index| !self.has_agent_text(*row_index))
            .peekable();
        let mut row_below_statuses = self.present_row + 1;
        for agent in self.scene.trace.agents() {
            let Some(&row_index) = free_rows.peek() else { break };
            let area = self.beside_wait_bars(row_index);
            if let Some(status) = self.wait_status(agent, area.width) {
                write_line(frame, area, &status.into_line());
                free_rows.next();
                row_below_statuses = row_index + 1;
            }
        }

        if self.shows_deadlines() {
            self.draw_deadlines(frame, row_below_statuses);
        }
    }

    /// A stage stops showing deadlines once it has scrolled, so that they cannot give away the end of the run.
    ///
    /// A scrolling stage keeps two rows below the clock, but fewer as the run nears its end. The audience would see a
    /// deadline there move up. Hiding it only at that point would be just as telling.
    fn shows_deadlines(&self) -> bool {
        let has_scrolled = self.first_row_in_view > 0;
        // A game has no end to give away, because the player has yet to decide it.
        !has_scrolled || self.scene.is_game
    }

    /// Whether the clock is in a wait. The diagram draws a wait as rows that only show time passing.
    fn is_clock_in_wait(&self) -> bool {
        let Some(present) = self.diagram.rows.get(self.present_row) else { return false };
        if present.only_shows_time_passing() {
            return true;
        }

        // The clock may be on an event that the agent cannot see, such as a late charge. The agent is then still
        // waiting, if there is a row of a wait between its latest entry and the clock.
        let mut rows_since_agent_entry =
            self.diagram.rows[..=self.present_row].iter().rev().take_while(|row| row.agent_cell.is_none());
        rows_since_agent_entry.any(Row::only_shows_time_passing)
    }

    /// Whether to leave out all countdowns, statuses and deadlines.
    fn hides_timers(&self) -> bool {
        let scene = self.scene;
        // A lesson page can stop between two events with the same time, such as a timeout and the retry. One wait has
        // then ended, and the next has not started.
        let is_mid_instant = scene.is_stopped_within_instant();
        // A preview, as in the editor, already shows the events after the clock, and so how each wait ends.
        let shows_future = scene.revealed_until() != scene.clock_time();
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

    /// What an agent is waiting for, with a time that changes as the clock moves.
    fn wait_status(&self, agent: AgentId, columns: u16) -> Option<LineBuilder> {
        if let Some(attempt) = self.pending_attempt(agent) {
            // The countdown is normally in the attempt's own row. If that row is out of view, it becomes the status.
            return self.countdown_if_row_is_out_of_view(agent, attempt, columns);
        }
        let label = self.label_with_agent_name(agent);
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
