//! Explains the answer to "What if the customer buys it again?"
//!
//! To answer it, the run is simulated again with a second agent, which makes the second purchase. That is the `changed`
//! run, and two charges are right in it.
//!
//! The danger is that the second purchase is taken for a retry. For example, two equal purchases have the same hashed
//! key, so the service replays the first charge, and the second is lost.

use retryscope_core::model::AgentId;

use crate::explain::what_if::facts::RunFacts;

/// Says why the second operation was lost, or why it took effect. With `None`, the caller uses a general explanation.
pub(super) fn reason(changed: RunFacts<'_>) -> Option<String> {
    let noun = changed.effect_noun();
    let second_agent = changed.trace.agents().last()?;
    let second_id = &changed.trace.task_of(second_agent).id;
    let first_id = &changed.trace.scenario().task.id;
    if changed.has_hashed_key() && changed.key_suppresses_effect_of(second_agent) {
        return Some(format!(
            "Equal arguments give an equal hash, so the service takes {second_id} for a retry of {first_id}, and its {noun} is lost."
        ));
    }

    // The remaining sentences say that the second operation went well, so it must have exactly one effect. An effect
    // without a request existed before the run.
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

    let own_id_sentence =
        |result: &str| format!("{second_id} has its own operation ID, so {result}, although the arguments are equal.");

    // A harness that sends each operation only once would block a repeat. Only the new ID lets this call through.
    if changed.harness_sends_once() {
        return own_id_sentence("the harness sends it");
    }

    // The pinned key gets the credit only if the same run with a hashed key would have lost the second operation.
    if changed.has_pinned_key() && changed.hash_would_suppress_effect_of(second_agent) {
        if changed.trace.scenario().contract.stores_keys() {
            return own_id_sentence(&format!("it gets its own key and its own {noun}"));
        }
        // This service ignores keys, so the sentence is about the harness. With a hashed key, the harness might have
        // found the first operation in its cache of successes, and skipped the second.
        return own_id_sentence("the harness sends it");
    }

    if changed.has_duplicate() {
        let first_id = &changed.trace.scenario().task.id;
        return format!(
            "{second_id} is a new operation, so its {noun} is no duplicate. The service cannot tell it from the repeat of {first_id}."
        );
    }
    format!("{second_id} is a new operation, so its {noun} is no duplicate, although the arguments are equal.")
}
