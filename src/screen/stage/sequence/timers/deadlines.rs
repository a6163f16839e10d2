//! Shows when each pending attempt will time out, in the rows below the current time.
//!
//! ```text
//! 00:00   ┃ attempt 1    the latest event
//! 00:12   ● ┃            the clock `●` on the time axis, and the *bar* `┃` of an agent that waits
//! 00:20   ┊ ┊            this file continues the axis and the bar in dashes,
//! 00:30   ┊ ◷ timeout    and draws the deadline
//! ```
//!
//! The run's real later rows would give away whether the timeout fires. So the rows below the clock are *projected*:
//! they are laid out as if the timeout were the next event. Every index here counts rows from the top of the diagram.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::Time;

use super::WAIT_ROLE;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Row, WaitRow};
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{write_clipped, write_line};

/// The rows between the latest event and a deadline. In the picture, these are the rows of 00:12 and 00:20.
struct ProjectedWait {
    /// The index in the diagram at which `rows` start.
    first_index: usize,
    rows: Vec<Row>,
}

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
    pub(super) fn draw_deadlines(&self, frame: &mut Frame<'_>, top_index: usize) {
        let agents = self.scene.trace.agents();
        let mut attempts: Vec<_> = agents.filter_map(|agent| Some((agent, self.pending_attempt(agent)?))).collect();
        attempts.sort_by_key(|(_, attempt)| attempt.deadline);

        let mut first_free_index = top_index;
        let mut deadline_indices = Vec::new();
        for (agent, attempt) in attempts {
            let wait = self.project_wait_until(attempt.deadline);
            let deadline_index = self.place_deadline(&wait, first_free_index);

            // Extend the time axis down to the deadline.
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
                .with_required(WAIT_ROLE, self.forms_with_glyph(Glyph::TimedOut, ["timeout"]));
            let area = self.row_area(self.columns.agent_text(), deadline_index);
            write_line(frame, area, &label.fit_to_width(area.width).into_line());
            deadline_indices.push(deadline_index);
            first_free_index = deadline_index + 1;
        }
    }

    /// A deadline goes directly below its wait. If that row is out of view, it moves up, but never onto a row in use.
    fn place_deadline(&self, wait: &ProjectedWait, first_free_index: usize) -> usize {
        let below_wait = wait.first_index + wait.rows.len();
        let last_in_view = self.row_indices_in_view().end - 1;
        below_wait.min(last_in_view).max(first_free_index)
    }

    fn project_wait_until(&self, deadline: Time) -> ProjectedWait {
        let clock_index = self.present_row;
        let clock_row = &self.diagram.rows[clock_index];
        let (started_at, first_index) = match clock_row.wait() {
            // The clock is in a wait, which may have begun further up. All rows of a wait share its time `from`.
            Some(wait) => {
                let is_in_same_wait = |row: &&Row| row.wait().is_some_and(|other| other.from == wait.from);
                let rows_above_clock =
                    self.diagram.rows[..clock_index].iter().rev().take_while(is_in_same_wait).count();
                (wait.from, clock_index - rows_above_clock)
            }
            // The clock is in an event's row. Such a row covers a span of time, as from a request's departure `until`
            // its arrival. The wait starts after that span, in the next row.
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

    /// Draws `┊` on the time axis, which is the left border of the Agent column.
    fn draw_dashed_axis_cell(&self, frame: &mut Frame<'_>, index: usize) {
        // The area `columns.agent` starts at the top border, one row above the diagram's rows.
        const TOP_BORDER_ROWS: u16 = 1;

        let appearance = self.scene.appearance;
        let Rect { x, y, width, .. } = self.row_area(self.columns.agent, index);
        let dashes = appearance.line_symbol(Stroke::Dashed, UP | DOWN);
        write_clipped(frame, (x, y + TOP_BORDER_ROWS), dashes, width.min(1).into(), appearance.border_style());
    }
}
