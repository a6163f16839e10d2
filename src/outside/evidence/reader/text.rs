//! Messages in free text. Only the first and the last line count, so that a log that mentions a timeout is not one.
//!
//! An error is *reported* if the protocol flags it or its text starts like one, as "Error: timed out" does. In any
//! other text, a timeout is only a *guess*, because it may be stored data.

use super::json::Content;
use super::lines::{END_BYTES, Lines, Quotes, only_closes, without_quotes};
use super::phrases::{List, Matches};
use super::{Kind, Reading, Rule, error, page};
use crate::evidence::words;

/// How many words at the start of a text may label it as an error or a confirmation.
const OPENING_WORDS: usize = 4;
/// After the first sentence, one with more words than this is data that the tool returned, and not its status.
const STATUS_WORDS_MAX: usize = 8;
/// How many lines at each end of a result may give the state of a process.
const STATE_LINES: usize = 3;
/// How a heading, a comment, or a line of a list, a table or a diff starts.
const MARKUP: [char; 7] = ['#', '/', '*', '-', '+', '|', '>'];

pub(super) fn read(text: &str, content: Content<'_>) -> Reading {
    if !page::is_page(text) {
        return read_message(text, content);
    }
    // The rest of a page is content.
    let title = page::headlines(text).into_iter().next().unwrap_or_default();
    let by_title = read_message(&title, content);
    match page::server_error(text, content.arguments) {
        Some(rule) if is_reported(&title, content) => by_title.max(rule.into()),
        _ => by_title,
    }
}

fn read_message(text: &str, content: Content<'_>) -> Reading {
    if content.is_error {
        return error::read(text, content).into();
    }
    let lines = Lines::new(text, content.arguments, END_BYTES);
    if opening(&lines.first) == Some(List::ErrorOpening) {
        return Reading::from(error::read(text, content)).guessed_if(is_row(&lines.first));
    }
    let may_be_stored_data = true;
    Reading::from(read_unreported(text, &lines, content)).guessed_if(may_be_stored_data)
}

/// Whether a text is flagged as an error, or starts like one.
pub(super) fn is_reported(text: &str, content: Content<'_>) -> bool {
    if content.is_error {
        return true;
    }
    let first = Lines::new(text, content.arguments, END_BYTES).first;
    opening(&first) == Some(List::ErrorOpening) && !is_row(&first)
}

/// Whether a line starts like a table, a list of records or a log with timestamps, whose fields may be any word.
fn is_row(line: &str) -> bool {
    let label = line.split(": ").next().unwrap_or_default();
    let has_columns = label.contains('|') || (label.contains(',') && !label.contains(' '));
    has_columns || label.starts_with("[{") || label.starts_with("[(") || has_timestamp(label.trim_start_matches('['))
}

/// Whether a line starts with a year or a Unix time. It looks at four digits, so `503 Unavailable` does not count.
fn has_timestamp(line: &str) -> bool {
    line.bytes().take(4).all(|byte| byte.is_ascii_digit())
}

/// Reads a text that nothing marks as an error.
fn read_unreported(text: &str, lines: &Lines, content: Content<'_>) -> Rule {
    let (sentence, rest) = lines.first.split_once(". ").unwrap_or((&lines.first, ""));
    let ends_with_content = text.lines().next_back().is_some_and(|line| is_content(line) || only_closes(line));
    let last = if ends_with_content { "" } else { &lines.last };

    // The first sentence always counts. The rest of its line, and the last line, count if they may be a status.
    let later = [rest, last].into_iter().filter(|text| is_short(text) || opening(text) == Some(List::ErrorOpening));
    if let Some(failure) = later.chain([sentence]).filter_map(read_statement).max() {
        return if failure.kind() == Kind::AmbiguousError { failure } else { error::read(text, content) };
    }

    let says_running = is_short(sentence) && Matches::new(sentence).has(List::Running) && !is_checklist(lines);
    if says_running || has_running_process(text, content) {
        return Rule::StillRunning;
    }
    if opening(&lines.first) == Some(List::Confirmation) { Rule::Confirmed } else { Rule::NoError }
}

fn is_short(sentence: &str) -> bool {
    sentence.split_whitespace().nth(STATUS_WORDS_MAX).is_none()
}

/// An indented line, or one with a timestamp, is part of a listing or a log.
fn is_content(line: &str) -> bool {
    line.starts_with(char::is_whitespace) || has_timestamp(line)
}

/// Whether a line near the start or the end says that the tool's process has not finished.
fn has_running_process(text: &str, content: Content<'_>) -> bool {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let start: Vec<&str> = lines.by_ref().take(STATE_LINES).collect();
    let outer_lines = start.into_iter().chain(lines.rev().take(STATE_LINES));

    outer_lines.filter(|line| !is_content(line) && !line.starts_with(MARKUP)).any(|line| {
        let line = Lines::new(line, content.arguments, END_BYTES).first;
        // "Created ticket: Backup job still running" describes the ticket.
        let describes_object = opening(&line) == Some(List::Confirmation);
        let statement = if describes_object { line.split(": ").next().unwrap_or_default() } else { &line };
        let found = Matches::new(&without_quotes(statement, Quotes::All));
        found.has(List::RunningProcess) && !found.share_clause(List::RunningProcess, List::Negation)
    })
}

/// Whether a text lists items with their states, as in `#1 [pending] Paint the fence`. Those are not the call's state.
fn is_checklist(lines: &Lines) -> bool {
    let Some((before, _)) = lines.first.split_once(['[', '(']) else { return false };
    let starts_with_marker = before.starts_with(['#', '-', '*', '+', '•']) && !before.starts_with("# ");
    let is_numbered =
        before.starts_with(|letter: char| letter.is_ascii_digit()) && !before.contains(char::is_alphabetic);
    starts_with_marker || is_numbered || (lines.first.contains('[') && lines.last.contains('['))
}

/// The failure that a sentence names outright, although nothing flags it as an error.
fn read_statement(sentence: &str) -> Option<Rule> {
    if sentence.starts_with(MARKUP) {
        return None;
    }
    // "Created ticket: Login timed out" is a success, but "Sent, but the request timed out" is not.
    let statement = match opening(sentence) {
        Some(List::Confirmation) => sentence.split(": ").next()?.split_once([',', ';'])?.1,
        _ => sentence,
    };
    let mut found = Matches::new(&without_quotes(statement, Quotes::All));
    found.remove_overlaps(List::Setting, &[List::Timeout, List::BareTimeout]);
    error::read_named(&found).max(found.has(List::BareTimeout).then_some(Rule::Timeout))
}

/// [`List::ErrorOpening`] or [`List::Confirmation`], whichever comes first in the first words before a colon.
fn opening(line: &str) -> Option<List> {
    let line = without_quotes(line, Quotes::All);
    let label_words =
        line.split(": ").next()?.split_whitespace().take(OPENING_WORDS).map(|word| words::split(word).len());
    let length: usize = label_words.sum();
    // The words after the label may deny it, as in `error: null`.
    let found = Matches::new(&line);
    let first = |list| found.all(list).next().map(|at| at.start).filter(|start| *start < length);
    // "Not created" confirms nothing.
    let confirmation = first(List::Confirmation).filter(|at| first(List::Negation).is_none_or(|not| not > *at));
    match (first(List::ErrorOpening), confirmation) {
        // "Created error report" is a confirmation, but "Created, but failed" is an error.
        (Some(error), Some(confirmation)) if confirmation < error && !is_later_clause(&found, confirmation, error) => {
            Some(List::Confirmation)
        }
        (Some(_), _) => Some(List::ErrorOpening),
        (None, confirmation) => confirmation.map(|_| List::Confirmation),
    }
}

fn is_later_clause(found: &Matches, earlier: usize, later: usize) -> bool {
    found.words[earlier].clause < found.words[later].clause
}
