//! Explains the answer to "What if the model rewords its retry?"
//!
//! For example, the model writes "March invoice" and then "Invoice for March". A pinned key resends the first words,
//! while a hashed key changes with them. `before` is the original run, and `after` is the run with the rewording.
//!
//! A check with `would` in its name confirms a cause by simulating the run with another kind of key. That is slow, so
//! it comes last in a condition.

use retryscope_core::internal::steps::StepKind;

use crate::explain::what_if::facts::RunFacts;

/// The first sentence that is true of the runs, or `None` to fall back on the general explanation.
pub(super) fn reason(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    if !after.has_changed_call() {
        return Some("The model writes no retry in this run, so it has nothing to reword.".to_owned());
    }
    // The original retry already has other arguments, such as another amount. The sentences below would blame the new
    // words for the result of that.
    if before.has_changed_call() {
        let ends_as_before = after.has_same_counts_and_outcomes_as(before);
        return ends_as_before
            .then(|| "The retry changes its arguments anyway, so new words make no difference.".to_owned());
    }

    how_record_handles_new_words(after).or_else(|| why_retry_looks_new(after))
}

/// The sentences for a pinned key.
fn how_record_handles_new_words(after: RunFacts<'_>) -> Option<String> {
    let sentence = if after.has_harness_step(|step| matches!(step, StepKind::BlocksChangedCall(_))) {
        "This harness counts those words as material, so it asks a person. State `material` to let it resend."
            .to_owned()
    } else if after.has_resent_saved_args() && after.hash_would_make_more_effects() {
        "The harness resends the saved key with the first arguments, so the new words are never sent.".to_owned()
    } else if after.has_resent_saved_args() {
        format!("The new words are never sent. {}", after.general_explanation())
    } else if after.would_send_more_without_record() {
        // For example, the agent repeats its turn after a success, and the record returns that success.
        "The harness finds the call by its operation ID, whatever its words, and sends nothing more.".to_owned()
    } else {
        return None;
    };
    Some(sentence)
}

/// The sentences for a duplicate that an unchanged key would have prevented.
fn why_retry_looks_new(after: RunFacts<'_>) -> Option<String> {
    const TRY_HASHED_KEY: &str = "New words break a hashed key: open the run, and compare.";
    let first_args = &after.trace.scenario().task.args;
    let has_reworded_duplicate = after.is_duplicated_by_retry()
        && after.trace.ledger().iter().any(|effect| after.trace.args_of(effect) != first_args);

    let sentence = if after.has_effects_with_different_hashes() && after.same_key_would_help() {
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
