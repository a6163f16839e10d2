//! Decides whether a run of the lab passes, from the result and the evidence in its [`RunSummary`].
//!
//! By default, a run passes if each task took effect exactly once, the client did not report "failed", the fault hit a
//! write, and no retry had a *defect*, such as a lost field. The user can change that in three ways:
//!
//! - `--at-most-once` lets a task stay undone. For example, a request is lost, and the client reports "unknown" without
//!   resending. That fails by default, and passes with this option.
//! - `--strict` also fails some doubtful runs, such as one with a task that no fault touched.
//! - A scenario file can expect another outcome, even a duplicate. The parameter `scenario_expect` holds that outcome.
//!
//! There are two kinds of [shortfall](crate::lab::engine::TestShortfall):
//!
//! - The write may not have been tested at all, as when the fault only hit a login. That always fails the run.
//! - The write was delayed, but too briefly to provoke a retry. That sets `delay_too_short`, and fails the run only
//!   under `--strict` or `--at-most-once`.

use retryscope_core::model::number::counted;
use retryscope_core::model::scenario::Expect;
use retryscope_core::trace::{OutcomeKind, Verdict};

use super::RunSummary;
use crate::lab::config::options::Options;
use crate::lab::engine::TestShortfall;
use crate::lab::report::result::LabResult;

impl RunSummary {
    /// Sets `passes_at_most_once`, which stays `None` without that option. Call this after adding all other evidence.
    ///
    /// The run passes if no task took effect twice, and nothing else is wrong. In particular, it must have no
    /// *violation* of the option's own rules, such as a report of "failed" despite an effect.
    pub(super) const fn decide_at_most_once(&mut self, options: &Options) {
        if !options.at_most_once {
            return;
        }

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

    /// Why the run fails, or `None` if it passes. If the user's own test suite drives the lab through several runs,
    /// this returns the failure of the whole suite.
    pub fn failure(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        if let Some(suite) = &self.suite {
            return suite.failure.clone();
        }
        self.failure_ignoring_suite(scenario_expect)
    }

    /// Why this one run fails. If there are several reasons, the first one below is returned.
    pub(in crate::lab::report) fn failure_ignoring_suite(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        self.defective_retry_failure(scenario_expect)
            .or_else(|| self.certificate_failure())
            .or_else(|| self.at_most_once_failure())
            .or_else(|| self.outcome_failure(scenario_expect))
            .or_else(|| self.untested_write_failure())
            .or_else(|| self.strict_failure())
    }

    fn defective_retry_failure(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        let defect = self.request_facts.retry_defect()?;
        // A duplicate is worse than a defect, so prefer to report the duplicate. `outcome_failure` is sure to do that
        // only if no scenario file sets the expected outcome.
        let is_duplicate_sure_to_be_reported = self.is_duplicate() && scenario_expect.is_none();
        if is_duplicate_sure_to_be_reported { None } else { Some(defect.reason()) }
    }

    fn at_most_once_failure(&self) -> Option<String> {
        self.at_most_once_violation.map(|violation| format!("--at-most-once: {}", violation.reason()))
    }

    /// Checks that the run has the outcome that its scenario expects, or by default exactly one effect per task.
    fn outcome_failure(&self, scenario_expect: Option<&Expect>) -> Option<String> {
        // The effect of an untested run may be a login, so the client's "failed" may be true.
        if self.result.is_false_failure() && self.write_may_be_untested() {
            return self.untested_write_failure();
        }
        // `--at-most-once` excuses a missing effect, unless the scenario file expects a particular outcome.
        let has_passed_until_shortfall =
            matches!(self.shortfall, Some(TestShortfall::OtherKindUntested | TestShortfall::AimedWriteMissed));
        let is_missing_effect_excused =
            scenario_expect.is_none() && (self.passes_at_most_once == Some(true) || has_passed_until_shortfall);
        if is_missing_effect_excused { None } else { self.result.failure(scenario_expect) }
    }

    fn certificate_failure(&self) -> Option<String> {
        self.shortfall.filter(|shortfall| matches!(shortfall, TestShortfall::Certificate(_))).map(TestShortfall::reason)
    }

    pub(super) fn untested_write_failure(&self) -> Option<String> {
        if self.write_may_be_untested() { self.shortfall_reason.clone() } else { None }
    }

    pub(in crate::lab) fn is_duplicate(&self) -> bool {
        self.result.verdict == Some(Verdict::Duplicate)
    }

    /// Whether a task took effect twice, and neither the scenario file nor a test of a suite accounts for that.
    pub fn has_unexpected_duplicate(&self, scenario_expect: Option<&Expect>) -> bool {
        if let Some(suite) = &self.suite {
            return suite.has_unread_duplicate;
        }
        let is_expected = scenario_expect
            .is_some_and(|expect| matches!(expect.outcome, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate));
        self.is_duplicate() && !is_expected
    }

    /// Why `--strict` fails the run, if it is set and does.
    pub fn strict_failure(&self) -> Option<String> {
        if !self.is_strict {
            None
        } else if !self.untested_tasks.is_empty() {
            Some(format!("--strict: no fault touched {}", counted(self.untested_tasks.len(), "task")))
        } else if self.delay_too_short {
            Some("--strict: the delay was too short to provoke a retry".to_owned())
        } else {
            None
        }
    }
}
