//! Waiting in the Agent column: the bar of a wait, its deadline, and the timers that count down to it.
//!
//! At 00:12, attempt 1 has had no response, and its timeout is 30 s:
//!
//! ```text
//!  00:00   ┃ attempt 1 ▰▰▰▰▱▱ 18 s left   the *countdown*: a *gauge* and the time left
//!  00:12   ● ┃                            the clock `●` on the time axis, and the waiting agent's *bar* `┃`
//!  00:20   ┊ ┊
//!  00:30   ┊ ◷ timeout                    the deadline
//! ```
//!
//! Any other wait gets a *status* beside the clock, such as `backs off: 4 s left`. A countdown becomes the status once
//! its own row has scrolled out of view.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::world::Activity;

use super::Stage;
use super::diagram::{AgentEntry, AttemptText, Row, WaitRow};
use super::label::Label;
use crate::stage::timeout;
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{LineBuilder, capped_u16, precise_duration, write_clipped, write_line};

/// The colour of the bars, countdowns and deadlines. While an agent waits, the result of its attempt is unknown.
const WAIT_ROLE: StyleRole = timeout::ROLE;
/// Each agent has a bar of its own, up to this many. Further agents share the last.
const BARS_MAX: usize = 3;
const GAUGE_CELLS_MIN: usize = 3;
/// The width of ` ▰ 30 s`.
pub(super) const SHORTEST_COUNTDOWN_COLUMNS: usize = 7;
const GAUGE_CELLS_MAX: usize = 30;
/// The word "left" is added only if the gauge keeps this many cells.
const GAUGE_CELLS_BESIDE_WORD: usize = 8;

/// What stands before a countdown in its row.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RowText {
    /// `attempt 2`, or an agent's name
    Name,
    /// `attempt 2 makes a new key`, whose remark gives way to the gauge.
    NameAndRemark,
    /// Words that a bare time would seem to continue, as in `resends "March invoice" 29 s`.
    Sentence,
}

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

        // An agent without a status leaves its row to the next agent.
        let mut free_rows = (self.clock_row()..self.row_indices_in_view().end)
            .filter(|row_index| !self.has_agent_text(*row_index))
            .peekable();
        let mut row_below_statuses = self.clock_row() + 1;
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
        // A request whose key is withheld is not drawn yet, so its wait must not be drawn either.
        scene.is_finished() || is_mid_instant || shows_future || self.hides_key_for_question()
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

    fn wait_status(&self, agent: AgentId, columns: u16) -> Option<LineBuilder> {
        if let Some(attempt) = self.pending_attempt(agent) {
            return self.countdown_if_row_is_out_of_view(agent, attempt, columns);
        }
        let label = self.label_with_agent_name(agent);
        Some(label.with_required(StyleRole::Text, self.forms_without_countdown(agent)?).fit_to_width(columns))
    }

    /// `None` if the agent is not waiting for the response to an attempt, or its deadline is unknown.
    fn pending_attempt(&self, agent: AgentId) -> Option<PendingAttempt> {
        let Activity::Attempting(_) = self.scene.snapshot.doing_of(agent) else { return None };
        let attempt = self.scene.snapshot.last_attempt_of(agent)?;
        Some(PendingAttempt { started_at: attempt.started_at, deadline: attempt.times_out_at? })
    }

    /// `None` if the agent is not waiting.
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

/// From `backs off: 4 s left` down to `4 s`.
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

// Countdowns.
impl Stage<'_> {
    /// Fits a row's label into `columns`, followed by a countdown if its attempt still awaits a response.
    pub(super) fn with_countdown(&self, label: Label, row_index: usize, columns: u16) -> LineBuilder {
        if let Some(cell) = self.diagram.rows[row_index].agent_cell
            && let Some(attempt) = self.pending_attempt(cell.agent)
            && !self.hides_timers()
            && self.attempt_row_in_view(cell.agent, attempt) == Some(row_index)
        {
            self.countdown(label, self.row_text(row_index, cell.entry), attempt, columns)
        } else {
            label.fit_to_width(columns)
        }
    }

    fn row_text(&self, row_index: usize, attempt: AgentEntry) -> RowText {
        let is_numbered = matches!(attempt, AgentEntry::Attempt { text: AttemptText::NumberOnly, .. });
        if !is_numbered || self.introduces_operation(attempt) {
            RowText::Sentence
        } else if self.key_source_forms(row_index).is_some() {
            RowText::NameAndRemark
        } else {
            RowText::Name
        }
    }

    fn countdown_if_row_is_out_of_view(
        &self,
        agent: AgentId,
        attempt: PendingAttempt,
        columns: u16,
    ) -> Option<LineBuilder> {
        if self.attempt_row_in_view(agent, attempt).is_some() {
            return None;
        }
        Some(self.countdown(self.label_with_agent_name(agent), RowText::Name, attempt, columns))
    }

    fn attempt_row_in_view(&self, agent: AgentId, attempt: PendingAttempt) -> Option<usize> {
        let (row_index, _) = self.rows_in_view().find(|(_, row)| {
            let cell = row.agent_cell.filter(|cell| cell.agent == agent && cell.at == attempt.started_at);
            cell.is_some_and(|cell| matches!(cell.entry, AgentEntry::Attempt { .. }))
        })?;
        Some(row_index)
    }

    /// As room shrinks, a countdown loses the word "left", then the gauge, and then the time. After a sentence, the
    /// gauge shrinks to one cell instead, and goes only with the time.
    fn countdown(&self, label: Label, text: RowText, attempt: PendingAttempt, columns: u16) -> LineBuilder {
        // The time is padded to the width of the full timeout, so that nothing moves when `10 s` becomes `9 s`.
        let time_columns = precise_duration(attempt.timeout()).len();
        let time = format!(" {:>time_columns$}", precise_duration(attempt.deadline.since(self.scene.snapshot.at)));
        let (shortest_gauge, reserved_for_gauge) = match text {
            RowText::Name => (0, 0),
            RowText::NameAndRemark => (0, " ".len() + GAUGE_CELLS_MIN),
            RowText::Sentence => (" ".len() + 1, " ".len() + GAUGE_CELLS_MIN),
        };
        if label.required_columns() + shortest_gauge + width(&time) > usize::from(columns) {
            return label.fit_to_width(columns);
        }

        // attempt 1 ▰▰▰▰▱▱ 18 s
        // └──────────────┘        `before_time`, of which the label may take up to `label_columns`
        //           └────┘        `spare_columns`
        let before_time = usize::from(columns) - width(&time);
        let [narrower, wider] = [reserved_for_gauge, shortest_gauge]
            .map(|gauge| capped_u16(before_time.saturating_sub(gauge).max(label.required_columns())));
        // A longer gauge may shorten the parts of a sentence, but may not drop any of them.
        let would_drop_part = text == RowText::Sentence && label.shown_in(narrower) != label.shown_in(wider);
        let line = label.fit_to_width(if would_drop_part { wider } else { narrower });

        let spare_columns = before_time.saturating_sub(line.width() + " ".len());
        let style = self.scene.appearance.line_style(WAIT_ROLE);
        line.styled_text(self.gauge_and_time(attempt, text, &time, spare_columns), style)
    }

    /// Puts a gauge before `time` and the word "left" after it, as far as they fit in `spare_columns`.
    fn gauge_and_time(&self, attempt: PendingAttempt, text: RowText, time: &str, spare_columns: usize) -> String {
        let word = if spare_columns >= GAUGE_CELLS_BESIDE_WORD + " left".len() { " left" } else { "" };
        let cells = (spare_columns - word.len()).min(GAUGE_CELLS_MAX);
        let has_gauge = cells >= GAUGE_CELLS_MIN || text == RowText::Sentence;
        let gauge = if has_gauge { self.gauge(attempt, cells) } else { String::new() };
        gauge + time + word
    }

    /// A space and `cells` cells. The full cells show the share of the timeout that is left, rounded up.
    fn gauge(&self, attempt: PendingAttempt, cells: usize) -> String {
        // Unlike the text, the gauge moves smoothly between whole seconds.
        let left_ms = attempt.deadline.since(self.scene.animated_until()).as_ms();
        let full = (left_ms * cells as u64).div_ceil(attempt.timeout().as_ms().max(1));
        let full = usize::try_from(full).unwrap_or(cells).min(cells);

        let full_cell = self.scene.appearance.glyph(Glyph::TimerFull);
        let empty_cell = self.scene.appearance.glyph(Glyph::TimerEmpty);
        format!(" {}{}", full_cell.repeat(full), empty_cell.repeat(cells - full))
    }
}

/// The rows between the latest event and a deadline, laid out as if the timeout were the next event. The run's real
/// rows would give away whether it fires.
struct ProjectedWait {
    /// The index in the diagram at which `rows` start.
    first_index: usize,
    rows: Vec<Row>,
}

// Deadlines. Each index counts rows from the top of the diagram.
impl Stage<'_> {
    /// Draws `◷ timeout` for each pending attempt, earliest first. The rows above `top_index` are already in use.
    ///
    /// With two agents, each deadline extends the shared time axis from `first_free_index`. But each agent has a bar of
    /// its own, which starts at `top_index`:
    ///
    /// ```text
    /// 00:12   ● ┃ ┃
    /// 00:20   ┊ ┊ ┊                 top_index
    /// 00:30   ┊ agent 1 ◷ timeout
    /// 00:40   ┊   ┊                 first_free_index, once agent 1 is drawn
    /// 00:50   ┊ agent 2 ◷ timeout   deadline_index of agent 2
    /// ```
    fn draw_deadlines(&self, frame: &mut Frame<'_>, top_index: usize) {
        let agents = self.scene.trace.agents();
        let mut attempts: Vec<_> = agents.filter_map(|agent| Some((agent, self.pending_attempt(agent)?))).collect();
        attempts.sort_by_key(|(_, attempt)| attempt.deadline);

        let mut first_free_index = top_index;
        let mut deadline_indices = Vec::new();
        for (agent, attempt) in attempts {
            let wait = self.project_wait_until(attempt.deadline);
            let deadline_index = self.place_deadline(&wait, first_free_index);

            for index in first_free_index..=deadline_index {
                self.draw_dashed_axis_cell(frame, index);
            }
            self.draw_future_times(frame, &wait, first_free_index..deadline_index);
            self.draw_time(frame, deadline_index, attempt.deadline, self.scene.appearance.line_style(WAIT_ROLE));

            // The bar skips the rows in which another agent's `◷ timeout` is already written.
            for index in (top_index..deadline_index).filter(|index| !deadline_indices.contains(index)) {
                self.draw_bar_cell(frame, index, agent, Stroke::Dashed);
            }

            let label = self
                .label_with_agent_name(agent)
                .with_required(WAIT_ROLE, self.forms_with_glyph(timeout::GLYPH, [timeout::NOUN]));
            let area = self.row_area(self.columns.agent_text(), deadline_index);
            write_line(frame, area, &label.fit_to_width(area.width).into_line());
            deadline_indices.push(deadline_index);
            first_free_index = deadline_index + 1;
        }
    }

    fn project_wait_until(&self, deadline: Time) -> ProjectedWait {
        let clock_index = self.present_row;
        let clock_row = &self.diagram.rows[clock_index];
        let (started_at, first_index) = match clock_row.wait() {
            // The wait may have begun further up.
            Some(wait) => {
                let is_in_same_wait = |row: &&Row| row.wait().is_some_and(|other| other.from == wait.from);
                let rows_above_clock =
                    self.diagram.rows[..clock_index].iter().rev().take_while(is_in_same_wait).count();
                (wait.from, clock_index - rows_above_clock)
            }
            // An event's row covers a span of time, as from a request's departure to its arrival.
            None => (clock_row.until, clock_index + 1),
        };

        // A distant deadline could need far more rows than the screen has, so stop after one screenful.
        let rows = self
            .diagram
            .spacing
            .scale
            .rows_for_wait(started_at, deadline)
            .take(self.row_indices_in_view().len())
            .collect();
        ProjectedWait { first_index, rows }
    }

    /// A deadline goes directly below its wait. If that row is out of view, it moves up, but never onto a row in use.
    fn place_deadline(&self, wait: &ProjectedWait, first_free_index: usize) -> usize {
        let below_wait = wait.first_index + wait.rows.len();
        let last_in_view = self.row_indices_in_view().end - 1;
        below_wait.min(last_in_view).max(first_free_index)
    }

    /// Draws `┊` on the time axis, which is the left border of the Agent column.
    fn draw_dashed_axis_cell(&self, frame: &mut Frame<'_>, index: usize) {
        // The area `columns.agent` starts at the top border, one row above the diagram's rows.
        const TOP_BORDER_ROWS: u16 = 1;

        let appearance = self.scene.appearance;
        let Rect { x, y, width, .. } = self.row_area(self.columns.agent, index);
        let dashes = appearance.line_symbol(Stroke::Dashed, UP | DOWN);
        write_clipped(frame, (x, y + TOP_BORDER_ROWS), dashes, width.min(1).into(), appearance.border_style());
    }

    /// Labels the axis in `free_indices` with the round times that are still to come, such as 00:20.
    fn draw_future_times(&self, frame: &mut Frame<'_>, wait: &ProjectedWait, free_indices: Range<usize>) {
        let now = self.scene.clock_time();
        for (index, row) in (wait.first_index..).zip(&wait.rows) {
            let Some(WaitRow { axis_time: Some(time), .. }) = row.wait() else { continue };
            if free_indices.contains(&index) && time > now {
                self.draw_time(frame, index, time, self.scene.appearance.style(StyleRole::Dim));
            }
        }
    }
}

// Bars.
impl Stage<'_> {
    /// Draws each waiting agent's bar, in the rows that the clock has reached and whose Agent column is empty.
    pub(super) fn draw_wait_bars(&self, frame: &mut Frame<'_>) {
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
}
