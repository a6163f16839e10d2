//! Decides whether a run of the lab passes.
//!
//! By default, a run passes if each task took effect exactly once, the fault hit a write, and no retry had a *defect*,
//! such as a lost field. Three settings change that:
//!
//! | Setting | Change |
//! |---|---|
//! | A scenario's `expect` | The outcome must match, even if it is a duplicate. |
//! | `--at-most-once` | A task may have no effect, but the client's report must be true. |
//! | `--strict` | An untested task, a delay that provoked no retry, or a false report of failure also fails the run. |
//!
//! For example, a request is lost, and the client reports "unknown" without resending. That fails by default, and
//! passes with `--at-most-once`.

use retryscope_core::model::number::counted;
use retryscope_core::model::scenario::Expect;
use retryscope_core::trace::{OutcomeKind, Verdict};

use super::RunSummary;
use crate::lab::report::result::LabResult;

impl RunSummary {
    /// Why the run fails, if it does. If a test suite drives the lab, the suite's result counts instead.
    pub fn failure(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        if let Some(suite) = &self.suite {
            return suite.failure.clone();
        }
        self.failure_ignoring_suite(scenario_expect)
    }

    pub(in crate::lab::report) fn failure_ignoring_suite(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        // A defective retry always fails the run. If a duplicate is certain to fail it too, name the duplicate, which
        // is more serious. The warnings still mention the defect.
        let fails_as_duplicate = self.is_duplicate() && scenario_expect.is_none();
        if let Some(defect) = self.request_facts.retry_defect()
            && !fails_as_duplicate
        {
            return Some(defect.reason());
        }
        // For example, the client reported "failed" although its task took effect.
        if let Some(violation) = self.violation {
            return Some(format!("--at-most-once: {}", violation.reason()));
        }

        // A scenario's `expect` is always checked. The default rule is checked unless the run passes `--at-most-once`.
        let must_check_result = scenario_expect.is_some() || self.passes_at_most_once != Some(true);
        if must_check_result && let Some(failure) = self.result.failure(scenario_expect) {
            return Some(failure);
        }

        // A *shortfall* is a way in which the fault failed to test the client. If the fault only hit a login, even the
        // right verdict proves nothing. A delay that was too short did hit the write, so it is tolerated here.
        if let Some(shortfall) = self.shortfall
            && shortfall.may_have_missed_write()
        {
            return Some(shortfall.reason());
        }
        self.strict_failure(scenario_expect)
    }

    pub(super) fn is_duplicate(&self) -> bool {
        self.result.verdict == Some(Verdict::Duplicate)
    }

    /// Unlike the default rule, `--at-most-once` tolerates no shortfall, not even a short delay.
    pub(super) fn compute_passes_at_most_once(&self) -> bool {
        let LabResult { verdict, attempts, refused, cut_off: was_client_stopped, .. } = &self.result;
        let has_allowed_verdict = match verdict {
            Some(Verdict::ExactlyOnce) => true,
            // An empty ledger proves nothing if the client sent no request, or the lab refused one as unreadable.
            Some(Verdict::Missing) => *attempts > 0 && refused.requests == 0,
            Some(Verdict::Duplicate) | None => false,
        };
        let has_no_defect = self.request_facts.retry_defect().is_none();
        has_allowed_verdict
            && has_no_defect
            && !was_client_stopped
            && self.shortfall.is_none()
            && self.violation.is_none()
    }

    /// Why `--strict` fails the run, if it is set and does.
    pub fn strict_failure(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        if !self.is_strict {
            None
        } else if !self.untested_tasks.is_empty() {
            Some(format!("--strict: no fault touched {}", counted(self.untested_tasks.len(), "task")))
        } else if self.delay_too_short {
            Some("--strict: the delay was too short to provoke a retry".to_owned())
        } else if self.result.outcome == Some(OutcomeKind::FalseFailure) && scenario_expect.is_none() {
            Some("--strict: the task took effect, but the client reported a failure".to_owned())
        } else {
            None
        }
    }
}
