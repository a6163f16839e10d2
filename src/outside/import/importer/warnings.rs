//! Words the warnings about lines of a log that could not be checked, such as "Skipped 2 damaged lines (lines 3, 8)."

use std::ops::Range;

use retryscope_core::model::number::counted;

pub(super) fn damaged_lines(lines: &[Range<usize>]) -> Option<String> {
    let count: usize = lines.iter().map(Range::len).sum();
    let listed = list_lines(lines.iter().cloned().flatten(), count);
    (count > 0).then(|| format!("Skipped {} ({listed}).", counted(count, "damaged line")))
}

/// `lines` has one entry for each result, and a line can hold several results.
pub(super) fn results_without_call(mut lines: Vec<usize>) -> Option<String> {
    let results = counted(lines.len(), "result");
    lines.sort_unstable();
    lines.dedup();
    let listed = list_lines(lines.iter().copied(), lines.len());
    let remedy = "If the log continues another file, import both.";
    (!lines.is_empty()).then(|| format!("Found {results} without a call ({listed}). {remedy}"))
}

/// `lines` has the line of each write's server span, in order.
pub(super) fn writes_without_client_span(mut lines: Vec<usize>) -> String {
    let writes = counted(lines.len(), "write");
    lines.dedup();
    let listed = list_lines(lines.iter().copied(), lines.len());
    format!(
        "The client's span is missing for {writes} that may have been repeated ({listed}). If another file has the \
         missing spans, import both. Otherwise, check the service for a second effect."
    )
}

/// The first few of `count` lines, as in `lines 3, 8`.
fn list_lines(lines: impl Iterator<Item = usize>, count: usize) -> String {
    const LISTED_MAX: usize = 5;
    let listed: Vec<String> = lines.take(LISTED_MAX).map(|line| line.to_string()).collect();
    let more = if count > LISTED_MAX { ", ..." } else { "" };
    let label = if count == 1 { "line" } else { "lines" };
    format!("{label} {}{more}", listed.join(", "))
}
