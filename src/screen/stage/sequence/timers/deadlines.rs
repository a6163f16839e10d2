//! Shows when each pending attempt will time out, in the rows below the current time.
//!
//! ```text
//!  00:12   ● ┃            `present_row`, the row that the clock is in
//!  00:20   ┊ ┊            the time axis and the agent's *bar*, which marks its wait, go on in dashes
//!  00:30   ┊ ◷ timeout    the deadline
//! ```
//!
//! Every `index` is a row of the diagram. A row's `wait()` is `Some` if the row only shows time passing. The deadlines
//! go below any *statuses*, which are texts such as `backs off: 4 s left`.

use ratatui::Frame;
use retryscope_core::model::Time;

use super::{DEADLINE_LABEL, WAIT_ROLE};
use crate::stage::sequence::Stage;
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{put, write};

impl Stage<'_> {
    /// Draws `◷ timeout` for each pending attempt, earliest first, with a dashed bar from `row_below_statuses`.
    pub(super) fn draw_deadlines(&self, frame: &mut Frame<'_>, row_below_statuses: usize) {
        // Each row of a wait stands for a stretch of time, counted from the latest event. If the clock is still in that
        // event's row, the count starts at `until`, the last time in the row.
        let present = &self.diagram.rows[self.present_row];
        let wait_start = present.wait().map_or(present.until, |wait| wait.from);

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
    /// It ignores the run's later rows, which would give away whether the timeout fires.
    ///
    /// For example, at 10 s a row, a wait from 00:02 to a deadline at 00:30 has two rows, for 00:10 and 00:20. If the
    /// clock is in the first, and that is row 5, then `rows_waited` is 1, and the timeout goes in row 7.
    fn draw_axis_to_deadline(
        &self,
        frame: &mut Frame<'_>,
        wait_start: Time,
        deadline: Time,
        first_free_row: usize,
    ) -> usize {
        let appearance = self.scene.appearance;
        let rows_upwards = self.diagram.rows[..=self.present_row].iter().rev();
        let rows_waited = rows_upwards.take_while(|row| row.wait().is_some_and(|wait| wait.from == wait_start)).count();
        // If the clock is in the row of an event, `rows_waited` is 0, and the wait starts in the next row.
        let first_wait_row = self.present_row + 1 - rows_waited;

        // The rows that this wait would have if it lasted until the deadline. The timeout goes below them.
        let rows_until_deadline: Vec<_> =
            self.diagram.spacing.rows_for_wait(wait_start, deadline).take(self.in_view().len()).collect();
        // A distant deadline moves up into view, but never onto a status or an earlier deadline.
        let last_in_view = self.in_view().end - 1;
        let deadline_row = (first_wait_row + rows_until_deadline.len()).min(last_in_view).max(first_free_row);

        for index in first_free_row..=deadline_row {
            // The axis is the left border of the Agent column. That area includes the top border, hence `y + 1`.
            let line = self.line_of(self.columns.agent, index);
            let dashes = appearance.line_symbol(Stroke::Dashed, UP | DOWN);
            put(frame, (line.x, line.y + 1), dashes, line.width.min(1).into(), appearance.border());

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
}
