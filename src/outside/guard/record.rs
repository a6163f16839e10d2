//! The journal's record of one tool call: how the call ended, and what its client knows about that.
//!
//! A call can have several requests from the client, and several *sends* to the server. Each running guard is a
//! *process*. Processes share the journal, so a retry may come through another one. Clients have no ID, so a client is
//! recognised by its guard's working *directory* and *environment* variables.
//!
//! A *repeat* is a later request with the same arguments. For example, a client sends an email:
//!
//! | Event | Change to the [`Record`] | A repeat would now |
//! |---|---|---|
//! | Process A sends the call | A is the `sending_process` | Wait for this call's result |
//! | The client times out | `client_may_have_given_up` is set | Wait for this call's result |
//! | It retries through process B | B is the `latest_request_process` | Wait for this call's result |
//! | The server responds | The state is `Succeeded` | Get the stored result |
//! | B replies to the client | `client_saw_result_at` is set | Be sent, as a new email |
//!
//! To *replay* is to answer a repeat with the stored result. The `decision` module does that for a finished call only
//! if all of these hold:
//!
//! 1. The repeat has the call's directory and environment, and no conflicting answer to a question such as "Confirm?".
//! 2. The client had not seen the result when the repeat arrived, and no warning has quoted the result.
//! 3. The call started within the [`REPLAY_PERIOD`].
//! 4. The result is not *outdated*. It becomes outdated whenever another write starts or ends, because that write may
//!    undo this one, as "light off" undoes "light on".
//!
//! With `--identity`, an operation may run only once, so rules 2 to 4 do not apply.

mod change;
mod delivery;
mod ending;
mod retention;
mod state;
mod warnings;

use std::time::{SystemTime, UNIX_EPOCH};

pub(super) use self::change::{MessageNumber, RecordChange};
pub(super) use self::retention::FINISHED_CALL_RETENTION;
pub(super) use self::state::{SendOutcome, State};
pub(super) use self::warnings::Warning;
use super::environment::{Environment, EnvironmentHash};

/// Microseconds since the Unix epoch. Processes compare these, so a monotonic clock would not do.
pub(super) type Timestamp = i64;
pub(super) type CallId = i64;
/// A random number for each run of the guard. The OS reuses its own process ids.
pub(super) type GuardProcessId = i64;
/// A digest of a guard's working directory.
pub(super) type DirectoryId = i64;

pub(super) const SECOND: i64 = 1_000_000;
pub(super) const END_OF_TIME: Timestamp = Timestamp::MAX;
const LONG_AGO: Timestamp = 0;
/// How long a stored result may answer a retry, counted from the call's first send.
pub(super) const REPLAY_PERIOD: i64 = 600 * SECOND;

pub(super) fn now() -> Timestamp {
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    elapsed.as_micros().try_into().unwrap_or_default()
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
    pub(super) process: GuardProcessId,
    pub(super) directory: DirectoryId,
    /// The guard's environment variables. A different API token, for example, may mean a different account.
    pub(super) environment: Environment,
}

/// The working directory of a call's client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum RecordedDirectory {
    Known(DirectoryId),
    /// An old journal did not store the directory, so a retry may come from anywhere.
    #[default]
    MatchesEveryClient,
}

impl RecordedDirectory {
    pub(super) const fn id(self) -> Option<DirectoryId> {
        match self {
            Self::Known(id) => Some(id),
            Self::MatchesEveryClient => None,
        }
    }
}

/// The environment that a client must have to get a call's result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum RecordedEnvironment {
    Known(EnvironmentHash),
    /// An old journal did not store the environment, or [`Record::forbid_replay`] has removed it. No client matches.
    #[default]
    Unknown,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum RequestStatus {
    /// The client is presumed to give up at the deadline, but the request stays open even then.
    Open { client_deadline: Timestamp },
    /// The request was answered or cancelled, or its client has disconnected.
    #[default]
    Closed,
}

impl RequestStatus {
    /// The journal stores a closed request as a deadline of [`LONG_AGO`]. A disconnected client has that deadline too.
    pub(super) const fn from_deadline(client_deadline: Timestamp) -> Self {
        if client_deadline == LONG_AGO { Self::Closed } else { Self::Open { client_deadline } }
    }

    pub(super) const fn deadline(self) -> Timestamp {
        match self {
            Self::Open { client_deadline } => client_deadline,
            Self::Closed => LONG_AGO,
        }
    }
}

/// One call. Its arguments and response can be large, and are loaded separately.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "each is an independent column of the journal")]
pub(super) struct Record {
    pub(super) id: CallId,

    // The operation. Two calls to a tool are the same operation if their arguments or their identities are equal.
    pub(super) tool: String,
    /// The digest of the arguments, without the idempotency key.
    pub(super) arguments_digest: String,
    /// With `--identity`, the user names the arguments that identify an operation, which may then run only once. This
    /// is the digest of those arguments.
    pub(super) identity_digest: Option<String>,
    /// The digests of the answers to the server's requests for input, such as "yes" to "Confirm?". They are joined by a
    /// space. A repeat with another answer must not get this call's result.
    pub(super) answer_digests: Option<String>,
    /// The idempotency key, as JSON. If the guard resends the call, it uses this key again.
    pub(super) key: Option<String>,
    /// Whether a person has already found once that a send under `key` had no effect. After a second such finding, the
    /// guard uses another key, because the service may be replaying a stored error.
    pub(super) has_key_failed_before: bool,

    // Which client made the call.
    pub(super) directory: RecordedDirectory,
    pub(super) environment: RecordedEnvironment,

    // The call's progress at the server.
    pub(super) state: State,
    /// Whether the call was made with `--strict`, which makes a person check every outcome that is in doubt.
    pub(super) is_strict: bool,
    pub(super) started_at: Timestamp,
    /// The ID of the *task*, MCP's background job, that the server started for this call.
    pub(super) background_task_id: Option<String>,
    /// When the server may forget the task.
    pub(super) background_task_expires_at: Option<Timestamp>,

    // The latest send to the server.
    pub(super) sending_process: GuardProcessId,
    pub(super) latest_send_number: u32,
    /// Whether the call was sent again although an earlier send may have taken effect.
    pub(super) is_resent: bool,
    /// When the guard stops expecting the server's response. This is [`END_OF_TIME`] until the client stops waiting.
    pub(super) response_overdue_at: Timestamp,

    // The client's latest request, and what the client knows.
    pub(super) latest_request_process: GuardProcessId,
    /// Only a reply to the latest request can mark the result as seen.
    pub(super) latest_request_number: u32,
    pub(super) latest_request_status: RequestStatus,
    /// Whether a client may have stopped waiting for this call, as after a timeout. Until that client sees the result,
    /// its next request to the tool may be a retry.
    pub(super) client_may_have_given_up: bool,
    /// When the result reached the client.
    pub(super) client_saw_result_at: Option<Timestamp>,

    // Warnings to clients about this call.
    pub(super) warnings_given: Vec<Warning>,
    /// The end of the *warning period*, in which a repeat first gets a warning. It starts when the client gets a reply
    /// that invites a retry, such as an error. See [`delivery`].
    pub(super) warning_period_ends_at: Option<Timestamp>,

    // Limits on replaying the result.
    /// The end of the [`REPLAY_PERIOD`]. `None` once the result is outdated, as after another write.
    pub(super) replay_until: Option<Timestamp>,
    /// Whether a warning has quoted the result. A client that calls again after reading it wants a new write.
    pub(super) was_result_quoted_in_warning: bool,
}

impl Record {
    /// The stored state, or `Unknown` if nobody can expect a result any more.
    pub(super) fn state_at(&self, now: Timestamp, is_alive: impl Fn(GuardProcessId) -> bool) -> State {
        let has_recipient = || self.has_open_request() && is_alive(self.latest_request_process);
        match self.state {
            // Only the guard that sent the call can read the server's response.
            State::Running | State::BackgroundTask if !is_alive(self.sending_process) => State::Unknown,
            // The response is overdue, and no request is left to receive it.
            State::Running | State::BackgroundTask if now >= self.response_overdue_at && !has_recipient() => {
                State::Unknown
            }
            // The user has pressed the client's Stop button, perhaps after the effect. `Unknown` makes a person check.
            State::Stopped if self.needs_person_instead_of_warning() => State::Unknown,
            state => state,
        }
    }

    /// Whether a person must check this call before it is repeated, if it ends without a success.
    ///
    /// Normally the guard only warns once, and then lets a repeat through. That is not enough in three cases:
    ///
    /// - With `--strict`, the user has asked for a person to check.
    /// - With `--identity`, the operation must never run twice.
    /// - After a resend, the outcome of the first send is still unknown.
    const fn needs_person_instead_of_warning(&self) -> bool {
        self.is_strict || self.identity_digest.is_some() || self.is_resent
    }

    /// Whether the latest request is neither answered nor cancelled. Unlike [`Self::is_awaited_by_client`], this stays
    /// true after the client's presumed timeout.
    const fn has_open_request(&self) -> bool {
        matches!(self.latest_request_status, RequestStatus::Open { .. })
    }

    const fn close_request(&mut self) {
        self.latest_request_status = RequestStatus::Closed;
    }

    /// Whether the client is still waiting for the result, and has not reached its timeout.
    pub(super) fn is_awaited_by_client(&self, now: Timestamp, is_alive: impl Fn(GuardProcessId) -> bool) -> bool {
        now < self.latest_request_status.deadline() && is_alive(self.latest_request_process)
    }

    pub(super) const fn has_client_seen_result(&self) -> bool {
        self.client_saw_result_at.is_some()
    }

    /// Whether another write may have undone this call, so that its result must not answer a retry.
    pub(super) const fn is_result_outdated(&self) -> bool {
        self.replay_until.is_none()
    }

    pub(super) const fn mark_result_outdated(&mut self) {
        self.replay_until = None;
    }

    pub(super) const fn is_from_directory(&self, directory: DirectoryId) -> bool {
        match self.directory {
            RecordedDirectory::Known(recorded) => recorded == directory,
            RecordedDirectory::MatchesEveryClient => true,
        }
    }

    pub(super) fn has_environment(&self, environment: &Environment) -> bool {
        match self.environment {
            RecordedEnvironment::Known(hash) => environment.matches(hash),
            RecordedEnvironment::Unknown => false,
        }
    }

    pub(super) fn matches_directory_and_environment(&self, client: &Client) -> bool {
        self.is_from_directory(client.directory) && self.has_environment(&client.environment)
    }

    /// Keeps this call's result from answering any retry, even with `--identity`.
    pub(super) const fn forbid_replay(&mut self) {
        self.environment = RecordedEnvironment::Unknown;
    }

    /// Whether the call started a background task that was cancelled, is unknown to the server or has expired.
    pub(super) fn has_dead_background_task(&self, now: Timestamp) -> bool {
        match self.state {
            State::BackgroundTask => self.background_task_expires_at.is_some_and(|at| at <= now),
            // A cancelled task leaves its call `Stopped`, and a task that the server has forgotten leaves it `Unknown`.
            State::Stopped | State::Unknown => self.background_task_id.is_some(),
            _ => false,
        }
    }

    /// Makes a new request the one that waits for the result.
    pub(super) const fn begin_request(&mut self, process: GuardProcessId, deadline: Timestamp) {
        self.latest_request_process = process;
        self.latest_request_number += 1;
        self.latest_request_status = RequestStatus::from_deadline(deadline);
        self.mark_result_unseen_by_client();
    }

    pub(super) fn begin_send(&mut self, process: GuardProcessId) {
        self.state = State::Running;
        self.sending_process = process;
        self.latest_send_number += 1;
        self.response_overdue_at = END_OF_TIME;
        self.background_task_id = None;
        self.background_task_expires_at = None;
    }
}
