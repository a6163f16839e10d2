//! A run's result together with its evidence, and the rules of `--strict`.

use serde::Serialize;

use super::result::LabResult;
use super::suite::SuiteResult;
use crate::evidence::{Doubt, Source};
use crate::lab::engine::Engine;
use crate::model::number::counted;
use crate::model::scenario::Expect;
use crate::trace::OutcomeKind;

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct RunSummary {
    #[serde(flatten)]
    pub result: LabResult,
    pub evidence: Option<Sources>,
    /// The reasons why the evidence allows more than one verdict.
    pub doubts: Vec<Doubt>,
    /// A description of each task that no fault touched.
    pub untested_tasks: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in crate::lab) suite: Option<SuiteResult>,
    #[serde(skip)]
    is_strict: bool,
}

/// The sources of the two facts behind a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Sources {
    pub tasks: Source,
    pub effects: Source,
}

impl Engine {
    /// Waits until everything in flight has landed, and returns the result so far. The run continues.
    pub fn settle(&self) -> RunSummary {
        let elapsed = self.land();
        RunSummary::new(self, LabResult::of(self, elapsed, false))
    }
}

impl From<LabResult> for RunSummary {
    fn from(result: LabResult) -> Self {
        Self { result, evidence: None, doubts: Vec::new(), untested_tasks: Vec::new(), suite: None, is_strict: false }
    }
}

impl RunSummary {
    /// Adds the evidence of the engine's current run to its result.
    pub fn new(engine: &Engine, result: LabResult) -> Self {
        let mut summary = Self { is_strict: engine.options().strict, ..result.into() };
        if let Some(judgement) = engine.judgement() {
            let assessment = judgement.assessment;
            summary.evidence = Some(Sources { tasks: assessment.identity, effects: assessment.effects });
            summary.doubts = assessment.doubts.into_iter().collect();
            summary.untested_tasks = judgement.untested;
        }
        summary.suite = SuiteResult::of(engine, &summary);
        summary
    }

    /// Why the run fails, if it does.
    pub fn failure(&self, expected: Option<&Expect>) -> Option<String> {
        if let Some(suite) = &self.suite {
            return suite.failure.clone();
        }
        self.result.failure(expected).or_else(|| self.strict_failure(expected))
    }

    /// Why `--strict` fails the run, if it is set and does.
    pub fn strict_failure(&self, expected: Option<&Expect>) -> Option<String> {
        if !self.is_strict {
            None
        } else if !self.untested_tasks.is_empty() {
            Some(format!("--strict: no fault touched {}", counted(self.untested_tasks.len(), "task")))
        } else if self.result.outcome == Some(OutcomeKind::FalseFailure) && expected.is_none() {
            Some("--strict: the task took effect, but the client reported a failure".to_owned())
        } else {
            None
        }
    }

    /// The sources in words, if there was any request.
    pub fn evidence_text(&self) -> Option<String> {
        let Sources { tasks, effects } = self.evidence?;
        let tasks = if tasks == Source::Observed { "identified by key" } else { "inferred from requests" };
        let effects = if effects == Source::Observed { "counted" } else { "inferred from responses" };
        (self.result.attempts > 0).then(|| format!("tasks {tasks}, effects {effects}"))
    }

    /// The evidence, any failure under `--strict`, and the result as the last line.
    pub fn text(&self, expected: Option<&Expect>) -> String {
        let evidence = self.evidence_text().map(|evidence| format!("Evidence: {evidence}.\n"));
        let failure = self.strict_failure(expected).map(|failure| format!("Failed {failure}.\n"));
        self.suite.iter().map(SuiteResult::line).chain(evidence).chain(failure).chain([self.result.line()]).collect()
    }

    /// One line of JSON: `{"result": ...}`.
    pub fn json(&self) -> String {
        crate::report::json::line(&serde_json::json!({ "result": self }))
    }
}
