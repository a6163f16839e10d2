//! Gives the two runs of a `versus` page the same rows, if their agents act at the same times.
//!
//! The page's point is then that the two Agent columns are alike. So an event that only one run has gets a blank row in
//! the other:
//!
//! ```text
//!         the response is lost    the request is lost
//! 00:00   attempt 1               attempt 1
//! 00:02   response 1 lost
//! 00:30   timed out               timed out
//! ```

use std::cmp::Ordering;

use retryscope_core::model::Time;

use super::{Diagram, Row};

impl Diagram {
    /// Adds a blank row for each row that only `other` has. Both diagrams have only the rows of their events.
    pub(super) fn match_rows_of(&mut self, other: &Self) {
        if !self.times_of_agent_entries().eq(other.times_of_agent_entries()) {
            return;
        }

        let mut rows = Vec::new();
        let mut new_indices = Vec::new();
        let mut other_rows = other.rows.iter().peekable();
        for mut row in self.rows.iter().copied() {
            while let Some(earlier) = other_rows.next_if(|other_row| order(other_row, &row).is_lt()) {
                rows.push(Row { activities_before: row.activities_before, ..blank(earlier) });
            }
            if let Some(partner) = other_rows.next_if(|other_row| order(other_row, &row).is_eq()) {
                row.until = row.until.max(partner.until);
            }
            new_indices.push(rows.len());
            rows.push(row);
        }
        rows.extend(other_rows.map(|later| Row { activities_before: self.activities_at_end, ..blank(later) }));

        // If one run has an event in the middle of the other's row, shared rows would not be in the order of time.
        if rows.is_sorted_by(|above, below| above.until <= below.at) {
            self.rows = rows;
            self.renumber_lane_rows(&new_indices);
        }
    }

    fn times_of_agent_entries(&self) -> impl Iterator<Item = Time> {
        self.rows.iter().filter_map(|row| Some(row.agent_cell?.at))
    }
}

/// Orders the rows of two runs by time. An agent's entry is equal only to an entry of the other run's agent.
fn order(one: &Row, other: &Row) -> Ordering {
    (one.at, one.agent_cell.is_some()).cmp(&(other.at, other.agent_cell.is_some()))
}

const fn blank(row: &Row) -> Row {
    Row { until: row.until, gap: row.gap, ..Row::empty(row.at, row.kind) }
}
