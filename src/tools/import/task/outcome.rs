//! How a logged call ended for its client, and what the client can conclude about the effect.
//!
//! | Ending | `is_success` | `is_ambiguous` | `conclusion` |
//! |---|---|---|---|
//! | 200 | Yes | No | `Success` |
//! | 302 | No | No | `Unreadable`: the write may have succeeded, or the URL may have moved |
//! | 400, or no connection | No | No | `Rejected` |
//! | 500, or a timeout | No | Yes | `Ambiguous` |

use crate::evidence;
use crate::import::failure;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) struct TimedOutcome {
    /// In nanoseconds.
    pub at: u64,
    pub outcome: CallOutcome,
}

/// How a call ended for its client. gRPC codes, and a tool's successes and rejections, are mapped to an HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) enum CallOutcome {
    Status(u16),
    TimedOut,
    /// The connection broke after the request may have been sent.
    ConnectionReset,
    /// No connection was made.
    NotSent,
    /// An error that is worded like a refusal, such as "template not found". It counts as no effect. If the same call
    /// later succeeds, the template was not at fault, so the importer revises this outcome to `AmbiguousError`.
    ApparentRejection,
    /// An ordinary error, such as "the room is booked". It counts as no effect, because an agent usually corrects its call. If
    /// the agent repeats the call instead, the importer revises this outcome to `AmbiguousError`.
    UnexplainedError,
    /// An error without a status that may have followed an effect, as when a command is killed while it runs.
    AmbiguousError,
    /// A result that reports neither an error nor finished work, and that the agent took for a failure. For example,
    /// `create_ticket` returns `{}`, and the agent calls it again.
    Unconfirmed,
    /// A command that can resend its write may have had a failed try, which its output would not show.
    HiddenFailure,
}

impl CallOutcome {
    /// A success, with an invented status: the log need not contain a 200.
    pub(in crate::import) const SUCCESS: Self = Self::Status(200);
    /// A refusal that is never revised, such as "rate limit exceeded". Its status is invented too.
    pub(in crate::import) const DEFINITE_REJECTION: Self = Self::Status(400);

    /// The HTTP status, or `None` if there was no response.
    ///
    /// An error message gets an invented status, because the stage can show a response only by its status. That status
    /// does not say whether there was an effect: `UnexplainedError` and `AmbiguousError` both get 500.
    pub(in crate::import) const fn status(self) -> Option<u16> {
        match self {
            Self::Status(status) => Some(status),
            Self::ApparentRejection => Some(400),
            Self::UnexplainedError | Self::AmbiguousError | Self::Unconfirmed | Self::HiddenFailure => Some(500),
            Self::TimedOut | Self::ConnectionReset | Self::NotSent => None,
        }
    }

    pub(in crate::import) fn is_success(self) -> bool {
        self.status().is_some_and(is_success)
    }

    /// Whether the call failed, but may have had an effect. A status such as 500 allows an effect, and a rejection such
    /// as 400 rules one out.
    pub(in crate::import) fn is_ambiguous(self) -> bool {
        match self {
            Self::Status(status) => !is_success_or_redirect(status) && !failure::is_rejection(status),
            Self::TimedOut | Self::ConnectionReset | Self::AmbiguousError | Self::Unconfirmed | Self::HiddenFailure => {
                true
            }
            Self::NotSent | Self::ApparentRejection | Self::UnexplainedError => false,
        }
    }

    /// An error without a named cause is too often a command's ordinary output, such as "killed".
    pub(in crate::import) fn is_ambiguous_with_cause(self) -> bool {
        self.is_ambiguous() && self != Self::AmbiguousError
    }

    pub(super) fn conclusion(self) -> evidence::Outcome {
        match self {
            Self::Status(status) if is_success(status) => evidence::Outcome::Success,
            // Such a redirect may follow a successful form post, or only say that the URL has moved.
            Self::Status(301 | 302) => evidence::Outcome::Unreadable,
            failure if failure.is_ambiguous() => evidence::Outcome::Ambiguous,
            _ => evidence::Outcome::Rejected,
        }
    }
}

/// Whether a status reports success. After 303, a client only fetches the result (RFC 9110, section 15.4.4).
pub(in crate::import) const fn is_success(status: u16) -> bool {
    matches!(status, 200..=299 | 303)
}

/// Like `is_success`, but also accepts the redirects 301 and 302. A redirect proves no success, but a successful form
/// post often gets one.
pub(super) const fn is_success_or_redirect(status: u16) -> bool {
    is_success(status) || matches!(status, 301 | 302)
}
