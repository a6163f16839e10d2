//! Puts the summary of a lab run into words, as lines for the terminal and as cells for a table of runs.
//!
//! For example, a run with `--expect 1` and `--count` gets the line `Evidence: --expect 1, effects counted.` before its
//! result.

use retryscope_core::model::number::counted;
use retryscope_core::model::scenario::Expect;
use retryscope_core::trace::Report;

use super::{ExpectationSource, ExpectedEffects, RunSummary};
use crate::evidence::Source;
use crate::lab::report::coverage;
use crate::lab::report::result::{NOT_KNOWN, outcome_words};
use crate::lab::report::suite::SuiteResult;

impl RunSummary {
    /// The whole summary. It has these parts, if they apply:
    ///
    /// 1. The result of the test suite that drives the lab.
    /// 2. The evidence, and the writes that got the fault.
    /// 3. Facts about the requests, such as where the idempotency key was.
    /// 4. A failure under `--strict`.
    /// 5. The result of the run.
    /// 6. The advice if the run failed, or else what the pass leaves out.
    ///
    /// `scenario_expect` is the outcome that a scenario file expects. It is not `--expect`, a number of effects.
    pub fn text(&self, scenario_expect: Option<&Expect>) -> String {
        self.text_without_coverage(scenario_expect) + &self.coverage_text(scenario_expect)
    }

    /// The lines that say what a pass leaves out. Empty if the run fails.
    pub fn coverage_text(&self, scenario_expect: Option<&Expect>) -> String {
        if self.failure(scenario_expect).is_none() { coverage::of_run(self) } else { String::new() }
    }

    pub(in crate::lab::report) fn text_without_coverage(&self, scenario_expect: Option<&Expect>) -> String {
        let mut text = self.suite.as_ref().map_or_default(SuiteResult::line);
        text.extend(self.evidence_text().map(|evidence| format!("Evidence: {evidence}.\n")));
        text.extend(self.faulted_writes_text().map(|writes| format!("Fault injected into: {writes}.\n")));
        text.extend(self.request_facts.lines().map(|line| line + ".\n"));
        text.extend(self.strict_failure().map(|failure| format!("Failed {failure}.\n")));
        text + &self.result.line() + &self.advice_text(scenario_expect)
    }

    /// The lines "Usual cause" and "Fix" if the run fails, and otherwise nothing.
    pub fn advice_text(&self, scenario_expect: Option<&Expect>) -> String {
        match &self.advice {
            Some(advice) if self.failure(scenario_expect).is_some() => advice.text(),
            _ => String::new(),
        }
    }

    /// How the lab knows the tasks and the effects, in words. `None` if there was no request.
    pub fn evidence_text(&self) -> Option<String> {
        if self.result.attempts == 0 {
            return None;
        }

        let expectation_basis = match self.expected_effects {
            Some(ExpectedEffects { effects, source: ExpectationSource::Stated }) => format!("--expect {effects}"),
            Some(ExpectedEffects { effects, source: ExpectationSource::FaultFreeRun }) => {
                format!("{} in the fault-free run", counted(effects, "effect"))
            }
            None if self.evidence.tasks == Source::Observed => "tasks identified by key".to_owned(),
            None => "tasks inferred from requests".to_owned(),
        };
        let effects = if self.evidence.effects == Source::Observed { "counted" } else { "inferred from responses" };
        let has_at_most_once_option = self.passes_at_most_once.is_some();
        let rule = if has_at_most_once_option { ", judged by --at-most-once" } else { "" };
        Some(format!("{expectation_basis}, effects {effects}{rule}"))
    }

    /// The names of the writes that got the fault. `None` if none did.
    pub fn faulted_writes_text(&self) -> Option<String> {
        if self.faulted_writes.is_empty() { None } else { Some(self.faulted_writes.join(", ")) }
    }

    /// The status that the client reported, shortened for a table's cell.
    pub(in crate::lab::report) fn report_word(&self) -> &str {
        match self.report {
            Some(Report::Completed) => "completed",
            Some(Report::Failed | Report::FailedBecause(_)) => "failed",
            Some(Report::UnknownEscalate) => "unknown",
            None => self.result.report_text(),
        }
    }

    /// The outcome in a table: a duplicate, else a defect in a retry, else "untested", else the run's own outcome.
    pub(in crate::lab::report) fn outcome_text(&self) -> &'static str {
        let outcome = self.result.outcome.map_or(NOT_KNOWN, outcome_words);
        if self.is_duplicate() {
            return outcome;
        }
        if let Some(defect) = self.request_facts.retry_defect() {
            return defect.kind().label();
        }
        if self.write_may_be_untested() { "untested" } else { outcome }
    }
}
