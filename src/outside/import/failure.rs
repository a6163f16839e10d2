//! Decides from a logged result, error message or status how a call ended.
//!
//! The [`reader`] classifies a response as a [`Reading`]: a broad [`Kind`], and the specific [`Rule`] that matched.
//! This module turns that into the importer's [`Outcome`]. For example, "timed out" has the kind `AmbiguousError` and
//! the rule `Timeout`, and becomes `Outcome::TimedOut`.
//!
//! `Outcome::SUCCESS` and `Outcome::REJECTED` stand for the statuses 200 and 400, even if the log has no status.
//!
//! Three outcomes describe an error response that is assumed to have had no effect. They differ in what overturns that
//! assumption:
//!
//! | Outcome | Example | Becomes `AmbiguousError`, which may have had an effect |
//! |---|---|---|
//! | `REJECTED` | "Rate limit exceeded" | Never |
//! | `Declined` | "Template not found" | If the same call later succeeds, so the template was not at fault |
//! | `Failed` | "Something went wrong" | If the agent repeats the call instead of correcting it |
//!
//! This module sees one call at a time. The last column is applied by `repeats::revise_outcomes` for an agent's
//! transcript, and by `count::mark_repeated_errors_ambiguous` for spans.

pub(super) mod command;
mod error_lines;
mod unconfirmed;

pub(super) use self::unconfirmed::Receipt;
use super::task::Outcome;
use crate::evidence::reader::{self, Call, Input, Kind, Reading, Rule};

/// Some rules have an outcome of their own. For all other rules, the kind decides.
pub(super) const fn to_outcome(reading: Reading) -> Outcome {
    match reading.rule {
        Rule::Timeout | Rule::Aborted => Outcome::TimedOut,
        Rule::Disconnect => Outcome::Reset,
        // A tool may relay the error of a request that it sent to another service. That counts as the call's own error.
        Rule::NotSent | Rule::RelayedNotSent => Outcome::NotSent,
        Rule::ServerError(status) | Rule::RelayedRefusalStatus(status) => Outcome::Status(status),
        // "Template not found", or a program that the tool could not start.
        Rule::ApparentRefusal | Rule::NotStarted => Outcome::Declined,
        // Rate limits expire, so a later success casts no doubt on this refusal.
        Rule::RateLimit => Outcome::REJECTED,
        // Some of the work was done.
        Rule::PartialFailure => Outcome::AmbiguousError,
        _ => match reading.kind {
            Kind::Success => Outcome::SUCCESS,
            // Unfinished work may still take effect, just like a call that timed out.
            Kind::Pending => Outcome::TimedOut,
            // The call was never run, for example because the request was invalid.
            Kind::Rejection => Outcome::REJECTED,
            // Agents meet such errors all the time, and usually correct their calls.
            Kind::OrdinaryError => Outcome::Failed,
            // The call may have had an effect, for example because it was killed while it ran.
            Kind::AmbiguousError => Outcome::AmbiguousError,
        },
    }
}

/// Whether a request with this status added no effect. That includes a request whose key was in use by another: any
/// effect is counted for that other request.
pub(super) fn is_rejection(status: u16) -> bool {
    let reading = reader::read(Input::status(status), Call::default());
    reading.kind == Kind::Rejection || reading.rule == Rule::KeyInUse
}

/// The outcome of an HTTP request, from the error that its HTTP library reported.
///
/// The message must name a status, such as 503, or show that no response arrived, as "timed out" does. Any other
/// message yields `None`.
pub(super) fn outcome_of_transport_error(message: &str) -> Option<Outcome> {
    let reading = reader::read(Input::ClientError(message), Call::default());
    let outcome = to_outcome(reading);
    let names_status = matches!(reading.rule, Rule::ServerError(_) | Rule::RelayedRefusalStatus(_));
    let got_no_response = matches!(outcome, Outcome::TimedOut | Outcome::Reset | Outcome::NotSent);
    if names_status || got_no_response { Some(outcome) } else { None }
}

/// The outcome of a failed OpenTelemetry span that is not an HTTP request, such as a tool call. `None` if the message
/// is too vague even for a guess.
pub(super) fn outcome_of_span_error(message: &str) -> Option<Outcome> {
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
    if has_several_words && !may_lack_response { Some(Outcome::Failed) } else { None }
}

/// The outcome of a tool call that the log flags as failed.
pub(super) fn outcome_of_error(message: &str) -> Outcome {
    to_outcome(read_error(message))
}

/// The outcome of a tool call whose result may report a success or an error.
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
pub(super) fn outcome_of_grpc_status(code: &str) -> Outcome {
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
