//! A tool has responded in free text. Do the first words announce an error, as in "Failed to pay: no funds", or a
//! success, as in "Created ticket: Login failed"? Only the *label* counts: up to [`LABEL_TOKENS_MAX`] space-separated
//! tokens, before any colon.

use super::lines::{QuotesToRemove, mask_quotations};
use super::phrases::{PhraseList, PhraseMatches};
use crate::evidence::words;

const LABEL_TOKENS_MAX: usize = 4;
/// The phrases that make a label announce an error.
pub(super) const ERROR_LIST: PhraseList = PhraseList::ErrorOpening;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Opening {
    Error,
    Confirmation,
    Neutral,
}

pub(super) fn opening(line: &str) -> Opening {
    // Quoted text is data, and is replaced with `_`.
    let line = mask_quotations(line, QuotesToRemove::All);
    // The label is cut off after a few *tokens*, which spaces separate. But `PhraseMatches` gives positions in words,
    // and the token `RuntimeException` is two words. So count the label's words, to compare positions with its end.
    let label_tokens = before_colon(&line).split_whitespace().take(LABEL_TOKENS_MAX);
    let label_word_count: usize = label_tokens.map(|token| words::split(token).len()).sum();

    // The whole line is matched, because `PhraseMatches` leaves out a phrase that later words deny, as in
    // `error: null`.
    let matches = PhraseMatches::new(&line);
    let position_in_label =
        |list| matches.word_ranges(list).next().map(|phrase| phrase.start).filter(|at| *at < label_word_count);
    let error_at = position_in_label(ERROR_LIST);
    // A confirmation counts only if no negation comes before it: "Not created" confirms nothing.
    let confirmation_at = position_in_label(PhraseList::Confirmation)
        .filter(|at| position_in_label(PhraseList::Negation).is_none_or(|negation_at| negation_at > *at));

    match (error_at, confirmation_at) {
        (None, None) => Opening::Neutral,
        (Some(_), None) => Opening::Error,
        (None, Some(_)) => Opening::Confirmation,
        // "Created error report" is a confirmation, but "Created, but failed" is an error.
        (Some(error_at), Some(confirmation_at)) => {
            let share_clause = matches.words[confirmation_at].clause == matches.words[error_at].clause;
            if confirmation_at < error_at && share_clause { Opening::Confirmation } else { Opening::Error }
        }
    }
}

/// The text before the first `: `, or the whole line if it has none.
pub(super) fn before_colon(line: &str) -> &str {
    line.split(": ").next().unwrap_or_default()
}
