//! Decides whether a run of the lab passes.
//!
//! By default, a run passes if each task took effect exactly once, the fault hit a write, and no retry had a *defect*,
//! such as a lost field. Three settings change that:
//!
//! | Setting | Change |
//! |---|---|
//! | A scenario's `expect` | The outcome must match, even if it is a duplicate. |
//! | `--at-most-once` | A task may have no effect, but the client's report must be true. |
//! | `--strict` | A task that no fault touched, a delay that provoked no retry, or a false report of failure also fails the run. |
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

    /// Like [`Self::failure`], as if the scenario had no `expect`.
    pub(in crate::lab::report) fn failure_ignoring_expected_outcome(&self) -> Option<String> {
        self.failure(None)
    }

    pub(in crate::lab::report) fn failure_ignoring_suite(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        // A defective retry always fails the run. But an unexpected duplicate is more serious, so a run with both
        // problems continues to the check of its result below. The warnings still mention the defect.
        let fails_as_duplicate = self.is_duplicate() && scenario_expect.is_none();
        if let Some(defect) = self.request_facts.retry_defect()
            && !fails_as_duplicate
        {
            return Some(defect.reason());
        }
        // For example, the client reported "failed" although its task took effect.
        if let Some(violation) = self.at_most_once_violation {
            return Some(format!("--at-most-once: {}", violation.reason()));
        }

        // `passes_at_most_once` is `None` if the user did not give that option.
        let is_excused_by_at_most_once = self.passes_at_most_once.unwrap_or(false);
        // `result.failure` demands the scenario's `expect`, or else exactly one effect per task. `--at-most-once` can
        // excuse a missing effect, but not a mismatch with `expect`.
        let must_check_result = scenario_expect.is_some() || !is_excused_by_at_most_once;
        if must_check_result && let Some(failure) = self.result.failure(scenario_expect) {
            return Some(failure);
        }

        // A *shortfall* is a way in which the fault failed to test the client. If the fault missed the write, and only
        // hit a login, even the right verdict proves nothing.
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

    /// `--at-most-once` excuses a missing effect only if the fault fully tested the client, and nothing else went
    /// wrong.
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
            && self.at_most_once_violation.is_none()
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
