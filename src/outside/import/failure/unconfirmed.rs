//! Results that report neither an error nor finished work.

use serde_json::Value;

use super::{first_line, is_confirmation, starts_as_error};
use crate::evidence::{self, Fingerprint, payload, words};
use crate::import::task::Outcome;

const RUNNING_STATES: &str = "pending processing running inprogress queued";
const UNKNOWN_STATES: &str = "unknown aborted interrupted indeterminate unconfirmed";
/// Words for the call itself. "Order cancelled" confirms the work, but "request cancelled" does not.
const CALL_NOUNS: &str = "request operation call execution tool outcome result status";
/// A longer sentence is content, not a status.
const STATUS_WORDS_MAX: usize = 10;
/// A longer result is content, such as a web page, unless one of its lines reports an error.
const MESSAGE_BYTES_MAX: usize = 400;

/// How far a result without an error confirms the work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) enum Receipt {
    /// It has an id, a success flag or a word of confirmation.
    Confirmed,
    /// The work was accepted, and has not finished.
    Running,
    Empty,
    /// A message that confirms nothing, with a fingerprint of its wording.
    Unclear(Fingerprint),
    Content,
}

impl Receipt {
    /// `has_id` says whether the result names the object that the call made.
    pub(in crate::import) fn of(result: &str, has_id: bool) -> Self {
        let result = result.trim();
        if matches!(result, "" | "null" | "None" | "{}") {
            return Self::Empty;
        }
        let body = payload::parse(result.as_bytes()).filter(|body| body.is_object() || body.is_array());
        let states = || body.iter().flat_map(|body| [&body["status"], &body["state"]]).filter_map(Value::as_str);
        let has_error_line = body.is_none() && result.lines().any(|line| starts_as_error(first_line(line)));
        let is_confirmed = match &body {
            Some(body) => is_confirmed(body) || states().any(is_confirmation),
            None => !has_error_line && is_confirmation(first_line(result)) && !result.contains("waiting"),
        };
        if states().any(|state| of_sentence(state).is_some()) {
            Self::Running
        } else if is_confirmed || (has_id && !has_error_line) {
            Self::Confirmed
        } else if has_error_line || result.len() <= MESSAGE_BYTES_MAX {
            let words = result.split(|letter: char| !letter.is_alphanumeric());
            let wording = words.filter(|word| !word.is_empty() && !word.contains(|letter: char| letter.is_numeric()));
            Self::Unclear(Fingerprint::of(wording.collect::<Vec<_>>()))
        } else {
            Self::Content
        }
    }
}

/// Whether a JSON result has an id or a success flag.
pub(super) fn is_confirmed(body: &Value) -> bool {
    evidence::object_id(body).is_some() || body["ok"] == true || body["success"] == true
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
