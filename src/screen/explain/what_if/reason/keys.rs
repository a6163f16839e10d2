//! Explains the answers to the "What if" questions about a service that ignores keys, or forgets them early.
//!
//! The [parent module](super) has the rules for these functions.
//!
//! For example, a new key per attempt charges twice after a lost response, both before and after the service ignores
//! keys. The sentence must then say that the change makes no difference, instead of blaming it for the duplicate.

use retryscope_core::trace::{Refusal, Response};

use crate::explain::what_if::facts::{OutcomeWithTrueLifetime, RunFacts};

/// What if the service ignores keys?
pub(super) fn ignored_keys(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    // A service that required a key stops doing so once it ignores keys, which affects even a strategy without one.
    if before.has_received(|response| response == Response::Refused(Refusal::KeyMissing)) {
        return Some(format!("The service no longer refuses a request without a key. {}", after.general_explanation()));
    }

    let ends_as_before = after.has_same_counts_and_outcomes_as(before);
    if after.has_no_key() {
        return ends_as_before.then(|| "This strategy sends no key, so the service has none to ignore.".to_owned());
    }

    let ignoring_adds_duplicate = after.is_duplicated_by_retry()
        && after.has_effects_with_same_key()
        && after.effect_count() > before.effect_count();
    if ignoring_adds_duplicate {
        // The advice below changes a setting that only a pinned key has.
        if !after.has_pinned_key() {
            return Some("The retry has the same key, but a key helps only if the service honours it.".to_owned());
        }
        let fix = advice_to_stop_resending(after).map_or_default(|fix| format!(" Fix: {fix}."));
        return Some(format!("The harness resends its key, but the service ignores it and acts again.{fix}"));
    }

    let sentence = if after.effect_count() == 1 && after.delivered_requests().count() == 1 && ends_as_before {
        "Only one request reaches the service, so the key has nothing to prevent in this run."
    } else if after.is_duplicated_by_retry() && ends_as_before && !after.has_effects_with_same_key() {
        "The retry has a new key, so it makes no difference whether the service honours keys."
    } else if after.is_duplicated_by_copy() && !ends_as_before && after.total_request_count() == 1 {
        "The network delivers the request twice, and only a service that honours keys can stop that."
    } else {
        return None;
    };
    Some(sentence.to_owned())
}

/// What if the key expires early?
pub(super) fn key_expiry(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    let retention = after.trace.scenario().contract.retention.limit()?.human();
    let ends_as_before = after.has_same_counts_and_outcomes_as(before);
    if after.has_no_key() {
        return ends_as_before.then(|| "This strategy sends no key, so none can expire.".to_owned());
    }
    if ends_as_before && !after.has_retry() {
        return Some(if after.has_replay() {
            // The repeat came from elsewhere, such as a second delivery by the network.
            format!(
                "The agent does not retry, and the repeat arrives within the {retention} for which the key is kept."
            )
        } else {
            "The agent does not retry, so no retry can be too late.".to_owned()
        });
    }

    // The remaining sentences explain a duplicate.
    if !after.is_duplicated_by_retry() {
        return None;
    }
    if ends_as_before && !after.has_effects_with_same_key() {
        return Some("The retry has a new key, so it makes no difference how long the first key is kept.".to_owned());
    }
    let expiry_caused_duplicate = !before.has_duplicate() && after.has_effects_with_same_key();
    if !expiry_caused_duplicate {
        return None;
    }

    // Request 1 may have been so slow that it took effect after its retry. It is then the last in this list.
    let is_overtaken = after.attempts_that_took_effect().last() == Some(&1);
    let repeat = if is_overtaken { "the late request 1" } else { "the retry" };
    let forgets = format!("The service forgets the key after {retention}, so {repeat} looks new.");
    let alternative = advice_to_stop_resending(after).map_or_default(|fix| format!(", or {fix}"));
    // The original run confirms this fix: it kept its keys longer, and had no duplicate.
    Some(format!("{forgets} Fix: keep keys longer{alternative}."))
}

/// Advice such as "tell the harness to send once". `None` if that advice would not fix the run.
///
/// A harness resends for as long as it believes that the service keeps a key: the key's *lifetime*. This function
/// simulates the run with that belief corrected.
fn advice_to_stop_resending(after: RunFacts<'_>) -> Option<String> {
    let OutcomeWithTrueLifetime { sends_once, asks_person } = after.outcome_with_true_lifetime()?;
    let limit = if sends_once { "send once" } else { "stop in time" };
    let person = if asks_person { " and ask a person" } else { "" };
    Some(format!("tell the harness to {limit}{person}"))
}
