//! Suppose that the tool `pay` fails with "could not send the receipt". The payment has probably been made, so a retry
//! is unsafe. These heuristics recognise a tool that did part of its work before it failed.
//!
//! Each [`PhraseList`] is a section of `assets/phrases.txt`.
//! A *clause* is the words between two punctuation marks, and is identified by its number.

use std::collections::HashSet;

use crate::evidence::reader::lines;
use crate::evidence::reader::phrases::{PhraseList, PhraseMatches};
use crate::evidence::words;

/// Whether a clause before the last reports a finished step, as in "refund issued, but the address is invalid".
pub(super) fn reports_finished_step(matches: &PhraseMatches) -> bool {
    let Some(last_word) = matches.words.last() else { return false };
    // "Nothing saved" has a word of confirmation, but confirms nothing.
    let negative_lists = [PhraseList::Negation, PhraseList::ErrorOpening, PhraseList::Refusal];
    let negative_clauses: HashSet<_> = negative_lists.into_iter().flat_map(|list| matches.clauses(list)).collect();
    matches
        .clauses(PhraseList::Confirmation)
        .any(|clause| clause != last_word.clause && !negative_clauses.contains(&clause))
}

/// Whether an error may be that of a step after the tool's own work, as "could not send the receipt" is for `pay`.
///
/// | The error of `create_order` | Later step? |
/// |---|---|
/// | "connection refused after charging the card" | Yes |
/// | "could not send the receipt" | Yes |
/// | "could not save the order", "failed to save", "could not connect" | No |
///
/// The answer is always no if the tool's name is unknown.
pub(super) fn blames_later_step(matches: &PhraseMatches, tool: Option<&str>) -> bool {
    let Some(tool) = tool else { return false };
    // The error may say so itself: "connection refused after charging the card".
    if matches.has(PhraseList::AfterEarlierStep) {
        return true;
    }

    // The name comes from outside, so limit its length to bound the work.
    let tool_words = words::split(&lines::truncate_middle(tool));

    // The words after "could not" or "failed to" name the step. A clause such as "could not connect" is about
    // the tool's own step, and is skipped.
    let own_step_clauses: HashSet<_> = matches.clauses(PhraseList::MainRequestVerb).collect();
    let mut read_clauses = HashSet::new();
    for failed_to in matches.word_ranges(PhraseList::FailedTo) {
        let clause = matches.words[failed_to.start].clause;
        // Each clause is read only once, even if it says "could not" several times.
        let is_new_clause = read_clauses.insert(clause);
        if !is_new_clause || own_step_clauses.contains(&clause) {
            continue;
        }
        let mut step_words = matches.words[failed_to.end..].iter().take_while(|word| word.clause == clause);
        // It is another step if it shares no word with the tool's name. A lone verb, as in "failed to save", is taken
        // for the tool's own work.
        let has_several_words = step_words.clone().count() > 1;
        if has_several_words && !step_words.any(|word| tool_words.contains(&word.text)) {
            return true;
        }
    }
    false
}
