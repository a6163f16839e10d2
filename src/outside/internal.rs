//! Items that retryscope's own crates and tests share. They are not part of the API, and can change in any release.

pub mod lab;
pub mod parsers;

use retryscope_core::internal::spec::{RunSpec, SetupDescription};

pub use crate::import::open_call::OpenCall;
use crate::report::check::{self, CheckResult};
use crate::report::odds::{self, OddsReport};
pub use crate::report::outline::ReportLength;

/// The text with the secrets in it masked, as in the output of the lab and of `import`.
pub fn mask_secrets(text: &str) -> String {
    crate::evidence::secrets::mask_text(text)
}

/// The option with which a suggested `guard` command selects this journal.
pub fn guard_journal_option(journal: &std::path::Path) -> String {
    crate::guard::journal_option(journal)
}

/// Whether an import has two writes that may be one operation, although they give no finding.
pub const fn import_has_doubts(analysis: &crate::import::Analysis) -> bool {
    analysis.summary.doubts > 0
}

/// Whether an import has a call that is in no finding, and whose outcome the logs do not settle.
pub const fn import_has_open_calls(analysis: &crate::import::Analysis) -> bool {
    analysis.summary.open_calls > 0
}

/// The field `openCalls` of `retryscope import --format json`.
pub fn import_open_calls(analysis: &crate::import::Analysis) -> &[OpenCall] {
    &analysis.open_calls
}

/// The run of the open call at `index`.
pub fn import_open_call_run(analysis: &crate::import::Analysis, index: usize) -> Option<crate::import::ImportedRun> {
    Some(analysis.run_of_open_call(analysis.open_calls.get(index)?))
}

/// Tells an import's summary how many files could not be read, so that it does not claim a complete check.
pub const fn set_import_unreadable_files(analysis: &mut crate::import::Analysis, count: usize) {
    analysis.summary.unreadable_files = count;
}

/// The field `doubts` of `retryscope import --format json`.
pub fn import_doubts_json(analysis: &crate::import::Analysis) -> serde_json::Value {
    analysis.doubts_as_json()
}

/// Writes the output of `retryscope run --format json` piece by piece, and flushes `out`.
pub fn write_run_json(run: &retryscope_core::trace::Trace, out: impl std::io::Write) -> std::io::Result<()> {
    crate::report::json::write_run(run, out)
}

/// The output of `retryscope summary --format json`, unless it is longer than `bytes_max`.
pub fn summary_json(
    runs: &[retryscope_core::trace::Trace],
    key_reuse: &retryscope_core::sim::KeyReuse,
    bytes_max: usize,
) -> Option<String> {
    crate::report::json::summary_within(runs, key_reuse, bytes_max)
}

/// What `check` needs to know besides the run.
#[derive(Clone, Copy, Debug)]
pub struct CheckOptions {
    /// Whether warnings are failures.
    pub strict: bool,
    /// Whether the file spells out `horizon`, even with the default value.
    pub has_explicit_horizon: bool,
}

/// Checks the run of a file.
pub fn check_file(
    file: retryscope_core::model::Text,
    run: retryscope_core::trace::Trace,
    options: CheckOptions,
) -> CheckResult {
    CheckResult::of_file(file, run, options)
}

/// Writes one line of `retryscope check --format json` piece by piece, and flushes `out`.
pub fn write_check_json(checked: &CheckResult, file: &str, out: impl std::io::Write) -> std::io::Result<()> {
    checked.write_json(file, out)
}

/// The fix that `check` recommends, if a file needs one.
pub fn check_advice(checked: &[CheckResult], length: ReportLength) -> Option<String> {
    check::advice(checked, length)
}

/// The text of `retryscope explore`.
pub fn explore_text(
    file: Option<&str>,
    search: &retryscope_core::search::Exploration<'_>,
    length: ReportLength,
) -> String {
    crate::report::explore::text_of_length(file, search, length)
}

/// The output of `retryscope odds`. If the user gave a scenario file, `setup` describes its key, service and
/// circumstances.
pub fn odds_text(odds: &OddsReport<'_>, setup: Option<&SetupDescription>) -> String {
    odds::text_with_setup(odds, setup)
}

/// Like [`odds_text`], as JSON.
pub fn odds_json(odds: &OddsReport<'_>, setup: Option<&SetupDescription>) -> String {
    odds::json_with_setup(odds, setup)
}

/// Describes a run's kind of key and its lookup, for a row of `retryscope odds`.
pub fn describe_policy_for_odds(spec: &RunSpec) -> String {
    odds::policy_of(spec)
}

/// A run's events in words, numbered because the run has no timestamps.
pub fn numbered_story(run: &retryscope_core::trace::Trace) -> String {
    crate::report::story::text_in_order(run, crate::report::story::Order::Numbers)
}

/// The reports of `advise`, for any scenario file.
pub mod advice_report {
    pub use crate::report::advise::spec::{json, markdown, text};
}

/// Creates files without overwriting any.
pub mod files {
    pub use crate::files::{new_file, numbered, problem, reason};
}

/// The parts of an HTTP server that the workshop's server (`--room`) shares with tools such as the lab.
pub mod http {
    pub use crate::http::listener::{HEAD_TIMEOUT, accept, defer_eof, listen};
    pub use crate::http::{BufferedResponse, json, read_body, set_header};
}
