//! What the user has selected in a grid of strategies and faults.
//!
//! The *current run* is the one that the user has opened. It is the run of the `chosen` cell, unless a real client's
//! recorded run (the released field `seen`) is shown instead. The Summary screen also has a cursor, which moves over
//! the cells without opening them.

use std::sync::Arc;

use retryscope_core::internal::spec::{HasSpec as _, Policy, RunSpec};
use retryscope_core::model::{Strategy, Time};
use retryscope_core::trace::Trace;

use super::{Cell, Grid};
use crate::runs::clock;

impl Grid {
    pub(crate) fn current_run(&self) -> &Arc<Trace> {
        match &self.seen {
            Some(recorded) if self.shows_seen => recorded,
            _ => self.run(self.chosen).expect("a run with too many events is never opened"),
        }
    }

    pub(crate) fn current_spec(&self) -> &RunSpec {
        self.current_run().spec()
    }

    /// Makes `cell` the chosen cell, and returns the time at which to show its run.
    ///
    /// The *requested* time is normally `time_before_switch`. The time that is *shown* can be earlier, because it is
    /// limited to the end of the new run, and rounded down to a whole second or an event.
    ///
    /// Both times are remembered, so that a short run does not make the user lose their place. Suppose that they switch
    /// at 90 s to a run that ends at 34 s. Then 90 s is requested, and 34 s is shown. If they switch again without
    /// moving the clock, 90 s is requested again.
    pub(crate) fn select_cell(&mut self, cell: Cell, time_before_switch: Time) -> Time {
        self.chosen = cell;
        self.shows_seen = false;

        let [last_requested, last_shown] = self.clock;
        let has_clock_moved = time_before_switch != last_shown;
        let requested = if has_clock_moved { time_before_switch } else { last_requested };

        let run = self.current_run();
        let shown = clock::stop_at_or_before(&[run], requested.min(run.end()));
        self.clock = [requested, shown];
        shown
    }

    /// Replaces both the requested and the shown time that [`Self::select_cell`] remembers.
    pub(crate) const fn set_requested_time(&mut self, at: Time) {
        self.clock = [at; 2];
    }

    /// The cell under the cursor on the Summary screen.
    pub(crate) const fn cursor(&self) -> Cell {
        self.choice
    }

    pub(crate) const fn set_cursor(&mut self, cell: Cell) {
        self.choice = cell;
    }

    pub(crate) const fn move_cursor_to_column(&mut self, column: usize) {
        self.choice.strategy = column;
    }

    /// Whether the grid holds a run that was recorded from a real client, even if another run is on screen.
    pub(crate) const fn has_recorded_run(&self) -> bool {
        self.seen.is_some()
    }

    pub(crate) fn inherit_recorded_run(&mut self, other: &Self) {
        self.seen.clone_from(&other.seen);
    }

    /// The cell of `other` with this grid's chosen strategy and fault.
    pub(crate) fn chosen_cell_in(&self, other: &Self) -> Cell {
        self.matching_cell_in(other, self.chosen)
    }

    /// The cell of `other` with the same strategy and fault as `cell`. If the strategy is missing there, this falls
    /// back to the chosen column of `other`. A missing fault falls back to its chosen row.
    pub(super) fn matching_cell_in(&self, other: &Self, cell: Cell) -> Cell {
        let strategy = other.column_of(&self.strategies[cell.strategy]);
        let fault = other.faults.iter().position(|fault| *fault == self.faults[cell.fault]);
        Cell { strategy: strategy.unwrap_or(other.chosen.strategy), fault: fault.unwrap_or(other.chosen.fault) }
    }

    /// The column with this strategy. If there is none, `pinned-key` also matches its older name, `pinned-intent-key`.
    fn column_of(&self, strategy: &Strategy) -> Option<usize> {
        let exact = self.strategies.iter().position(|other| other == strategy);
        exact.or_else(|| self.strategies.iter().position(|other| Policy::is_same_strategy(other, strategy)))
    }
}
