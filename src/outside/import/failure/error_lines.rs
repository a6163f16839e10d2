//! An agent ran a shell command, and its output has a line such as "connection timed out" among many others. This file
//! finds such lines, to tell how the command's request ended.

use super::{classify_error, classify_result, to_outcome};
use crate::evidence::reader::{Reason, ResponseKind};
use crate::import::task::CallOutcome;

const LINES_AT_EACH_END: usize = 12;

/// The transport failure or HTTP error that a text reports.
pub(super) fn network_or_http_error_in(text: &str) -> Option<CallOutcome> {
    let failures = first_and_last_lines(text).map(classify_error).filter(|error| {
        // The program reports that its request made no connection, or got a 4xx status.
        let is_refusal = matches!(error.reason, Reason::ToolReportsNotSent | Reason::ToolReports4xx(_));
        error.kind == ResponseKind::AmbiguousError || is_refusal
    });
    // If one line reports a timeout and another a 404, choosing the 404 would hide a possible effect. `Reason` sorts
    // ambiguous errors after refusals, so the maximum is the timeout.
    failures.max_by_key(|error| error.reason).map(to_outcome)
}

/// Like [`network_or_http_error_in`], but only a failure that may have followed an effect.
pub(super) fn ambiguous_network_or_http_error_in(text: &str) -> Option<CallOutcome> {
    network_or_http_error_in(text).filter(|outcome| outcome.is_ambiguous())
}

/// Whether a failed command printed an ordinary line first, such as "Sent to Ann", and so may have done some work. If
/// there is only one line, that is the error.
pub(super) fn has_output_before_error(printed: &str) -> bool {
    let mut lines = printed.lines().filter(|line| !line.trim().is_empty() && !line.starts_with("Exit code"));
    let Some(first) = lines.next() else { return false };

    // Python and Node.js may start an error with its place in the source.
    let is_source_location = first.trim_start().starts_with("File \"") || first.starts_with("node:");
    let starts_with_error = is_source_location
        || classify_result(first).kind.is_error()
        || first.to_lowercase().contains("usage")
        || says_program_did_not_start(first);
    !starts_with_error && lines.next().is_some()
}

pub(super) fn says_program_did_not_start(text: &str) -> bool {
    first_and_last_lines(text).any(|line| classify_error(line).reason == Reason::ProgramNotStarted)
}

/// The lines in which to look for a failure: the first lines, and then the last lines in reverse order. As a heuristic,
/// the middle of a long output is skipped.
pub(super) fn first_and_last_lines(text: &str) -> impl Iterator<Item = &str> {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let head: Vec<&str> = lines.by_ref().take(LINES_AT_EACH_END).collect();
    head.into_iter().chain(lines.rev().take(LINES_AT_EACH_END))
}
