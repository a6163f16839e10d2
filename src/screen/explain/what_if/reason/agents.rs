//! Explains the answers to the "What if" questions about a restarted agent or a second agent.
//!
//! `original` is the run as it was, and `changed` has the question's change. Each function returns the first
//! sentence that is true of the runs, or `None`. After `None`, `reason::of_run` gives a general explanation.
//!
//! A sentence names a cause only if the result depends on that cause. These checks test that by simulating a variant of
//! the run. They are slow, so they come last in a condition.
//!
//! | Check | In the variant | The check holds if the variant has |
//! |---|---|---|
//! | `key_prevents_duplicate` | The service ignores keys. | More effects |
//! | `key_suppresses_effect_of` | The service ignores keys. | That agent's missing effect |
//! | `same_key_would_help` | All requests have one key. | Fewer effects |
//! | `pinning_prevents_request` | The key is hashed instead of pinned. | More requests |

use retryscope_core::internal::steps::StepKind;
use retryscope_core::internal::what_if::has_restart;
use retryscope_core::model::AgentId;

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

    let is_resent_harmlessly = is_resent_after_restart && changed.effect_count() == 1;
    let hashes_same_words = changed.has_hashed_key() && !changed.model_rewords();
    let is_blocked =
        changed.total_request_count() == 1 && changed.has_harness_step(|step| step == StepKind::BlocksRepeat);
    let sentence = if is_resent_harmlessly && hashes_same_words && changed.key_prevents_duplicate() {
        "The hash survives only because the restarted agent uses the same words as before."
    } else if is_resent_harmlessly && changed.has_pinned_key() && changed.key_prevents_duplicate() {
        "The key was saved before request 1, so the restarted agent sends the same key, and the service acts once."
    } else if is_blocked && changed.pinning_prevents_request() {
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

/// What if the customer buys it again? That adds an agent at the end of the list, with an operation of its own.
pub(super) fn second_operation_reason(changed: RunFacts<'_>) -> Option<String> {
    let noun = changed.effect_noun();
    let second_agent = changed.trace.agents().last()?;
    let second_id = &changed.trace.task_of(second_agent).id;
    let first_id = &changed.trace.scenario().task.id;
    if changed.has_hashed_key() && changed.key_suppresses_effect_of(second_agent) {
        return Some(format!(
            "Equal arguments give an equal hash, so the service takes {second_id} for a retry of {first_id}, and its {noun} is lost."
        ));
    }

    // The remaining sentences apply only if the second operation took effect exactly once. An effect without a request
    // does not count, because it was in the ledger before the run.
    let new_effect_count =
        changed.trace.ledger().iter().filter(|effect| effect.agent == second_agent && effect.request.is_some()).count();
    if new_effect_count != 1 {
        return None;
    }
    if changed.trace.task_of(second_agent).args != changed.trace.scenario().task.args {
        return Some(format!(
            "{second_id} is a new operation with its own ID in its arguments, so its {noun} is no duplicate."
        ));
    }

    Some(effect_despite_equal_arguments(changed, second_agent))
}

/// Why the second operation took effect, although it looks like a retry of the first.
fn effect_despite_equal_arguments(changed: RunFacts<'_>, second_agent: AgentId) -> String {
    let noun = changed.effect_noun();
    let second_id = &changed.trace.task_of(second_agent).id;

    let because_of_id =
        |result: &str| format!("{second_id} has its own operation ID, so {result}, although the arguments are equal.");

    // A harness that sends each operation only once would block a repeat. Only the new ID lets this call through.
    if changed.harness_sends_once() {
        return because_of_id("the harness sends it");
    }

    // A hashed key ignores the operation ID. So the ID is the cause if a hashed key would lose the second effect.
    if changed.has_pinned_key() && changed.hash_would_suppress_effect_of(second_agent) {
        // Mention the key only if the service stores keys.
        return if changed.trace.scenario().contract.stores_keys() {
            because_of_id(&format!("it gets its own key and its own {noun}"))
        } else {
            because_of_id("the harness sends it")
        };
    }

    if changed.has_duplicate() {
        let first_id = &changed.trace.scenario().task.id;
        return format!(
            "{second_id} is a new operation, so its {noun} is no duplicate. The service cannot tell it from the repeat of {first_id}."
        );
    }
    format!("{second_id} is a new operation, so its {noun} is no duplicate, although the arguments are equal.")
}

/// What if two workers take the task? That adds an agent at the end of the list, with the same operation.
pub(super) fn second_worker_reason(changed: RunFacts<'_>) -> Option<String> {
    let first_worker = AgentId::default();
    let second_worker = changed.trace.agents().last()?;

    if changed.has_effect_of(first_worker)
        && changed.has_effect_of(second_worker)
        && let Some(sentence) = why_both_workers_took_effect(changed)
    {
        return Some(sentence.to_owned());
    }

    let has_sent_harmlessly = changed.effect_count() == 1 && changed.has_sent(second_worker);
    let hashes_same_words = changed.has_hashed_key() && !changed.model_rewords();
    let has_waited =
        changed.total_request_count() == 1 && changed.has_harness_step(|step| matches!(step, StepKind::Waits(_)));
    let sentence = if has_sent_harmlessly && hashes_same_words && changed.key_prevents_duplicate() {
        "The two hashes are equal only because both workers use exactly the same words."
    } else if has_waited && changed.pinning_prevents_request() {
        "The second worker finds the first one's request in the record, so it waits and sends nothing."
    } else if has_sent_harmlessly && changed.has_pinned_key() && changed.key_prevents_duplicate() {
        "Both workers find the same key under the operation ID, so the service acts only once."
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
