//! Does a status name a lost outcome among other words, as `queued_timeout` and `delivery_unknown` do?
//!
//! Services invent such statuses for work that outlasted their own wait, and return them with the id of that work. So
//! neither an id nor `"ok": true` outweighs one. It may still describe a stored object, and is therefore only a
//! [guess](super::Classification::is_guess).

use super::phrases::{PhraseList, PhraseMatches};
use super::{Reason, explicit_failure, lines};

/// The phrases that make a status a timeout.
pub(super) const TIMEOUT_LISTS: [PhraseList; 4] =
    [PhraseList::Timeout, PhraseList::TimeoutWord, PhraseList::ConnectTimeout, PhraseList::GaveUpWaiting];

/// Where a field is in its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Placement {
    TopLevel,
    Nested,
}

/// The ambiguous failure that a field names, if the field is a status.
///
/// Any such failure counts in the response's own status. In a nested status, or one with a longer name, only a timeout
/// counts, because values such as GitHub's `"mergeable_state": "unknown"` are part of everyday successes.
pub(super) fn lost_outcome(name: &str, value: &str, placement: Placement) -> Option<Reason> {
    let name = PhraseMatches::new(&lines::truncate_middle(name));
    let is_plain_status = name.has(PhraseList::StatusMember);
    if !is_plain_status && !PhraseMatches::new(&name.words.last()?.text).has(PhraseList::StatusMember) {
        return None;
    }

    let mut status = PhraseMatches::new(&lines::truncate_middle(value));
    status.drop_weaker_overlaps(PhraseList::Setting, &TIMEOUT_LISTS);
    if TIMEOUT_LISTS.into_iter().any(|list| status.has(list)) {
        return Some(Reason::Timeout);
    }
    if is_plain_status && placement == Placement::TopLevel { other_lost_outcome(&status) } else { None }
}

fn other_lost_outcome(status: &PhraseMatches) -> Option<Reason> {
    match explicit_failure::find(status) {
        // "Terminated" alone is what a call that ends a machine or a contract asks for.
        Some(Reason::Killed) if status.words.len() == 1 => None,
        Some(reason) if reason.is_ambiguous() => Some(reason),
        _ => {
            let is_unknown =
                status.words.iter().any(|word| PhraseMatches::new(&word.text).has(PhraseList::UnknownState));
            is_unknown.then_some(Reason::UnknownOutcome)
        }
    }
}
