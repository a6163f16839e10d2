//! A tool or a service has responded in free text. Did the call succeed, fail, or end *ambiguously*, so that it may
//! have succeeded unseen? The words alone can mislead, because a successful call may return data about some other
//! timeout.
//!
//! | Text | [`Opening`] | Result |
//! |---|---|---|
//! | "Error: timed out" | `Error` | A timeout, which is ambiguous |
//! | "Payment API timed out" | `Neutral` | A timeout, but only as a *guess*: the words may be data |
//! | "Created ticket: Login timed out" | `Confirmation` | A success |
//! | "Still processing" | `Neutral` | The work is still running |
//!
//! A [`Classification`] holds a [`Reason`], such as `Timeout`, and says whether that is a guess. Only an ambiguous
//! error is marked as a guess, because the mark serves to keep the guard from blocking a retry.
//!
//! Both types sort from success to ambiguous, so `max` picks the worse.

use super::context::Context;
use super::lines::{BYTES_KEPT_PER_END, FirstAndLastLine, QuotesToRemove, mask_quotations, only_closes_brackets};
use super::opening::{Opening, before_colon, opening};
use super::phrases::{PhraseList, PhraseMatches};
use super::{Classification, Reason, error, explicit_failure, page};

/// A longer sentence is taken for data that the tool returned, and not for the tool's status.
const STATUS_WORDS_MAX: usize = 8;
/// How a heading, a comment, or a line of a list, a table or a diff starts.
const MARKUP: [char; 7] = ['#', '/', '*', '-', '+', '|', '>'];

pub(super) fn classify(text: &str, context: Context<'_>) -> Classification {
    if !page::is_html(text) {
        return classify_plain_text(text, context);
    }
    // An HTML page is read by its headline: its title, or else its first heading.
    let headline = page::headlines(text).into_iter().next().unwrap_or_default();
    let by_headline = classify_plain_text(&headline, context);
    // A page with the title "Error" may give its status separately, in the heading "502 Bad Gateway".
    let Some(server_error) = page::server_error(text, context.arguments) else { return by_headline };
    let is_error_page = reports_error(&headline, context);
    if is_error_page { by_headline.max(server_error.into()) } else { by_headline }
}

fn classify_plain_text(text: &str, context: Context<'_>) -> Classification {
    // Something around the text, such as `"isError": true`, has flagged it. It only remains to say which error it is.
    if context.is_flagged_as_error {
        return error::classify(text, context).into();
    }

    let lines = cleaned_lines(text, context);
    if opening(&lines.first) == Opening::Error {
        let classification = Classification::from(error::classify(text, context));
        // A data row, such as the table heading `id,status,error`, may open like an error by chance.
        return if is_data_row(&lines.first) { classification.into_guess_if_ambiguous() } else { classification };
    }
    // Nothing announces an error, so a timeout is only a guess, as in "Payment API timed out".
    Classification::from(classify_apparent_success(text, &lines, context)).into_guess_if_ambiguous()
}

/// The first and the last line, without the parts that could be mistaken for a failure: names such as `timeout.py`, and
/// quotations of the call's own arguments.
fn cleaned_lines(text: &str, context: Context<'_>) -> FirstAndLastLine {
    FirstAndLastLine::new(text, context.arguments, BYTES_KEPT_PER_END)
}

/// Whether a text is flagged as an error, or starts like one.
pub(super) fn reports_error(text: &str, context: Context<'_>) -> bool {
    if context.is_flagged_as_error {
        return true;
    }
    let first = cleaned_lines(text, context).first;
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
/// As a side effect, an empty line or a bare number such as `42` is also taken for data.
fn starts_with_timestamp(line: &str) -> bool {
    line.bytes().take(4).all(|byte| byte.is_ascii_digit())
}

/// Reads a text that is not flagged as an error, and does not open like one.
fn classify_apparent_success(text: &str, lines: &FirstAndLastLine, context: Context<'_>) -> Reason {
    // Look for a failure only in the first and the last line. A timeout in the middle of a returned log is just data.
    let (first_sentence, after_first_sentence) = lines.first.split_once(". ").unwrap_or((&lines.first, ""));
    let last_line = if ends_with_data(text) { "" } else { &lines.last };
    if let Some(failure) = worst_stated_failure(first_sentence, after_first_sentence, last_line) {
        // A plain failure, such as "Connection refused", shows that the text is an error. Classify it again as one,
        // because a vague phrase such as "the bank is not responding" can make an error ambiguous.
        return if failure.is_ambiguous() { failure } else { error::classify(text, context) };
    }

    let opens_with_running_status =
        is_short(first_sentence) && PhraseMatches::new(first_sentence).has(PhraseList::Running) && !is_checklist(lines);
    if opens_with_running_status || has_running_process(text, context) {
        return Reason::StillRunning;
    }
    if opening(&lines.first) == Opening::Confirmation { Reason::Confirmed } else { Reason::NoSignOfError }
}

fn worst_stated_failure(first_sentence: &str, after_first_sentence: &str, last_line: &str) -> Option<Reason> {
    // The first sentence always counts. Later text may be returned data, so it counts only if it opens like an error or
    // is short, as in "Message saved. Delivery timed out."
    let later_statuses =
        [after_first_sentence, last_line].into_iter().filter(|part| is_short(part) || opening(part) == Opening::Error);
    later_statuses.chain([first_sentence]).filter_map(stated_failure).max()
}

fn is_short(sentence: &str) -> bool {
    sentence.split_whitespace().nth(STATUS_WORDS_MAX).is_none()
}

/// Whether the last line is like `  timeout: 30`, `2026-01-01 timed out` or `}`.
fn ends_with_data(text: &str) -> bool {
    text.lines().next_back().is_some_and(|line| is_indented_or_timestamped(line) || only_closes_brackets(line))
}

fn is_indented_or_timestamped(line: &str) -> bool {
    line.starts_with(char::is_whitespace) || starts_with_timestamp(line)
}

/// Whether a line near the start or the end says that the tool's process has not finished:
///
/// ```text
/// Compiling 12 files
/// Process is running
/// ```
fn has_running_process(text: &str, context: Context<'_>) -> bool {
    const LINES_AT_EACH_END: usize = 3;

    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let start: Vec<&str> = lines.by_ref().take(LINES_AT_EACH_END).collect();
    let outer_lines = start.into_iter().chain(lines.rev().take(LINES_AT_EACH_END));

    outer_lines.filter(|line| !is_indented_or_timestamped(line) && !line.starts_with(MARKUP)).any(|line| {
        let line = cleaned_lines(line, context).first;
        // "Created ticket: Backup job still running" describes the ticket.
        let describes_object = opening(&line) == Opening::Confirmation;
        let statement = if describes_object { before_colon(&line) } else { &line };
        let matches = PhraseMatches::new(&mask_quotations(statement, QuotesToRemove::All));
        // A negation in the same clause cancels the phrase: "No process is still running".
        matches.has(PhraseList::RunningProcess)
            && !matches.has_both_in_one_clause(PhraseList::RunningProcess, PhraseList::Negation)
    })
}

/// Whether a text lists items with their states, as in `#1 [pending] Paint the fence`. Those are not the call's state.
fn is_checklist(lines: &FirstAndLastLine) -> bool {
    let Some((before, _)) = lines.first.split_once(['[', '(']) else { return false };
    // `#1` marks an item, but `# ` starts a heading.
    let starts_with_marker = before.starts_with(['#', '-', '*', '+', '•']) && !before.starts_with("# ");
    let is_numbered =
        before.starts_with(|letter: char| letter.is_ascii_digit()) && !before.contains(char::is_alphabetic);
    // `last` is empty if the text has only one line.
    let has_several_states = lines.first.contains('[') && lines.last.contains('[');
    starts_with_marker || is_numbered || has_several_states
}

/// The failure that a sentence names outright, although nothing flags it as an error.
fn stated_failure(sentence: &str) -> Option<Reason> {
    if sentence.starts_with(MARKUP) {
        return None;
    }
    // "Created ticket: Login timed out" is a success, but "Sent, but the request timed out" is not.
    let statement = if opening(sentence) == Opening::Confirmation {
        // Without a later clause, the sentence only confirms.
        let (_confirmation, later_clauses) = before_colon(sentence).split_once([',', ';'])?;
        later_clauses
    } else {
        sentence
    };

    let mut matches = PhraseMatches::new(&mask_quotations(statement, QuotesToRemove::All));
    // `Timeout` lists phrases such as "timed out". `BareTimeout` is the noun nearly alone, as in "Operation timeout".
    // "Request timeout set to 30" describes a setting, so its "timeout" is dropped.
    matches.drop_weaker_overlaps(PhraseList::Setting, &[PhraseList::Timeout, PhraseList::BareTimeout]);
    let explicit = explicit_failure::find(&matches);
    let bare_timeout = matches.has(PhraseList::BareTimeout).then_some(Reason::Timeout);
    [explicit, bare_timeout].into_iter().flatten().max()
}
