//! The result of a test suite that uses the control API.
//!
//! A reset discards a run, so the last run alone cannot decide the lab's exit status. A run whose result was read is
//! the suite's to judge, through its own exit status. The lab judges the others.

use serde::Serialize;

use super::summary::RunSummary;
use crate::lab::engine::suite::Position;
use crate::lab::engine::{Engine, Shortfall};

pub(in crate::lab) const OVERLAP: &str = "tests overlapped: one reset the lab before another had read its result. Start \
    one lab per worker, and read the result once at the end of every test";

/// The result of the whole suite, which replaces the last run's in the exit status.
#[derive(Clone, Debug, Serialize)]
pub(in crate::lab) struct SuiteResult {
    pub(in crate::lab) failure: Option<String>,
}

impl SuiteResult {
    /// `None` unless the control API was used.
    pub(in crate::lab) fn of(engine: &Engine, current: &RunSummary) -> Option<Self> {
        let suite = engine.suite().clone();
        // The first command of the control API sets `original`.
        suite.original.as_ref()?;
        let failure = if suite.overlap.is_detected() {
            Some(OVERLAP.to_owned())
        } else if suite.command_succeeded == Some(false) {
            Some("the test command failed or did not finish".to_owned())
        } else if suite.unread_failure.is_some() {
            suite.unread_failure
        } else if is_unread(engine) {
            unread_failure(engine, current)
        } else if !suite.has_tested {
            Some("no test sent a request or read a result".to_owned())
        } else {
            None
        };
        Some(Self { failure })
    }

    pub(in crate::lab) fn line(&self) -> String {
        let result = self.failure.as_ref().map_or("passed".to_owned(), |failure| format!("failed: {failure}"));
        format!("Test suite {result}. The result below covers only the requests since the last reset.\n")
    }
}

/// Whether the run has requests that no result has covered.
pub(in crate::lab) fn is_unread(engine: &Engine) -> bool {
    let position = Position::of(engine);
    position.calls > 0 && engine.suite().read_at != Some(position)
}

pub(in crate::lab) fn unread_failure(engine: &Engine, summary: &RunSummary) -> Option<String> {
    run_failure(engine, summary).map(|failure| format!("a run whose result no test read failed ({failure})"))
}

pub(in crate::lab) fn run_failure(engine: &Engine, summary: &RunSummary) -> Option<String> {
    let result = &summary.result;
    if result.attempts == 0 {
        return Some("no valid write request reached the lab".to_owned());
    }
    if let Some(trouble) = &result.trouble {
        return Some(trouble.clone());
    }
    if let Some(failure) = summary.own_failure(None) {
        return Some(failure);
    }

    let is_fault_unused = engine.inspect(|live, _| live.is_armed());
    if is_fault_unused { Some(Shortfall::NotInjected.reason()) } else { None }
}
