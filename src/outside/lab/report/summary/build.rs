//! Builds the summary that tells the user why a run of the lab passed or failed.
//!
//! For example, the run's result says "2 charges", and the engine's [`Judgement`] has the evidence: the retry had a new
//! key. This file combines the two in a [`RunSummary`], and adds the advice to pin the key.
//!
//! The summary is built without knowing in which of two ways the run will be judged:
//!
//! - As a *single run*, it must have the outcome that its scenario file expects, if the file names one.
//! - As a *table row*, it is judged without that expectation. `--faults` prints such a table, with one run per fault.
//!
//! So if the file expects a duplicate, the run with 2 charges passes as a single run, but fails as a table row.

use retryscope_core::model::Text;
use retryscope_core::trace::Report;

use super::{COMPLETION_UNCHECKED, ExpectationSource, ExpectedEffects, RunSummary, Sources, UncheckedCompletion};
use crate::evidence::Expectation;
use crate::lab::engine::{Baseline, Engine, Judgement, TestShortfall};
use crate::lab::report::advice::AdviceContext;
use crate::lab::report::problem::Problem;
use crate::lab::report::request_facts::RequestFacts;
use crate::lab::report::result::LabResult;
use crate::lab::report::suite::SuiteResult;

impl RunSummary {
    /// Adds the evidence of the engine's current run to its result.
    pub fn new(engine: &Engine, result: LabResult) -> Self {
        let client_report = typed_client_report(engine, &result);
        let mut summary = Self { is_strict: engine.options().strict, ..Self::without_evidence(result, client_report) };
        if let Some(judgement) = engine.judgement() {
            summary.copy_evidence(&judgement);
            // `--at-most-once` also allows a task to have no effect. Its check reads the evidence that was just copied.
            if engine.options().at_most_once {
                summary.judge_at_most_once();
            }

            // The advice and the note depend on whether the run fails, so they must follow the steps above.
            let context = AdviceContext::of(engine, &judgement);
            summary.add_advice(engine, &judgement, &context);
            if judgement.is_completion_unchecked {
                summary.note_unchecked_completion(engine, &context);
            }
            summary.baseline = judgement.baseline_for_later_runs;
        }

        // If the client is a test suite, add its result last. From then on, `failure()` describes the whole suite
        // instead of this run.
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
            has_possible_retry: false,
            baseline: Baseline::default(),
            unchecked_completion: None,
        }
    }

    fn copy_evidence(&mut self, judgement: &Judgement) {
        let Judgement { assessment, shortfall, .. } = judgement;
        // These say how the lab told the tasks apart, and how it learned of the effects: `Observed` or `Inferred`.
        self.evidence = Some(Sources { tasks: assessment.identity, effects: assessment.effects });
        self.doubts = assessment.doubts.iter().copied().collect();
        self.untested_tasks.clone_from(&judgement.untested_tasks);
        self.uncounted_tasks.clone_from(&judgement.uncounted_tasks);
        self.expected_effects = judgement.expectation.and_then(ExpectedEffects::of);
        // A shortfall is a reason why the run tested too little, such as a fault that only hit a login.
        self.shortfall = *shortfall;
        self.delay_too_short = matches!(shortfall, Some(TestShortfall::ClientOutlastedDelay(_)));
        self.request_facts = RequestFacts::of(judgement);
        self.at_most_once_violation = judgement.at_most_once_violation;
        self.has_possible_retry = judgement.has_possible_retry;
    }

    fn add_advice(&mut self, engine: &Engine, judgement: &Judgement, context: &AdviceContext<'_>) {
        // An error in the lab or the real service has its own message, and needs no advice.
        if self.result.trouble.is_some() {
            return;
        }
        // Prepare advice if the run would fail as a table row, even if it passes as a single run.
        if self.failure_in_fault_table().is_some() {
            let problem = engine.inspect(|simulator, _| Problem::of(self, judgement, simulator, engine.options()));
            self.advice = problem.map(|problem| problem.advice(context));
        }
    }

    /// Marks a pass as provisional, because the client has never been seen to complete its task.
    ///
    /// For example, a request is lost, and the client gives up. `--at-most-once` allows that, so even a client that
    /// never works would pass. The `lab` command can then run the client again without a fault. If the client does not
    /// complete then either, this run fails after all.
    fn note_unchecked_completion(&mut self, engine: &Engine, context: &AdviceContext<'_>) {
        // A run that fails in both ways has no pass to mark.
        let setup = engine.setup();
        let fails_as_table_row = self.failure_in_fault_table().is_some();
        let fails_as_single_run = || self.failure(setup.scenario.expect.as_ref()).is_some();
        if fails_as_table_row && fails_as_single_run() {
            return;
        }
        // Under a test suite, only the suite's result counts.
        if engine.lock_suite().is_active() {
            return;
        }

        self.result.notes.push(Text::new(COMPLETION_UNCHECKED));
        // Prepare advice now, in case this run fails after all.
        let fallback_advice = Problem::Shortfall(TestShortfall::FailsWithoutFault).advice(context);
        self.unchecked_completion = Some(UncheckedCompletion { fallback_advice });
    }
}

/// The client's report, which `result` has only as text. A report that came after `result` was made is ignored, so that
/// the summary agrees with `result`.
fn typed_client_report(engine: &Engine, result: &LabResult) -> Option<Report> {
    let (_time, report) = engine.inspect(|simulator, _now| simulator.report_so_far())?;
    result.report.is_some().then_some(report)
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
    /// Builds a summary without ending the run, for example when a test asks for the result so far. It first waits
    /// until the service has handled everything in flight.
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
