//! The two uses of a *fault-free run*: a run of the same client without a fault.
//!
//! Before a run with a fault, it shows what the client intends. If it passed with 2 effects, [`Engine::compare_with`]
//! makes the next run expect 2 as well.
//!
//! After a run with a fault, it shows that the client works at all. For example, a client that reports "unknown" after
//! a lost request passes `--at-most-once`, but so would a client that always reports that. The steps are:
//!
//! 1. `mark_pass_as_provisional` lets the run pass for now, with a note.
//! 2. The `lab` command makes the fault-free run, and passes it to `apply_fault_free_run`.
//! 3. The note is removed. If the client did not complete its task even then, the run with the fault fails.
//!
//! The user sees the note only if step 2 is skipped, as it is when the extra run would write to a real service.

use retryscope_core::model::Text;
use retryscope_core::trace::{Report, Verdict};

use super::{ProvisionalPass, RunSummary};
use crate::evidence::Expectation;
use crate::lab::engine::{Engine, TestShortfall};
use crate::lab::report::advice::AdviceContext;
use crate::lab::report::problem::Problem;
use crate::lab::report::result::LabResult;

const PROVISIONAL_PASS_NOTE: &str = "The client did not report completed, and it was not checked that it completes \
    without a fault. To check that, run it with --faults and include none.";

impl Engine {
    /// Prepares the current run from a fault-free run. Call this before the first request.
    ///
    /// If `fault_free` passed, the current run must have the same number of effects, unless the user has stated a
    /// number with `--expect`. [`Engine::aim_at`] then chooses the write that gets the fault.
    pub fn compare_with(&self, fault_free: &RunSummary) {
        // If the client is a test suite, it resets the lab between tests. `fault_free` then covers only the last test,
        // and says nothing about the next test.
        if fault_free.suite.is_some() {
            return;
        }
        // Remember which kinds of request had an effect, so that the fault hits an order and not the login before it.
        self.set_baseline(fault_free.baseline.clone());

        let LabResult { charges: effects, verdict, cut_off: was_stopped_by_lab, .. } = fault_free.result;
        // The verdict alone is not enough, because the client may have stopped before it reached its write.
        let has_passed =
            verdict == Some(Verdict::ExactlyOnce) && !was_stopped_by_lab && !fault_free.write_may_be_untested();
        self.expect_unless_stated(if has_passed {
            Expectation::FaultFree(effects)
        } else {
            // The count of a failed run can only raise a doubt. If that run had 2 effects, and the current run would
            // pass with 1, the verdict becomes "unknown".
            Expectation::FromFailedFaultFreeRun(effects)
        });
    }
}

impl RunSummary {
    /// Makes this run's pass depend on a later fault-free run.
    /// Call this if the client has never been seen to complete its task.
    pub(super) fn mark_pass_as_provisional(&mut self, engine: &Engine, context: &AdviceContext<'_>) {
        // Only a run that may pass needs the mark. The caller decides later whether to apply the `expect` field of the
        // scenario file, so allow for both choices.
        let setup = engine.setup();
        let may_pass =
            self.failure_ignoring_scenario_expect().is_none() || self.failure(setup.scenario.expect.as_ref()).is_none();
        if !may_pass {
            return;
        }
        // Under a test suite, only the suite's result counts.
        if engine.lock_suite().is_active() {
            return;
        }

        self.result.notes.push(Text::new(PROVISIONAL_PASS_NOTE));
        // Prepare advice now, in case this run fails after all.
        let fallback_advice = Problem::Shortfall(TestShortfall::FailsWithoutFault).advice(context);
        self.provisional_pass = Some(ProvisionalPass { fallback_advice });
    }

    pub const fn needs_fault_free_run(&self) -> bool {
        self.provisional_pass.is_some()
    }

    /// Confirms a provisional pass if the client completed its task in `fault_free`, and otherwise turns it into a
    /// failure.
    pub fn apply_fault_free_run(&mut self, fault_free: &Self) {
        let Some(ProvisionalPass { fallback_advice }) = self.provisional_pass.take() else { return };
        self.has_further_runs = true;
        self.result.notes.retain(|note| note.as_str() != PROVISIONAL_PASS_NOTE);
        let LabResult { charges: effects, verdict, cut_off: was_stopped_by_lab, .. } = &fault_free.result;
        // The fault-free run need not pass. Even a duplicate shows that the client can get its task done.
        let has_done_its_tasks = *effects > 0 && *verdict != Some(Verdict::Missing);
        if has_done_its_tasks && !was_stopped_by_lab && fault_free.report == Some(Report::Completed) {
            return;
        }

        // The client does not work at all, so the fault has tested nothing. Prefer the advice of the fault-free run,
        // since that is the run which the user must fix first.
        let shortfall = TestShortfall::FailsWithoutFault;
        self.fail_as_untested(shortfall, shortfall.reason(), fault_free.advice.clone().unwrap_or(fallback_advice));
    }
}
