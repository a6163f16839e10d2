//! The output of `retryscope check`: whether each run meets its expectations.
//!
//! The *horizon* is the time at which a simulation stops. A run's *spec* is its inputs, and is *plain* if it has no
//! circumstances and no hashed or pinned key. An *observed* run was recorded from a real client.

use retryscope_core::internal::recipe::fix::{Changes, STORED_ERROR, fails_over_stored_error};
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::{assumption, caveat, outcome};
use retryscope_core::model::{Scenario, Text};
use retryscope_core::search::fix::is_wrong;
use retryscope_core::trace::judgement::AgentResult;
use retryscope_core::trace::{OutcomeKind, Trace, record};
use serde::Serialize;

#[expect(deprecated, reason = "keeps the released path")]
pub use super::deprecated::Checked;
use super::json::{self, RunJson};
use super::junit::{Case, Found, suite};
use super::outline::{Length, Outline};
use super::{excerpt, fix, shown};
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
    ///
    /// A request that is still in flight at the horizon fails the check if it would change the verdict. It is only a
    /// warning if the scenario has an `expect`, or another horizon than the default.
    pub fn of(file: Text, run: Trace, strict: bool) -> Self {
        let states_horizon = run.scenario().horizon != Scenario::HORIZON;
        Self::of_file(file, run, CheckOptions { strict, states_horizon })
    }

    pub(crate) fn of_file(file: Text, mut run: Trace, CheckOptions { strict, states_horizon }: CheckOptions) -> Self {
        let mut why = Vec::new();
        if !record::is_complete(&run) {
            why.push("the record stops before the end of the run".to_owned());
            run.amend(|observed| observed.ledger_known = false);
        }
        why.extend(run.unmet_expectations());

        let mut warnings = run.all_warnings();
        if let Some(late) = caveat::late_request(&run) {
            let problem = late.sentences().join(" ");
            if states_horizon || run.scenario().expect.is_some() {
                warnings.push(problem);
            } else {
                why.push(problem.trim_end_matches('.').to_owned());
            }
        }

        // The notes name the option that would settle an unknown verdict.
        if let Some(observed) = run.observed()
            && run.unknown_verdict_reason().is_some()
        {
            why.extend(observed.notes.iter().map(|note| note.trim_end_matches('.').to_owned()));
        }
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
        let agents = self.run.agent_results();
        let tasks = self.run.task_results();
        let tasks: Vec<String> = match tasks.as_slice() {
            _ if self.run.unknown_verdict_reason().is_some() => vec!["verdict unknown".to_owned()],
            [one] => vec![one.counted()],
            several => several.iter().map(|task| format!("{}: {}", shown(task.id), task.counted())).collect(),
        };
        let report_of = |agent: &AgentResult<'_>| match agents.len() {
            1 if self.run.misses_report() => "no report observed".to_owned(),
            1 => format!("agent reported: {}", agent.flagged()),
            _ => format!("{} reported: {}", agent.whose(), agent.flagged()),
        };
        let between = if tasks.len() + agents.len() > 2 { "; " } else { ", " };
        tasks.into_iter().chain(agents.iter().map(report_of)).collect::<Vec<_>>().join(between)
    }

    /// One line: `pass` or `FAIL`, the file, the results, and the reasons for a failure. If a file that fails has a
    /// record, a hash or a circumstance, a second line names them.
    pub fn text(&self) -> String {
        let file = &self.file;
        let facts = self.facts();
        let spec = self.run.spec();
        let setup = (!spec.is_plain()).then(|| spec.setup());
        if !self.passed() {
            let setup = setup.map_or_else(String::new, |setup| format!("  Setup: {setup}.\n"));
            return format!("FAIL {file}: {facts}. Why: {}\n{setup}", self.reasons().join("; "));
        }
        let setup = setup.map_or_else(String::new, |setup| format!(" ({setup})"));
        let expected = if self.run.scenario().expect.is_some() { ", as expected" } else { "" };
        format!("pass {file}: {facts}{setup}{expected}\n")
    }

    /// [`Self::why`], without the counts that [`Self::facts`] has stated.
    fn reasons(&self) -> Vec<&str> {
        let run = &self.run;
        let is_about_counts = run.scenario().expect.is_none()
            && run.unknown_verdict_reason().is_none()
            && run.spec().left_out().is_empty();
        let restated = if is_about_counts { run.unmet_expectations() } else { Vec::new() };

        let others = self.why.iter().filter(|reason| !restated.contains(reason)).map(String::as_str);
        (!restated.is_empty()).then_some("expected exactly-once").into_iter().chain(others).collect()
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
        let run = RunJson::with_warnings(&self.run, self.warnings.clone());
        CheckJson { file, passed: self.passed(), why: &self.why, run }
    }
}

/// The fix for the first file that fails with a duplicate, a false report or a stored error, unless it expects a wrong
/// outcome.
pub(crate) fn advice(checked: &[CheckResult], length: Length) -> Option<String> {
    let failed: Vec<&CheckResult> = checked.iter().filter(|checked| may_need_fix(checked)).collect();
    let Some(CheckResult { file, run, .. }) = failed.iter().find(|checked| is_wrong(checked.run.worst())) else {
        let stuck = failed.iter().find(|checked| fails_over_stored_error(&checked.run))?;
        return Some(format!("{} leaves its task undone. {STORED_ERROR}", stuck.file));
    };

    let kind = run.worst();
    let mut report = Outline::default();
    report.line(format!("{file} has a {kind}. {}", run.scenario().task.effect().reword(kind.meaning())));
    if run.observed().is_some() {
        report.line(fix::in_general());
    } else {
        add_run_and_fix(&mut report, run);
    }
    Some(report.text(length).trim_end().to_owned())
}

fn may_need_fix(checked: &CheckResult) -> bool {
    let expects_harm = checked.run.scenario().expect.as_ref().is_some_and(|expect| is_wrong(expect.outcome));
    !checked.passed() && !expects_harm && checked.run.unknown_verdict_reason().is_none()
}

fn add_run_and_fix(report: &mut Outline, run: &Trace) {
    let spec = run.spec();
    if let Some(culprit) = assumption::Culprit::of(run, run.worst()) {
        report.line(format!("Cause: {}.", culprit.describe(spec)));
    }
    report.lines(assumption::wrongly_assumed(&assumption::shown_by(run)));
    // For any other file, the line with the verdict has the setup.
    if spec.is_plain() {
        report.line(format!("Setup: {}.", spec.setup()));
    }
    report.blank();
    excerpt::add_run(report, run, run.worst());

    let changes = Changes::for_check(spec);
    let result = std::iter::once(fix::result(&changes, spec)).chain(needed_expectation(&changes, run)).collect();
    let needs_code = fix::add_for_file(report, &changes, result);
    if needs_code {
        fix::add_pointers(report, true, "the material arguments, and a remedy for MCP clients");
    }
}

/// What the file has to expect, if the corrected run is honest but would still fail `check`.
fn needed_expectation(changes: &Changes, run: &Trace) -> Option<String> {
    let fixed = changes.client_only().with(|parts| parts.plain.expect.clone_from(&run.scenario().expect));
    let fixed = fixed.simulate().ok()?;
    let outcome = fixed.worst();
    (outcome.is_honest() && !fixed.unmet_expectations().is_empty()).then(|| {
        let result = outcome::words(outcome).result;
        format!(r#"It then ends in {result}, so the file also needs "expect": {{ "outcome": "{}" }}."#, outcome.name())
    })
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
