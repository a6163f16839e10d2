//! The `JUnit` report: a failure for `fail`, an error for `unknown`, and a passing case for `warn`.

use retryscope_core::report::junit::{Case, Found, Skipped, suite_with_skipped};

use super::{Report, text};
use crate::probe::Check;
use crate::probe::judge::Status;

pub(super) fn render(report: &Report) -> String {
    let mut cases = Vec::new();
    let mut skipped = Vec::new();
    for check in Check::all() {
        let finding = &report.findings[&check];
        let name = check.to_string();
        let summary = finding.summary.clone();
        let out = format!("{summary}\n{}\n{}", text::details(report, check).join("\n"), report.evidence_note());
        let case = Case { name, found: Found::Passed, out, err: String::new() };
        match finding.status {
            Status::Skipped => skipped.push(Skipped { name: case.name, reason: summary }),
            Status::Pass => cases.push(case),
            Status::Warn => cases.push(Case { err: format!("warning: {summary}"), ..case }),
            Status::Unknown => cases.push(Case { found: Found::Error(summary), ..case }),
            Status::Fail => cases.push(Case { found: Found::Failure(summary), ..case }),
        }
    }
    suite_with_skipped("retryscope probe", &cases, &skipped)
}
