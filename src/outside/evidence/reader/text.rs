//! Reads a response in free text. Its first and last lines decide whether it is a failure, so a timeout in the middle
//! of a returned log does not count. Once they show a failure, [`error::read`] may use the whole text to classify it.
//!
//! An error is *reported* if it is flagged (`is_inside_error`), or if the text opens like an error. In any other text,
//! a timeout is only a *guess*, because the words may be stored data.
//!
//! | Text without an error flag | [`Opening`] | Reading |
//! |---|---|---|
//! | "Error: timed out" | `Error` | A reported timeout |
//! | "Payment API timed out" | `Neutral` | A guessed timeout |
//! | "Created ticket: Login timed out" | `Confirmation` | A success |
//!
//! A [`Rule`] names what was recognised, such as a timeout. A [`Reading`] is a rule plus whether it was reported
//! or guessed. Both are ordered from success to unknown outcome, so `max` picks the worse one.

use super::context::Context;
use super::lines::{END_BYTES, Lines, Quotes, only_closes_brackets, without_quotes};
use super::phrases::{List, Matches};
use super::{Reading, Rule, error, explicit_failure, page};
use crate::evidence::words;

/// How many words at the start of a text may label it as an error or a confirmation.
const OPENING_WORDS: usize = 4;
/// A longer sentence is taken for data that the tool returned, and not for the tool's status.
const STATUS_WORDS_MAX: usize = 8;
/// How many lines at each end of a result may give the state of a process.
const STATE_LINES: usize = 3;
/// How a heading, a comment, or a line of a list, a table or a diff starts.
const MARKUP: [char; 7] = ['#', '/', '*', '-', '+', '|', '>'];

/// What the first words of a line announce.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Opening {
    Error,
    Confirmation,
    Neutral,
}

pub(super) fn read(text: &str, context: Context<'_>) -> Reading {
    if !page::is_html(text) {
        return read_message(text, context);
    }
    // An HTML page is read by its title. If that reports an error, the title or the heading may add a 5xx status.
    let title = page::headlines(text).into_iter().next().unwrap_or_default();
    let by_title = read_message(&title, context);
    match page::server_error(text, context.arguments) {
        Some(rule) if reports_error(&title, context) => by_title.max(rule.into()),
        _ => by_title,
    }
}

fn read_message(text: &str, context: Context<'_>) -> Reading {
    if context.is_inside_error {
        return error::read(text, context).into();
    }
    // `Lines` removes echoes of the call's arguments, so that the caller's own words are not read as a failure.
    let lines = Lines::new(text, context.arguments, END_BYTES);
    if opening(&lines.first) == Opening::Error {
        let reading = Reading::from(error::read(text, context));
        // A data row, such as the table heading `id,status,error`, may open like an error by chance. It is still read
        // as an error, but an unknown outcome is then only a guess.
        return if is_data_row(&lines.first) { reading.into_guess() } else { reading };
    }
    // `into_guess` marks only an unknown outcome, and leaves a success alone.
    Reading::from(read_unreported(text, &lines, context)).into_guess()
}

/// Whether a text is flagged as an error, or starts like one.
pub(super) fn reports_error(text: &str, context: Context<'_>) -> bool {
    if context.is_inside_error {
        return true;
    }
    let first = Lines::new(text, context.arguments, END_BYTES).first;
    opening(&first) == Opening::Error && !is_data_row(&first)
}

/// Whether a line starts like a table, a list of records or a log with timestamps, whose fields may be any word.
fn is_data_row(line: &str) -> bool {
    let label = before_colon(line);
    let has_columns = label.contains('|') || (label.contains(',') && !label.contains(' '));
    has_columns
        || label.starts_with("[{")
        || label.starts_with("[(")
        || starts_with_timestamp(label.trim_start_matches('['))
}

/// Whether a line starts with a year or a Unix time. It looks at four digits, so `503 Unavailable` does not count.
/// A shorter line counts if it is empty or has only digits.
fn starts_with_timestamp(line: &str) -> bool {
    line.bytes().take(4).all(|byte| byte.is_ascii_digit())
}

/// Reads a text that nothing marks as an error.
fn read_unreported(text: &str, lines: &Lines, context: Context<'_>) -> Rule {
    let (first_sentence, after_first_sentence) = lines.first.split_once(". ").unwrap_or((&lines.first, ""));
    let last_line = if ends_with_data(text) { "" } else { &lines.last };
    if let Some(failure) = worst_stated_failure(first_sentence, after_first_sentence, last_line) {
        // A timeout leaves the outcome unknown, whatever else the text says. After a milder failure, such as
        // "HTTP 404", the whole text is read again as an error message, in which a mere hint at a timeout counts too.
        return if failure.is_ambiguous() { failure } else { error::read(text, context) };
    }

    let says_running =
        is_short(first_sentence) && Matches::new(first_sentence).has(List::Running) && !is_checklist(lines);
    if says_running || has_running_process(text, context) {
        return Rule::StillRunning;
    }
    if opening(&lines.first) == Opening::Confirmation { Rule::Confirmed } else { Rule::NoError }
}

fn worst_stated_failure(first_sentence: &str, after_first_sentence: &str, last_line: &str) -> Option<Rule> {
    // The first sentence always counts. Later text counts if it may be a status: "Message saved. Delivery timed out."
    let later_statuses =
        [after_first_sentence, last_line].into_iter().filter(|part| is_short(part) || opening(part) == Opening::Error);
    later_statuses.chain([first_sentence]).filter_map(stated_failure).max()
}

fn is_short(sentence: &str) -> bool {
    sentence.split_whitespace().nth(STATUS_WORDS_MAX).is_none()
}

fn ends_with_data(text: &str) -> bool {
    text.lines().next_back().is_some_and(|line| is_listing_or_log(line) || only_closes_brackets(line))
}

fn is_listing_or_log(line: &str) -> bool {
    line.starts_with(char::is_whitespace) || starts_with_timestamp(line)
}

/// Whether a line near the start or the end says that the tool's process has not finished.
fn has_running_process(text: &str, context: Context<'_>) -> bool {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let start: Vec<&str> = lines.by_ref().take(STATE_LINES).collect();
    let outer_lines = start.into_iter().chain(lines.rev().take(STATE_LINES));

    outer_lines.filter(|line| !is_listing_or_log(line) && !line.starts_with(MARKUP)).any(|line| {
        let line = Lines::new(line, context.arguments, END_BYTES).first;
        // "Created ticket: Backup job still running" describes the ticket.
        let describes_object = opening(&line) == Opening::Confirmation;
        let statement = if describes_object { before_colon(&line) } else { &line };
        let matches = Matches::new(&without_quotes(statement, Quotes::All));
        matches.has(List::RunningProcess) && !matches.share_clause(List::RunningProcess, List::Negation)
    })
}

/// Whether a text lists items with their states, as in `#1 [pending] Paint the fence`. Those are not the call's state.
fn is_checklist(lines: &Lines) -> bool {
    let Some((before, _)) = lines.first.split_once(['[', '(']) else { return false };
    // `#1` marks an item, but `# ` starts a heading.
    let starts_with_marker = before.starts_with(['#', '-', '*', '+', '•']) && !before.starts_with("# ");
    let is_numbered =
        before.starts_with(|letter: char| letter.is_ascii_digit()) && !before.contains(char::is_alphabetic);
    let has_several_states = lines.first.contains('[') && lines.last.contains('[');
    starts_with_marker || is_numbered || has_several_states
}

/// The failure that a sentence names outright, although nothing flags it as an error.
fn stated_failure(sentence: &str) -> Option<Rule> {
    if sentence.starts_with(MARKUP) {
        return None;
    }
    // "Created ticket: Login timed out" is a success, but "Sent, but the request timed out" is not.
    let statement = if opening(sentence) == Opening::Confirmation {
        let (_confirmation, later_clauses) = before_colon(sentence).split_once([',', ';'])?;
        later_clauses
    } else {
        sentence
    };

    let mut matches = Matches::new(&without_quotes(statement, Quotes::All));
    // "Request timeout set to 30" reports no timeout.
    matches.remove_overlaps(List::Setting, &[List::Timeout, List::BareTimeout]);
    let explicit = explicit_failure::find(&matches);
    // `Timeout` lists phrases such as "timed out". `BareTimeout` is the noun nearly alone, as in "Operation timeout".
    let bare_timeout = matches.has(List::BareTimeout).then_some(Rule::Timeout);
    [explicit, bare_timeout].into_iter().flatten().max()
}

/// Reads the *label* of a line: its first few words, up to a colon.
fn opening(line: &str) -> Opening {
    let line = without_quotes(line, Quotes::All);
    // `Matches` gives positions in words, and splits `RuntimeException` into two. The label is measured in the same
    // way, so that a phrase starts in the label if its position is below `label_word_count`.
    let label = before_colon(&line).split_whitespace().take(OPENING_WORDS);
    let label_word_count: usize = label.map(|word| words::split(word).len()).sum();

    // The whole line is matched, because later words may deny the label, as in `error: null`.
    let matches = Matches::new(&line);
    let position_in_label =
        |list| matches.ranges(list).next().map(|phrase| phrase.start).filter(|at| *at < label_word_count);
    let error_at = position_in_label(List::ErrorOpening);
    // A confirmation counts only if no negation comes before it: "Not created" confirms nothing.
    let confirmation_at = position_in_label(List::Confirmation)
        .filter(|at| position_in_label(List::Negation).is_none_or(|negation_at| negation_at > *at));

    match (error_at, confirmation_at) {
        (None, None) => Opening::Neutral,
        (Some(_), None) => Opening::Error,
        (None, Some(_)) => Opening::Confirmation,
        // "Created error report" is a confirmation, but "Created, but failed" is an error.
        (Some(error_at), Some(confirmation_at)) => {
            let share_clause = matches.words[confirmation_at].clause == matches.words[error_at].clause;
            if confirmation_at < error_at && share_clause { Opening::Confirmation } else { Opening::Error }
        }
    }
}

/// The text before the first `: `, or the whole line if it has none.
fn before_colon(line: &str) -> &str {
    line.split(": ").next().unwrap_or_default()
}
