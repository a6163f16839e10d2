//! Errors that stop a probe before it has a result.

use std::{fmt, io};

/// Why a probe could not run. Messages contain no credentials.
#[derive(Debug)]
pub enum Error {
    /// An option has an unusable value.
    Invalid { option: &'static str, problem: String },
    /// The host is not loopback, and remote targets were not allowed.
    Remote { host: String },
    /// No connection could be made.
    Unreachable { target: String, problem: String },
    /// The very first request, which has a new key and no fault, did not succeed.
    FirstRequest { response: String },
    /// The service's effects could not be counted before the first write, so no write was sent. Holds the reason.
    Count(String),
    /// The async runtime could not start.
    Runtime(io::Error),
    /// The caller set the stop flag.
    Interrupted,
}

impl Error {
    pub(super) fn invalid(option: &'static str, problem: impl Into<String>) -> Self {
        Self::Invalid { option, problem: problem.into() }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Invalid { option, problem } => write!(f, "{option}: {problem}"),
            Self::Remote { host } => write!(
                f,
                "{host} is not a loopback address, and the probe makes real writes. If it is your own test system, pass \
                 --allow-remote"
            ),
            Self::Unreachable { target, problem } => write!(f, "{target}: {problem}"),
            Self::FirstRequest { response } => {
                write!(
                    f,
                    "the first plain request must succeed; check the URL, --data and --header. It got: {response}"
                )
            }
            Self::Count(problem) => write!(f, "cannot count effects, so no write was sent: {problem}"),
            Self::Runtime(error) => write!(f, "cannot start the HTTP client: {error}"),
            Self::Interrupted => f.write_str("interrupted; the writes sent so far remain in the service"),
        }
    }
}

impl std::error::Error for Error {}
