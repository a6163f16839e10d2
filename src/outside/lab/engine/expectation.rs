//! How many effects a run should have. The user states that with `--expect`, or a run without a fault shows it.
//!
//! The `Ledger`, the lab's record of requests and effects, needs this number for the verdict.
//!
//! The simulator, `live`, needs the number to mark duplicates in the trace. A reworded retry looks like a new task, so
//! its effect would not be marked. The simulator therefore gets a *task limit*. If the client intends one effect, the
//! limit is 1. The effect of what seems to be a second task is then marked as a duplicate.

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

    /// Recomputes the task limit, which also depends on the effects so far. Call this before each write request.
    pub(super) fn refresh_duplicate_marking(&mut self) {
        let Some(evidence) = &mut self.evidence else { return };
        evidence.sync_mock_effects(&self.live);
        self.live.limit_tasks(self.task_limit());
    }

    /// The expected number of effects, or `None` if a limit could make the trace mark a correct effect as a duplicate.
    fn task_limit(&self) -> Option<usize> {
        let ledger = &self.evidence.as_ref()?.ledger;
        let limit = match ledger.expectation()? {
            Expectation::Stated(effects) | Expectation::FaultFree(effects) => effects,
            // The run without a fault failed, so it does not show what the client intends.
            Expectation::FromFailedFaultFreeRun(_) => return None,
        };

        // `--count` tells the lab how to read a real service's number of effects. Without it, the lab only guesses the
        // effects from the responses.
        let lacks_count = self.upstream.as_ref().is_some_and(|link| link.counting != Counting::Total);
        if lacks_count {
            return None;
        }

        // With only one task, every effect after the first is a duplicate, so the limit cannot mark the wrong one.
        if limit <= 1 {
            return Some(limit);
        }

        // Suppose that the client has two tasks, A and B. A takes effect, and so does a reworded retry of A. These
        // look like two tasks, and use up the limit. The correct effect of B would now be marked as the duplicate.
        let has_retry_counted_as_task = ledger.has_latest_changed_retry_duplicated_effect();
        if has_retry_counted_as_task { None } else { Some(limit) }
    }
}
