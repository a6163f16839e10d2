//! An error is of [no known sort](super::blank). Do its words say why the call failed?
//!
//! | Words | Name a cause | Name none |
//! |---|---|---|
//! | A name | `PermissionError`, `CardExpiredError`, `Bad Request` | `RuntimeError`, `StripeError`, `WriteError` |
//! | A description | `OVER_BUDGET`, "No calendar is called Work." | `api_error`, "Payment failed." |
//!
//! Most names and labels say only where the call failed, so one counts only if it is recognised. A description is
//! there to explain the error, so it counts unless it is vague.

use hyper::StatusCode;

use super::json::find_phrases;
use super::lines::{QuotesToRemove, mask_identifiers, mask_quotations, outside_stack_frames, truncate_middle};
use super::phrases::PhraseList::{
    Break, Channel, Confirmation, ErrorOpening, FailedState, FailedTo, LateFailure, MainRequestVerb, Negation, NoCause,
    OwnInput, Refusal, SpecificCause, StatedCause, Status, Vague,
};
use super::{Reason, explicit_failure};

/// Reads a whole message. Quotations, addresses and the frames of a stack trace explain nothing.
pub(super) fn is_in_message(message: &str) -> bool {
    let own_lines = outside_stack_frames(message).collect::<Vec<_>>().join("\n");
    let text = mask_quotations(&truncate_middle(&own_lines), QuotesToRemove::All).replace(['!', '?'], ".");
    text.lines().flat_map(|line| line.split(". ")).map(mask_identifiers).any(|sentence| {
        // In "Shop server: Function failed: x1", the label only says where, and the last part is only a value.
        let is_failure = |part| [ErrorOpening, NoCause].into_iter().any(|list| find_phrases(part).has(list));
        let is_name = |part| part == message && !message.contains(char::is_numeric);
        let statement = sentence.rsplit(": ").find(|&part| part.contains(' ') || is_failure(part) || is_name(part));
        is_in_name(&sentence) || find_phrases(&sentence).has(OwnInput) || statement.is_some_and(is_in_statement)
    })
}

fn is_in_statement(text: &str) -> bool {
    let mut phrases = find_phrases(text);
    // "Cannot drop a view" refuses, but "Cannot reach the bank" reports an attempt.
    phrases.drop_weaker_overlaps(MainRequestVerb, &[StatedCause]);
    let is_stated = phrases.has(Status) || (phrases.has(StatedCause) && !phrases.has(LateFailure));
    let is_ambiguous = explicit_failure::find(&phrases).is_some_and(Reason::is_ambiguous);
    (is_stated || is_specific(text)) && !phrases.has(NoCause) && !is_ambiguous
}

/// Whether a line that starts like an error reports finished work instead, as "Error page updated" and "Failed: 0" do.
pub(super) fn only_confirms(line: &str) -> bool {
    let words = line.split([' ', ':', ',', '.', ';']).filter(|word| !word.is_empty());
    if words.take(2).map(str::to_lowercase).eq(["failed", "0"]) {
        return true;
    }

    let phrases = find_phrases(line);
    let has_one_error_word = phrases.word_ranges(ErrorOpening).eq(std::iter::once(0..1));
    let has_doubt = [Negation, Vague, NoCause, FailedTo].into_iter().any(|list| phrases.has(list));
    has_one_error_word && phrases.has_both_in_one_clause(ErrorOpening, Confirmation) && !has_doubt
}

/// Reads a code or a status. Unlike a message, it needs only one word, such as `E17` or `ok`.
pub(super) fn is_in_code(code: &str) -> bool {
    let phrases = find_phrases(code);
    is_in_name(code) || ![Vague, NoCause, ErrorOpening, FailedState].into_iter().any(|list| phrases.has(list))
}

/// Reads the text before an empty message, such as "No calendar is called Work. Available calendars:".
pub(super) fn is_in_label(label: &str) -> bool {
    let label = mask_quotations(&truncate_middle(label), QuotesToRemove::All).replace(['!', '?'], ".");
    // In "Failed to book: The room is taken.", only the part after the colon can explain.
    let mut earlier_sentences = label.rsplit(". ").skip(1).filter_map(|sentence| sentence.rsplit(": ").next());
    earlier_sentences.any(|sentence| sentence.contains(' ') && is_in_description(sentence)) || is_in_name(&label)
}

/// Looks for a recognised cause in each clause of a name or a label, such as "Error from server (Forbidden)".
pub(super) fn is_in_name(text: &str) -> bool {
    truncate_middle(text).split([':', '.', '(', ')']).map(str::trim).any(|clause| {
        let phrases = find_phrases(clause);
        phrases.has(SpecificCause) || (phrases.has(Refusal) && !phrases.has(LateFailure)) || states_condition(clause)
    })
}

/// Reads a sentence, or the type of an error.
pub(super) fn is_in_description(text: &str) -> bool {
    is_in_name(text) || is_specific(text)
}

/// Whether the whole text is the name of a 4xx status, as the `title` of a problem report may be.
pub(super) fn is_status_in_words(text: &str) -> bool {
    let mut names = (400..500).filter_map(|code| StatusCode::from_u16(code).ok()?.canonical_reason());
    names.any(|name| name.eq_ignore_ascii_case(text))
}

/// Whether the name of an exception is a statement, as `CardExpiredError` and `BucketNotEmpty` are.
fn states_condition(name: &str) -> bool {
    if !name.starts_with(char::is_uppercase) || !name.chars().all(char::is_alphabetic) {
        return false;
    }
    let statement = name.trim_end_matches("Error").trim_end_matches("Exception");
    (statement.ends_with("ed") || find_phrases(statement).has(Negation)) && is_specific(statement)
}

fn is_specific(text: &str) -> bool {
    let phrases = find_phrases(text);
    let names_no_cause = [Vague, ErrorOpening, FailedState, Confirmation, Channel, Break];
    phrases.words.len() > 1 && !names_no_cause.into_iter().any(|list| phrases.has(list))
}
