//! Removes the events of hidden panes from a diagram.
//!
//! A lesson page can hide a pane, such as the Ledger. A blank row in place of a charge would still give it away: the
//! axis would show its time, and the highlight of the current row would pause on it.

use retryscope_core::lesson::Pane;

use super::{AgentActivities, Diagram};

impl Diagram {
    pub(super) fn without_panes(mut self, hidden_panes: &[Pane]) -> Self {
        if hidden_panes.is_empty() {
            return self;
        }

        for row in &mut self.rows {
            if hidden_panes.contains(&Pane::Agent) {
                row.agent_cell = None;
                row.activities_before = AgentActivities::default();
            }
            if hidden_panes.contains(&Pane::Ledger) {
                row.ledger = None;
                row.has_second_ledger_line = false;
            }
            if hidden_panes.contains(&Pane::InFlight) {
                row.arrow = None;
                // A row spans the time from `at` to `until`, which may be the times of the hidden message. Take the
                // times from the remaining entries instead. The agent's entry happens first, and the ledger's last.
                let agent_time = row.agent_cell.map(|cell| cell.at);
                let ledger_time = row.ledger.map(|cell| cell.at);
                row.at = agent_time.or(ledger_time).unwrap_or(row.at);
                row.until = ledger_time.unwrap_or(row.at);
            }
        }
        if hidden_panes.contains(&Pane::Agent) {
            self.activities_at_end = AgentActivities::default();
        }
        if hidden_panes.contains(&Pane::InFlight) {
            self.lanes.clear();
        }

        // Drop the rows that are now empty, and update the row indices in the lanes. A lane never loses its first or
        // last row: lanes remain only if the arrows are shown, and both of those rows have an arrow.
        let mut new_indices = Vec::new();
        let mut kept = 0;
        self.rows.retain(|row| {
            let is_kept = row.agent_cell.is_some() || row.arrow.is_some() || row.ledger.is_some();
            new_indices.push(kept);
            if is_kept {
                kept += 1;
            }
            is_kept
        });
        self.renumber_lane_rows(&new_indices);
        self
    }
}
