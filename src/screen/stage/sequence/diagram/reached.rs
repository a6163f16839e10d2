//! Which rows of a diagram has the clock reached?
//!
//! ```text
//! row 0   00:00  attempt 1, whose request is slow
//! row 1          a wait
//! row 2   00:30  timed out
//! row 3          a wait
//! row 4   01:30  the request lands
//!
//! now     row_at   first_unfinished_row   height_needed_at
//! 00:12   row 1    row 1                  3 rows, to show the coming timeout
//! 00:30   row 2    row 3                  4 rows, to show the request still in flight
//! ```
//!
//! Besides events and waits, there are *fillers*: blank rows, and the second lines of entries.

use retryscope_core::model::Time;

use super::{AgentEntry, Diagram, Row, RowKind};

impl Diagram {
    /// The row that the clock is in. During a wait, this is a row of the wait. Otherwise it is the latest event's row.
    pub(in crate::stage::sequence) fn row_at(&self, now: Time) -> usize {
        let begun = &self.rows[..self.rows.partition_point(|row| row.at <= now)];
        // A wait starts at the time of the event above it. At that instant, the clock is still in the event's row.
        let is_entered = |row: &Row| row.is_event() || row.wait().is_some_and(|wait| wait.from < now);
        begun.iter().rposition(is_entered).unwrap_or(begun.len().saturating_sub(1))
    }

    /// The first row that is not complete at `now`. The row of an event is complete as soon as the clock reaches it.
    /// The row of a wait is complete only when the clock has left it.
    pub(in crate::stage::sequence) fn first_unfinished_row(&self, now: Time) -> usize {
        let begun = &self.rows[..self.rows.partition_point(|row| row.at <= now)];
        match begun.iter().rposition(|row| row.kind != RowKind::Filler) {
            Some(index) if begun[index].is_event() => index + 1,
            Some(index) => index,
            None => begun.len(),
        }
    }

    /// The number of rows that the picture needs if it stops at `now`.
    pub(in crate::stage::sequence) fn height_needed_at(&self, now: Time) -> usize {
        let complete_rows = self.first_unfinished_row(now);

        // While an agent waits, the stage already shows its coming timeout. The picture then needs the remaining rows
        // of the wait, and one more row for the timeout.
        let next = self.rows.iter().skip(complete_rows).find(|row| row.kind != RowKind::Filler);
        if next.is_some_and(|row| row.wait().is_some() && row.activities_before.any_awaits_response()) {
            let wait_rows = self.rows[complete_rows..].iter().take_while(|row| row.kind != RowKind::Event).count();
            return (complete_rows + wait_rows + 1).min(self.rows.len());
        }

        let needs_extra_row = complete_rows == 0 || self.continues_below(complete_rows - 1, now);
        let rows = if needs_extra_row { complete_rows + 1 } else { complete_rows };
        rows.min(self.rows.len())
    }

    /// Whether the picture at `now` reaches into the row below the row at `index`.
    fn continues_below(&self, index: usize, now: Time) -> bool {
        let row = &self.rows[index];
        // Once the clock has passed the row, the time axis continues below it.
        let has_time_passed = row.at != now;
        // The wait for a response is drawn below whatever the agent sends.
        let starts_wait = row.agent_entry().is_some_and(AgentEntry::shows_something_sent);
        if has_time_passed || starts_wait || row.has_second_ledger_line {
            return true;
        }

        // A message that is still in flight has the `▼` of its lane (its vertical line) in the next row.
        self.lanes.iter().any(|lane| {
            let has_left = lane.departure_row.is_none_or(|top| top <= index);
            let has_landed = lane.landing_row.is_some_and(|bottom| bottom <= index);
            has_left && !has_landed
        })
    }
}
