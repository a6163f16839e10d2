//! Shows when each pending attempt will time out, in the rows below the current time.
//!
//! ```text
//! row 4   00:00   ┃ attempt 1    the latest event
//! row 5   00:12   ● ┃            `first_wait_row`, and here also `present_row`, the row that the clock is in
//! row 6   00:20   ┊ ┊            the time axis and the agent's *bar*, which marks its wait, go on in dashes
//! row 7   00:30   ┊ ◷ timeout    `deadline_row`
//! ```
//!
//! Every `index` is a row of the diagram. A row's `wait()` is `Some` if the row only shows time passing. The deadlines
//! go below any *statuses*, which are texts such as `backs off: 4 s left`. The picture has no status, so
//! `row_below_statuses` is the row below the clock, row 6.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::Time;

use super::{DEADLINE_LABEL, WAIT_ROLE};
use crate::stage::sequence::Stage;
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{put, write};

impl Stage<'_> {
    /// Draws `◷ timeout` for each pending attempt, earliest first, with a dashed bar from `row_below_statuses`.
    pub(super) fn draw_deadlines(&self, frame: &mut Frame<'_>, row_below_statuses: usize) {
        // The current wait began when the latest event ended.
        let present = &self.diagram.rows[self.present_row];
        let wait_start = match present.wait() {
            Some(wait) => wait.from,
            // The clock is still in the row of the latest event.
            None => present.until,
        };

        let agents = self.scene.trace.agents();
        let mut attempts: Vec<_> = agents.filter_map(|agent| Some((agent, self.pending_attempt(agent)?))).collect();
        attempts.sort_by_key(|(_, attempt)| attempt.deadline);

        let mut first_free_row = row_below_statuses;
        let mut deadline_rows = Vec::new();
        for (agent, attempt) in attempts {
            let deadline_row = self.draw_axis_to_deadline(frame, wait_start, attempt.deadline, first_free_row);
            // The bar skips the rows in which another agent's `◷ timeout` is already written.
            for index in (row_below_statuses..deadline_row).filter(|index| !deadline_rows.contains(index)) {
                self.draw_bar_cell(frame, index, agent, Stroke::Dashed);
            }

            let label =
                self.label_with_agent_name(agent).with(WAIT_ROLE, self.with_glyph(Glyph::TimedOut, [DEADLINE_LABEL]));
            let line = self.line_of(self.columns.agent_text(), deadline_row);
            write(frame, line, &label.fit(line.width).line());
            deadline_rows.push(deadline_row);
            first_free_row = deadline_row + 1;
        }
    }

    /// Draws the time axis from `first_free_row` as if the timeout were the next event. Returns the timeout's row.
    ///
    /// The run's real later rows are not used, because they would give away whether the timeout fires.
    fn draw_axis_to_deadline(
        &self,
        frame: &mut Frame<'_>,
        wait_start: Time,
        deadline: Time,
        first_free_row: usize,
    ) -> usize {
        let appearance = self.scene.appearance;
        let first_wait_row = self.first_row_of_wait(wait_start);

        // The rows that this wait would have if it lasted until the deadline. The timeout goes below them.
        let rows_until_deadline: Vec<_> =
            self.diagram.spacing.rows_for_wait(wait_start, deadline).take(self.in_view().len()).collect();
        let row_below_wait = first_wait_row + rows_until_deadline.len();

        // A distant deadline moves up into view, but never onto a status or an earlier deadline.
        let last_in_view = self.in_view().end - 1;
        let deadline_row = row_below_wait.min(last_in_view).max(first_free_row);

        for index in first_free_row..=deadline_row {
            self.draw_dashed_axis_cell(frame, index);

            // Label the round times that are still to come, such as 00:20.
            if let Some(axis_time) =
                rows_until_deadline.get(index - first_wait_row).and_then(|row| row.wait()?.axis_time)
                && index < deadline_row
                && axis_time > self.scene.snapshot.at
            {
                self.draw_time(frame, index, axis_time, appearance.style(StyleRole::Dim));
            }
        }
        self.draw_time(frame, deadline_row, deadline, appearance.line_style(WAIT_ROLE));
        deadline_row
    }

    /// The first row of the wait that began at `wait_start`. If the clock has not entered the wait yet, this is the row
    /// below the clock.
    fn first_row_of_wait(&self, wait_start: Time) -> usize {
        let rows_upwards = self.diagram.rows[..=self.present_row].iter().rev();
        let rows_waited = rows_upwards.take_while(|row| row.wait().is_some_and(|wait| wait.from == wait_start)).count();
        self.present_row + 1 - rows_waited
    }

    /// Draws `┊` on the time axis, which is the left border of the Agent column.
    fn draw_dashed_axis_cell(&self, frame: &mut Frame<'_>, index: usize) {
        // Unlike `columns.agent_text()`, the area `columns.agent` includes the borders.
        const TOP_BORDER_ROWS: u16 = 1;

        let appearance = self.scene.appearance;
        let Rect { x, y, width, .. } = self.line_of(self.columns.agent, index);
        let dashes = appearance.line_symbol(Stroke::Dashed, UP | DOWN);
        put(frame, (x, y + TOP_BORDER_ROWS), dashes, width.min(1).into(), appearance.border());
    }
}
