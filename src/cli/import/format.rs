//! Formats the results of `import` as text or as JSON.
//!
//! For example, `--format json` prints one object with `summary`, `findings`, `ignored` and `errors`. If the logs have
//! a run, such as a write and its retry, the object also has the fields of that run.

use std::env;
use std::io::{IsTerminal as _, stdout};

use retryscope_core::model::Text;
use retryscope_core::model::text::{width, wrap};
use serde::Serialize;

use super::explain::Explanation;
use super::files::FileError;
use crate::import::{Analysis, Finding, Summary};
use crate::report;

/// The findings, followed by the description of a run. Both are wrapped to the terminal, or to the width in `COLUMNS`.
pub(super) fn text_report(analysis: &Analysis, run_description: &str) -> String {
    const HANGING_INDENT: &str = "    ";
    let Some(columns) = output_columns().map(usize::from).filter(|columns| *columns > HANGING_INDENT.len()) else {
        return format!("{analysis}{run_description}");
    };

    // `Analysis` wraps its lines at the width in the format string.
    let mut text = format!("{analysis:columns$}");
    for line in run_description.lines() {
        let words = line.trim_start();
        let first_indent = &line[..line.len() - words.len()];
        // A line that fits stays whole. A longer line must leave space for the indent of its continuations.
        let wrap_at = if width(line) <= columns { columns } else { columns - HANGING_INDENT.len() };
        text += first_indent;
        text += &wrap(words, wrap_at).join(&format!("\n{HANGING_INDENT}"));
        text.push('\n');
    }
    text
}

fn output_columns() -> Option<u16> {
    match retryscope_platform::terminal::size() {
        Ok((columns, _)) if stdout().is_terminal() => Some(columns),
        _ => env::var("COLUMNS").ok()?.parse().ok(),
    }
}

/// The fields that an import adds to those of its run.
#[derive(Serialize)]
struct ImportJson<'a> {
    /// Whether the run's log has timestamps.
    #[serde(skip_serializing_if = "Option::is_none")]
    timed: Option<bool>,
    summary: &'a Summary,
    findings: &'a [Finding],
    doubts: serde_json::Value,
    #[serde(rename = "ignored")]
    warnings: &'a [Text],
    errors: &'a [FileError],
}

pub(super) fn json_report(analysis: &Analysis, errors: &[FileError], explanation: Option<&Explanation>) -> String {
    let run = explanation.map(|explanation| &explanation.run);
    let fields = ImportJson {
        timed: run.map(|run| run.is_timed),
        summary: &analysis.summary,
        findings: &analysis.findings,
        doubts: retryscope_outside::internal::import_doubts_json(analysis),
        warnings: &analysis.warnings,
        errors,
    };
    match run {
        Some(run) => report::json::run_with(&run.trace, &fields),
        None => report::json::pretty(&fields),
    }
}
