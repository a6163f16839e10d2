//! Builds the summary that tells the user why a run of the lab passed or failed.
//!
//! For example, the run's result says "2 charges", and the engine's [`Judgement`] has the evidence: the retry had a new
//! key. This file combines the two in a [`RunSummary`], and adds the advice to pin the key.

use retryscope_core::trace::Report;

use super::{ExpectationSource, ExpectedEffects, RunSummary, Sources};
use crate::evidence::Expectation;
use crate::lab::config::options::Options;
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
            summary.add_evidence(&judgement, engine.options());

            let context = AdviceContext::of(engine, &judgement);
            if summary.needs_advice() {
                let problem =
                    engine.inspect(|simulator, _now| Problem::of(&summary, &judgement, simulator, engine.options()));
                summary.advice = problem.map(|problem| problem.advice(&context));
            }

            // `--at-most-once` lets a client give up and report "unknown", so even a broken client would pass.
            // Such a pass is provisional until the client has completed a *baseline*, a run without a fault.
            if judgement.has_client_failed_without_baseline {
                summary.mark_pass_as_provisional(engine, &context);
            }
            summary.baseline = judgement.baseline_for_later_runs;
        }

        // If the client is a test suite, add the result of all its tests. That needs this run's finished summary.
        Self { suite: SuiteResult::of(engine, &summary), ..summary }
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
            provisional_pass: None,
        }
    }

    fn add_evidence(&mut self, judgement: &Judgement, options: &Options) {
        let Judgement { assessment, shortfall, .. } = judgement;
        // Record whether the lab observed the tasks and the effects, or had to infer them.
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
        self.decide_at_most_once(options);
    }

    fn needs_advice(&self) -> bool {
        // An error in the lab or the real service has its own message.
        let has_lab_error = self.result.trouble.is_some();
        // A scenario file can expect a duplicate, so that the run passes. But `--faults`, which tries several faults in
        // turn, ignores that expectation and fails the run. So prepare the advice anyway.
        !has_lab_error && self.failure_ignoring_scenario_expect().is_some()
    }
}

/// The client's report as an enum, because `result` has only its text.
///
/// `result` is an earlier snapshot of the run, and the summary must agree with it. So if the client reported only after
/// that snapshot, this returns `None`.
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
        // There is no engine to ask for the report, so read it from its text.
        // Of "failed: REASON", only "failed" counts.
        let report = result.report.as_deref().and_then(|text| Report::named(text.split(':').next()?));
        Self::without_evidence(result, report)
    }
}
