//! Heuristics for an error that only hints at a timeout, a broken connection or a 5xx status, as "not responding" and
//! "Error 502 from upstream" do. Such a failure is [ambiguous](crate::evidence::reader::ResponseKind).
//!
//! The hints are [phrases], some of which must share a clause.

use std::collections::HashSet;
use std::sync::LazyLock;

use super::message::ErrorMessage;
use super::unlabelled_status;
use crate::evidence::reader::lines::{self, FirstAndLastLine};
use crate::evidence::reader::phrases::{self, PhraseList, PhraseMatches};
use crate::evidence::reader::{Reason, explicit_failure};

/// No text [admits a possible effect](admits_possible_effect) without one of these phrases.
pub(in crate::evidence::reader) const ADMISSION_LIST: PhraseList = PhraseList::Possibility;

/// The ambiguous failure at which a message hints.
///
/// `explicit` is any unambiguous failure that the same message names outright, such as "HTTP 404".
pub(super) fn ambiguous_failure(message: &ErrorMessage<'_>, explicit: Option<Reason>) -> Option<Reason> {
    match explicit {
        None => first_hint(message),
        // "Gave up waiting, then connection refused": the last attempt was not sent, but an earlier one timed out.
        Some(Reason::ToolReportsNotSent) => hints_at_timeout(message).then_some(Reason::Timeout),
        // Every other explicit failure is a 4xx status. It shows that the request was answered, which outweighs a hint.
        Some(_) => None,
    }
}

/// Looks for a construction such as "may have been created" or "might have already run", with any verb. "May have five
/// labels" has no participle, and so does not count.
pub(super) fn says_something_may_have_happened(matches: &PhraseMatches) -> bool {
    let positions = |list| matches.word_ranges(list).flatten().collect::<HashSet<usize>>();
    let adverbs = positions(PhraseList::Adverb);
    // In "you may not have required permissions", the word of refusal is an adjective.
    let participles = &positions(PhraseList::Participle) - &positions(PhraseList::Refusal);

    matches.word_ranges(ADMISSION_LIST).any(|modal| {
        let verb = (modal.end..matches.words.len()).find(|word| !adverbs.contains(word));
        verb.is_some_and(|verb| participles.contains(&verb))
    })
}

/// Whether a text that is not marked as an error says that the call may have taken effect. "The list may have changed"
/// does not, because it names neither finished work nor a failed connection. A text that `confirms` its work must name
/// the connection, since "Saved. An e-mail may have been sent" is a success.
pub(in crate::evidence::reader) fn admits_possible_effect(matches: &PhraseMatches, confirms: bool) -> bool {
    let names_work = [PhraseList::Confirmation, PhraseList::Completed, PhraseList::Uncertainty]
        .into_iter()
        .any(|list| matches.has_both_in_one_clause(ADMISSION_LIST, list));
    let names_failure =
        hints_at_disconnect(matches) || explicit_failure::find(matches).is_some_and(Reason::is_ambiguous);
    says_something_may_have_happened(matches) && (names_failure || (names_work && !confirms))
}

/// Whether the error is only the last of several, as in "giving up after 5 attempts: connection refused". An earlier
/// attempt may have timed out. A plain refusal, such as "invalid PIN after 3 attempts", is not about retries.
pub(super) fn hides_earlier_attempts(message: &ErrorMessage<'_>, explicit: Option<Reason>, text: &str) -> bool {
    let is_plain_refusal = message.is_refusal && explicit.is_none();
    // Only a service that answers can state an allowance, such as "2 attempts left". Any other count is the client's own.
    let counts_attempts = match explicit {
        Some(Reason::ToolReportsNotSent) => message.phrases().has(PhraseList::SeveralAttempts),
        _ => message.phrases().counts_attempts_made(),
    };
    (counts_attempts && !is_plain_refusal) || lists_ambiguous_attempt(message, text)
}

/// Whether an error ends with a connection that was not made, and an earlier line reports a timeout or the like.
fn lists_ambiguous_attempt(message: &ErrorMessage<'_>, text: &str) -> bool {
    // An error can have many thousands of lines, and few of them are worth matching.
    static MAY_BE_AMBIGUOUS: LazyLock<phrases::Prefilter> =
        LazyLock::new(|| phrases::Prefilter::new(explicit_failure::ambiguous_lists().chain([PhraseList::BareTimeout])));

    let phrases_in =
        |line| PhraseMatches::new(&FirstAndLastLine::new(line, message.arguments, lines::BYTES_KEPT_PER_END).first);
    let own_lines = || {
        lines::outside_stack_frames(lines::without_final_links(text))
            .filter(|line| !lines::only_closes_brackets(line.trim()))
    };
    own_lines().last().is_some_and(|line| explicit_failure::find(&phrases_in(line)) == Some(Reason::ToolReportsNotSent))
        && own_lines().filter(|line| MAY_BE_AMBIGUOUS.is_match(&line.to_lowercase())).map(phrases_in).any(|matches| {
            // "Attempt 1: timeout" reports one, and "timeout: 30" does not.
            let ends_with_timeout =
                matches.word_ranges(PhraseList::BareTimeout).any(|at| at.end == matches.words.len());
            ends_with_timeout || explicit_failure::find(&matches).is_some_and(Reason::is_ambiguous)
        })
}

fn first_hint(message: &ErrorMessage<'_>) -> Option<Reason> {
    let matches = message.phrases();
    if hints_at_timeout(message) {
        Some(Reason::Timeout)
    } else if let Some(status) = unlabelled_status::find(message) {
        Some(Reason::ServerError(status))
    } else if matches.has(PhraseList::Aborted) {
        Some(Reason::Aborted)
    } else if hints_at_disconnect(matches) {
        Some(Reason::Disconnect)
    } else {
        matches.has(PhraseList::Uncertainty).then_some(Reason::UnknownOutcome)
    }
}

/// Looks for a whole phrase such as "fetch failed", or for a channel ("socket") together with its failure ("lost").
fn hints_at_disconnect(matches: &PhraseMatches) -> bool {
    matches.has(PhraseList::Network) || matches.has_both_in_one_clause(PhraseList::Channel, PhraseList::Break)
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
    let call_arguments_mention_timeout = message.arguments.contain_words_of("timeout");
    let signs = [message.is_refusal, mentions_parameter_or_field, call_arguments_mention_timeout];
    signs.into_iter().filter(|sign| *sign).count() >= 2
}
