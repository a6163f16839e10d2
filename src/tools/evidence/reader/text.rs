//! A tool or a service has responded in free text. Did the call succeed, fail, or end
//! [ambiguously](super::ResponseKind)? The words can mislead, because a successful call may return data about some
//! other timeout.
//!
//! A text's first words are its [`Opening`]. The first row that fits decides:
//!
//! | The text | For example | Result |
//! |---|---|---|
//! | Is flagged, as by `"isError": true` | Any text | An error |
//! | Opens with a word such as "error", "failed" or "declined" | "Card declined" | That error |
//! | Mentions an error status, a timeout, a failed connection or the like | "Payment API timed out" | That error |
//! | Says that the call may have taken effect | "It may have completed" | That, as a guess |
//! | Has a [`status`] that names a timeout | "status: `timeout_pending`" | `Timeout`, as a guess |
//! | Says that the work goes on | "Still processing" | `StillRunning` |
//! | Opens with a word such as "created", "sent" or "placed" | "Order placed" | `Confirmed` |
//! | Is anything else | "3 rows" | `NoSignOfError` |
//!
//! An ambiguous error outranks a definite one, because a retry may then cause a duplicate. But if the words may be mere
//! data, as in the third row, the error is marked as a [guess](Classification::is_guess).

use std::sync::LazyLock;

use super::context::Context;
use super::lines::{
    BYTES_KEPT_PER_END, FirstAndLastLine, QuotesToRemove, mask_quotations, only_closes_brackets, split_first_sentence,
    truncate_middle,
};
use super::opening::{self, Opening, before_colon, opening};
use super::phrases::{self, PhraseList, PhraseMatches};
use super::status::{self, Placement};
use super::{Classification, Reason, ResponseKind, error, explicit_failure, page};
use crate::evidence::guard_reply;

/// A longer sentence is taken for data that the tool returned, and not for the tool's status.
const STATUS_WORDS_MAX: usize = 8;
/// How a heading, a comment, or a line of a list, a table or a diff starts.
const MARKUP: [char; 7] = ['#', '/', '*', '-', '+', '|', '>'];
/// These phrases make a text of one line an error.
const BAD_RESPONSE_LISTS: [PhraseList; 2] = [PhraseList::BadResponse, PhraseList::DecoderError];
/// These phrases state a failure, although they are no [explicit one](explicit_failure).
const BARE_FAILURE_LIST: PhraseList = PhraseList::BareTimeout;

pub(super) fn classify(text: &str, context: Context<'_>) -> Classification {
    let by_words = if page::is_html(text) { classify_html(text, context) } else { classify_plain_text(text, context) };
    // A client may put the guard's reply inside words of its own. But an agent may also quote it, as in a ticket.
    let wraps_escalation = by_words.reason != Reason::Confirmed
        && guard_reply::has_escalation(text)
        && !context.arguments.contain_text(guard_reply::ESCALATE);
    if wraps_escalation {
        by_words.max(Classification::from(Reason::UnknownOutcome).into_guess_if_ambiguous())
    } else {
        by_words
    }
}

/// A fast test for a line that is not flagged as an error, and is no HTML. If it is false, the line reports no error.
pub(crate) fn may_report_error(line: &str) -> bool {
    // Each rule of `classify_plain_text` that finds an error needs a phrase of its own lists.
    static PHRASES: LazyLock<phrases::Prefilter> = LazyLock::new(|| {
        let lists = explicit_failure::lists().chain(status::TIMEOUT_LISTS).chain(BAD_RESPONSE_LISTS);
        phrases::Prefilter::new(lists.chain([opening::ERROR_LIST, BARE_FAILURE_LIST, error::ADMISSION_LIST]))
    });
    line.contains('{') || guard_reply::has_escalation(line) || PHRASES.is_match(&line.to_lowercase())
}

fn classify_plain_text(text: &str, context: Context<'_>) -> Classification {
    if context.is_inside_error {
        return error::classify(text, context).into();
    }

    let lines = cleaned_lines(text, context);
    // If the opening has words of both sorts, the earlier decides. "Created error report" is a confirmation.
    let first_words = opening(&lines.first);
    if first_words == Opening::Error {
        let classification = Classification::from(error::classify(text, context));
        // A data row, such as the table heading `id,status,error`, may open like an error by chance.
        return if is_data_row(&lines.first) { classification.into_guess_if_ambiguous() } else { classification };
    }

    // The text may mention a failure further on, as in "Message saved. Delivery timed out."
    if let Some(failure) = mentioned_failure(text, &lines) {
        // That search sees only failures that are named outright, while `error::classify` also sees hints. So after a
        // definite failure, look again for an ambiguous one. In "Connection refused: the bank is not responding", the
        // second half is such a hint.
        let reason = if failure.is_ambiguous() { failure } else { error::classify(text, context) };
        return Classification::from(reason).into_guess_if_ambiguous();
    }

    if let Some(reason) = own_outer_lines(text).filter_map(timeout_in_status_field).max() {
        return Classification::from(reason).into_guess_if_ambiguous();
    }

    // A log may have lost the flag of an error such as "Unexpected end of JSON input".
    if (first_words == Opening::Neutral && is_only_about_bad_response(&lines))
        || admits_possible_effect(text, &lines, first_words)
    {
        return Classification::from(error::classify(text, context)).into_guess_if_ambiguous();
    }

    if says_still_running(text, &lines, context) {
        Reason::StillRunning.into()
    } else if first_words == Opening::Confirmation {
        Reason::Confirmed.into()
    } else {
        Reason::NoSignOfError.into()
    }
}

fn admits_possible_effect(text: &str, lines: &FirstAndLastLine, first_words: Opening) -> bool {
    let confirms = first_words == Opening::Confirmation;
    // In "Created ticket: The payment may have completed", the words describe the ticket.
    let first = if confirms { before_colon(&lines.first) } else { &lines.first };
    let last = if confirms || ends_with_data(text) { "" } else { &lines.last };
    [first, last].into_iter().filter(|line| !line.starts_with(MARKUP) && !is_data_row(line)).any(|line| {
        error::admits_possible_effect(&PhraseMatches::new(&mask_quotations(line, QuotesToRemove::All)), confirms)
    })
}

fn is_only_about_bad_response(lines: &FirstAndLastLine) -> bool {
    if !lines.last.is_empty() || is_data_row(&lines.first) {
        return false;
    }
    let matches = PhraseMatches::new(&mask_quotations(&lines.first, QuotesToRemove::All));
    BAD_RESPONSE_LISTS.into_iter().any(|list| matches.has(list))
}

/// Reads the fields of a line such as `id: e1, status: queued_timeout`.
fn timeout_in_status_field(line: &str) -> Option<Reason> {
    let line = truncate_middle(line);
    let pieces: Vec<&str> = line.split([':', '=']).collect();
    pieces.windows(2).find_map(|field| {
        let name = field[0].split_whitespace().next_back()?;
        // The first word only, since `status=ok timeout=30` names a setting next.
        let value = field[1].trim_start().split([' ', ',', ';', '&']).next()?;
        // Free text does not show whose status this is.
        status::lost_outcome(name, value, Placement::Nested)
    })
}

/// An HTML page is read by its headline: its title, or else its first heading.
fn classify_html(text: &str, context: Context<'_>) -> Classification {
    let headline = page::headlines(text).into_iter().next().unwrap_or_default();
    let by_headline = classify_plain_text(&headline, context);

    if by_headline.kind == ResponseKind::OrdinaryError
        && page::server_error(text, context.arguments).is_none()
        && page::has_gateway_sentence(text, context.arguments)
    {
        return Reason::BadUpstreamResponse.into();
    }

    // A page with the title "Error" may give its status separately, in the heading "502 Bad Gateway".
    let Some(server_error) = page::server_error(text, context.arguments) else { return by_headline };
    if reports_error(&headline, context) {
        // `max` keeps the result that outranks the other, here the ambiguous 502.
        by_headline.max(server_error.into())
    } else {
        // A page with the title "Help" may merely be about that status.
        by_headline
    }
}

/// Whether a text is flagged as an error, or starts like one.
pub(super) fn reports_error(text: &str, context: Context<'_>) -> bool {
    if context.is_inside_error {
        return true;
    }
    let first = cleaned_lines(text, context).first;
    opening(&first) == Opening::Error && !is_data_row(&first)
}

/// The first and the last line, without the parts that could be mistaken for a failure: names such as `timeout.py`, and
/// quotations of the call's own arguments.
fn cleaned_lines(text: &str, context: Context<'_>) -> FirstAndLastLine {
    FirstAndLastLine::new(text, context.arguments, BYTES_KEPT_PER_END)
}

/// The worst failure in the first or the last line. A timeout in the middle of a returned log is just data.
///
/// "Message saved. Delivery timed out." mentions one. "Created ticket: Login timed out" does not, because those words
/// describe the ticket. Only an *explicit* failure counts: an HTTP error status, a timeout, a broken or refused
/// connection, a killed process, or an outcome that is said to be unknown.
fn mentioned_failure(text: &str, lines: &FirstAndLastLine) -> Option<Reason> {
    let (first_sentence, after_first_sentence) = split_first_sentence(&lines.first);
    let last_line = if ends_with_data(text) { "" } else { &lines.last };

    // The first sentence always counts. Later text may be returned data, so it counts only if it is short, or opens
    // like an error.
    let later_sentences = [after_first_sentence, last_line]
        .into_iter()
        .filter(|part| is_short_enough_for_status(part) || opening(part) == Opening::Error);
    later_sentences.chain([first_sentence]).filter_map(stated_failure).max()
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
    matches.drop_weaker_overlaps(PhraseList::Setting, &[PhraseList::Timeout, BARE_FAILURE_LIST]);
    let explicit = explicit_failure::find(&matches);
    // In "command not found: timeout", the word is the name of a program that did not start.
    let names_program = matches.has(PhraseList::NotStarted);
    let bare_timeout = if names_program { Reason::ProgramNotStarted } else { Reason::Timeout };
    let bare_timeout = matches.has(BARE_FAILURE_LIST).then_some(bare_timeout);
    [explicit, bare_timeout].into_iter().flatten().max()
}

/// A tool's response reports no error. Does it say that the work has not finished?
///
/// `Status: pending` does. `#1 [pending] Paint the fence` does not, because that is the state of a listed item.
fn says_still_running(text: &str, lines: &FirstAndLastLine, context: Context<'_>) -> bool {
    opens_with_running_status(lines) || has_running_process(text, context)
}

/// Whether the first sentence is like "Queued" or "The order is still processing".
fn opens_with_running_status(lines: &FirstAndLastLine) -> bool {
    let (sentence, _) = split_first_sentence(&lines.first);
    is_short_enough_for_status(sentence)
        && PhraseMatches::new(sentence).has(PhraseList::Running)
        && !is_checklist(lines)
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

/// Whether a line near the start or the end says that the tool's process has not finished:
///
/// ```text
/// Compiling 12 files
/// Process is running
/// ```
fn has_running_process(text: &str, context: Context<'_>) -> bool {
    own_outer_lines(text).any(|line| {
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

fn is_short_enough_for_status(sentence: &str) -> bool {
    sentence.split_whitespace().nth(STATUS_WORDS_MAX).is_none()
}

/// Whether the last line is like `  timeout: 30`, `2026-01-01 timed out` or `}`.
fn ends_with_data(text: &str) -> bool {
    text.lines().next_back().is_some_and(|line| is_indented_or_timestamped(line) || only_closes_brackets(line))
}

/// The lines near the start and the end, in which a tool states its status. Lines with an indent, a timestamp or markup
/// are taken for output that the tool only quotes.
fn own_outer_lines(text: &str) -> impl Iterator<Item = &str> {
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
