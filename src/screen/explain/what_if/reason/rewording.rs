//! Explains the answer to "What if the model rewords its retry?"
//!
//! For example, the model writes "March invoice" and then "Invoice for March". A pinned key resends the first words,
//! while a hashed key changes with them.
//!
//! The [parent module](super) has the rules for these functions.

use retryscope_core::trace::steps::StepKind;

use crate::explain::what_if::facts::RunFacts;

/// Says what the new words did. With `None`, the caller uses the *general explanation*, which describes the outcome
/// without regard to this question.
pub(super) fn reason(before: RunFacts<'_>, after: RunFacts<'_>) -> Option<String> {
    let has_reworded_retry = after.has_changed_call();
    if !has_reworded_retry {
        return Some("The model writes no retry in this run, so it has nothing to reword.".to_owned());
    }
    // If the original retry already has other arguments, such as another amount, do not blame the new words.
    if before.has_changed_call() {
        let ends_as_before = after.has_same_counts_and_outcomes_as(before);
        return ends_as_before
            .then(|| "The retry changes its arguments anyway, so new words make no difference.".to_owned());
    }

    how_record_handles_new_words(after)
        .or_else(|| how_new_words_break_hash(after))
        .or_else(|| why_words_do_not_matter(after))
}

/// The sentences for a pinned key.
fn how_record_handles_new_words(after: RunFacts<'_>) -> Option<String> {
    let sentence = if after.has_harness_step(|step| matches!(step, StepKind::BlocksChangedCall(_))) {
        // The setting `material` lists the arguments that must not change. The user can leave the reworded one out.
        "This harness allows no change to those words, so it asks a person. State `material` to let it resend."
            .to_owned()
    } else if after.has_resent_saved_args() && after.hash_would_make_more_effects() {
        // A hashed key would do worse, so the pinned key explains the outcome by itself.
        "The harness resends the saved key with the first arguments, so the new words are never sent.".to_owned()
    } else if after.has_resent_saved_args() {
        // A hashed key would do no worse, so something else has to explain the outcome.
        format!("The new words are never sent. {}", after.general_explanation())
    } else if after.would_send_more_without_record() {
        // For example, the agent repeats its turn after a success, and the record returns that success.
        "The harness finds the call by its operation ID, whatever its words, and sends nothing more.".to_owned()
    } else {
        return None;
    };
    Some(sentence)
}

/// The sentence for a hashed key that changed with the words, and so let a duplicate through.
fn how_new_words_break_hash(after: RunFacts<'_>) -> Option<String> {
    let is_hash_to_blame = after.has_effects_with_different_hashes() && after.same_key_would_help();
    is_hash_to_blame.then(|| "New words make a new hash, so the service sees a new key.".to_owned())
}

/// The sentences for a strategy with no key, or with a new key per attempt. Its retry makes a duplicate in any words.
///
/// Such a run cannot show the danger of rewording. So the text invites the user to compare this strategy with a hashed
/// key, for which the words do matter.
fn why_words_do_not_matter(after: RunFacts<'_>) -> Option<String> {
    let cause = if after.has_no_key() {
        "Without a key, a retry looks new in any words."
    } else if after.has_key_per_attempt() {
        "With a new key, a retry looks new in any words."
    } else {
        return None;
    };

    let first_args = &after.trace.scenario().task.args;
    let has_reworded_duplicate = after.is_duplicated_by_retry()
        && after.trace.ledger().iter().any(|effect| after.trace.args_of(effect) != first_args);
    let is_key_to_blame = has_reworded_duplicate && after.same_key_would_help();
    is_key_to_blame.then(|| format!("{cause} New words break a hashed key: open the run, and compare."))
}
