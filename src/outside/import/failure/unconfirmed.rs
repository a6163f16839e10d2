//! Results that report neither an error nor finished work.

use crate::evidence::{payload, words};
use crate::import::task::Outcome;

const RUNNING_STATES: &str = "pending processing running inprogress queued";
const UNKNOWN_STATES: &str = "unknown aborted interrupted indeterminate unconfirmed";
/// Words for the call itself. "Order cancelled" confirms the work, but "request cancelled" does not.
const CALL_NOUNS: &str = "request operation call execution tool outcome result status";
/// A longer sentence is content, not a status.
const STATUS_WORDS_MAX: usize = 10;

/// Why a result that counts as a success may not have satisfied the agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) enum Unconfirmed {
    /// The work was accepted, and has not finished.
    Running,
    Empty,
}

impl Unconfirmed {
    pub(in crate::import) fn of_result(result: &str) -> Option<Self> {
        if matches!(result.trim(), "" | "null" | "None" | "{}") {
            return Some(Self::Empty);
        }
        let body = payload::parse(result.as_bytes())?;
        let mut states = ["status", "state"].into_iter().filter_map(|name| body[name].as_str());
        states.any(|state| of_sentence(state).is_some()).then_some(Self::Running)
    }
}

/// The outcome if a short text says that the work is still running, or that its end is unknown.
pub(super) fn of_sentence(sentence: &str) -> Option<Outcome> {
    if sentence.split_whitespace().nth(STATUS_WORDS_MAX).is_some() {
        return None;
    }
    let words = words::split(&sentence.to_lowercase().replace(['_', '-'], " ").replace("in progress", "inprogress"));
    let has_any = |list| words.iter().any(|word| words::lists(list, word));
    let is_status = words.len() == 1 || has_any(CALL_NOUNS);
    if has_any(RUNNING_STATES) && (is_status || has_any("still is")) {
        Some(Outcome::TimedOut)
    } else if (is_status && has_any(UNKNOWN_STATES)) || (has_any(CALL_NOUNS) && has_any("cancelled canceled")) {
        Some(Outcome::SERVER_ERROR)
    } else {
        None
    }
}
