//! A run of the lab has ended, and the user needs to know why it passed or failed.
//!
//! For example, the run's result says "2 charges", and the engine's [`Judgement`] has the evidence: the retry had a new
//! key. This file combines the two in a [`RunSummary`], and adds the advice to pin the key.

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
        // `result` has the client's report only as text, so the `Report` value must come from the engine. The engine
        // may also have a report that arrived after `result` was made. Such a late report does not count.
        let latest_report = engine.inspect(|live, _| live.report_so_far()).map(|(_, report)| report);
        let report = if result.report.is_some() { latest_report } else { None };

        let mut summary = Self { is_strict: engine.options().strict, ..Self::without_evidence(result, report) };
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
        // For the tasks and for the effects, this says whether they were observed or only inferred.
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
        // A scenario file can state an expected outcome, such as a duplicate. Prepare the advice regardless of that.
        if self.failure_ignoring_expected_outcome().is_some() && !has_lab_error {
            let problem = engine.inspect(|live, _| Problem::of(self, judgement, live, engine.options()));
            self.advice = problem.map(|problem| problem.advice(context));
        }
    }

    /// A client that reports "unknown" after a lost request can pass, as with `--at-most-once`. But so could a client
    /// that never works. So such a pass gets a note, until a run without a fault shows that the client can complete.
    fn note_unchecked_completion(&mut self, engine: &Engine, context: &Context<'_>) {
        // A run that fails anyway needs no note. But there are two ways to judge a run, and the caller chooses later:
        //
        // - `--faults` makes a table with one run per fault, and ignores the scenario's expected outcome.
        // - A single run must have the scenario's expected outcome, if there is one.
        let setup = engine.setup();
        let passes_as_table_row = self.failure_ignoring_expected_outcome().is_none();
        let may_pass = passes_as_table_row || self.failure(setup.scenario.expect.as_ref()).is_none();
        // If a test suite drives the lab, the suite's result replaces the result of this run.
        let is_test_suite = engine.suite().is_active();
        if may_pass && !is_test_suite {
            self.result.notes.push(Text::new(COMPLETION_UNCHECKED));
            // This is shown if the run without a fault fails too, and has no advice of its own.
            let fallback_advice = Problem::Shortfall(Shortfall::FailsWithoutFault).advice(context);
            self.unchecked_completion = Some(UncheckedCompletion { fallback_advice });
        }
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
