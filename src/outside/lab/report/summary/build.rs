//! A run of the lab has ended, and the user needs to know why it passed or failed.
//!
//! For example, the run's result says "2 charges", and the engine's [`Judgement`] has the evidence: the retry had a new
//! key. This file combines the two in a [`RunSummary`], and adds the advice to pin the key.
//!
//! The finished summary is judged in one of two ways, and must be ready for both:
//!
//! - As a *single run*, it must have any outcome that its scenario file expects. Even a duplicate can then pass.
//! - As a *table row*, it is one of the runs that `--faults` makes, one per fault. The expected outcome is ignored.

use retryscope_core::model::Text;
use retryscope_core::trace::Report;

use super::{COMPLETION_UNCHECKED, ExpectationSource, ExpectedEffects, RunSummary, Sources, UncheckedCompletion};
use crate::evidence::Expectation;
use crate::lab::engine::{Baseline, Engine, Judgement, Shortfall};
use crate::lab::report::advice::Context;
use crate::lab::report::problem::Problem;
use crate::lab::report::request_facts::RequestFacts;
use crate::lab::report::result::LabResult;
use crate::lab::report::suite::SuiteResult;

impl RunSummary {
    /// Adds the evidence of the engine's current run to its result.
    pub fn new(engine: &Engine, result: LabResult) -> Self {
        // The client may have reported a status, such as "completed". `result` has that status only as text, so fetch
        // the typed value from the engine. Ignore a status that reached the engine only after `result` was made.
        let latest_status = engine.inspect(|live, _| live.report_so_far()).map(|(_, status)| status);
        let has_reported_in_time = result.report.is_some();
        let client_status = if has_reported_in_time { latest_status } else { None };

        let mut summary = Self { is_strict: engine.options().strict, ..Self::without_evidence(result, client_status) };
        if let Some(judgement) = engine.judgement() {
            summary.copy_evidence(&judgement);
            if engine.options().at_most_once {
                summary.passes_at_most_once = Some(summary.compute_passes_at_most_once());
            }

            let context = Context::of(engine, &judgement);
            summary.add_advice(engine, &judgement, &context);
            if judgement.needs_fault_free_run {
                summary.note_unchecked_completion(engine, &context);
            }
            summary.baseline = judgement.baseline_for_later_runs;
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
            delay_too_short: false,
            expected_effects: None,
            request_facts: RequestFacts::default(),
            passes_at_most_once: None,
            advice: None,
            suite: None,
            is_strict: false,
            shortfall: None,
            at_most_once_violation: None,
            may_have_retry: false,
            baseline: Baseline::default(),
            unchecked_completion: None,
        }
    }

    fn copy_evidence(&mut self, judgement: &Judgement) {
        let Judgement { assessment, shortfall, .. } = judgement;
        // Record whether two things were observed or only inferred: the identity of each request's task, and the
        // number of effects.
        self.evidence = Some(Sources { tasks: assessment.identity, effects: assessment.effects });
        self.doubts = assessment.doubts.iter().copied().collect();
        self.untested_tasks.clone_from(&judgement.untested_tasks);
        self.uncounted_tasks.clone_from(&judgement.uncounted_tasks);
        self.expected_effects = judgement.expectation.and_then(ExpectedEffects::of);
        // A shortfall is a reason why the run tested too little, such as a fault that only hit a login.
        self.shortfall = *shortfall;
        self.delay_too_short = matches!(shortfall, Some(Shortfall::DelayOutlasted(_)));
        self.request_facts = RequestFacts::of(judgement);
        self.at_most_once_violation = judgement.violation;
        self.may_have_retry = judgement.may_have_retry;
    }

    fn add_advice(&mut self, engine: &Engine, judgement: &Judgement, context: &Context<'_>) {
        // An error in the lab or the real service has its own message, and needs no advice.
        let has_lab_error = self.result.trouble.is_some();
        // Even a duplicate that the scenario expects fails as a table row, and then needs advice.
        let fails_as_table_row = self.failure_ignoring_expected_outcome().is_some();
        if fails_as_table_row && !has_lab_error {
            let problem = engine.inspect(|live, _| Problem::of(self, judgement, live, engine.options()));
            self.advice = problem.map(|problem| problem.advice(context));
        }
    }

    /// Adds a note to a run that passes although its client did not report "completed".
    ///
    /// For example, `--at-most-once` lets a client give up after a lost request, and report "unknown". A client that
    /// never works would pass too. The note stays until a run without a fault has tested the client.
    fn note_unchecked_completion(&mut self, engine: &Engine, context: &Context<'_>) {
        // A run that fails either way needs no note.
        let setup = engine.setup();
        let fails_as_table_row = self.failure_ignoring_expected_outcome().is_some();
        let fails_as_single_run = || self.failure(setup.scenario.expect.as_ref()).is_some();
        if fails_as_table_row && fails_as_single_run() {
            return;
        }
        // If a test suite drives the lab, the suite's result replaces the result of this run.
        if engine.suite().is_active() {
            return;
        }

        self.result.notes.push(Text::new(COMPLETION_UNCHECKED));
        // This advice is shown if the run without a fault fails, and has no advice of its own.
        let fallback_advice = Problem::Shortfall(Shortfall::FailsWithoutFault).advice(context);
        self.unchecked_completion = Some(UncheckedCompletion { fallback_advice });
    }
}

impl ExpectedEffects {
    const fn of(expectation: Expectation) -> Option<Self> {
        match expectation {
            Expectation::Stated(effects) => Some(Self { effects, source: ExpectationSource::Stated }),
            Expectation::FaultFree(effects) => Some(Self { effects, source: ExpectationSource::FaultFreeRun }),
            // This count comes from a fault-free run that failed, so it does not show what the client intends.
            Expectation::FromFailedFaultFreeRun(_) => None,
        }
    }
}

impl Engine {
    /// Waits until the service has handled everything in flight, and returns the result so far. The run continues.
    pub fn settle(&self) -> RunSummary {
        let elapsed = self.wait_for_requests_in_flight();
        let was_client_stopped = false;
        RunSummary::new(self, LabResult::of(self, elapsed, was_client_stopped))
    }
}

impl From<LabResult> for RunSummary {
    fn from(result: LabResult) -> Self {
        // There is no engine to ask for the report, so read it from its text, without any reason after a colon.
        let report = result.report.as_deref().and_then(|text| Report::named(text.split(':').next()?));
        Self::without_evidence(result, report)
    }
}
