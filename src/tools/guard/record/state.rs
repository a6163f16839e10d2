//! What the guard knows about a tool call that it has sent. A call starts as `Running`, and the [`SendOutcome`] of the
//! server's response normally decides its next [`State`]. For example, the error "timed out" makes it `Unknown`, until
//! a person finds that it was `Applied`.

use strum::{EnumString, IntoStaticStr};

/// The names are stored in the journal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, EnumString, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(in crate::guard) enum State {
    /// The server has not responded yet.
    #[default]
    Running,
    /// The server started a [task](crate::guard), and returned a handle that the client polls.
    #[strum(serialize = "task")]
    BackgroundTask,
    /// The server asked for input, which the client supplies by calling again.
    NeedsInput,
    Succeeded,
    /// It succeeded, but the client's SDK may reject the result, for example because of the tool's `outputSchema`.
    #[strum(serialize = "disputed")]
    SucceededButSdkMayThrow,
    /// The result says that the work is still going on, and gives no way to follow it.
    #[strum(serialize = "accepted")]
    RepliedStillRunning,
    /// An error such as "disk full". It may have followed an effect, but says what went wrong. So a repeat needs only a
    /// warning, and not a check by a person.
    Failed,
    /// The result reads like a timeout, but reports no error. The tool may merely have returned text that mentions one.
    #[strum(serialize = "guessed-timeout")]
    ReadsLikeTimeout,
    /// An error that does not say what went wrong, such as "Error executing tool send". The cause may be a timeout.
    /// Also an error that leaves its outcome open, such as "the ticket may have been created".
    #[strum(serialize = "hidden-cause")]
    ErrorWithoutCause,
    /// An error such as "Function failed", whose words name no cause. Agent frameworks write such errors after a
    /// timeout, but so do many tools after an ordinary failure. Also an error such as "it was created, but …".
    VagueError,
    /// The server refused the call before it had any effect.
    Rejected,
    /// The call was cancelled, normally because a person pressed the client's Stop button.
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
    /// is simply sent. If an `Applied` call has no result from the server, the guard writes one that reports the
    /// person's finding.
    pub(in crate::guard) const fn has_replayable_result(self) -> bool {
        matches!(
            self,
            Self::Succeeded | Self::SucceededButSdkMayThrow | Self::RepliedStillRunning | Self::Failed | Self::Applied
        )
    }

    /// Whether the server has reported that the call took effect.
    pub(in crate::guard) const fn is_success(self) -> bool {
        matches!(self, Self::Succeeded | Self::SucceededButSdkMayThrow)
    }

    /// Whether the server or a person has confirmed that the call took effect.
    pub(in crate::guard) const fn has_confirmed_effect(self) -> bool {
        self.is_success() || matches!(self, Self::Applied)
    }

    /// Whether the response may stand for a timeout, without saying so.
    pub(in crate::guard) const fn may_hide_timeout(self) -> bool {
        matches!(self, Self::ReadsLikeTimeout | Self::ErrorWithoutCause | Self::VagueError)
    }

    /// Whether the response reports a success, or is one that a client could take for a success.
    pub(in crate::guard) const fn may_be_success(self) -> bool {
        // A vague error need not be marked as an error, as in `{"error": ""}`.
        let may_be_mere_data = matches!(self, Self::ReadsLikeTimeout | Self::VagueError);
        self.is_success() || may_be_mere_data || matches!(self, Self::RepliedStillRunning | Self::BackgroundTask)
    }

    pub(in crate::guard) const fn may_have_effect(self) -> bool {
        !matches!(self, Self::NeedsInput | Self::Rejected | Self::NotApplied)
    }
}

/// What a response proves about a call. For the meaning of a variant, see the matching [`State`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum SendOutcome {
    Success,
    SuccessButSdkMayThrow,
    RepliedStillRunning,
    Rejected,
    NeedsInput,
    BackgroundTask {
        id: String,
        /// How long the server keeps the task, counted from its creation. `None` if the server does not say.
        lifetime_micros: Option<i64>,
    },
    Failed,
    ReadsLikeTimeout,
    ErrorWithoutCause,
    VagueError,
    Stopped,
    Unknown,
}

impl SendOutcome {
    pub(in crate::guard) const fn state(&self) -> State {
        match self {
            Self::Success => State::Succeeded,
            Self::SuccessButSdkMayThrow => State::SucceededButSdkMayThrow,
            Self::RepliedStillRunning => State::RepliedStillRunning,
            Self::Rejected => State::Rejected,
            Self::NeedsInput => State::NeedsInput,
            Self::BackgroundTask { .. } => State::BackgroundTask,
            Self::Failed => State::Failed,
            Self::ReadsLikeTimeout => State::ReadsLikeTimeout,
            Self::ErrorWithoutCause => State::ErrorWithoutCause,
            Self::VagueError => State::VagueError,
            Self::Stopped => State::Stopped,
            Self::Unknown => State::Unknown,
        }
    }
}
