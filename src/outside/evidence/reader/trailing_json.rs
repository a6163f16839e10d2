//! An error message often ends with the JSON body that caused it, as in `API error: {"status": 503}`.
//!
//! Only the first and the last line of a message are searched for phrases. If the body spans several lines, that search
//! misses the 503, which leaves the call's outcome unknown. It finds only an *ordinary* error, which says that the call
//! has failed. So the body is parsed as well.

use super::context::Context;
use super::{Classification, Reason, ResponseKind, content, text};

/// Corrects `by_wording`, the classification of the words in `message`, by any JSON at the end of that message.
///
/// | The words report | The JSON | Result |
/// |---|---|---|
/// | An error without a cause | A 4xx refusal | That refusal |
/// | An error without a cause | Anything else | The worse of the two |
/// | An ordinary error | Anything | The worse of the two |
/// | Anything else, such as a success or a timeout | Anything | `by_wording` |
pub(super) fn refine(by_wording: Classification, message: &str, context: Context<'_>) -> Classification {
    // "Error POSTing to endpoint" does not say what went wrong, so it has been read as a possible timeout.
    let is_cause_hidden = by_wording.reason == Reason::ErrorWithoutCause;
    let body_may_say_more = is_cause_hidden || by_wording.kind == ResponseKind::OrdinaryError;
    if !body_may_say_more {
        return by_wording;
    }
    let Some(body_start) = message.find('{') else { return by_wording };
    let Some(by_body) = content::classify_as_json(&message[body_start..], context.inside_error()) else {
        return by_wording;
    };

    // In `Error POSTing to endpoint: {"status": 422}`, the body reveals the cause, and it was no timeout.
    // A 5xx would be `ServerError` instead.
    let has_4xx_status = matches!(by_body.reason, Reason::ToolReports4xx(_));
    if is_cause_hidden && has_4xx_status {
        return by_body;
    }

    // Returned data can be worded like an error too, as the log line `2026-01-01 ERROR db: {"status": 503}` is. The 503
    // need not be about this call then, so it is marked as a guess.
    let is_about_this_call = text::reports_error(message, context);
    let by_body = if is_about_this_call { by_body } else { by_body.into_guess_if_ambiguous() };

    by_wording.max(by_body)
}
