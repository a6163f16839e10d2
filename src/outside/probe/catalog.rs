//! The list of checks, with the requests that each may send.

use clap::ValueEnum;
use strum::{Display, VariantArray};

use super::Options;

/// Simultaneous copies in one round of the `concurrent` check.
pub(super) const COPIES: usize = 8;
pub(super) const ROUNDS: usize = 5;
/// The most times that a request is repeated while its key is locked.
pub(super) const RETRIES: usize = 6;

/// One property of a service. Displays as its id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Display, ValueEnum, VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Check {
    Replay,
    Concurrent,
    Disconnect,
    ChangedBody,
    NewKey,
    VolatileHeaders,
    MissingKey,
    UserScope,
    RouteScope,
    AfterError,
    Retention,
    Restart,
}

impl Check {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        Self::VARIANTS.iter().copied()
    }

    /// Whether the other checks rely on this one to learn how the service responds. Its requests are sent first, even if
    /// its result is skipped.
    pub(super) const fn calibrates(self) -> bool {
        matches!(self, Self::Replay | Self::NewKey)
    }

    pub(super) fn skip_reason(self, options: &Options) -> Option<&'static str> {
        match self {
            _ if options.skip.contains(&self) => Some("excluded by --skip"),
            Self::ChangedBody if options.other_data.is_none() => Some("needs --other-data"),
            Self::UserScope if options.other_user.is_empty() => Some("needs --other-user"),
            Self::RouteScope if options.other_url.is_none() => Some("needs --other-url"),
            Self::AfterError if options.failing_data.is_none() => Some("needs --failing-data"),
            Self::Retention if options.retention.is_none() => Some("needs --retention"),
            Self::Restart if options.restart_command.is_none() => Some("needs --restart-command"),
            _ => None,
        }
    }

    pub(super) const fn requests_max(self) -> usize {
        match self {
            Self::MissingKey => 1,
            Self::NewKey => 2,
            Self::ChangedBody | Self::UserScope | Self::RouteScope => 3,
            Self::Replay | Self::VolatileHeaders | Self::AfterError | Self::Retention | Self::Restart => 1 + RETRIES,
            Self::Disconnect => 3 * (1 + RETRIES) + 1,
            Self::Concurrent => ROUNDS * (COPIES + RETRIES),
        }
    }

    /// The requests in words, for `--dry-run`.
    pub(super) fn requests(self) -> String {
        let text = match self {
            Self::Replay => "a request, then a retry",
            Self::Concurrent => &format!("{ROUNDS} rounds of {COPIES} simultaneous copies, each followed by a retry"),
            Self::Disconnect => "3 abandoned requests, each with a retry; a plain one if they have no effect",
            Self::ChangedBody => "a request, then --other-data with the same key and with a new key",
            Self::NewKey => "one payload under two keys",
            Self::VolatileHeaders => "a request, then a retry with new tracing headers",
            Self::MissingKey => "a request without a key",
            Self::UserScope => "a request, then --other-user with the same key and with a new key",
            Self::RouteScope => "a request, then --other-url with the same key and with a new key",
            Self::AfterError => "--failing-data, then a retry",
            Self::Retention => "a request, then a retry after --retention",
            Self::Restart => "a request, then a retry after --restart-command",
        };
        text.to_owned()
    }
}
