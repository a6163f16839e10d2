//! Heuristics for an error that only hints at a timeout, a broken connection or a 5xx status, as "not responding" and
//! "Error 502 from upstream" do. Such a failure is *ambiguous*: the call may have succeeded unseen.
//!
//! A [`Rule`] names the failure. Each [`List`] is a section of `assets/phrases.txt`. A *clause* is the words between
//! two punctuation marks.

use std::collections::HashSet;
use std::ops::Range;

use super::message::Message;
use crate::evidence::reader::Rule;
use crate::evidence::reader::phrases::{self, List};

/// `explicit` is any failure that the message names outright, which may outweigh a hint.
pub(super) fn ambiguous_failure(message: &Message<'_>, explicit: Option<Rule>) -> Option<Rule> {
    match explicit {
        None => first_hint(message),
        // The connection was refused. But a client that retried may have timed out on an earlier attempt.
        Some(Rule::RelayedNotSent) => hints_at_timeout(message).then_some(Rule::Timeout),
        // The only other explicit failure that gets here is a 4xx status, which shows that the failed request was
        // answered.
        Some(_) => None,
    }
}

fn first_hint(message: &Message<'_>) -> Option<Rule> {
    let matches = message.phrases();
    if hints_at_timeout(message) {
        Some(Rule::Timeout)
    } else if let Some(status) = hinted_status(message) {
        Some(Rule::ServerError(status))
    } else if matches.has(List::Aborted) {
        Some(Rule::Aborted)
    } else if matches.has(List::Network) || matches.share_clause(List::Channel, List::Break) {
        // In "the websocket was destroyed", one word names a channel and another its break.
        Some(Rule::Disconnect)
    } else {
        matches.has(List::Uncertainty).then_some(Rule::UnknownOutcome)
    }
}

fn hints_at_timeout(message: &Message<'_>) -> bool {
    let matches = message.phrases();
    // `Wait` has phrases such as "gave up waiting".
    matches.has(List::Wait) || (matches.has(List::TimeoutWord) && !rejects_timeout_setting(message))
}

/// Whether "timeout" is the name of something that was refused, as in "Invalid parameter: timeout". Words in quotation
/// marks do not show that, so only the unquoted phrases count.
fn rejects_timeout_setting(message: &Message<'_>) -> bool {
    // A program that did not start cannot have timed out, as in "timeout: command not found".
    if message.unquoted_phrases.has(List::NotStarted) {
        return true;
    }
    // One sign is too little. For example, a tool that has a `timeout` argument can still time out.
    let mentions_input = message.unquoted_phrases.has(List::Input);
    let has_timeout_argument = message.arguments.contain_words_of("timeout");
    let signs = [message.is_refusal, mentions_input, has_timeout_argument];
    signs.into_iter().filter(|sign| *sign).count() >= 2
}

/// A 5xx status without a clear label such as "HTTP". `StatusNumber` has phrases like "502", "error 5xx" or "5xx from".
fn hinted_status(message: &Message<'_>) -> Option<u16> {
    let matches = message.phrases();
    if !matches.has(List::StatusNumber) {
        return None;
    }

    // Phrases ignore punctuation, so check in the text itself that the number stands alone. It does not in
    // `10.0.0.1:502`, `1,500` or `#503`.
    let tokens = message.text.split(|letter: char| letter.is_whitespace() || "=()[]{}\"'/".contains(letter));
    let standalone: HashSet<_> =
        tokens.filter_map(|token| phrases::error_status(token.trim_matches(['.', ',', ':', ';']))).collect();

    for phrase in matches.ranges(List::StatusNumber) {
        let first_status = phrase.clone().find_map(|at| Some((at, phrases::error_status(&matches.words[at].text)?)));
        if let Some((at, status)) = first_status
            && standalone.contains(&status)
            && !is_amount_or_id(message, status, at, &phrase)
        {
            return Some(status);
        }
    }
    None
}

/// Whether the number at the word index `at`, which looks like a 5xx status, is rather an amount or an id.
fn is_amount_or_id(message: &Message<'_>, number: u16, at: usize, phrase: &Range<usize>) -> bool {
    let matches = message.phrases();
    let was_sent_by_call = || message.arguments.contain_words_of(&matches.words[at].text);
    let is_refused = message.is_refusal || matches.has(List::RateLimit);
    // 500 is a common amount or limit, while 502 to 504 are rarely anything but a status.
    let is_gateway_status = (502..=504).contains(&number);

    if matches.starts_clause(at) {
        // The number follows punctuation, as in "Invalid amount: 500", which refuses an amount. But "Error: 503 model
        // is not available" is worded like a refusal too, so 502 to 504 count as amounts only if the call sent that
        // number.
        return is_refused && (!is_gateway_status || was_sent_by_call());
    }
    // In "Error 502", the first word of the phrase labels the number as a status.
    let has_status_label = at != phrase.start;
    if has_status_label {
        return false;
    }
    // "Cannot close issue 502" repeats an argument, and "must be under 500" gives a limit.
    was_sent_by_call() || (is_refused && !is_gateway_status)
}
