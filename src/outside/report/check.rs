//! The output of `retryscope check`: whether the run of each file meets its expectations.
//!
//! A file is either a scenario to simulate or a recording of an earlier run. It can state an outcome in `expect`.
//! Without that, each task must take effect exactly once:
//!
//! ```text
//! FAIL mine.json: duplicate, charges=2, agent reported: completed (WRONG: …). Why: expected exactly-once
//! ```

mod advice;

use retryscope_core::internal::caveat;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::{Scenario, Text};
use retryscope_core::trace::{OutcomeKind, Trace, record};
use serde::Serialize;

pub(crate) use self::advice::advice;
#[expect(deprecated, reason = "keeps the released path")]
pub use super::deprecated::Checked;
use super::json::{self, RunJson};
use super::junit::{Case, Found, suite};
use super::truncated_name;
use crate::internal::CheckOptions;

/// The result of checking one file.
#[derive(Clone, Debug)]
pub struct CheckResult {
    pub file: Text,
    pub run: Trace,
    /// One clause per failure. Empty if the check passes.
    pub why: Vec<String>,
    /// One sentence per warning.
    pub warnings: Vec<String>,
}

impl CheckResult {
    /// Checks a run. With `strict`, warnings are failures.
    pub fn of(file: Text, run: Trace, strict: bool) -> Self {
        let has_explicit_horizon = run.scenario().horizon != Scenario::HORIZON;
        Self::of_file(file, run, CheckOptions { strict, has_explicit_horizon })
    }

    /// Like [`Self::of`], for a caller that knows whether the file states its horizon, even if that is the default one.
    pub(crate) fn of_file(
        file: Text,
        mut run: Trace,
        CheckOptions { strict, has_explicit_horizon }: CheckOptions,
    ) -> Self {
        let mut why = Vec::new();
        let is_recording_complete = record::is_complete(&run);
        if !is_recording_complete {
            why.push("the record stops before the end of the run".to_owned());
            // The missing part of the recording may have further effects, so mark the ledger as unknown.
            run.amend(|observed| observed.ledger_known = false);
        }
        why.extend(run.unmet_expectations());

        let mut warnings = run.all_warnings();
        // A request that is still in flight at the horizon fails the check, if it would change the verdict. That is
        // only a warning if the file sets a horizon or has an `expect`, because its author may mean to stop early.
        if let Some(late) = caveat::late_request(&run) {
            let problem = late.sentences().join(" ");
            if has_explicit_horizon || run.scenario().expect.is_some() {
                warnings.push(problem);
            } else {
                why.push(problem.trim_end_matches('.').to_owned());
            }
        }

        // If a recording does not prove a verdict, its notes name the option that would supply the evidence.
        if let Some(observed) = run.observed()
            && run.unknown_verdict_reason().is_some()
        {
            why.extend(observed.notes.iter().map(|note| note.trim_end_matches('.').to_owned()));
        }
        // Without `expect`, only the effects are checked. A client that charged once but reported failure would pass
        // unnoticed, so warn about it.
        if run.scenario().expect.is_none() && run.worst() == OutcomeKind::FalseFailure {
            warnings.push("The client reported failure, but its task took effect.".to_owned());
        }
        if strict {
            why.extend(warnings.iter().map(|warning| format!("--strict: {}", warning.trim_end_matches('.'))));
        }
        Self { file, run, why, warnings }
    }

    pub fn passed(&self) -> bool {
        self.why.is_empty()
    }

    /// Each task's verdict and charges, and each agent's reported status.
    fn facts(&self) -> String {
        let mut clauses = self.task_clauses();
        clauses.extend(self.agent_clauses());
        // One task and one agent give two clauses.
        let has_several_tasks_or_agents = clauses.len() > 2;
        clauses.join(if has_several_tasks_or_agents { "; " } else { ", " })
    }

    /// A clause for each task, such as `duplicate, charges=2`.
    fn task_clauses(&self) -> Vec<String> {
        if self.run.unknown_verdict_reason().is_some() {
            return vec!["verdict unknown".to_owned()];
        }
        match self.run.task_results().as_slice() {
            [task] => vec![task.counted()],
            tasks => tasks.iter().map(|task| format!("{}: {}", truncated_name(task.id), task.counted())).collect(),
        }
    }

    /// A clause for each agent, such as `agent 2 on task-43 reported: completed`. `flagged` adds `(WRONG: …)` if the
    /// ledger contradicts the report. A recording of a real client may have no report at all.
    fn agent_clauses(&self) -> Vec<String> {
        match self.run.agent_results().as_slice() {
            [_] if self.run.misses_report() => vec!["no report observed".to_owned()],
            [agent] => vec![format!("agent reported: {}", agent.flagged())],
            agents => agents.iter().map(|agent| format!("{} reported: {}", agent.whose(), agent.flagged())).collect(),
        }
    }

    /// The result as text: `pass` or `FAIL`, the file, the counts and reports, and the reasons for a failure.
    ///
    /// The text also describes the setup, unless the run is a *bare scenario*: one without a pinned key, a hashed key
    /// or circumstances.
    pub fn text(&self) -> String {
        let file = &self.file;
        let facts = self.facts();
        let spec = self.run.spec();
        if self.passed() {
            let setup = if spec.is_bare_scenario() { String::new() } else { format!(" ({})", spec.describe_setup()) };
            let expected = if self.run.scenario().expect.is_some() { ", as expected" } else { "" };
            format!("pass {file}: {facts}{setup}{expected}\n")
        } else {
            let setup =
                if spec.is_bare_scenario() { String::new() } else { format!("  Setup: {}.\n", spec.describe_setup()) };
            format!("FAIL {file}: {facts}. Why: {}\n{setup}", self.brief_reasons().join("; "))
        }
    }

    /// Shortens [`Self::why`] for a line that already states the counts. All reasons of the form "task-42 is duplicate,
    /// charges=2, expected exactly-once" are replaced by a single "expected exactly-once".
    fn brief_reasons(&self) -> Vec<&str> {
        let mut reasons: Vec<&str> = self.why.iter().map(String::as_str).collect();
        if !self.was_checked_for_exactly_once() {
            return reasons;
        }

        // In such a run, every unmet expectation is a wrong count. `of_file` has copied these texts into `why`.
        let wrong_counts = self.run.unmet_expectations();
        if !wrong_counts.is_empty() {
            reasons.retain(|reason| !wrong_counts.iter().any(|wrong_count| wrong_count == reason));
            reasons.insert(0, "expected exactly-once");
        }
        reasons
    }

    /// Whether the run was judged by the default rule, that each task takes effect exactly once.
    fn was_checked_for_exactly_once(&self) -> bool {
        // The file's own `expect` replaces that rule.
        if self.run.scenario().expect.is_some() {
            return false;
        }
        // A recording with too little evidence fails with "the verdict is unknown" instead.
        if self.run.unknown_verdict_reason().is_some() {
            return false;
        }
        // The simulator leaves out a circumstance that needs too many agents, and the run fails for that instead.
        self.run.spec().unsimulated_circumstances().is_empty()
    }

    /// One line of JSON, including the run. `file` is the unsanitised path.
    pub fn json(&self, file: &str) -> String {
        json::line(&self.json_form(file))
    }

    /// Writes the same bytes as [`Self::json`], but holds only one charge in memory at a time.
    pub(crate) fn write_json(&self, file: &str, out: impl std::io::Write) -> std::io::Result<()> {
        json::write_line(&self.json_form(file), out)
    }

    fn json_form<'a>(&'a self, file: &'a str) -> impl Serialize + 'a {
        #[derive(Serialize)]
        struct CheckJson<'a> {
            file: &'a str,
            passed: bool,
            why: &'a [String],
            #[serde(flatten)]
            run: RunJson<'a>,
        }
        let run = RunJson::with_warnings_and_steps(&self.run, self.warnings.clone());
        CheckJson { file, passed: self.passed(), why: &self.why, run }
    }
}

/// `JUnit` XML with one test case per file.
pub fn junit(checked: &[CheckResult]) -> String {
    let case = |checked: &CheckResult| Case {
        name: checked.file.to_string(),
        found: if checked.passed() { Found::Passed } else { Found::Failure(checked.why.join("; ")) },
        out: checked.text(),
        err: checked.warnings.join("\n"),
    };
    suite("retryscope check", &checked.iter().map(case).collect::<Vec<_>>())
}
