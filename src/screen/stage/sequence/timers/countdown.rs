//! The countdown of an attempt that waits for its response: a *gauge* and the time left.
//!
//! ```text
//! attempt 1 ▰▰▰▰▱▱ 18 s left
//! ```
//!
//! It appears in the attempt's own row. Once that row has scrolled out of view, the countdown moves down beside the
//! clock, where it is called the agent's *status*.

use retryscope_core::model::AgentId;
use retryscope_core::model::text::width;

use super::{PendingAttempt, WAIT_ROLE};
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::AgentEntry;
use crate::stage::sequence::label::Label;
use crate::theme::Glyph;
use crate::widgets::lines::{LineBuilder, capped_u16, precise_duration};

const GAUGE_CELLS_MIN: usize = 3;
const GAUGE_CELLS_MAX: usize = 30;
/// The word "left" is added only if the gauge keeps this many cells.
const GAUGE_CELLS_BESIDE_WORD: usize = 8;

impl Stage<'_> {
    /// Fits a row's label into `columns`, followed by a countdown if its attempt still awaits a response.
    pub(in crate::stage::sequence) fn with_countdown(
        &self,
        label: Label,
        row_index: usize,
        columns: u16,
    ) -> LineBuilder {
        if let Some(cell) = self.diagram.rows[row_index].agent_cell
            && let Some(attempt) = self.pending_attempt(cell.agent)
            && !self.hides_timers()
            && self.attempt_row_in_view(cell.agent, attempt) == Some(row_index)
        {
            self.countdown(label, attempt, columns)
        } else {
            label.fit_to_width(columns)
        }
    }

    /// The countdown for an agent's status. `None` while the attempt's own row shows it.
    pub(super) fn countdown_if_row_is_out_of_view(
        &self,
        agent: AgentId,
        attempt: PendingAttempt,
        columns: u16,
    ) -> Option<LineBuilder> {
        if self.attempt_row_in_view(agent, attempt).is_some() {
            return None;
        }
        Some(self.countdown(self.label_with_agent_name(agent), attempt, columns))
    }

    fn attempt_row_in_view(&self, agent: AgentId, attempt: PendingAttempt) -> Option<usize> {
        let (row_index, _) = self.rows_in_view().find(|(_, row)| {
            let cell = row.agent_cell.filter(|cell| cell.agent == agent && cell.at == attempt.started_at);
            cell.is_some_and(|cell| matches!(cell.entry, AgentEntry::Attempt { .. }))
        })?;
        Some(row_index)
    }

    /// `attempt 1 ▰▰▰▰▱▱ 18 s left`. As room shrinks, it loses the word "left", then the gauge, and then the time.
    fn countdown(&self, label: Label, attempt: PendingAttempt, columns: u16) -> LineBuilder {
        // The time is padded to the width of the full timeout, so that nothing moves when `10 s` becomes `9 s`.
        let time_columns = precise_duration(attempt.timeout()).len();
        let time = format!(" {:>time_columns$}", precise_duration(attempt.deadline.since(self.scene.snapshot.at)));
        if label.required_columns() + width(&time) > usize::from(columns) {
            return label.fit_to_width(columns);
        }

        // A lesson page that compares the keys or arguments of calls reserves room for a gauge: `new key ▰▰▱ 18 s`.
        // Without a gauge, its label and the time would read as one phrase: `makes a new key 18 s`. Elsewhere, the
        // gauge gets only what the label leaves.
        let reserved_for_gauge = if self.compares_calls() { " ".len() + GAUGE_CELLS_MIN } else { 0 };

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
        // Unlike the text, the gauge moves smoothly between whole seconds.
        let left_ms = attempt.deadline.since(self.scene.animated_until()).as_ms();
        let full = (left_ms * cells as u64).div_ceil(attempt.timeout().as_ms().max(1));
        let full = usize::try_from(full).unwrap_or(cells).min(cells);

        let full_cell = self.scene.appearance.glyph(Glyph::TimerFull);
        let empty_cell = self.scene.appearance.glyph(Glyph::TimerEmpty);
        format!(" {}{}", full_cell.repeat(full), empty_cell.repeat(cells - full))
    }
}
