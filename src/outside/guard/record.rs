//! A journalled call, and what follows from its state.
//!
//! A *request* is one message from the client, and a *send* is one message to the server. A call can have several of
//! each. To *withhold* a call *once* is to answer it with a warning, and send it only if the client repeats it. A
//! *task* is MCP's background job, and a *Stop* is a cancellation by a person.

mod change;

use std::time::{SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};
use strum::{EnumString, IntoStaticStr};

pub(super) use self::change::{Change, Outcome};
use super::environment::{Environment, Fingerprint};

/// Microseconds since the Unix epoch. Processes compare these, so a monotonic clock would not do.
pub(super) type Timestamp = i64;
pub(super) type CallId = i64;
/// A random number for each run of the guard. The OS reuses its own process ids.
pub(super) type ProcessId = i64;
/// A digest of a guard's working directory.
pub(super) type DirectoryId = i64;

pub(super) const SECOND: i64 = 1_000_000;
pub(super) const NEVER: Timestamp = Timestamp::MAX;
/// How long a finished call stays, for a cancellation that crosses its result and for requests in other processes.
pub(super) const BRIEF_RETENTION: i64 = 10 * SECOND;
/// How long the same operation is withheld once after an ordinary error, a disputed result or a late reply, and
/// another call to the tool after a suspect response.
pub(super) const HOLD_PERIOD: i64 = 600 * SECOND;
/// How long the result of a call that has ended may be shared, counted from its first send.
pub(super) const REPLAY_PERIOD: i64 = 600 * SECOND;
const RETENTION: i64 = 7 * 24 * 3_600 * SECOND;

pub(super) fn now() -> Timestamp {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    elapsed.as_micros().try_into().unwrap_or_default()
}

/// The names are stored in the journal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, EnumString, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(super) enum State {
    #[default]
    Running,
    /// The server returned a task handle, and is still working.
    Task,
    /// The server asked for input, which the client supplies by calling again.
    NeedsInput,
    Succeeded,
    /// It succeeded, but an SDK may throw on the result, for example because of the tool's `outputSchema`.
    Disputed,
    /// The result says that the work is still going on, and gives no way to follow it.
    Accepted,
    /// An ordinary error, which may have followed an effect.
    Failed,
    /// The result reads like a timeout, but nothing reports an error. It may be stored data.
    GuessedTimeout,
    /// An error whose cause a wrapper has removed. It may have been a timeout.
    HiddenCause,
    /// Refused before any effect.
    Rejected,
    /// A person stopped it, and the server was told.
    Stopped,
    Unknown,
    /// A person found that it took effect.
    Applied,
    /// A person found that it had no effect.
    NotApplied,
}

impl State {
    /// Whether the call has ended in a way that a reply can tell the client.
    pub(super) const fn has_result(self) -> bool {
        matches!(self, Self::Succeeded | Self::Disputed | Self::Accepted | Self::Failed | Self::Applied)
    }

    /// Whether the server has reported that the call took effect.
    pub(super) const fn is_success(self) -> bool {
        matches!(self, Self::Succeeded | Self::Disputed)
    }

    /// Whether the response may stand for a timeout, without saying so. That costs a warning, and needs no person.
    pub(super) const fn is_suspect(self) -> bool {
        matches!(self, Self::GuessedTimeout | Self::HiddenCause)
    }

    pub(super) const fn may_have_effect(self) -> bool {
        !matches!(self, Self::NeedsInput | Self::Rejected | Self::NotApplied)
    }
}

/// What a person found out about a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Resolution {
    /// It took effect.
    Applied,
    /// It had no effect, and will have none.
    NotApplied,
}

/// The client of one running guard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Client {
    pub(super) process: ProcessId,
    pub(super) directory: DirectoryId,
    pub(super) environment: Environment,
}

/// A call was withheld because of the record that holds this. The journal stores it as JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(super) struct Warning {
    pub(super) process: ProcessId,
    /// `None` in a call from format version 1.
    pub(super) directory: Option<DirectoryId>,
    /// Whether the withheld call was the same operation.
    pub(super) is_repeat: bool,
    /// Whether the withheld call came from another environment than the record's. Earlier releases did not store this.
    #[serde(default)]
    pub(super) is_foreign: bool,
    pub(super) at: Timestamp,
}

/// One operation. Its arguments and response can be large, and are loaded separately.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "each is an independent column of the journal")]
pub(super) struct Record {
    pub(super) id: CallId,
    pub(super) tool: String,
    /// The digest of the arguments, without the idempotency key.
    pub(super) operation: String,
    /// The digest of the `--identity` arguments.
    pub(super) identity: Option<String>,
    /// The digests of the answers to the server's requests for input.
    pub(super) inputs: Option<String>,
    /// The first call's idempotency key, as JSON.
    pub(super) key: Option<String>,
    /// Whether a person has resolved an earlier call with this key as not applied.
    pub(super) has_failed_key: bool,
    /// `None` in a call from format version 1, which counts in every directory.
    pub(super) directory: Option<DirectoryId>,
    /// `None` in a call from format versions 1 to 3, which matches no environment.
    pub(super) environment: Option<Fingerprint>,
    pub(super) state: State,
    pub(super) is_strict: bool,
    pub(super) started_at: Timestamp,
    pub(super) task: Option<String>,
    /// When the server may forget the task.
    pub(super) task_expires_at: Option<Timestamp>,

    /// The process that made the latest send.
    pub(super) sender: ProcessId,
    /// The number of the latest send.
    pub(super) send: u32,
    /// Whether an earlier send may have taken effect, so that an error from the latest one proves nothing.
    pub(super) is_resent: bool,
    /// When to stop expecting a response. It is [`NEVER`] until the client shows that it has stopped waiting.
    pub(super) overdue_at: Timestamp,

    /// The process that has the client's latest request.
    pub(super) waiter: ProcessId,
    /// The number of that request. Only its delivery counts, because it supersedes the earlier ones.
    pub(super) attempt: u32,
    /// When the client is presumed to give up on that request. 0 once it is answered or cancelled.
    pub(super) deadline: Timestamp,
    /// Whether the client gave up on any request for this call.
    pub(super) was_abandoned: bool,
    /// When the result reached the client.
    pub(super) seen_at: Option<Timestamp>,
    /// Until when the same operation is withheld once, although the result was seen. After a suspect response, which
    /// never counts as seen, it is the time until which other calls to the tool are withheld once.
    pub(super) held_until: Option<Timestamp>,
    /// Until when the result may answer a retry. `None` once another write has been sent or has ended, because that
    /// write may have undone this one.
    pub(super) replay_until: Option<Timestamp>,
    /// Whether a warning has shown the result.
    pub(super) was_shown: bool,
    pub(super) warnings: Vec<Warning>,
}

impl Record {
    /// The state that counts, given the time and the processes that are alive.
    pub(super) fn state_at(&self, now: Timestamp, is_alive: impl Fn(ProcessId) -> bool) -> State {
        let has_open_request = || self.deadline != 0 && is_alive(self.waiter);
        match self.state {
            State::Running | State::Task if !is_alive(self.sender) => State::Unknown,
            State::Running | State::Task if now >= self.overdue_at && !has_open_request() => State::Unknown,
            State::Stopped if self.needs_certainty() => State::Unknown,
            state => state,
        }
    }

    /// Whether a warning is not enough after an error or a Stop.
    const fn needs_certainty(&self) -> bool {
        self.is_strict || self.identity.is_some() || self.is_resent
    }

    /// Whether the client is still waiting for the result, and has not reached its timeout.
    pub(super) fn is_awaited(&self, now: Timestamp, is_alive: impl Fn(ProcessId) -> bool) -> bool {
        now < self.deadline && is_alive(self.waiter)
    }

    pub(super) const fn is_superseded(&self) -> bool {
        self.replay_until.is_none()
    }

    pub(super) fn is_from(&self, directory: DirectoryId) -> bool {
        self.directory.is_none_or(|own| own == directory)
    }

    pub(super) fn has_environment(&self, environment: &Environment) -> bool {
        self.environment.is_some_and(|own| environment.matches(own))
    }

    /// Whether the call was made in the directory and the environment of `client`.
    pub(super) fn is_local_to(&self, client: &Client) -> bool {
        self.is_from(client.directory) && self.has_environment(&client.environment)
    }

    /// Whether the call returned a task handle that was cancelled, is unknown to the server or has expired.
    pub(super) fn has_dead_task(&self, now: Timestamp) -> bool {
        match self.state {
            State::Task => self.task_expires_at.is_some_and(|at| at <= now),
            state => self.task.is_some() && matches!(state, State::Stopped | State::Unknown),
        }
    }

    /// Whether `client` had a warning about this call by the time `by`.
    ///
    /// Only the warning about a repeat covers a repeat. Otherwise any other call could use up the retry's warning.
    pub(super) fn has_warned(&self, client: Client, is_repeat: bool, by: Timestamp) -> bool {
        // A warning from before the call was inherited from an earlier poll, and says nothing about other calls.
        let covers = |warning: &Warning| if is_repeat { warning.is_repeat } else { warning.at >= self.started_at };
        self.warnings_to(client).any(|warning| warning.at <= by && covers(&warning))
    }

    /// The warnings that `client` is presumed to have read.
    ///
    /// Some clients start a guard for each call, or change a variable each time, so a warning to any guard in the same
    /// directory counts. There are two exceptions. The guard with this call's latest request counts only its own
    /// warnings. A guard in this call's environment does not count warnings that went to another environment.
    pub(super) fn warnings_to(&self, client: Client) -> impl Iterator<Item = Warning> {
        self.warnings.iter().copied().filter(move |warning| {
            if client.process == self.waiter {
                return warning.process == client.process;
            }
            let has_same_directory = warning.directory.is_none_or(|directory| directory == client.directory);
            has_same_directory && !(warning.is_foreign && self.has_environment(&client.environment))
        })
    }

    /// Whether it can block calls until it finishes or a person resolves it.
    pub(super) const fn is_unresolved(&self) -> bool {
        match self.state {
            State::Running | State::Task | State::Unknown => true,
            State::Stopped => self.needs_certainty(),
            State::Succeeded | State::Disputed | State::Accepted => self.is_strict && self.seen_at.is_none(),
            State::Failed
            | State::GuessedTimeout
            | State::HiddenCause
            | State::NeedsInput
            | State::Rejected
            | State::Applied
            | State::NotApplied => false,
        }
    }

    /// A call that arrives later is unaffected by this one, unless its identity is equal.
    pub(super) fn relevant_until(&self) -> Timestamp {
        match self.state {
            // It had no effect, so it matters to no call. `NEVER` below means that the relevance does not end.
            State::Rejected => 0,
            state if state.is_suspect() => NEVER,
            _ => self.held_until.or(self.seen_at).unwrap_or(NEVER),
        }
    }

    /// When to delete the record, if it last changed at `now`.
    pub(super) fn expires_at(&self, now: Timestamp) -> Option<Timestamp> {
        let is_finished = self.state == State::Rejected || (self.seen_at.is_some() && self.identity.is_none());
        let end = if is_finished { self.held_until.unwrap_or(0).max(now + BRIEF_RETENTION) } else { now + RETENTION };
        // `None` keeps the record until it is resolved.
        (!self.is_unresolved()).then_some(end)
    }

    /// Makes a new request the one that waits for the result.
    pub(super) const fn begin_attempt(&mut self, process: ProcessId, deadline: Timestamp) {
        self.waiter = process;
        self.attempt += 1;
        self.deadline = deadline;
        self.seen_at = None;
        self.held_until = None;
    }

    pub(super) fn begin_send(&mut self, process: ProcessId) {
        self.state = State::Running;
        self.sender = process;
        self.send += 1;
        self.overdue_at = NEVER;
        self.task = None;
        self.task_expires_at = None;
    }
}
