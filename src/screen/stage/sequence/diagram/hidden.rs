//! Removes the events of hidden panes from a diagram.
//!
//! A lesson page can hide a pane, such as the Ledger. A blank row in place of a charge would still give it away: the
//! axis would show its time, and the highlight of the current row would pause on it.
//!
//! A row's *wire* is its arrow in the In flight column, and a *lane* is the vertical line of a slow message.

use retryscope_core::lesson::Pane;

use super::{Agents, Diagram};

impl Diagram {
    pub(super) fn without(mut self, hidden: &[Pane]) -> Self {
        if hidden.is_empty() {
            return self;
        }

        for row in &mut self.rows {
            if hidden.contains(&Pane::Agent) {
                row.agent = None;
                row.agents = Agents::default();
            }
            if hidden.contains(&Pane::Ledger) {
                row.ledger = None;
                row.has_long_entry = false;
            }
            if hidden.contains(&Pane::Wire) {
                row.wire = None;
                row.at = row.agent.map(|cell| cell.at).or(row.ledger.map(|cell| cell.at)).unwrap_or(row.at);
                row.until = row.ledger.map_or(row.at, |cell| cell.at);
            }
        }
        if hidden.contains(&Pane::Agent) {
            self.end.1 = Agents::default();
        }
        if hidden.contains(&Pane::Wire) {
            self.lanes.clear();
        }

        // A row that holds the end of a lane has a wire, and so it stays.
        let mut places = Vec::new();
        let mut kept = 0;
        self.rows.retain(|row| {
            let is_kept = row.agent.is_some() || row.wire.is_some() || row.ledger.is_some();
            places.push(kept);
            kept += usize::from(is_kept);
            is_kept
        });
        self.move_lanes(&places);
        self
    }
}
