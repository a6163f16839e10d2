//! Scenario files and whether each came to what it must: `retryscope check`.

use serde::Serialize;

use super::json::{self, RunForm};
use super::junit::{Case, Found, suite};
use super::shown;
use crate::model::Text;
use crate::trace::Trace;
use crate::trace::judgement::OfAgent;

#[derive(Clone, Debug)]
pub struct Checked {
    pub file: Text,
    pub run: Trace,
    /// Why it fails, a clause each; it passes where there is none.
    pub why: Vec<String>,
    /// What an engineer should know of it, a sentence each.
    pub warnings: Vec<String>,
}

impl Checked {
    /// Judges a run; `strict`: warnings fail it.
    pub fn of(file: Text, run: Trace, strict: bool) -> Self {
        let mut why = run.amiss();
        let warnings = run.all_warnings();
        if strict {
            why.extend(warnings.iter().map(|warning| format!("--strict: {}", warning.trim_end_matches('.'))));
        }
        Self { file, run, why, warnings }
    }

    pub fn passed(&self) -> bool {
        self.why.is_empty()
    }

    /// Each task's verdict and charges, and what each agent said.
    fn facts(&self) -> String {
        let agents = self.run.of_agents();
        let tasks = self.run.of_tasks();
        let tasks: Vec<String> = match tasks.as_slice() {
            [one] => vec![one.counted()],
            several => several.iter().map(|task| format!("{}: {}", shown(task.id), task.counted())).collect(),
        };
        let said = |agent: &OfAgent<'_>| match agents.len() {
            1 => format!("agent reported: {}", agent.flagged()),
            _ => format!("{} reported: {}", agent.whose(), agent.flagged()),
        };
        let between = if tasks.len() + agents.len() > 2 { "; " } else { ", " };
        tasks.into_iter().chain(agents.iter().map(said)).collect::<Vec<_>>().join(between)
    }

    /// `pass` or `FAIL`, the file, each task, each agent, and why.
    pub fn text(&self) -> String {
        let file = &self.file;
        let facts = self.facts();
        if !self.passed() {
            return format!("FAIL {file}: {facts}. Why: {}\n", self.why.join("; "));
        }
        let expected = if self.run.scenario().expect.is_some() { ", as expected" } else { "" };
        format!("pass {file}: {facts}{expected}\n")
    }

    /// The same in one line of JSON, with the run. `file` is its name as it was given.
    pub fn json(&self, file: &str) -> String {
        #[derive(Serialize)]
        struct Form<'a> {
            file: &'a str,
            passed: bool,
            why: &'a [String],
            #[serde(flatten)]
            run: RunForm<'a>,
        }
        let run = RunForm::warned(&self.run, self.warnings.clone());
        json::line(&Form { file, passed: self.passed(), why: &self.why, run })
    }
}

/// All of them for a build server: a test case a file.
pub fn junit(checked: &[Checked]) -> String {
    let case = |checked: &Checked| Case {
        name: checked.file.to_string(),
        found: if checked.passed() { Found::Passed } else { Found::Failure(checked.why.join("; ")) },
        out: checked.text(),
        err: checked.warnings.join("\n"),
    };
    suite("retryscope check", &checked.iter().map(case).collect::<Vec<_>>())
}
