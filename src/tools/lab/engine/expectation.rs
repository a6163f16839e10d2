//! How many effects a run should have. The user states that with `--expect`, or a run without a fault shows it.
//!
//! Suppose that one charge is expected. The client charges "March invoice", times out, and retries with "Invoice for
//! March". The changed retry can look like a second task. Only the expected number then proves the duplicate. Two
//! parts of the lab need that number:
//!
//! - The lab's reconstructed ledger decides the verdict. It has two effects instead of one, so the run fails.
//! - The simulator builds the trace that the user sees. It takes the number as its *task limit*: once that many tasks
//!   have had an effect, it marks every further effect as a duplicate.

use std::num::NonZeroU32;

use super::Engine;
use super::state::EngineState;
use crate::evidence::{Counting, Expectation};

impl Engine {
    /// States how many effects the client intends in the current run. Call this before the run's first request. With
    /// `None`, or after a reset, the value of `--expect` applies.
    pub fn expect(&self, effects: Option<NonZeroU32>) {
        let mut state = self.lock();
        match effects {
            Some(effects) => state.set_expectation(Some(Expectation::Stated(effects.get() as usize))),
            None => state.restore_default_expectation(),
        }
    }

    /// Takes the expected number from a run without a fault, unless the user has passed `--expect`.
    pub(in crate::lab) fn expect_unless_stated(&self, expectation: Expectation) {
        if self.options().expect.is_none() {
            self.lock().set_expectation(Some(expectation));
        }
    }
}

impl EngineState {
    /// Expects the number of effects from `--expect`, if the user gave that option.
    pub(super) fn restore_default_expectation(&mut self) {
        self.set_expectation(self.default_expected_effects.map(|effects| Expectation::Stated(effects.get() as usize)));
    }

    fn set_expectation(&mut self, expectation: Option<Expectation>) {
        self.ledger_mut().set_expectation(expectation);
        self.simulator.limit_tasks(self.task_limit());
    }

    /// Recomputes the task limit, which also depends on the effects so far. Call this before each write request.
    pub(super) fn refresh_task_limit(&mut self) {
        // A mock's effects happen in the simulator, so copy them to the lab's reconstructed ledger first.
        self.ledger_state.copy_mock_effects_to_ledger(&self.simulator);
        self.simulator.limit_tasks(self.task_limit());
    }

    /// Each task should have one effect, so the limit is the expected number of effects. Returns `None`, for no limit,
    /// if the lab cannot rely on that number, on its count of effects, or on its count of tasks.
    fn task_limit(&self) -> Option<usize> {
        let ledger = self.ledger();
        let limit = match ledger.expectation()? {
            Expectation::Stated(effects) | Expectation::FaultFree(effects) => effects,
            // The run without a fault failed, so it does not show what the client intends.
            Expectation::FromFailedFaultFreeRun(_) => return None,
        };

        if !self.can_count_actual_effects() {
            return None;
        }

        // With only one task, every effect after the first is a duplicate, so the limit cannot mark the wrong one.
        if limit <= 1 {
            return Some(limit);
        }

        // Lift the limit if the last changed retry made a duplicate, because that retry was counted as an extra task.
        // Under `--expect 2`, the trace would otherwise mark the wrong charge:
        //
        // - Task 1 is "March invoice".
        // - Task 2 is "Invoice for March", the real duplicate.
        // - Task 3 is "April invoice", which is correct but over the limit.
        //
        // Known limitation: earlier changed retries are not checked. That can affect the trace, but not the verdict.
        if ledger.did_last_changed_retry_duplicate() { None } else { Some(limit) }
    }

    fn can_count_actual_effects(&self) -> bool {
        match &self.upstream {
            // A mock reports each of its effects.
            None => true,
            // `--count` reads a real service's total. Otherwise the lab guesses from responses, and may count too many.
            Some(upstream) => upstream.counting == Counting::Total,
        }
    }
}
