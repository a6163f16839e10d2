//! The one reader of responses. The lab, the probe, the guard and the importer all call [`classify`], and differ only
//! in what they do with each [`ResponseKind`].
//!
//! For example, status 200 with the body `{"error": "timed out"}` gives [`Reason::Timeout`], whose kind is
//! `AmbiguousError`. The terms *ambiguous*, *ordinary* and *rejection* refer to [`ResponseKind`]. An ambiguous error
//! may be only a [guess](Classification::is_guess). The guard blocks a retry after an ambiguous error, but normally
//! just warns after a guess. A result is *flagged* if it is marked as an error, as by MCP's `"isError": true`.
//!
//! Start reading at [`classify`], which goes through a response from the outside in:
//!
//! - `http`, `rpc` and `graphql` read what the protocols define: statuses, error codes and the official SDKs' wording.
//! - `content` removes the wrappers around a body or a tool's result, and passes the inside to `json` or `text`.
//! - `json` looks for members that report a failure.
//! - `text` decides whether a message reports an error, partly by its `opening`, and `error` decides which kind.
//! - `blank` finds an error that is empty or vague, and `cause` decides whether its words explain it.
//! - `explicit_failure` finds a failure that a message names outright.
//! - `foreign_field` finds a validator's complaint about a field that the call did not send.
//! - `status` finds a timeout or the like inside a longer status, such as `queued_timeout`.
//! - `page` reads the title and the first heading of an HTML page.
//! - `lines` and `arguments` remove the words that say nothing about the outcome.
//! - `phrases` matches the phrases of `assets/phrases.txt`. No other module has a list of words.
//!
//! Time and memory grow in proportion to the input. A response beyond a limit is ambiguous, and never a success.

mod arguments;
mod blank;
mod cause;
mod content;
mod context;
mod error;
mod explicit_failure;
mod foreign_field;
mod graphql;
mod http;
mod json;
mod lines;
mod opening;
mod page;
mod phrases;
mod rpc;
mod status;
#[cfg(test)]
mod tests;
mod text;

use serde_json::Value;

use self::arguments::ArgumentIndex;
use self::context::{Context, TextOrigin};
pub(crate) use self::http::{reports_completion, says_in_progress};
pub(crate) use self::lines::ends_with_link;
pub(crate) use self::rpc::{INTERNAL_ERROR, INVALID_PARAMS, PARSE_ERROR, background_task_id};
pub(crate) use self::text::may_report_error;

/// Decides what a response says about the outcome of its call.
pub(crate) fn classify(response: RawResponse<'_>, call: CallInfo<'_>) -> Classification {
    let arguments = ArgumentIndex::new(call.arguments);
    let origin = match response {
        RawResponse::Http { .. } => TextOrigin::Service,
        RawResponse::Rpc(_) => TextOrigin::Tool,
        RawResponse::Logged { .. } | RawResponse::PrintedError(_) | RawResponse::ClientError(_) => TextOrigin::Log,
    };
    let context = Context::new(call.tool, &arguments, origin);

    let classification = match response {
        RawResponse::Http { status, body } => http::classify(status, body, context),
        RawResponse::Rpc(response) => rpc::classify(response, context),
        RawResponse::Logged { text, is_error: false } => content::classify_text(text, context),
        RawResponse::Logged { text, is_error: true } | RawResponse::PrintedError(text) => {
            content::classify_text(text, context.inside_error())
        }
        RawResponse::ClientError(message) => {
            let classification = content::classify_text(message, context.inside_error());
            // "Connection refused" from a tool may follow an earlier step that had an effect. From the client itself,
            // it proves that the request was never sent.
            if classification.reason == Reason::ToolReportsNotSent { Reason::NotSent.into() } else { classification }
        }
    };
    blank::missing_cause(response, classification).map_or(classification, Classification::from)
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum RawResponse<'a> {
    /// `body` is JSON, or a string for other text. It is `None` if it could not be decoded.
    Http { status: u16, body: Option<&'a Value> },
    /// A JSON-RPC response to `tools/call`.
    Rpc(&'a Value),
    /// A tool's result in a log, and whether the log flags it as an error.
    Logged { text: &'a str, is_error: bool },
    /// One line of a failed command's output, or the output of a command whose exit code is not zero. Unlike a tool's
    /// error, it hides nothing by being empty.
    PrintedError(&'a str),
    /// The error of a client library that got no response to its own request.
    ClientError(&'a str),
}

impl<'a> RawResponse<'a> {
    /// An error in a log, beside which the log may have a command's exit code.
    pub(crate) const fn from_logged_error(text: &'a str, exit_code: Option<i64>) -> Self {
        match exit_code {
            None | Some(0) => Self::Logged { text, is_error: true },
            Some(_) => Self::PrintedError(text),
        }
    }

    /// An HTTP response of which only the status is known.
    pub(crate) const fn from_status(status: u16) -> Self {
        Self::Http { status, body: Some(&Value::Null) }
    }
}

/// What is known about the call. All of it is optional.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct CallInfo<'a> {
    pub(crate) tool: Option<&'a str>,
    /// If a response merely quotes the call's arguments, the quoted words are ignored.
    pub(crate) arguments: Option<&'a Value>,
}

/// What a response says about its call.
///
/// If the parts of a response disagree, such as two members of its JSON, `max` picks the worse. It compares the fields
/// in order, and in each enum a later variant wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Classification {
    pub(crate) kind: ResponseKind,
    basis: Basis,
    pub(crate) reason: Reason,
    /// False if the words may be stored data, as in `{"job": {"status": "failed"}}`.
    is_about_call: bool,
}

impl Classification {
    /// Whether the kind is `AmbiguousError` only as a precaution, as for "Closed issue #12: Login timed out".
    pub(crate) fn is_guess(self) -> bool {
        self.basis == Basis::Guess
    }

    /// Combines two parts of one error. The worse wins, except that a 4xx status explains a decoder's error, as in
    /// `{"status": 400, "error": "Unexpected end of JSON input"}`.
    fn with_other_part(self, other: Self) -> Self {
        let better = self.min(other);
        let worse = self.max(other);
        match (better.reason, worse.reason) {
            (Reason::ToolReports4xx(_), Reason::BadUpstreamResponse) => better,
            _ => worse,
        }
    }

    fn into_guess_if_ambiguous(self) -> Self {
        let basis = if self.kind == ResponseKind::AmbiguousError { Basis::Guess } else { self.basis };
        Self { basis, is_about_call: false, ..self }
    }
}

impl From<Reason> for Classification {
    fn from(reason: Reason) -> Self {
        let is_guess = reason.hides_cause_or_outcome() || reason == Reason::VagueError;
        let basis = if is_guess { Basis::Guess } else { Basis::Stated };
        Self { kind: reason.kind(), basis, reason, is_about_call: true }
    }
}

/// Whether the response reports its kind, or the reader guessed it. Only an ambiguous error can be a guess.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Basis {
    /// Either the words may be stored data, such as an issue's title, or the error hides its cause or outcome.
    Guess,
    /// The protocol flags an error, the text starts like one, or the JSON has a failure at the top level.
    Stated,
}

/// If the parts of a response disagree, the later variant wins. For example, a timeout outweighs a success.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ResponseKind {
    /// No sign of an error.
    Success,
    /// The work has not finished.
    Pending,
    /// Positive evidence of a refusal before any effect.
    Rejection,
    /// Any other error, such as "no such table". The call has failed, although an earlier step may have had an effect.
    OrdinaryError,
    /// The call may have succeeded unseen: a timeout, a broken connection, a 5xx status or a killed process.
    AmbiguousError,
}

impl ResponseKind {
    pub(crate) const fn is_error(self) -> bool {
        !matches!(self, Self::Success | Self::Pending)
    }
}

/// What was recognised in a response. Within a [`ResponseKind`], a later variant is more specific or more doubtful.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reason {
    // `ResponseKind::Success`.
    NoSignOfError,
    /// An id, a success flag or a word of confirmation.
    Confirmed,
    /// The id of an object whose own status is still running, such as a pending order.
    CreatedPendingObject,

    // `ResponseKind::Pending`.
    /// Status 202.
    Accepted,
    /// An MCP server returned the id of a background task instead of a result.
    TaskHandle,
    StillRunning,
    /// Status 409, 423 or 425. This request added no effect, but another with its key may be running.
    KeyInUse,

    // `ResponseKind::Rejection`.
    /// An HTTP status that is defined as a refusal, or as a request to resend elsewhere, such as 307.
    RefusalStatus(u16),
    /// A JSON-RPC or GraphQL code, or an SDK's own wording for a request that never reached the tool.
    InvalidRequest,
    /// The server needs input from the user, and then the same call again.
    InputRequired,
    /// The client made no connection.
    NotSent,
    /// The agent's harness did not run the call.
    NotRunByHarness,

    // `ResponseKind::OrdinaryError`.
    OtherError,
    /// JSON-RPC's code -32603, which SDKs give to any exception of a tool.
    InternalError,
    /// The error sounds like a refusal, as "invalid amount" and "no such table" do. It shows no effect. But unlike a
    /// `Rejection`, it does not rule one out, because the tool was already running.
    LooksLikeRefusal,
    /// A text such as "rate limit exceeded". Unlike status 429, it may come from a later step of the tool.
    RateLimit,
    /// A program that a tool ran did not start.
    ProgramNotStarted,
    /// A tool reports that it made no connection. An earlier step may have succeeded.
    ToolReportsNotSent,
    /// A tool reports a 4xx status. An earlier step may have succeeded.
    ToolReports4xx(u16),
    /// The error follows a report of finished work.
    PartialFailure,
    /// The error says outright that work was done, as in "the card was created, but its label is invalid". The guard
    /// and `import` treat it like a [`Self::VagueError`]. It ranks as ordinary so that it never hides a graver doubt.
    ConfirmedWork,

    // `ResponseKind::AmbiguousError`.
    /// The weakest guess: an error that names no cause ("Function failed"), a tool's bare `{"error": ""}`, or an
    /// ambiguous error in a member such as `error_details`. Unlike after a [hidden cause](Self::hides_cause_or_outcome),
    /// the guard should warn only once, and a later successful write releases the repeat, as after an ordinary error.
    VagueError,
    /// A tool could not decode or validate its own API's response, or a gateway says the same. That API may have done the work.
    BadUpstreamResponse,
    /// The message is empty, or a wrapper has replaced the real error, which may have been a timeout.
    ErrorWithoutCause,
    /// The error says that something may have happened. That may be the write, as in "the ticket may have been
    /// created", or a cause, as in "the file may have been moved". Or it reports only the last of several attempts.
    PossibleEffect,
    /// The body cannot be decoded, or the status is a 301 or 302, which may lead to the result or to a login page. The
    /// client may take such a response for a success, but nothing proves that.
    Unreadable,
    /// The response is too deep or too long to be read whole.
    TooLargeToRead,
    /// The tool ran, and an SDK rejects its result.
    InvalidOutput,
    /// The text says that the outcome is unknown.
    UnknownOutcome,
    Killed,
    /// A client library gave up on its request, for a reason that it does not name.
    Aborted,
    Disconnect,
    Timeout,
    ServerError(u16),
}

impl Reason {
    pub(crate) const fn hides_cause_or_outcome(self) -> bool {
        matches!(self, Self::BadUpstreamResponse | Self::ErrorWithoutCause | Self::PossibleEffect)
    }

    /// Whether an ordinary error shows that part of the work was done.
    pub(crate) const fn reports_partial_work(self) -> bool {
        matches!(self, Self::PartialFailure | Self::ConfirmedWork)
    }

    const fn is_ambiguous(self) -> bool {
        matches!(self.kind(), ResponseKind::AmbiguousError)
    }

    pub(crate) const fn kind(self) -> ResponseKind {
        match self {
            Self::NoSignOfError | Self::Confirmed | Self::CreatedPendingObject => ResponseKind::Success,
            Self::Accepted | Self::TaskHandle | Self::StillRunning | Self::KeyInUse => ResponseKind::Pending,
            Self::RefusalStatus(_)
            | Self::InvalidRequest
            | Self::InputRequired
            | Self::NotSent
            | Self::NotRunByHarness => ResponseKind::Rejection,
            Self::OtherError
            | Self::InternalError
            | Self::LooksLikeRefusal
            | Self::RateLimit
            | Self::ProgramNotStarted
            | Self::ToolReportsNotSent
            | Self::ToolReports4xx(_)
            | Self::PartialFailure
            | Self::ConfirmedWork => ResponseKind::OrdinaryError,
            Self::VagueError
            | Self::BadUpstreamResponse
            | Self::ErrorWithoutCause
            | Self::PossibleEffect
            | Self::Unreadable
            | Self::TooLargeToRead
            | Self::InvalidOutput
            | Self::UnknownOutcome
            | Self::Killed
            | Self::Aborted
            | Self::Disconnect
            | Self::Timeout
            | Self::ServerError(_) => ResponseKind::AmbiguousError,
        }
    }
}
