//! Explains the answers to the two "What if" questions in which an operation starts twice: the agent restarts, or a
//! second worker takes the task.
//!
//! The [parent module](super) has the rules for these functions.

use retryscope_core::model::AgentId;
use retryscope_core::trace::steps::StepKind;
use retryscope_core::what_if::has_restart;

use crate::explain::causes::initiator::RetryInitiator;
use crate::explain::what_if::facts::RunFacts;

/// What if the agent restarts?
pub(super) fn restart_reason(original: RunFacts<'_>, changed: RunFacts<'_>) -> Option<String> {
    if !has_restart(changed.trace) {
        return Some("The agent has finished before the time of the restart.".to_owned());
    }

    let is_resent_after_restart = changed.initiator_of_second_request() == Some(RetryInitiator::Restart);
    let attempts = changed.attempts_that_took_effect();
    let first_two_attempts_took_effect = attempts.contains(&1) && attempts.contains(&2);
    if is_resent_after_restart && first_two_attempts_took_effect {
        return duplicate_after_restart(original, changed);
    }

    let is_resent_without_duplicate = is_resent_after_restart && changed.effect_count() == 1;
    let hashes_same_words = changed.has_hashed_key() && !changed.model_rewords();
    let is_blocked =
        changed.total_request_count() == 1 && changed.has_harness_step(|step| step == StepKind::BlocksRepeat);
    let sentence = if is_resent_without_duplicate && hashes_same_words && changed.key_prevents_duplicate() {
        "The hash survives only because the restarted agent uses the same words as before."
    } else if is_resent_without_duplicate && changed.has_pinned_key() && changed.key_prevents_duplicate() {
        "The key was saved before request 1, so the restarted agent sends the same key, and the service acts once."
    } else if is_blocked && changed.would_send_more_without_record() {
        "The call was saved before request 1, so the restarted harness finds it, sends nothing and asks a person."
    } else {
        return None;
    };
    Some(sentence.to_owned())
}

/// Why request 1 and its repeat by the restarted agent both took effect.
fn duplicate_after_restart(original: RunFacts<'_>, changed: RunFacts<'_>) -> Option<String> {
    // The original run has at least as many effects, so the restart alone cannot be blamed.
    if changed.effect_count() <= original.effect_count() {
        let retry_also_duplicates =
            original.is_duplicated_by_retry() && original.initiator_of_second_request() == Some(RetryInitiator::Agent);
        let other_cause = if retry_also_duplicates { "its retry does the same" } else { "there is a duplicate too" };
        return Some(format!("The restarted agent sends request 1 again. Without the restart, {other_cause}."));
    }

    let noun = changed.effect_noun();
    let verb = changed.effect_verb();
    let sentence = if changed.has_no_key() && changed.looks_up_before_retry() {
        "The restarted agent has forgotten request 1, and it makes no lookup before a first attempt.".to_owned()
    } else if changed.has_no_key() {
        format!("The restarted agent has forgotten request 1 and sends it again, which {verb} another {noun}.")
    } else if changed.has_key_per_attempt() && changed.same_key_would_help() {
        "The restarted agent has forgotten request 1, and sends it again with a new key.".to_owned()
    } else if changed.has_effects_with_different_hashes() && changed.same_key_would_help() {
        "The restarted model writes the call in other words, so it gets a new hash.".to_owned()
    } else {
        return None;
    };
    Some(sentence)
}

/// What if two workers take the task? The second worker is the last agent of the changed run.
pub(super) fn second_worker_reason(changed: RunFacts<'_>) -> Option<String> {
    let first_worker = AgentId::default();
    let second_worker = changed.trace.agents().last()?;

    if changed.has_effect_of(first_worker)
        && changed.has_effect_of(second_worker)
        && let Some(sentence) = why_both_workers_took_effect(changed)
    {
        return Some(sentence.to_owned());
    }

    let has_sent_without_duplicate = changed.effect_count() == 1 && changed.has_sent(second_worker);
    let hashes_same_words = changed.has_hashed_key() && !changed.model_rewords();
    let has_waited =
        changed.total_request_count() == 1 && changed.has_harness_step(|step| matches!(step, StepKind::Waits(_)));
    let sentence = if has_sent_without_duplicate && hashes_same_words && changed.key_prevents_duplicate() {
        "The two hashes are equal only because both workers use exactly the same words."
    } else if has_waited && !changed.has_duplicate() && changed.would_send_more_without_record() {
        "The second worker finds the first one's request in the record, so it waits and sends nothing."
    } else if has_sent_without_duplicate && changed.has_pinned_key() && changed.key_prevents_duplicate() {
        if changed.waits_before_sending(second_worker) {
            "The second worker waits, because the record shows a request in flight. \
             No result comes in time, so it sends the same key, which is safe."
        } else {
            "Both workers find the same key under the operation ID, so the service acts only once."
        }
    } else {
        return None;
    };
    Some(sentence.to_owned())
}

fn why_both_workers_took_effect(changed: RunFacts<'_>) -> Option<&'static str> {
    let sentence = if changed.has_no_key() {
        "Neither worker knows of the other, and without a key, the service acts for both."
    } else if changed.has_key_per_attempt() {
        "Each worker makes its own keys, so the service acts for both."
    } else if changed.has_effects_with_different_hashes() {
        "Each worker's model has its own words, so the two hashes differ, and the service acts for both."
    } else {
        return None;
    };
    // Each sentence blames the keys, which is right only if a shared key would have helped.
    changed.same_key_would_help().then_some(sentence)
}
