//! The vertical bars in the Agent column, which show that an agent waits for a response. Each agent has its own.
//!
//! ```text
//! #1 attempt 1
//! ┃               the first agent waits
//! #2 attempt 1
//! ┃┃              both wait
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::AgentId;

use super::WAIT_ROLE;
use crate::stage::sequence::Stage;
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{capped_u16, write_clipped};

/// The most bars side by side. Further agents share the last.
const BARS_MAX: usize = 3;

impl Stage<'_> {
    /// Draws each waiting agent's bar, in the rows that the clock has reached and whose Agent column is empty.
    pub(in crate::stage::sequence) fn draw_wait_bars(&self, frame: &mut Frame<'_>) {
        // This is the clock's row, or a later row if the scene also shows the future.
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
    pub(in crate::stage::sequence) fn beside_wait_bars(&self, row_index: usize) -> Rect {
        let bars = capped_u16(self.scene.trace.agents().len().min(BARS_MAX));
        let [_bars_and_gap, beside] = split_at_column(self.row_area(self.columns.agent_text(), row_index), bars + 1);
        beside
    }

    pub(super) fn draw_bar_cell(&self, frame: &mut Frame<'_>, row_index: usize, agent: AgentId, stroke: Stroke) {
        let appearance = self.scene.appearance;
        let line = self.row_area(self.columns.agent_text(), row_index);
        let x = line.x + capped_u16(agent.index().min(BARS_MAX - 1));
        let bar = appearance.line_symbol(stroke, UP | DOWN);
        write_clipped(frame, (x, line.y), bar, line.width.into(), appearance.line_style(WAIT_ROLE));
    }
}
