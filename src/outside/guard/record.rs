//! The journal's record of one tool call: how the call ended, and what its client knows about that.
//!
//! A call can have several requests from the client (*attempts*), and several *sends* to the server. Each running guard
//! is a *process*. Processes share the journal, so a retry may come through another one. A client is then recognised by
//! its guard's working *directory* and *environment* variables.
//!
//! A *repeat* is a later request with the same arguments. For example, a client sends an email:
//!
//! | Event | Change to the [`Record`] | A repeat would now |
//! |---|---|---|
//! | Process A sends the call | A is the `sender` and the `waiter` | Wait for this call's result |
//! | The client times out | `was_abandoned` | Wait for this call's result |
//! | It retries through process B | B is the `waiter`, for attempt 2 | Wait for this call's result |
//! | The server responds | The state is `Succeeded` | Get the stored result |
//! | B replies to the client | `seen_at` | Be sent, as a new email |
//!
//! Had the server returned an error, the email might still have gone out, so B's reply would also set `held_until`.
//! Until then a repeat is *withheld once*: the guard answers it with a *warning*, and sends only the next repeat.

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
const LONG_AGO: Timestamp = 0;
/// The value of [`Record::request_deadline`] once the latest request has been answered or cancelled. Such a
/// deadline has always passed, so the call is not awaited.
const NO_OPEN_REQUEST: Timestamp = LONG_AGO;
/// How long a finished call is kept, in case its client cancels late or another process has yet to read the result.
pub(super) const BRIEF_RETENTION: i64 = 10 * SECOND;
/// The time from a reply that may cause a retry, such as an error, to [`Record::held_until`].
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
        matches!(self, Self::Succeeded | Self::Disputed | Self::StillWorking | Self::Failed | Self::Applied)
    }

    /// Whether the server has reported that the call took effect.
    pub(super) const fn is_success(self) -> bool {
        matches!(self, Self::Succeeded | Self::Disputed)
    }

    /// Whether the response may stand for a timeout, without saying so.
    pub(super) const fn may_hide_timeout(self) -> bool {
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
    /// The guard's environment variables. Other values may mean another account.
    pub(super) environment: Environment,
}

/// Notes that a client was warned about a recorded call, when a later call was withheld. The journal stores it as JSON.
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
    /// The digest of the arguments that `--identity` names. An operation with an identity may run only once.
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
    /// Whether the call was made under `--strict`.
    pub(super) is_strict: bool,
    pub(super) started_at: Timestamp,
    /// The ID of the task that the server started for this call.
    pub(super) task_id: Option<String>,
    /// When the server may forget the task.
    pub(super) task_expires_at: Option<Timestamp>,

    /// The process that made the latest send.
    pub(super) sender: ProcessId,
    /// The number of the latest send.
    pub(super) latest_send: u32,
    /// Whether an earlier send may have taken effect, so that an error from the latest one proves nothing.
    pub(super) is_resent: bool,
    /// When a call that is still running starts to count as `Unknown`, unless a request for it is open. It is [`NEVER`]
    /// until the client shows that it has stopped waiting.
    pub(super) overdue_at: Timestamp,

    /// The process that has the client's latest request.
    pub(super) waiter: ProcessId,
    /// The number of that request. Only its delivery counts, because it supersedes the earlier ones.
    pub(super) latest_attempt: u32,
    /// When the client is presumed to give up on that request. [`NO_OPEN_REQUEST`] once it is answered or cancelled.
    pub(super) request_deadline: Timestamp,
    /// Whether the client gave up on any request for this call. If so, its next call to the tool may be a retry,
    /// unless it has seen the result by then.
    pub(super) was_abandoned: bool,
    /// When the result reached the client.
    pub(super) seen_at: Option<Timestamp>,
    /// Until when a doubtful reply makes the guard withhold a call once:
    ///
    /// - After a result such as an ordinary error or a late success, this applies to a repeat.
    /// - If the response may hide a timeout, it applies to other calls to the tool. A repeat has no time limit.
    pub(super) held_until: Option<Timestamp>,
    /// Until when the result may answer a retry. `None` once another write has been sent or has ended, because that
    /// write may have undone this one.
    pub(super) replay_until: Option<Timestamp>,
    /// Whether a warning has shown the result. A client that still calls again then means a new write.
    pub(super) was_shown_in_warning: bool,
    pub(super) warnings: Vec<Warning>,
}

impl Record {
    /// The stored state, or `Unknown` if nobody can expect a result any more.
    pub(super) fn state_at(&self, now: Timestamp, is_alive: impl Fn(ProcessId) -> bool) -> State {
        let has_open_request = || self.request_deadline != NO_OPEN_REQUEST && is_alive(self.waiter);
        match self.state {
            State::Running | State::Task if !is_alive(self.sender) => State::Unknown,
            State::Running | State::Task if now >= self.overdue_at && !has_open_request() => State::Unknown,
            State::Stopped if self.treats_failure_as_unknown() => State::Unknown,
            state => state,
        }
    }

    /// Whether a person must resolve this call if it fails or is stopped. Normally a warning will do. But a warning
    /// lets the next repeat through, which `--strict` and `--identity` forbid, and a failed resend says nothing
    /// about the first send.
    const fn treats_failure_as_unknown(&self) -> bool {
        self.is_strict || self.identity.is_some() || self.is_resent
    }

    /// Whether the client is still waiting for the result, and has not reached its timeout.
    pub(super) fn is_awaited(&self, now: Timestamp, is_alive: impl Fn(ProcessId) -> bool) -> bool {
        now < self.request_deadline && is_alive(self.waiter)
    }

    /// Whether another write may have undone this call, so that its result must not answer a retry.
    pub(super) const fn is_superseded(&self) -> bool {
        self.replay_until.is_none()
    }

    pub(super) fn is_from_directory(&self, directory: DirectoryId) -> bool {
        self.directory.is_none_or(|recorded| recorded == directory)
    }

    pub(super) fn has_environment(&self, environment: &Environment) -> bool {
        self.environment.is_some_and(|fingerprint| environment.matches(fingerprint))
    }

    /// Whether the call was made in the directory and the environment of `client`.
    pub(super) fn is_local_to(&self, client: &Client) -> bool {
        self.is_from_directory(client.directory) && self.has_environment(&client.environment)
    }

    /// Whether the call returned a task handle that was cancelled, is unknown to the server or has expired.
    pub(super) fn has_dead_task(&self, now: Timestamp) -> bool {
        match self.state {
            State::Task => self.task_expires_at.is_some_and(|at| at <= now),
            state => self.task_id.is_some() && matches!(state, State::Stopped | State::Unknown),
        }
    }

    /// Whether `client` had been warned about this call when its new call arrived. `is_repeat` describes the new call.
    pub(super) fn has_warned(&self, client: Client, is_repeat: bool, arrived_at: Timestamp) -> bool {
        let mut warnings = self.warnings_to(client).filter(|warning| warning.at <= arrived_at);
        if is_repeat {
            // A repeat needs a warning of its own. Otherwise any other call to the tool could use that warning up.
            warnings.any(|warning| warning.is_repeat)
        } else {
            // If a model polls by repeating a call, each new record inherits the warnings of the previous one. Those
            // are older than the record, and count only for further repeats.
            warnings.any(|warning| warning.at >= self.started_at)
        }
    }

    /// The warnings that `client` is presumed to have read.
    pub(super) fn warnings_to(&self, client: Client) -> impl Iterator<Item = Warning> {
        self.warnings.iter().copied().filter(move |warning| {
            // If guard A took the call's latest request and also has the new one, the client has kept its guard. So a
            // warning from guard B went to another client.
            if client.process == self.waiter {
                return warning.process == client.process;
            }

            // Some clients start a guard for each call, so they are recognised by their directory.
            let went_to_same_directory = warning.directory.is_none_or(|directory| directory == client.directory);
            // Some also change a variable each time: the call has `RUN=1`, the warning goes to `RUN=2`, and must count
            // for `RUN=3`. But a client that still has `RUN=1` keeps its variables, so `RUN=2` was someone else.
            let went_to_other_client = warning.is_foreign && self.has_environment(&client.environment);
            went_to_same_directory && !went_to_other_client
        })
    }

    /// Whether this call can block others until it finishes or a person resolves it.
    pub(super) const fn is_unresolved(&self) -> bool {
        match self.state {
            State::Running | State::Task | State::Unknown => true,
            State::Stopped => self.treats_failure_as_unknown(),
            State::Succeeded | State::Disputed | State::StillWorking => self.is_strict && self.seen_at.is_none(),
            State::Failed
            | State::GuessedTimeout
            | State::HiddenCause
            | State::NeedsInput
            | State::Rejected
            | State::Applied
            | State::NotApplied => false,
        }
    }

    /// The time after which this call no longer affects new calls, except those with the same identity. [`NEVER`] means
    /// that no such time is known.
    pub(super) fn relevant_until(&self) -> Timestamp {
        match self.state {
            // A rejected call had no effect, so it is irrelevant from the start.
            State::Rejected => LONG_AGO,
            // A repeat needs a warning even after `held_until`.
            state if state.may_hide_timeout() => NEVER,
            // A hold starts at `seen_at`, so it ends later. Without either, the client may still retry at any time.
            _ => self.held_until.or(self.seen_at).unwrap_or(NEVER),
        }
    }

    /// When to delete the record, if it last changed at `now`. `None` keeps the record until it is resolved.
    pub(super) fn expires_at(&self, now: Timestamp) -> Option<Timestamp> {
        if self.is_unresolved() {
            return None;
        }

        // A call with an identity must go on blocking repeats, even after the client has seen its result.
        let is_finished = self.state == State::Rejected || (self.seen_at.is_some() && self.identity.is_none());
        if !is_finished {
            return Some(now + RETENTION);
        }
        let end_of_hold = self.held_until.unwrap_or(LONG_AGO);
        Some(end_of_hold.max(now + BRIEF_RETENTION))
    }

    /// Makes a new request the one that waits for the result.
    pub(super) const fn begin_attempt(&mut self, process: ProcessId, deadline: Timestamp) {
        self.waiter = process;
        self.latest_attempt += 1;
        self.request_deadline = deadline;
        self.seen_at = None;
        self.held_until = None;
    }

    pub(super) fn begin_send(&mut self, process: ProcessId) {
        self.state = State::Running;
        self.sender = process;
        self.latest_send += 1;
        self.overdue_at = NEVER;
        self.task_id = None;
        self.task_expires_at = None;
    }
}
