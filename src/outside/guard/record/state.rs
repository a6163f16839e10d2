//! The states of a call. It starts as `Running`, and the [`Outcome`] of the server's response normally decides its next
//! [`State`].

use strum::{EnumString, IntoStaticStr};

/// The names are stored in the journal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, EnumString, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(in crate::guard) enum State {
    /// The server has not responded yet.
    #[default]
    Running,
    /// The server started a *task*, MCP's background job, and returned a handle that the client polls.
    Task,
    /// The server asked for input, which the client supplies by calling again.
    NeedsInput,
    Succeeded,
    /// It succeeded, but an SDK may throw on the result, for example because of the tool's `outputSchema`.
    Disputed,
    /// The result says that the work is still going on, and gives no way to follow it.
    #[strum(serialize = "accepted")]
    StillWorking,
    /// An ordinary error, which may have followed an effect.
    Failed,
    /// The result reads like a timeout, but reports no error. The tool may merely have returned text that mentions one.
    GuessedTimeout,
    /// An error whose cause a wrapper has removed. It may have been a timeout.
    HiddenCause,
    /// Refused before any effect.
    Rejected,
    /// A person stopped it, and the server was told.
    Stopped,
    /// It may have taken effect, as after a crash or the error "timed out". A person must check.
    Unknown,
    /// A person found that it took effect.
    Applied,
    /// A person found that it had no effect.
    NotApplied,
}

impl State {
    /// Whether the call has a result that could be replayed to a retry. A rejection does not count, because its retry
    /// is simply sent.
    pub(in crate::guard) const fn has_result(self) -> bool {
        matches!(self, Self::Succeeded | Self::Disputed | Self::StillWorking | Self::Failed | Self::Applied)
    }

    /// Whether the server has reported that the call took effect.
    pub(in crate::guard) const fn is_success(self) -> bool {
        matches!(self, Self::Succeeded | Self::Disputed)
    }

    /// Whether the response may stand for a timeout, without saying so.
    pub(in crate::guard) const fn may_hide_timeout(self) -> bool {
        matches!(self, Self::GuessedTimeout | Self::HiddenCause)
    }

    pub(in crate::guard) const fn may_have_effect(self) -> bool {
        !matches!(self, Self::NeedsInput | Self::Rejected | Self::NotApplied)
    }
}

/// What a response proves about a call. Each variant is described at the state that [`Self::state`] gives it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum Outcome {
    Success,
    DisputedSuccess,
    StillWorking,
    Rejected,
    NeedsInput,
    Task {
        id: String,
        /// In microseconds from the task's creation.
        lifetime: Option<i64>,
    },
    Failed,
    GuessedTimeout,
    HiddenCause,
    Stopped,
    Unknown,
}

impl Outcome {
    pub(in crate::guard) const fn state(&self) -> State {
        match self {
            Self::Success => State::Succeeded,
            Self::DisputedSuccess => State::Disputed,
            Self::StillWorking => State::StillWorking,
            Self::Rejected => State::Rejected,
            Self::NeedsInput => State::NeedsInput,
            Self::Task { .. } => State::Task,
            Self::Failed => State::Failed,
            Self::GuessedTimeout => State::GuessedTimeout,
            Self::HiddenCause => State::HiddenCause,
            Self::Stopped => State::Stopped,
            Self::Unknown => State::Unknown,
        }
    }
}
