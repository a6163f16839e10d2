//! Decides from a logged result, error message or status how a call ended.
//!
//! The [`reader`] classifies a response as a [`Reading`]: a broad [`Kind`], and the specific [`Rule`] that matched.
//! This module turns that into the importer's [`Outcome`]. For example, "timed out" has the kind `AmbiguousError` and
//! the rule `Timeout`, and becomes `Outcome::TimedOut`.
//!
//! `Outcome::SUCCESS` and `Outcome::REJECTED` are constants for `Status(200)` and `Status(400)`. The importer invents
//! these statuses: the log need not contain them.
//!
//! Agents meet ordinary errors all the time, and correct their calls. So `REJECTED`, `Declined` and `Failed` count as
//! no effect. A later pass sees what happened next, and may revise `Declined` or `Failed` to `AmbiguousError`:
//!
//! | Outcome | Example message | May the call have had an effect? |
//! |---|---|---|
//! | `REJECTED` | "rate limit exceeded" | No. This outcome is never revised. |
//! | `Declined` | "template not found" | Only if the same call later succeeds, so its arguments were not at fault. |
//! | `Failed` | "something went wrong" | Only if the agent repeats the call instead of correcting it. |
//! | `AmbiguousError` | A message that the outcome is unknown | Yes. |

pub(super) mod command;
mod error_lines;
mod unconfirmed;

pub(super) use self::unconfirmed::Receipt;
use super::task::Outcome;
use crate::evidence::reader::{self, Call, Input, Kind, Reading, Rule};

/// The order of the arms matters, because a specific rule can override its kind. For example, `Rule::NotSent` has the
/// kind `Rejection`, but must become `Outcome::NotSent`.
pub(super) const fn to_outcome(reading: Reading) -> Outcome {
    match (reading.kind, reading.rule) {
        (Kind::Success, _) => Outcome::SUCCESS,
        // Unfinished work may still take effect, just like a call that timed out.
        (Kind::Pending, _) | (_, Rule::Timeout | Rule::Aborted) => Outcome::TimedOut,
        (_, Rule::Disconnect) => Outcome::Reset,
        // `Relayed` means that the tool sent a request to another service, and reports that request's error.
        (_, Rule::NotSent | Rule::RelayedNotSent) => Outcome::NotSent,
        (_, Rule::ServerError(status) | Rule::RelayedRefusalStatus(status)) => Outcome::Status(status),
        // A rate limit is not `Declined`, which is revised if the same call later succeeds. Rate limits expire, so a
        // later success is expected, and does not suggest that the first call took effect.
        (Kind::Rejection, _) | (_, Rule::RateLimit) => Outcome::REJECTED,
        // "Template not found", or a program that the tool could not start. The tool itself did run.
        (_, Rule::ApparentRefusal | Rule::NotStarted) => Outcome::Declined,
        // A partial failure says that some work was done, whatever the agent does next.
        (Kind::AmbiguousError, _) | (_, Rule::PartialFailure) => Outcome::AmbiguousError,
        (Kind::OrdinaryError, _) => Outcome::Failed,
    }
}

/// Whether a request with this status added no effect. That includes a request whose key was in use by another: any
/// effect is counted for that other request.
pub(super) fn is_rejection(status: u16) -> bool {
    let reading = reader::read(Input::status(status), Call::default());
    reading.kind == Kind::Rejection || reading.rule == Rule::KeyInUse
}

/// The outcome of a request that has an error instead of a status.
///
/// The message must name a status, such as 503, or show that no response arrived, as "timed out" does. Other messages,
/// such as "something went wrong" or "template not found", yield `None`, because they do not show whether the server
/// responded.
pub(super) fn of_transport_error(message: &str) -> Option<Outcome> {
    let reading = reader::read(Input::ClientError(message), Call::default());
    let outcome = to_outcome(reading);
    let names_status = matches!(reading.rule, Rule::ServerError(_) | Rule::RelayedRefusalStatus(_));
    let got_no_response = matches!(outcome, Outcome::TimedOut | Outcome::Reset | Outcome::NotSent);
    if names_status || got_no_response { Some(outcome) } else { None }
}

/// The outcome of a failed span that is not an HTTP request. `None` if the message does not say.
pub(super) fn of_span_error(message: &str) -> Option<Outcome> {
    let reading = read_error(message);
    if reading.rule != Rule::OtherError {
        return Some(to_outcome(reading));
    }

    // No specific rule matched, so a heuristic guesses whether a response arrived. Several words, as in "something went
    // wrong" or `something_broke`, probably come from the code that handled the call. A single word, such as "Error",
    // shows nothing. Nor does a message that mentions the connection, or only says that the tool failed.
    let message = message.to_lowercase();
    let has_several_words = message.contains([' ', '_']);
    let may_lack_response = message.contains("connect") || message.contains("error running tool");
    if has_several_words && !may_lack_response { Some(to_outcome(reading)) } else { None }
}

/// The outcome of a tool call, from its result and from whether the log flags that as an error.
pub(super) fn of_tool_result(result: &str, is_flagged: bool) -> Outcome {
    to_outcome(if is_flagged { read_error(result) } else { read_result(result) })
}

/// The outcome of a tool call, from the text of its result alone.
pub(super) fn outcome_of_text(result: &str) -> Outcome {
    to_outcome(read_result(result))
}

/// Classifies a text that is known to be an error message.
fn read_error(text: &str) -> Reading {
    reader::read(Input::Logged { text, is_error: true }, Call::default())
}

/// Classifies a text that may report a success or an error.
fn read_result(text: &str) -> Reading {
    reader::read(Input::Logged { text, is_error: false }, Call::default())
}

/// The outcome for a gRPC status code, after <https://cloud.google.com/apis/design/errors>.
pub(super) fn of_grpc_status(code: &str) -> Outcome {
    match code {
        "0" | "OK" => Outcome::SUCCESS,
        "1" | "CANCELLED" | "4" | "DEADLINE_EXCEEDED" => Outcome::TimedOut,
        "5" | "NOT_FOUND" => Outcome::Status(404),
        "6" | "ALREADY_EXISTS" | "10" | "ABORTED" => Outcome::Status(409),
        "8" | "RESOURCE_EXHAUSTED" => Outcome::Status(429),
        "14" | "UNAVAILABLE" => Outcome::Status(503),
        "3"
        | "INVALID_ARGUMENT"
        | "7"
        | "PERMISSION_DENIED"
        | "9"
        | "FAILED_PRECONDITION"
        | "11"
        | "OUT_OF_RANGE"
        | "12"
        | "UNIMPLEMENTED"
        | "16"
        | "UNAUTHENTICATED" => Outcome::REJECTED,
        _ => Outcome::Status(500),
    }
}
