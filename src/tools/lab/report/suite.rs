//! The result of a test suite that drives the lab through its *control API*.
//!
//! Each test starts a new run by resetting the lab. The test then sends its requests, and usually reads the result.
//! A reset discards the previous run, so the last run alone cannot decide the lab's exit status:
//!
//! - If a test has read a run's result, that test judges the run. It may expect a duplicate, for example. The lab only
//!   checks the exit status of the test command.
//! - If no test has read the result, the run is *unread*, and the lab judges it.

use serde::Serialize;

use super::summary::RunSummary;
use crate::lab::engine::suite::RunProgress;
use crate::lab::engine::{Engine, TestShortfall};

pub(in crate::lab) const OVERLAP_MESSAGE: &str = "tests overlapped: one reset the lab before another had read its result. Start \
    one lab per worker, and read the result once at the end of every test";

/// The result of the whole suite, which replaces the last run's in the exit status.
#[derive(Clone, Debug, Serialize)]
pub(in crate::lab) struct SuiteResult {
    pub(in crate::lab) failure: Option<String>,
    /// Whether a run whose result no test has read had a duplicate.
    #[serde(skip)]
    pub(super) has_unread_duplicate: bool,
}

impl SuiteResult {
    /// `None` unless the control API was used.
    pub(in crate::lab) fn of(engine: &Engine, current: &RunSummary) -> Option<Self> {
        let suite = engine.lock_suite().clone();
        if !suite.is_active() {
            return None;
        }

        let has_unread_duplicate =
            suite.has_earlier_unread_duplicate || (current.is_duplicate() && has_unread_result(engine));
        let failure = if suite.overlap_detector.is_detected() {
            Some(OVERLAP_MESSAGE.to_owned())
        } else if suite.command_succeeded == Some(false) {
            Some("the test command failed or did not finish".to_owned())
        } else if suite.earlier_unread_failure.is_some() {
            suite.earlier_unread_failure
        } else if has_unread_result(engine) {
            unread_failure(engine, current)
        } else if !suite.has_tested {
            Some("no test sent a request or read a result".to_owned())
        } else {
            None
        };
        Some(Self { failure, has_unread_duplicate })
    }

    pub(in crate::lab) fn line(&self) -> String {
        let result = self.failure.as_ref().map_or("passed".to_owned(), |failure| format!("failed: {failure}"));
        format!("Test suite {result}. The result below covers only the requests since the last reset.\n")
    }
}

/// Whether the current run has had a write request since a test last read a result.
pub(in crate::lab) fn has_unread_result(engine: &Engine) -> bool {
    let progress = RunProgress::of(engine);
    progress.call_count > 0 && engine.lock_suite().progress_at_last_read != Some(progress)
}

/// The suite's failure message, if an unread run has failed.
pub(in crate::lab) fn unread_failure(engine: &Engine, summary: &RunSummary) -> Option<String> {
    run_failure(engine, summary).map(|failure| format!("a run whose result no test read failed ({failure})"))
}

/// Why the current run fails as one test of a suite, if it does.
pub(in crate::lab) fn run_failure(engine: &Engine, summary: &RunSummary) -> Option<String> {
    let result = &summary.result;
    if result.attempts == 0 {
        return Some("no valid write request reached the lab".to_owned());
    }
    if let Some(lab_error) = &result.trouble {
        return Some(lab_error.clone());
    }
    // A test can choose its own fault, so the outcome that a scenario file expects does not apply.
    let expected_outcome = None;
    if let Some(failure) = summary.failure_ignoring_suite(expected_outcome) {
        return Some(failure);
    }

    let is_fault_unused = engine.inspect(|simulator, _| simulator.is_armed());
    if is_fault_unused { Some(TestShortfall::FaultNotInjected.reason()) } else { None }
}
