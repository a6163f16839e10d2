//! Items that retryscope's own crates and tests share. They are not part of the API, and can change in any release.

pub mod lab;
pub mod parsers;

pub use crate::import::open_call::OpenCall;

/// The text with the secrets in it masked, as in the output of the lab and of `import`.
pub fn mask_secrets(text: &str) -> String {
    crate::evidence::secrets::mask_text(text)
}

/// What a person must do before they look for the effect of a call that the guard lists.
pub const GUARD_WAIT_BEFORE_CHECK: &str = crate::guard::WAIT_BEFORE_CHECK;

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

/// Whether a call with an unknown outcome was followed by a call that may have repeated it.
pub const fn import_may_have_repeated_open_call(analysis: &crate::import::Analysis) -> bool {
    analysis.summary.possibly_repeated_open_calls > 0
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
