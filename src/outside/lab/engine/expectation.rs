//! How many effects a run should have. The user states that with `--expect`, or a run without a fault shows it.
//!
//! The `Ledger` needs this number for the verdict. `live`, the simulator, needs it to mark duplicates in the trace.

use std::num::NonZeroU32;

use super::Engine;
use super::state::State;
use crate::evidence::{Counting, Expectation};

impl Engine {
    /// States how many effects the client intends in the current run, before its first request. With `None`, or after a
    /// reset, the value of `--expect` applies.
    pub fn expect(&self, effects: Option<NonZeroU32>) {
        let mut state = self.lock();
        match effects {
            Some(effects) => state.set_expectation(Some(Expectation::Stated(effects.get() as usize))),
            None => state.restore_default_expectation(),
        }
    }

    /// Expects what a run without a fault has shown, unless the user has passed `--expect`.
    pub(in crate::lab) fn expect_unless_stated(&self, expectation: Expectation) {
        if self.options().expect.is_none() {
            self.lock().set_expectation(Some(expectation));
        }
    }
}

impl State {
    /// Expects the number of effects from `--expect`, if the user gave that option.
    pub(super) fn restore_default_expectation(&mut self) {
        self.set_expectation(self.default_expected_effects.map(|effects| Expectation::Stated(effects.get() as usize)));
    }

    fn set_expectation(&mut self, expectation: Option<Expectation>) {
        if let Some(ledger) = self.ledger() {
            ledger.expect(expectation);
        }
        self.live.limit_tasks(self.task_limit());
    }

    /// Call this before each write request, because the effects so far can remove the `task_limit`.
    pub(super) fn refresh_duplicate_marking(&mut self) {
        let Some(evidence) = &mut self.evidence else { return };
        evidence.sync_mock_effects(&self.live);
        self.live.limit_tasks(self.task_limit());
    }

    /// How many tasks may have an effect before the trace marks a duplicate. With a limit of 1, it marks the effect of
    /// a second task as a duplicate. Each intended task has one effect, so the limit is the expected number of effects.
    /// `None` if a mark would be a guess.
    fn task_limit(&self) -> Option<usize> {
        let ledger = &self.evidence.as_ref()?.ledger;
        let limit = match ledger.expectation()? {
            Expectation::Stated(effects) | Expectation::FaultFree(effects) => effects,
            // The run without a fault failed, so it does not show what the client intends.
            Expectation::FromFailedFaultFreeRun(_) => return None,
        };

        // Without `--count`, the effects of a real service are only inferred from its responses.
        let lacks_count = self.upstream.as_ref().is_some_and(|link| link.counting != Counting::Total);
        if lacks_count {
            return None;
        }

        // Suppose that the client has the tasks A and B. The effects are A, then a reworded retry of A that looks like
        // a second task, and then B. A limit of 2 would mark B as the duplicate, so set none after such a retry.
        if limit > 1 && ledger.has_latest_reworded_retry_duplicated() { None } else { Some(limit) }
    }
}
