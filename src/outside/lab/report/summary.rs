//! A run's result together with its evidence. [`RunSummary::failure`] decides whether the run passes.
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
//! passes with `--at-most-once`. A client that never works could pass in the same way, so the lab checks it in a
//! *fault-free run*: a run of the same client without a fault. The module `fault_free` has the steps.

mod fault_free;
mod text;

use retryscope_core::model::Text;
use retryscope_core::model::number::counted;
use retryscope_core::model::scenario::Expect;
use retryscope_core::trace::{OutcomeKind, Report, Verdict};
use serde::Serialize;

use super::advice::{Advice, Context};
use super::problem::Problem;
use super::request_facts::RequestFacts;
use super::result::LabResult;
use super::suite::SuiteResult;
use crate::evidence::{Doubt, Expectation, Source};
use crate::lab::engine::{Baseline, Engine, Judgement, Shortfall, Violation};

const COMPLETION_UNCHECKED: &str = "The client did not report completed, and it was not checked that it completes \
    without a fault. To check that, run it with --faults and include none.";

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub struct RunSummary {
    #[serde(flatten)]
    pub result: LabResult,
    /// `None` if the summary has only the result, without the engine's judgement.
    pub evidence: Option<Sources>,
    /// The reasons why the evidence allows more than one verdict, for example that the effects were not counted.
    pub doubts: Vec<Doubt>,
    /// A description of each task that no fault touched.
    pub untested_tasks: Vec<String>,
    /// A description of each task whose route, such as `POST /login`, never changed the number that `--count` reads.
    uncounted_tasks: Vec<String>,
    /// Whether the client fails without a fault, or the fault hit no counted write.
    #[serde(rename = "untested")]
    has_tested_nothing: bool,
    /// Whether the client waited until an injected delay was over, and so had no reason to retry.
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
    /// The client's report. The public [`LabResult`] has only its text.
    #[serde(skip)]
    report: Option<Report>,
    #[serde(skip)]
    is_strict: bool,
    /// Why the run tested less than its fault promises, for example because the fault only hit a login.
    #[serde(skip)]
    pub(super) shortfall: Option<Shortfall>,
    /// The rule of `--at-most-once` that the run breaks.
    #[serde(skip)]
    pub(super) violation: Option<Violation>,
    /// Whether any request repeated a task or followed a failure.
    #[serde(skip)]
    pub(super) may_have_retry: bool,
    /// If this run had no fault, what it shows about the client, such as which requests write.
    #[serde(skip)]
    baseline: Baseline,
    #[serde(skip)]
    unchecked_completion: Option<UncheckedCompletion>,
}

/// Marks a run that passes although the client did not report completed. A fault-free run has yet to show that the
/// client can complete at all.
#[derive(Clone, Debug)]
struct UncheckedCompletion {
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

impl ExpectedEffects {
    const fn of(expectation: Expectation) -> Option<Self> {
        match expectation {
            Expectation::Stated(effects) => Some(Self { effects, source: ExpectationSource::Stated }),
            Expectation::FaultFree(effects) => Some(Self { effects, source: ExpectationSource::FaultFreeRun }),
            // This count comes from a fault-free run that failed, so it does not show what the client intends.
            Expectation::FailedFaultFree(_) => None,
        }
    }
}

impl RunSummary {
    /// Adds the evidence of the engine's current run to its result.
    pub fn new(engine: &Engine, result: LabResult) -> Self {
        // `result` has the client's report only as text, so ask the engine for it. If `result` has none, any report
        // arrived too late to count.
        let latest_report = engine.inspect(|live, _| live.report_so_far()).map(|(_, report)| report);
        let report = if result.report.is_some() { latest_report } else { None };

        let mut summary = Self { is_strict: engine.options().strict, ..Self::without_evidence(result, report) };
        if let Some(judgement) = engine.judgement() {
            summary.add_judgement(engine, judgement);
        }
        summary.suite = SuiteResult::of(engine, &summary);
        summary
    }

    fn without_evidence(result: LabResult, report: Option<Report>) -> Self {
        Self {
            result,
            report,
            evidence: None,
            doubts: Vec::new(),
            untested_tasks: Vec::new(),
            uncounted_tasks: Vec::new(),
            has_tested_nothing: false,
            delay_too_short: false,
            expected_effects: None,
            request_facts: RequestFacts::default(),
            passes_at_most_once: None,
            advice: None,
            suite: None,
            is_strict: false,
            shortfall: None,
            violation: None,
            may_have_retry: false,
            baseline: Baseline::default(),
            unchecked_completion: None,
        }
    }

    /// Copies the evidence, and then adds the advice, which depends on it.
    fn add_judgement(&mut self, engine: &Engine, judgement: Judgement) {
        let Judgement { assessment, shortfall, .. } = &judgement;
        self.evidence = Some(Sources { tasks: assessment.identity, effects: assessment.effects });
        self.doubts = assessment.doubts.iter().copied().collect();
        self.untested_tasks.clone_from(&judgement.untested_tasks);
        self.uncounted_tasks.clone_from(&judgement.uncounted_tasks);
        self.expected_effects = judgement.expectation.and_then(ExpectedEffects::of);
        self.has_tested_nothing = shortfall.is_some_and(Shortfall::is_untested);
        self.delay_too_short = matches!(shortfall, Some(Shortfall::DelayOutlasted(_)));
        self.request_facts = RequestFacts::of(&judgement);
        self.shortfall = *shortfall;
        self.violation = judgement.violation;
        self.may_have_retry = judgement.may_have_retry;
        if engine.options().at_most_once {
            self.passes_at_most_once = Some(self.satisfies_at_most_once());
        }

        let context = Context::of(engine, &judgement);
        let fails_without_expect = self.failure(None).is_some();
        // An error in the lab or the upstream has its own message, and needs no advice.
        let has_lab_error = self.result.trouble.is_some();
        if fails_without_expect && !has_lab_error {
            let problem = engine.inspect(|live, _| Problem::of(self, &judgement, live, engine.options()));
            self.advice = problem.map(|problem| problem.advice(&context));
        }

        // A single run is judged by its scenario's `expect`, and a row in the table of `--faults` is not. This run may
        // be either, so try both.
        let setup = engine.setup();
        let may_pass = !fails_without_expect || self.failure(setup.scenario.expect.as_ref()).is_none();
        let is_test_suite = engine.suite().is_active();
        let has_never_completed = judgement.lacks_fault_free_run;
        if has_never_completed && !is_test_suite && may_pass {
            self.result.notes.push(Text::new(COMPLETION_UNCHECKED));
            let fallback_advice = Problem::Shortfall(Shortfall::FailsWithoutFault).advice(&context);
            self.unchecked_completion = Some(UncheckedCompletion { fallback_advice });
        }
        self.baseline = judgement.baseline;
    }

    /// Why the run fails, if it does. `expected` is the scenario's `expect`. Without it, the default rule applies.
    pub fn failure(&self, expected: Option<&Expect>) -> Option<String> {
        if let Some(suite) = &self.suite {
            return suite.failure.clone();
        }
        self.failure_ignoring_suite(expected)
    }

    pub(super) fn failure_ignoring_suite(&self, expected: Option<&Expect>) -> Option<String> {
        // A defective retry always fails the run. If a duplicate is certain to fail it too, name the duplicate, which
        // is more serious. The warnings still mention the defect.
        let fails_as_duplicate = self.is_duplicate() && expected.is_none();
        if let Some(defect) = self.request_facts.retry_defect()
            && !fails_as_duplicate
        {
            return Some(defect.reason());
        }
        if let Some(violation) = self.violation {
            return Some(format!("--at-most-once: {}", violation.reason()));
        }

        // `--at-most-once` replaces the default rule of exactly one effect, but not a scenario's `expect`.
        let is_verdict_accepted = self.passes_at_most_once == Some(true) && expected.is_none();
        if !is_verdict_accepted && let Some(failure) = self.result.failure(expected) {
            return Some(failure);
        }
        if let Some(shortfall) = self.shortfall
            && shortfall.is_untested()
        {
            return Some(shortfall.reason());
        }
        self.strict_failure(expected)
    }

    fn is_duplicate(&self) -> bool {
        self.result.verdict == Some(Verdict::Duplicate)
    }

    fn satisfies_at_most_once(&self) -> bool {
        let LabResult { verdict, attempts, refused, cut_off, .. } = &self.result;
        let has_allowed_verdict = match verdict {
            Some(Verdict::ExactlyOnce) => true,
            // No effect proves nothing if the client sent no request, or the lab refused one as unreadable.
            Some(Verdict::Missing) => *attempts > 0 && refused.requests == 0,
            Some(Verdict::Duplicate) | None => false,
        };
        let has_no_defect = self.request_facts.retry_defect().is_none();
        has_allowed_verdict && has_no_defect && !cut_off && self.shortfall.is_none() && self.violation.is_none()
    }

    /// Why `--strict` fails the run, if it is set and does.
    pub fn strict_failure(&self, expected: Option<&Expect>) -> Option<String> {
        if !self.is_strict {
            None
        } else if !self.untested_tasks.is_empty() {
            Some(format!("--strict: no fault touched {}", counted(self.untested_tasks.len(), "task")))
        } else if self.delay_too_short {
            Some("--strict: the delay was too short to provoke a retry".to_owned())
        } else if self.result.outcome == Some(OutcomeKind::FalseFailure) && expected.is_none() {
            Some("--strict: the task took effect, but the client reported a failure".to_owned())
        } else {
            None
        }
    }

    /// One line of JSON: `{"result": ...}`.
    pub fn json(&self) -> String {
        crate::report::json::line(&serde_json::json!({ "result": self }))
    }
}

impl Engine {
    /// Waits until the service has handled everything in flight, and returns the result so far. The run continues.
    pub fn settle(&self) -> RunSummary {
        let elapsed = self.wait_for_requests_in_flight();
        let cut_off = false;
        RunSummary::new(self, LabResult::of(self, elapsed, cut_off))
    }
}

impl From<LabResult> for RunSummary {
    fn from(result: LabResult) -> Self {
        // There is no engine to ask for the report, so read it from its text, without any reason after a colon.
        let report = result.report.as_deref().and_then(|text| Report::named(text.split(':').next()?));
        Self::without_evidence(result, report)
    }
}
