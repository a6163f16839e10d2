//! Is a line of a response the tool's *status* (its report of how the call went), or data that the tool has returned?
//! These functions decide by the line's length and layout.
//!
//! For example, "Delivery timed out" may be a status. `2026-01-01 Delivery timed out` is a line of a returned log, and
//! says nothing about this call.

use crate::evidence::reader::lines::only_closes_brackets;
use crate::evidence::reader::opening::before_colon;

/// A longer sentence is taken for data that the tool returned, and not for the tool's status.
const STATUS_WORDS_MAX: usize = 8;
/// How a heading, a comment, or a line of a list, a table or a diff starts.
pub(super) const MARKUP: [char; 7] = ['#', '/', '*', '-', '+', '|', '>'];

pub(super) fn is_short_enough_for_status(sentence: &str) -> bool {
    sentence.split_whitespace().nth(STATUS_WORDS_MAX).is_none()
}

/// Whether the last line is like `  timeout: 30`, `2026-01-01 timed out` or `}`.
pub(super) fn ends_with_data(text: &str) -> bool {
    text.lines().next_back().is_some_and(|line| is_indented_or_timestamped(line) || only_closes_brackets(line))
}

/// The lines near the start and the end, in which a tool states its status. Lines with an indent, a timestamp or markup
/// are taken for output that the tool only quotes.
pub(super) fn own_outer_lines(text: &str) -> impl Iterator<Item = &str> {
    const LINES_AT_EACH_END: usize = 3;

    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let start: Vec<&str> = lines.by_ref().take(LINES_AT_EACH_END).collect();
    let outer_lines = start.into_iter().chain(lines.rev().take(LINES_AT_EACH_END));
    outer_lines.filter(|line| !is_indented_or_timestamped(line) && !line.starts_with(MARKUP))
}

fn is_indented_or_timestamped(line: &str) -> bool {
    line.starts_with(char::is_whitespace) || starts_with_timestamp(line)
}

/// Whether a line starts like a table, a list of records or a log with timestamps, whose fields may be any word.
pub(super) fn is_data_row(line: &str) -> bool {
    let label = before_colon(line);
    let has_columns = label.contains('|') || (label.contains(',') && !label.contains(' '));
    has_columns
        || label.starts_with("[{")
        || label.starts_with("[(")
        || starts_with_timestamp(label.trim_start_matches('['))
}

/// Whether a line starts with a year or a Unix time. It looks at four digits, so `503 Unavailable` does not count.
/// As a side effect, an empty line or a bare number such as `42` is also taken for data.
fn starts_with_timestamp(line: &str) -> bool {
    line.bytes().take(4).all(|byte| byte.is_ascii_digit())
}
