//! The one reader of responses. The lab, the probe, the guard and the importer all call [`read`], and differ only in
//! what they do with each [`Kind`].
//!
//! [`read`] returns a [`Reading`]: the [`Rule`] that fits the response, and that rule's kind. For example, status 200
//! with the body `{"error": "timed out"}` fits `Rule::Timeout`, whose kind is `AmbiguousError`.
//!
//! - `http` and `rpc` read what the protocols define: statuses, error codes and the wording of the official SDKs.
//! - `content` removes the `wrappers` around a body or a tool's result, and passes the inside to `json` or `text`.
//! - `json` looks for members that report a failure.
//! - `text` decides whether a message reports an error, partly by its `opening`, and `error` decides which kind.
//! - `explicit_failure` and `trailing_json` find a named failure or a quoted body in a message.
//! - `page` reads the title and the first heading of an HTML page.
//! - `lines` and `arguments` remove the words that say nothing about the outcome.
//! - `phrases` matches the phrases of `assets/phrases.txt`. No other module has a list of words.
//!
//! Time and memory grow in proportion to the input. A response beyond a limit is ambiguous, and never a success.

mod arguments;
mod content;
mod context;
mod error;
mod explicit_failure;
mod http;
mod json;
mod lines;
mod opening;
mod page;
mod phrases;
mod rpc;
#[cfg(test)]
mod tests;
mod text;
mod trailing_json;
mod wrappers;

use serde_json::Value;

use self::arguments::Arguments;
use self::context::{Context, Origin};
pub(crate) use self::http::{reports_completion, says_in_progress};
pub(crate) use self::rpc::{INVALID_PARAMS, task_id};

/// Decides what a response says about the outcome of its call.
pub(crate) fn read(input: Input<'_>, call: Call<'_>) -> Reading {
    let arguments = Arguments::new(call.arguments);
    let origin = match input {
        Input::Http { .. } | Input::Rpc(_) => Origin::Service,
        Input::Logged { .. } | Input::ClientError(_) => Origin::Log,
    };
    let context = Context::new(call.tool, &arguments, origin);

    match input {
        Input::Http { status, body } => http::read(status, body, context),
        Input::Rpc(response) => rpc::read(response, context),
        Input::Logged { text, is_error: false } => content::read_text(text, context),
        Input::Logged { text, is_error: true } => content::read_text(text, context.inside_error()),
        Input::ClientError(message) => {
            let reading = content::read_text(message, context.inside_error());
            // "Connection refused" from a tool may follow an earlier step that had an effect. From the client itself,
            // it proves that the request was never sent.
            if reading.rule == Rule::RelayedNotSent { Rule::NotSent.into() } else { reading }
        }
    }
}

/// A response to be read.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Input<'a> {
    /// `body` is JSON, or a string for other text. It is `None` if it could not be decoded.
    Http { status: u16, body: Option<&'a Value> },
    /// A JSON-RPC response to `tools/call`.
    Rpc(&'a Value),
    /// A tool's result in a log, and whether the log flags it as an error.
    Logged { text: &'a str, is_error: bool },
    /// The error of a client library that got no response to its own request.
    ClientError(&'a str),
}

impl Input<'_> {
    /// An HTTP response of which only the status is known.
    pub(crate) const fn status(status: u16) -> Self {
        Self::Http { status, body: Some(&Value::Null) }
    }
}

/// What is known about the call. All of it is optional.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Call<'a> {
    pub(crate) tool: Option<&'a str>,
    /// If a response merely quotes the call's arguments, the quoted words are ignored.
    pub(crate) arguments: Option<&'a Value>,
}

/// What a response says about its call. Readings are ordered from success to ambiguous, so `max` picks the worse.
/// They are compared by kind, then by basis, and then by rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Reading {
    pub(crate) kind: Kind,
    basis: Basis,
    /// The rule that decided.
    pub(crate) rule: Rule,
}

impl Reading {
    /// Whether the kind is `AmbiguousError` only as a precaution, as for "Closed issue #12: Login timed out".
    pub(crate) fn is_guess(self) -> bool {
        self.basis == Basis::Guess
    }

    fn into_guess_if_ambiguous(self) -> Self {
        if self.kind == Kind::AmbiguousError { Self { basis: Basis::Guess, ..self } } else { self }
    }
}

impl From<Rule> for Reading {
    fn from(rule: Rule) -> Self {
        let basis = if rule == Rule::ErrorWithoutCause { Basis::Guess } else { Basis::Report };
        Self { kind: rule.kind(), basis, rule }
    }
}

/// Whether the response reports its kind, or the reader guessed it. Only an ambiguous error can be a guess.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Basis {
    /// Either the words may be stored data, such as an issue's title, or the error hides its cause.
    Guess,
    /// The protocol flags an error, the text starts like one, or the JSON has a failure at the top level.
    Report,
}

/// In the order of doubt. If the parts of a response disagree, the later kind wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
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

impl Kind {
    pub(crate) const fn is_error(self) -> bool {
        !matches!(self, Self::Success | Self::Pending)
    }
}

/// The reason for a reading. The variants are grouped by [`Kind`].
///
/// The order matters if the parts of a response disagree, such as two members of its JSON: within a kind, a later rule
/// is more specific or more doubtful, and wins. The exception is a guess, which loses to any other reading of its kind.
/// The precedence within one error message is stated in [`error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rule {
    // `Kind::Success`.
    NoError,
    /// An id, a success flag or a word of confirmation.
    Confirmed,
    /// The id of an object whose own status is still running, such as a pending order.
    UnfinishedObject,

    // `Kind::Pending`.
    /// Status 202.
    Accepted,
    /// An MCP server returned the id of a background task instead of a result.
    TaskHandle,
    StillRunning,
    /// Status 409, 423 or 425. This request added no effect, but another with its key may be running.
    KeyInUse,

    // `Kind::Rejection`.
    /// An HTTP status that is defined as a refusal, or as a request to resend elsewhere, such as 307.
    RefusalStatus(u16),
    /// A JSON-RPC code or an SDK's own wording for a request that never reached the tool.
    InvalidRequest,
    /// The server needs input from the user, and then the same call again.
    InputRequired,
    /// The client made no connection.
    NotSent,
    /// The agent's harness did not run the call.
    NotRun,

    // `Kind::OrdinaryError`.
    OtherError,
    /// JSON-RPC's code -32603, which SDKs give to any exception of a tool.
    InternalError,
    /// Worded like a refusal, by code that may have had an effect first.
    ApparentRefusal,
    /// A text such as "rate limit exceeded". Unlike status 429, it may come from a later step of the tool.
    RateLimit,
    /// A program that a tool ran did not start.
    NotStarted,
    /// A tool reports that it made no connection. An earlier step may have succeeded.
    RelayedNotSent,
    /// A tool reports a 4xx status. An earlier step may have succeeded.
    RelayedRefusalStatus(u16),
    /// The error follows a report of finished work.
    PartialFailure,

    // `Kind::AmbiguousError`.
    /// A wrapper has replaced the real error, which may have been a timeout.
    ErrorWithoutCause,
    /// The client may take it for a success, but it proves none: an undecodable body, or a 301 or 302, which may lead
    /// to the result or to a login page.
    Unreadable,
    /// It is too deep or too long to be read whole.
    OverLimit,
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

impl Rule {
    const fn is_ambiguous(self) -> bool {
        matches!(self.kind(), Kind::AmbiguousError)
    }

    pub(crate) const fn kind(self) -> Kind {
        match self {
            Self::NoError | Self::Confirmed | Self::UnfinishedObject => Kind::Success,
            Self::Accepted | Self::TaskHandle | Self::StillRunning | Self::KeyInUse => Kind::Pending,
            Self::RefusalStatus(_) | Self::InvalidRequest | Self::InputRequired | Self::NotSent | Self::NotRun => {
                Kind::Rejection
            }
            Self::OtherError
            | Self::InternalError
            | Self::ApparentRefusal
            | Self::RateLimit
            | Self::NotStarted
            | Self::RelayedNotSent
            | Self::RelayedRefusalStatus(_)
            | Self::PartialFailure => Kind::OrdinaryError,
            Self::ErrorWithoutCause
            | Self::Unreadable
            | Self::OverLimit
            | Self::InvalidOutput
            | Self::UnknownOutcome
            | Self::Killed
            | Self::Aborted
            | Self::Disconnect
            | Self::Timeout
            | Self::ServerError(_) => Kind::AmbiguousError,
        }
    }
}
