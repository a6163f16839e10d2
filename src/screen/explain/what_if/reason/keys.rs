//! Explains the answers to the "What if" questions about a key that is ignored, expires or changes with the wording.
//!
//! `before` is the original run, and `after` is the run with the question's change. Each function returns the first
//! sentence that is true of the runs, or `None`. After `None`, `reason::of_run` gives a general explanation.
//!
//! Checks such as `same_key_would_help` confirm a cause by simulating the run once more. That is slow, so they come
//! last in a condition.

use retryscope_core::internal::steps::StepKind;
use retryscope_core::trace::{Refusal, Response};

use crate::explain::what_if::counterfactual::OutcomeWithTrueLifetime;
use crate::explain::what_if::facts::RunFacts;

/// What if the service ignores keys?
pub(super) fn ignored_keys(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    // A service that required a key stops doing so once it ignores keys, which affects even a strategy without one.
    if before.has_received(|response| response == Response::Refused(Refusal::KeyMissing)) {
        return Some(format!("The service no longer refuses a request without a key. {}", after.general_explanation()));
    }
    if after.has_no_key() {
        return after
            .ends_like(before)
            .then(|| "This strategy sends no key, so the service has none to ignore.".to_owned());
    }

    let ignoring_adds_duplicate = after.is_duplicated_by_retry()
        && after.has_effects_with_same_key()
        && after.effect_count() > before.effect_count();
    if ignoring_adds_duplicate {
        if !after.has_pinned_key() {
            return Some("The retry has the same key, but a key helps only if the service honours it.".to_owned());
        }
        let fix = advice_to_stop_resending(after).map(|fix| format!(" Fix: {fix}.")).unwrap_or_default();
        return Some(format!("The harness resends its key, but the service ignores it and acts again.{fix}"));
    }

    let sentence = if after.effect_count() == 1 && after.delivered_requests().count() == 1 && after.ends_like(before) {
        "Only one request reaches the service, so the key has nothing to prevent in this run."
    } else if after.is_duplicated_by_retry() && after.ends_like(before) && !after.has_effects_with_same_key() {
        "The retry has a new key, so it makes no difference whether the service honours keys."
    } else if after.is_duplicated_by_copy() && !after.has_retry() && after.trace.agents().len() == 1 {
        "The network delivers the request twice, and only a service that honours keys can stop that."
    } else {
        return None;
    };
    Some(sentence.to_owned())
}

/// What if the key expires early?
pub(super) fn key_expiry(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    let retention = after.trace.scenario().contract.retention.limit()?.human();
    let ends_as_before = after.ends_like(before);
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
    let alternative = advice_to_stop_resending(after).map(|fix| format!(", or {fix}")).unwrap_or_default();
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

/// What if the model rewords its retry?
pub(super) fn rewording_reason(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    const TRY_HASHED_KEY: &str = "New words break a hashed key: open the run, and compare.";
    let task = &after.trace.scenario().task;
    if !after.has_changed_call() {
        return Some("The model writes no retry in this run, so it has nothing to reword.".to_owned());
    }
    // The original retry already has other arguments, such as another amount. The sentences below would blame the new
    // words for the result of that.
    if before.has_changed_call() {
        let ends_as_before = after.ends_like(before);
        return ends_as_before
            .then(|| "The retry changes its arguments anyway, so new words make no difference.".to_owned());
    }

    let has_reworded_duplicate = after.is_duplicated_by_retry()
        && after.trace.ledger().iter().any(|effect| *after.trace.args_of(effect) != task.args);
    let sentence = if after.has_harness_step(|step| matches!(step, StepKind::BlocksChangedCall(_))) {
        "This harness counts those words as material, so it asks a person. State `material` to let it resend."
            .to_owned()
    } else if after.has_resent_saved_args() && after.pinning_prevents_duplicate() {
        "The harness resends the saved key with the first arguments, so the new words are never sent.".to_owned()
    } else if after.has_resent_saved_args() {
        format!("The new words are never sent. {}", after.general_explanation())
    } else if after.pinning_prevents_request() {
        "The harness finds the call by its operation ID, whatever its words, and sends nothing more.".to_owned()
    } else if after.has_effects_with_different_hashes() && after.same_key_would_help() {
        "New words make a new hash, so the service sees a new key.".to_owned()
    } else if after.has_no_key() && has_reworded_duplicate && after.same_key_would_help() {
        format!("Without a key, a retry looks new in any words. {TRY_HASHED_KEY}")
    } else if after.has_key_per_attempt() && has_reworded_duplicate && after.same_key_would_help() {
        format!("With a new key, a retry looks new in any words. {TRY_HASHED_KEY}")
    } else {
        return None;
    };
    Some(sentence)
}
