//! The one reader of responses. The lab, the probe, the guard and the importer all call [`read`], and differ only in
//! what they do with each [`Kind`].
//!
//! - `http` and `rpc` read what the protocols define: statuses, error codes and the wording of the official SDKs.
//! - `json` removes `wrappers` and looks for members that report a failure.
//! - `text` decides whether a message reports an error, and `error` decides which kind.
//! - `page` reads the title and the first heading of an HTML page.
//! - `lines` and `arguments` remove the words that say nothing about the outcome.
//! - `phrases` matches the phrases of `assets/phrases.txt`. No other module has a list of words.
//!
//! Time and memory grow in proportion to the input. A response beyond a limit is ambiguous, and never a success.

mod arguments;
mod error;
mod http;
mod json;
mod lines;
mod page;
mod phrases;
mod rpc;
#[cfg(test)]
mod tests;
mod text;
mod wrappers;

use serde_json::Value;

use self::arguments::Arguments;
pub(crate) use self::http::{mentions_progress, reports_completion};
use self::json::Content;
pub(crate) use self::rpc::{INVALID_PARAMS, task_id};

/// A response, in the form in which a tool meets it.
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

/// What is known about the call. All of it is optional.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Call<'a> {
    pub(crate) tool: Option<&'a str>,
    /// Words that a response only quotes from these say nothing about the outcome.
    pub(crate) arguments: Option<&'a Value>,
}

/// What a response says about its call. Readings are ordered from success to lost outcome, so `max` picks the worse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Reading {
    pub(crate) kind: Kind,
    basis: Basis,
    /// The rule that decided.
    pub(crate) rule: Rule,
}

/// Why a response counts as an ambiguous error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Basis {
    /// It only reads like one and may be stored data, or it is an error that hides its cause.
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
    /// Any other error. It may have followed an effect, but nothing suggests that the outcome was lost.
    OrdinaryError,
    /// The outcome was lost: a timeout, a broken connection, a 5xx status or a killed process.
    AmbiguousError,
}

/// The order matters if the parts of a response disagree, such as two members of its JSON: within a kind, a later rule
/// is more specific or more doubtful, and wins. The precedence within one error message is stated in [`error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rule {
    NoError,
    /// An id, a success flag or a word of confirmation.
    Confirmed,
    /// The id of an object whose own status is still running, such as a pending order.
    UnfinishedObject,

    /// Status 202.
    Accepted,
    TaskHandle,
    StillRunning,
    /// Status 409, 423 or 425. This request added no effect, but another with its key may be running.
    KeyInUse,

    /// An HTTP status that is defined as a refusal or a redirection.
    RefusalStatus(u16),
    /// A JSON-RPC code or an SDK's own wording for a request that never reached the tool.
    InvalidRequest,
    /// The server needs input from the user, and then the same call again.
    InputRequired,
    /// The client made no connection.
    NotSent,
    /// The agent's harness did not run the call.
    NotRun,

    OtherError,
    /// JSON-RPC's code -32603, which SDKs give to any exception of a tool.
    InternalError,
    /// Worded like a refusal, by code that may have had an effect first.
    WordedRefusal,
    RateLimit,
    /// A program that a tool ran did not start.
    NotStarted,
    /// A tool passes on that it made no connection. An earlier step may have succeeded.
    RelayedNotSent,
    /// A tool passes on a 4xx status. An earlier step may have succeeded.
    RelayedStatus(u16),
    /// The error follows a report of finished work.
    PartialFailure,

    /// A wrapper has replaced the real error, which may have been a timeout.
    HiddenCause,
    /// The client may take it for a success, but it proves none: an undecodable body, 301 or 302.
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

impl Reading {
    /// Whether it is an ambiguous error although nothing reports a lost outcome.
    pub(crate) fn is_guess(self) -> bool {
        self.basis == Basis::Guess
    }

    fn guessed_if(self, is_guess: bool) -> Self {
        if is_guess && self.kind == Kind::AmbiguousError { Self { basis: Basis::Guess, ..self } } else { self }
    }
}

impl From<Rule> for Reading {
    fn from(rule: Rule) -> Self {
        let basis = if rule == Rule::HiddenCause { Basis::Guess } else { Basis::Report };
        Self { kind: rule.kind(), basis, rule }
    }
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
            | Self::WordedRefusal
            | Self::RateLimit
            | Self::NotStarted
            | Self::RelayedNotSent
            | Self::RelayedStatus(_)
            | Self::PartialFailure => Kind::OrdinaryError,
            Self::HiddenCause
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

impl Kind {
    pub(crate) const fn is_error(self) -> bool {
        !matches!(self, Self::Success | Self::Pending)
    }
}

impl Input<'_> {
    /// An HTTP response of which only the status is known.
    pub(crate) const fn status(status: u16) -> Self {
        Self::Http { status, body: Some(&Value::Null) }
    }
}

pub(crate) fn read(input: Input<'_>, call: Call<'_>) -> Reading {
    let arguments = Arguments::new(call.arguments);
    let from = |origin| Content::new(call.tool, &arguments, origin);
    match input {
        Input::Http { status, body } => http::read(status, body, from(Origin::Service)),
        Input::Rpc(response) => rpc::read(response, from(Origin::Service)),
        Input::Logged { text, is_error } => from(Origin::Log).flagged(is_error).read_text(text),
        Input::ClientError(message) => match from(Origin::Log).flagged(true).read_text(message) {
            // The client's own connection failed. Unlike in a tool, no earlier step can have had an effect.
            reading if reading.rule == Rule::RelayedNotSent => Rule::NotSent.into(),
            reading => reading,
        },
    }
}

/// Who may have written a text. "Invalid arguments for tool pay" proves that the tool never ran if it comes from an SDK
/// or the *harness*, the program that runs an agent's tools. From a tool it proves nothing: the tool may have had an
/// effect, and then passed on the error of another tool that it called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Origin {
    /// A service or a tool.
    Service,
    /// A text in a log, which the harness or its SDK may have written too.
    Log,
}
