//! Decides whether a run of the lab passes, from the result and the evidence in its [`RunSummary`].
//!
//! By default, a run passes if each task took effect exactly once, the fault hit a write, and no retry had a *defect*,
//! such as a lost field. Two options change that:
//!
//! | The run has | Default | `--at-most-once` | `--strict` |
//! |---|---|---|---|
//! | A task without an effect | Fails | Passes, unless reported as "completed" | Fails |
//! | A task that took effect, but was reported as "failed" | Passes | Fails | Fails |
//! | An injected delay that provoked no retry | Passes | Fails | Fails |
//!
//! For example, a request is lost, and the client reports "unknown" without resending. That fails by default, and
//! passes with `--at-most-once`.
//!
//! `--strict` also requires that a fault touched every task. And a scenario file can demand an outcome, even a
//! duplicate. That demand is passed in as `scenario_expect`.
//!
//! Two kinds of finding are already in the summary:
//!
//! - A *violation* breaks a rule of `--at-most-once`. Each "Fails" in that column is a violation, and so is a false
//!   "completed".
//! - A *shortfall* is a reason why the run tested too little, such as a fault that only hit a login.

use retryscope_core::model::number::counted;
use retryscope_core::model::scenario::Expect;
use retryscope_core::trace::{OutcomeKind, Verdict};

use super::RunSummary;
use crate::lab::report::result::LabResult;

impl RunSummary {
    /// Why the run fails, or `None` if it passes. If the user's own test suite drives the lab through several runs,
    /// this returns the failure of the whole suite.
    pub fn failure(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        if let Some(suite) = &self.suite {
            return suite.failure.clone();
        }
        self.failure_ignoring_suite(scenario_expect)
    }

    /// The first reason that applies: a defective retry, a violation, a wrong result, a shortfall, or `--strict`.
    pub(in crate::lab::report) fn failure_ignoring_suite(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        // Report a defective retry, unless an unexpected duplicate takes priority. `result_failure` then reports that.
        let duplicate_takes_priority = self.is_duplicate() && scenario_expect.is_none();
        if !duplicate_takes_priority && let Some(defect) = self.request_facts.retry_defect() {
            return Some(defect.reason());
        }
        if let Some(violation) = self.at_most_once_violation {
            return Some(format!("--at-most-once: {}", violation.reason()));
        }

        let result_failure = match scenario_expect {
            // The outcome must match, even under `--at-most-once`.
            Some(expect) => self.result.failure(Some(expect)),
            // A run that passes `--at-most-once` is excused from having an effect.
            None if self.passes_at_most_once == Some(true) => None,
            // Every other run needs exactly one effect per task.
            None => self.result.failure(None),
        };
        if result_failure.is_some() {
            return result_failure;
        }

        // Every shortfall fails here, except a delay that provoked no retry. That delay did at least hit the write.
        if let Some(shortfall) = self.shortfall
            && shortfall.may_leave_write_untested()
        {
            return Some(shortfall.reason());
        }
        self.strict_failure(scenario_expect)
    }

    /// Sets `passes_at_most_once`, while the summary is built. `failure` uses that flag only to excuse a missing
    /// effect. The excuse requires that nothing else is wrong.
    pub(super) fn judge_at_most_once(&mut self) {
        let LabResult { verdict, attempts, refused, cut_off: was_client_stopped, .. } = &self.result;
        let has_allowed_verdict = match verdict {
            Some(Verdict::ExactlyOnce) => true,
            // An empty ledger proves nothing if the client sent no request, or the lab refused one as invalid.
            Some(Verdict::Missing) => *attempts > 0 && refused.requests == 0,
            Some(Verdict::Duplicate) | None => false,
        };
        let has_other_problem = *was_client_stopped
            || self.request_facts.retry_defect().is_some()
            || self.shortfall.is_some()
            || self.at_most_once_violation.is_some();
        self.passes_at_most_once = Some(has_allowed_verdict && !has_other_problem);
    }

    pub(super) fn is_duplicate(&self) -> bool {
        self.result.verdict == Some(Verdict::Duplicate)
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
