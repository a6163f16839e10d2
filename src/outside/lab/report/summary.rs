//! A run's result together with its evidence.
//!
//! This file has the data, whose fields are in the order of the JSON output. `build` fills it in when a run ends,
//! `failure` decides whether the run passes, and `text` puts it into words. `fault_free` compares it with a
//! *fault-free run*: a run of the same client without a fault.
//!
//! A run can have the right verdict, and still prove little. A *shortfall* is a reason why the whole run tested too
//! little. For example:
//!
//! | What happened | `shortfall` | In the JSON |
//! |---|---|---|
//! | The fault hit only a login, and not the write. | `FaultMissedWrite` | `"untested": true` |
//! | The client waited out a delay, and never retried. | `ClientOutlastedDelay` | `"delayTooShort": true` |
//! | The fault hit the first of two orders. | `None` | The second order is in `"untestedTasks"`. |

mod build;
mod failure;
mod fault_free;
mod text;

use retryscope_core::trace::Report;
use serde::{Serialize, Serializer};

use super::advice::Advice;
use super::request_facts::RequestFacts;
use super::result::LabResult;
use super::suite::SuiteResult;
use crate::evidence::{Doubt, Source};
use crate::lab::engine::{AtMostOnceViolation, Baseline, TestShortfall};

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct RunSummary {
    #[serde(flatten)]
    pub result: LabResult,
    /// `None` if no evidence is available, as in a summary that was converted from a bare [`LabResult`].
    pub evidence: Option<Sources>,
    /// The reasons why the evidence allows more than one verdict, for example that the effects were not counted.
    pub doubts: Vec<Doubt>,
    /// A description of each task that no fault touched.
    pub untested_tasks: Vec<String>,
    /// A description of each task whose route, such as `POST /login`, never changed the number that `--count` reads.
    uncounted_tasks: Vec<String>,
    /// The JSON has only a Boolean: whether this shortfall may have left the client's write untested.
    #[serde(rename = "untested", serialize_with = "serialize_write_may_be_untested")]
    pub(super) shortfall: Option<TestShortfall>,
    /// Whether the shortfall is `ClientOutlastedDelay`.
    delay_too_short: bool,
    #[serde(rename = "expected")]
    pub(super) expected_effects: Option<ExpectedEffects>,
    /// Where the key was, and how a retry differed from the first attempt.
    #[serde(flatten)]
    pub(super) request_facts: RequestFacts,
    /// Whether the run passes `--at-most-once`. `None` without that option.
    #[serde(rename = "atMostOnce", skip_serializing_if = "Option::is_none")]
    passes_at_most_once: Option<bool>,
    /// `None` unless the run fails.
    pub(super) advice: Option<Advice>,
    /// Set if a test suite drives the lab. Its result then replaces that of this run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in crate::lab) suite: Option<SuiteResult>,

    // The remaining fields are not in the JSON.
    /// The client's report. The public [`LabResult`] has only its text.
    #[serde(skip)]
    report: Option<Report>,
    /// Whether the user passed `--strict`, under which an untested task, for example, also fails the run.
    #[serde(skip)]
    is_strict: bool,
    /// The rule of `--at-most-once` that the run breaks.
    #[serde(skip)]
    pub(super) at_most_once_violation: Option<AtMostOnceViolation>,
    /// Whether any request repeated a task or followed a failure.
    #[serde(skip)]
    pub(super) has_possible_retry: bool,
    /// If this run had no fault, what it shows about the client, such as which requests write.
    #[serde(skip)]
    baseline: Baseline,
    #[serde(skip)]
    provisional_pass: Option<ProvisionalPass>,
}

/// Marks a run that passes although the client did not report "completed". A fault-free run has yet to show that the
/// client can complete at all.
#[derive(Clone, Debug)]
struct ProvisionalPass {
    /// The advice to give if the fault-free run fails, and has no advice of its own.
    fallback_advice: Advice,
}

/// Whether the tasks and the effects behind a verdict were observed, or only inferred.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Sources {
    pub tasks: Source,
    pub effects: Source,
}

/// How many effects the run should have had, if that was not inferred from its requests.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct ExpectedEffects {
    effects: usize,
    source: ExpectationSource,
}

#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
enum ExpectationSource {
    Stated,
    FaultFreeRun,
}

impl RunSummary {
    /// Why the run would fail if its scenario file expected no particular outcome. `--faults` judges runs this way.
    pub(super) fn failure_ignoring_scenario_expect(&self) -> Option<String> {
        let expected_outcome = None;
        self.failure(expected_outcome)
    }

    fn write_may_be_untested(&self) -> bool {
        self.shortfall.is_some_and(TestShortfall::may_leave_write_untested)
    }

    /// One line of JSON: `{"result": ...}`.
    pub fn json(&self) -> String {
        crate::report::json::line(&serde_json::json!({ "result": self }))
    }
}

#[expect(clippy::ref_option, reason = "serde passes a reference to the field")]
fn serialize_write_may_be_untested<S: Serializer>(
    shortfall: &Option<TestShortfall>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(shortfall.is_some_and(TestShortfall::may_leave_write_untested))
}
