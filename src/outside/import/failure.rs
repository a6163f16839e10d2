//! The importer's policy for each kind of response that [`reader`] recognises.
//!
//! Agents meet ordinary errors all the time, and correct their calls. Such an error is [`Outcome::Failed`] or
//! [`Outcome::Declined`], and counts as no effect until a repeat of the same call makes it suspect.

pub(super) mod command;
mod unconfirmed;

pub(super) use self::unconfirmed::Receipt;
use super::task::Outcome;
use crate::evidence::reader::{self, Call, Input, Kind, Reading, Rule};

pub(super) const fn to_outcome(reading: Reading) -> Outcome {
    match (reading.kind, reading.rule) {
        (Kind::Success, _) => Outcome::SUCCESS,
        (Kind::Pending, _) | (_, Rule::Timeout | Rule::Aborted) => Outcome::TimedOut,
        (_, Rule::Disconnect) => Outcome::Reset,
        (_, Rule::NotSent | Rule::RelayedNotSent) => Outcome::NotSent,
        (_, Rule::ServerError(status) | Rule::RelayedStatus(status)) => Outcome::Status(status),
        // Time alone lifts a rate limit, so a later success does not contradict it.
        (Kind::Rejection, _) | (_, Rule::RateLimit) => Outcome::REJECTED,
        (_, Rule::WordedRefusal | Rule::NotStarted) => Outcome::Declined,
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

/// The outcome of a request that has an error instead of a status. `None` if the message does not say.
pub(super) fn of_transport_error(message: &str) -> Option<Outcome> {
    let reading = reader::read(Input::ClientError(message), Call::default());
    let outcome = to_outcome(reading);
    let names_status = matches!(reading.rule, Rule::ServerError(_) | Rule::RelayedStatus(_));
    (names_status || outcome.status().is_none()).then_some(outcome)
}

/// The outcome of a failed span that is not an HTTP request. `None` if the message does not say.
pub(super) fn of_span_error(message: &str) -> Option<Outcome> {
    let reading = read_logged(message, true);
    if reading.rule != Rule::OtherError {
        return Some(to_outcome(reading));
    }

    // Any other sentence was written by whoever handled the call, so a response arrived.
    let lower = message.to_lowercase();
    let is_sentence = lower.contains([' ', '_']);
    let has_response = is_sentence && !lower.contains("connect") && !lower.contains("error running tool");
    if has_response { Some(to_outcome(reading)) } else { None }
}

/// The outcome of a tool call, from its result and from whether the log flags that as an error.
pub(super) fn of_tool_result(result: &str, is_flagged: bool) -> Outcome {
    to_outcome(read_logged(result, is_flagged))
}

fn read_logged(text: &str, is_error: bool) -> Reading {
    reader::read(Input::Logged { text, is_error }, Call::default())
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
