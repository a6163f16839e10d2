//! Decides from a logged result, error message or status how a call ended.
//!
//! The [`reader`] classifies a response as a [`Classification`]: a broad [`ResponseKind`], and the specific [`Reason`] that matched.
//! This module turns that into the importer's [`CallOutcome`]. For example, "timed out" has the kind `AmbiguousError` and
//! the rule `Timeout`, and becomes `CallOutcome::TimedOut`.
//!
//! `CallOutcome::SUCCESS` and `CallOutcome::DEFINITE_REJECTION` stand for the statuses 200 and 400, even if the log has no status.
//!
//! Three outcomes describe an error response that is assumed to have had no effect. They differ in what overturns that
//! assumption:
//!
//! | Outcome | Example | Becomes `AmbiguousError`, which may have had an effect |
//! |---|---|---|
//! | `DEFINITE_REJECTION` | "Rate limit exceeded" | Never |
//! | `ApparentRejection` | "Template not found" | If the same call later succeeds, so the template was not at fault |
//! | `UnexplainedError` | "Something went wrong" | If the agent repeats the call instead of correcting it |
//!
//! This module sees one call at a time. The last column is applied by `repeats::revise_outcomes` for an agent's
//! transcript, and by `count::mark_repeated_errors_ambiguous` for spans.

pub(super) mod command;
mod error_lines;
mod unconfirmed;

pub(super) use self::unconfirmed::ResultConfirmation;
use super::task::CallOutcome;
use crate::evidence::reader::{self, CallInfo, Classification, RawResponse, Reason, ResponseKind};

/// Some rules have an outcome of their own. For all other rules, the kind decides.
pub(super) const fn to_outcome(reading: Classification) -> CallOutcome {
    match reading.reason {
        Reason::Timeout | Reason::Aborted => CallOutcome::TimedOut,
        Reason::Disconnect => CallOutcome::ConnectionReset,
        // A tool may relay the error of a request that it sent to another service. That counts as the call's own error.
        Reason::NotSent | Reason::ToolReportsNotSent => CallOutcome::NotSent,
        Reason::ServerError(status) | Reason::ToolReportsRefusalStatus(status) => CallOutcome::Status(status),
        // "Template not found", or a program that the tool could not start.
        Reason::RefusalAfterPossibleEffect | Reason::ProgramNotStarted => CallOutcome::ApparentRejection,
        // Rate limits expire, so a later success casts no doubt on this refusal.
        Reason::RateLimit => CallOutcome::DEFINITE_REJECTION,
        // Some of the work was done.
        Reason::PartialFailure => CallOutcome::AmbiguousError,
        _ => match reading.kind {
            ResponseKind::Success => CallOutcome::SUCCESS,
            // Unfinished work may still take effect, just like a call that timed out.
            ResponseKind::Pending => CallOutcome::TimedOut,
            // The call was never run, for example because the request was invalid.
            ResponseKind::Rejection => CallOutcome::DEFINITE_REJECTION,
            // Agents meet such errors all the time, and usually correct their calls.
            ResponseKind::OrdinaryError => CallOutcome::UnexplainedError,
            // The call may have had an effect, for example because it was killed while it ran.
            ResponseKind::AmbiguousError => CallOutcome::AmbiguousError,
        },
    }
}

/// Whether a request with this status added no effect. That includes a request whose key was in use by another: any
/// effect is counted for that other request.
pub(super) fn is_rejection(status: u16) -> bool {
    let reading = reader::classify(RawResponse::from_status(status), CallInfo::default());
    reading.kind == ResponseKind::Rejection || reading.reason == Reason::KeyInUse
}

/// The outcome of an HTTP request, from the error that its HTTP library reported.
///
/// The message must name a status, such as 503, or show that no response arrived, as "timed out" does. Any other
/// message yields `None`.
pub(super) fn outcome_of_transport_error(message: &str) -> Option<CallOutcome> {
    let reading = reader::classify(RawResponse::ClientError(message), CallInfo::default());
    let outcome = to_outcome(reading);
    let names_status = matches!(reading.reason, Reason::ServerError(_) | Reason::ToolReportsRefusalStatus(_));
    let got_no_response =
        matches!(outcome, CallOutcome::TimedOut | CallOutcome::ConnectionReset | CallOutcome::NotSent);
    if names_status || got_no_response { Some(outcome) } else { None }
}

/// The outcome of a failed OpenTelemetry span that is not an HTTP request, such as a tool call. `None` if the message
/// is too vague even for a guess.
pub(super) fn outcome_of_span_error(message: &str) -> Option<CallOutcome> {
    let reading = read_error(message);
    if reading.reason != Reason::OtherError {
        return Some(to_outcome(reading));
    }

    // No specific rule matched, so a heuristic guesses whether a response arrived. Several words, as in "something went
    // wrong" or `something_broke`, probably come from the code that handled the call. A single word, such as "Error",
    // shows nothing. Nor does a message that mentions the connection, or only says that the tool failed.
    let message = message.to_lowercase();
    let has_several_words = message.contains([' ', '_']);
    let may_lack_response = message.contains("connect") || message.contains("error running tool");
    if has_several_words && !may_lack_response { Some(CallOutcome::UnexplainedError) } else { None }
}

/// The outcome of a tool call that the log flags as failed.
pub(super) fn outcome_of_error(message: &str) -> CallOutcome {
    to_outcome(read_error(message))
}

/// The outcome of a tool call whose result may report a success or an error.
pub(super) fn outcome_of_text(result: &str) -> CallOutcome {
    to_outcome(read_result(result))
}

/// Classifies a text that is known to be an error message.
fn read_error(text: &str) -> Classification {
    reader::classify(RawResponse::Logged { text, is_error: true }, CallInfo::default())
}

/// Classifies a text that may report a success or an error.
fn read_result(text: &str) -> Classification {
    reader::classify(RawResponse::Logged { text, is_error: false }, CallInfo::default())
}

/// The outcome for a gRPC status code, after <https://cloud.google.com/apis/design/errors>.
pub(super) fn outcome_of_grpc_status(code: &str) -> CallOutcome {
    match code {
        "0" | "OK" => CallOutcome::SUCCESS,
        "1" | "CANCELLED" | "4" | "DEADLINE_EXCEEDED" => CallOutcome::TimedOut,
        "5" | "NOT_FOUND" => CallOutcome::Status(404),
        "6" | "ALREADY_EXISTS" | "10" | "ABORTED" => CallOutcome::Status(409),
        "8" | "RESOURCE_EXHAUSTED" => CallOutcome::Status(429),
        "14" | "UNAVAILABLE" => CallOutcome::Status(503),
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
        | "UNAUTHENTICATED" => CallOutcome::DEFINITE_REJECTION,
        _ => CallOutcome::Status(500),
    }
}
