//! Heuristics for an error that only hints at a timeout, a broken connection or a 5xx status, as "not responding" and
//! "Error 502 from upstream" do. Such a failure is *ambiguous*: the call may have succeeded unseen.
//!
//! Each [`PhraseList`] is a section of `assets/phrases.txt`. A *clause* is the words between two punctuation marks.
//! A *refusal* is a message that objects to the request, such as "invalid amount".

use std::collections::HashSet;
use std::ops::Range;

use super::message::ErrorMessage;
use crate::evidence::reader::Reason;
use crate::evidence::reader::phrases::{self, PhraseList};

/// The ambiguous failure at which a message hints.
///
/// `explicit` is any unambiguous failure that the same message names outright, such as "HTTP 404".
pub(super) fn ambiguous_failure(message: &ErrorMessage<'_>, explicit: Option<Reason>) -> Option<Reason> {
    match explicit {
        None => first_hint(message),
        // "Gave up waiting, then connection refused": the last attempt was not sent, but an earlier one timed out.
        Some(Reason::ToolReportsNotSent) => hints_at_timeout(message).then_some(Reason::Timeout),
        // "HTTP 404": a 4xx status shows that the failed request was answered, which outweighs any hint.
        Some(_) => None,
    }
}

fn first_hint(message: &ErrorMessage<'_>) -> Option<Reason> {
    let matches = message.phrases();
    if hints_at_timeout(message) {
        Some(Reason::Timeout)
    } else if let Some(status) = hinted_status(message) {
        Some(Reason::ServerError(status))
    } else if matches.has(PhraseList::Aborted) {
        Some(Reason::Aborted)
    } else if matches.has(PhraseList::Network) || matches.has_both_in_one_clause(PhraseList::Channel, PhraseList::Break)
    {
        // `Network` has phrases such as "fetch failed". In "socket lost", "socket" is a `Channel` and "lost" a `Break`.
        Some(Reason::Disconnect)
    } else {
        matches.has(PhraseList::Uncertainty).then_some(Reason::UnknownOutcome)
    }
}

fn hints_at_timeout(message: &ErrorMessage<'_>) -> bool {
    let matches = message.phrases();
    matches.has(PhraseList::GaveUpWaiting) || (matches.has(PhraseList::TimeoutWord) && !is_timeout_only_a_name(message))
}

/// Whether "timeout" is only the name of a parameter or a program, as in "Invalid parameter: timeout".
fn is_timeout_only_a_name(message: &ErrorMessage<'_>) -> bool {
    // In `timeout on table "fields"`, the quoted word is data, and must not count as a mention of a parameter.
    let unquoted = &message.unquoted_phrases;

    // A program that did not start cannot have timed out, as in "timeout: command not found".
    if unquoted.has(PhraseList::NotStarted) {
        return true;
    }
    // There are three signs that "timeout" names a parameter. At least two must hold, because a single sign is weak: a
    // tool that has a `timeout` argument can still time out.
    let mentions_parameter_or_field = unquoted.has(PhraseList::ParameterWord);
    let has_timeout_argument = message.arguments.contain_words_of("timeout");
    let signs = [message.is_refusal, mentions_parameter_or_field, has_timeout_argument];
    signs.into_iter().filter(|sign| *sign).count() >= 2
}

/// Finds a 5xx status that has no clear label such as "HTTP". The list `StatusNumber` matches a number alone ("502"),
/// or with a neighbouring word ("Error 500", "500 from").
fn hinted_status(message: &ErrorMessage<'_>) -> Option<u16> {
    let matches = message.phrases();
    if !matches.has(PhraseList::StatusNumber) {
        return None;
    }

    // The numbers in `10.0.0.1:502`, `1,500` and `#503` are not statuses. Phrases ignore punctuation and would match
    // them, so use the original text to find the numbers that stand alone.
    let tokens = message.text.split(|letter: char| letter.is_whitespace() || "=()[]{}\"'/".contains(letter));
    let standalone: HashSet<_> =
        tokens.filter_map(|token| phrases::error_status(token.trim_matches(['.', ',', ':', ';']))).collect();

    for phrase in matches.word_ranges(PhraseList::StatusNumber) {
        let first_status = phrase.clone().find_map(|at| Some((at, phrases::error_status(&matches.words[at].text)?)));
        if let Some((at, status)) = first_status
            && standalone.contains(&status)
            && is_status(message, status, at, &phrase)
        {
            return Some(status);
        }
    }
    None
}

/// Whether a number such as 502 is a status, rather than an amount or an id.
/// `at` is the number's index among the words of the message, and `phrase` is the range of words that matched.
fn is_status(message: &ErrorMessage<'_>, number: u16, at: usize, phrase: &Range<usize>) -> bool {
    let matches = message.phrases();

    // "Error 502": the phrase has a label before the number, with no punctuation in between.
    let directly_follows_label = at != phrase.start && !matches.starts_clause(at);
    if directly_follows_label {
        return true;
    }

    // If the call had the argument `"issue": 502`, a 502 in the error may only repeat that argument.
    let repeats_argument = || message.arguments.contain_words_of(&matches.words[at].text);
    if message.is_refusal || matches.has(PhraseList::RateLimit) {
        // These messages often name an amount or a limit: "Invalid amount: 500". So accept only 502 to 504, which are
        // rarely anything but a status.
        (502..=504).contains(&number) && !repeats_argument()
    } else {
        // "Upstream problem: 502" has the number in the usual place for a status, at the start of a clause.
        // "Problem with issue 502" does not, so the arguments decide.
        matches.starts_clause(at) || !repeats_argument()
    }
}
