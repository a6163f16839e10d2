//! A tool has reported an error, and nothing in it suggests a timeout or the like. How likely is it that the tool had
//! an effect before it failed? `import` draws its conclusion from the reason that this file chooses:
//!
//! | The tool `pay` says | Reason | An effect is taken as |
//! |---|---|---|
//! | "Connection refused" | `ToolReportsNotSent` | Ruled out |
//! | "Invalid amount" | `LooksLikeRefusal` | Unlikely, but not ruled out |
//! | "Card charged. The address is invalid" | `PartialFailure` | Possible |
//! | "Card charged, but the address is invalid" | `ConfirmedWork` | Likely |

use std::collections::HashSet;

use super::confirmed_work::confirms_work_before_but;
use super::message::ErrorMessage;
use crate::evidence::reader::phrases::{PhraseList, PhraseMatches};
use crate::evidence::reader::{Reason, lines};
use crate::evidence::words;

/// `explicit` is any failure that the message names outright, such as "HTTP 404" or "connection refused".
pub(super) fn classify(message: &ErrorMessage<'_>, explicit: Option<Reason>, tool: Option<&str>) -> Reason {
    // An explicit failure may be in quotation marks, as in `code 'ETIMEDOUT'`. The rules here skip such quoted words.
    let phrases = &message.unquoted_phrases;
    if confirms_work_before_but(message) {
        return Reason::ConfirmedWork;
    }
    if reports_finished_step(phrases) {
        return Reason::PartialFailure;
    }

    if let Some(reason) = explicit {
        // "Connection refused" alone would rule out an effect. In "could not send the receipt: connection refused", a
        // payment may have come first, so return `LooksLikeRefusal`, which does not rule out an effect.
        if blames_later_step(phrases, tool) {
            return Reason::LooksLikeRefusal;
        }
        return reason;
    }

    if phrases.has(PhraseList::NotStarted) {
        Reason::ProgramNotStarted
    } else if phrases.has(PhraseList::RateLimit) {
        Reason::RateLimit
    } else if message.is_refusal {
        // "Invalid amount". The words alone cannot show whether the tool did something before it refused.
        Reason::LooksLikeRefusal
    } else {
        Reason::OtherError
    }
}

/// Whether a clause before the last reports a finished step, as in "refund issued; the address is invalid".
fn reports_finished_step(matches: &PhraseMatches) -> bool {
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
fn blames_later_step(matches: &PhraseMatches, tool: Option<&str>) -> bool {
    let Some(tool) = tool else { return false };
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
