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

use retryscope_core::model::Text;
use retryscope_core::model::text::capital;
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
    /// The fault is aimed at the first request that had an effect in `fault_free`. The current run must also have as
    /// many effects as `fault_free`, unless the user has stated a number with `--expect`. The exceptions are a
    /// test suite, for which this does nothing, and a `fault_free` that failed, whose count is only a cross-check.
    pub fn compare_with(&self, fault_free: &RunSummary) {
        // If the client is a test suite, it resets the lab between tests. `fault_free` then covers only the last test,
        // and says nothing about the next test.
        if fault_free.suite.is_some() {
            return;
        }
        // The baseline lists the kinds of request that had an effect, so that the fault can skip a login.
        self.set_baseline(fault_free.baseline.clone());

        let LabResult { charges: effects, verdict, cut_off: was_stopped_by_lab, .. } = fault_free.result;
        // Even without a fault, a client may fail before it reaches its write.
        let has_passed =
            verdict == Some(Verdict::ExactlyOnce) && !was_stopped_by_lab && !fault_free.write_may_be_untested();
        // A failed run does not show how many effects the client intends, so its count is only a cross-check. If it had
        // 2 effects, and the current run would pass with 1, the verdict becomes "unknown".
        self.expect_unless_stated(if has_passed {
            Expectation::FaultFree(effects)
        } else {
            Expectation::FromFailedFaultFreeRun(effects)
        });
    }
}

impl RunSummary {
    /// Call this if the client has never been seen to complete its task.
    pub(super) fn mark_pass_as_provisional(&mut self, engine: &Engine, context: &AdviceContext<'_>) {
        // A run that fails anyway has no pass to mark. A scenario file can expect an outcome such as a duplicate, but
        // `--faults` ignores that expectation. So return only if the run fails both with and without it.
        let setup = engine.setup();
        let fails_either_way =
            self.failure_ignoring_scenario_expect().is_some() && self.failure(setup.scenario.expect.as_ref()).is_some();
        if fails_either_way {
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

    pub(crate) const fn needs_fault_free_run(&self) -> bool {
        self.provisional_pass.is_some()
    }

    /// Confirms a provisional pass if the client completed its task in `fault_free`, and otherwise turns it into a
    /// failure.
    pub(crate) fn apply_fault_free_run(&mut self, fault_free: &Self) {
        let Some(ProvisionalPass { fallback_advice }) = self.provisional_pass.take() else { return };
        self.result.notes.retain(|note| note.as_str() != PROVISIONAL_PASS_NOTE);
        let LabResult { charges: effects, verdict, cut_off: was_stopped_by_lab, .. } = &fault_free.result;
        // This asks less than `has_passed` in `compare_with`. Even a duplicate or an unknown verdict can show that the
        // client works, although neither shows how many effects it intends.
        let has_done_its_tasks = *effects > 0 && *verdict != Some(Verdict::Missing);
        if has_done_its_tasks && !was_stopped_by_lab && fault_free.report == Some(Report::Completed) {
            return;
        }

        // Setting this shortfall, a reason why nothing was tested, makes the run with the fault fail.
        let shortfall = TestShortfall::FailsWithoutFault;
        self.result.notes.push(Text::new(&format!("{}.", capital(&shortfall.reason()))));
        self.shortfall = Some(shortfall);
        if let Some(passes) = &mut self.passes_at_most_once {
            *passes = false;
        }
        self.advice = Some(fault_free.advice.clone().unwrap_or(fallback_advice));
    }
}
