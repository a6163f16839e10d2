//! The journal's record of one [call](crate::guard): how the call ended, and what its client knows about that.
//!
//! Guard processes share the journal, so a retry may come through another process. For example, a client sends an
//! email:
//!
//! | Event | Change to the [`Record`] | A repeat would now |
//! |---|---|---|
//! | Process A sends the call | A is the `sending_process` | Wait for this call's result |
//! | The client times out | `client_may_have_given_up` is set | Wait for this call's result |
//! | It retries through process B | B is the `latest_request_process` | Wait for this call's result |
//! | The server responds | The state is `Succeeded` | Get a replay of the stored result |
//! | B replies to the client | `client_saw_result_at` is set | Be sent, as a new email |

mod change;
mod copies;
mod delivery;
mod ending;
mod latest_request;
mod origin;
mod resolution;
mod retention;
mod state;
mod warnings;

pub(super) use self::change::{MessageNumber, RecordChange};
pub(super) use self::delivery::ReplyTiming;
pub(super) use self::latest_request::RequestStatus;
pub(super) use self::origin::{Client, RecordedDirectory, RecordedEnvironment};
pub use self::resolution::Resolution;
pub(super) use self::retention::FINISHED_CALL_RETENTION;
pub(super) use self::state::{SendOutcome, State};
pub(super) use self::warnings::{COPY_HOLD, REPEATED_WARNING_PERIOD, Warning, WarningKind, WarningLevel};

/// Microseconds since the Unix epoch. Processes compare these, so a monotonic clock would not do.
pub(super) type Timestamp = i64;
pub(super) type CallId = i64;
/// A random number for each run of the guard. The OS reuses its own process ids.
pub(super) type GuardProcessId = i64;
/// A digest of a guard's working directory. It is never negative.
pub(super) type DirectoryId = i64;

/// Stands for any guard that has exited. No real id is negative.
pub(super) const EXITED_PROCESS: GuardProcessId = -1;

pub(super) const SECOND: i64 = 1_000_000;
pub(super) const END_OF_TIME: Timestamp = Timestamp::MAX;
/// A time limit that has always passed.
const LONG_AGO: Timestamp = 0;
/// How long a stored result may answer a retry, counted from the call's first send.
pub(super) const REPLAY_PERIOD: i64 = 600 * SECOND;

/// One call. Its arguments and response can be large, and are loaded separately.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[expect(clippy::struct_excessive_bools, reason = "each is an independent column of the journal")]
pub(super) struct Record {
    pub(super) id: CallId,

    // What the client asked for.
    pub(super) tool: String,
    /// The digest of the arguments, without the idempotency key.
    pub(super) arguments_digest: String,
    /// With `--identity`, the user names the arguments that identify an operation, which may then run only once. This
    /// is the digest of those arguments.
    pub(super) identity_digest: Option<String>,
    /// A server can ask the user a question, such as "Confirm?". This holds the digests of the answers, so that a
    /// repeat with "no" does not get the result of "yes".
    pub(super) answer_digests: Option<String>,
    /// The idempotency key, as JSON. If the guard resends the call, it uses this key again.
    pub(super) key: Option<String>,
    /// Whether a person has already found once that a send with this key had no effect. The second time, the guard
    /// changes the key, because the service may be replaying an error that it has stored under that key.
    pub(super) has_key_failed_before: bool,

    // Which client made the call.
    pub(super) directory: RecordedDirectory,
    pub(super) environment: RecordedEnvironment,

    // The call's progress at the server.
    pub(super) state: State,
    /// Whether the call was made with `--strict`, which makes a person check every outcome that is in doubt.
    pub(super) is_strict: bool,
    pub(super) started_at: Timestamp,
    /// When the request that started the call reached the guard. It may then have had to wait.
    pub(super) requested_at: Timestamp,
    /// The ID of the [task](crate::guard) that the server started for this call.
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
    /// The call's requests are numbered from 1. Only a reply to the latest one can mark the result as seen.
    pub(super) latest_request_number: u32,
    pub(super) latest_request_status: RequestStatus,
    /// Whether a client may have stopped waiting for this call, as after a timeout. Until that client sees the result,
    /// its next request to the tool may be a retry.
    pub(super) client_may_have_given_up: bool,
    /// When the result reached the client.
    pub(super) client_saw_result_at: Option<Timestamp>,
    /// Whether an SDK has cancelled a request with a reason that it sends only if its caller got no result. A delivered
    /// reply clears this.
    pub(super) was_cancelled_by_sdk: bool,
    /// The guard in which a [copy](crate::guard) waits for this call. A copy is never the latest request.
    pub(super) waiting_copy_process: Option<GuardProcessId>,

    // Whether a possible retry gets a warning.
    /// The end of the [warning period](crate::guard). This is `None` before a reply that starts one, and is cleared if
    /// a later write may have fixed the error.
    pub(super) warning_period_ends_at: Option<Timestamp>,
    /// Who has already had a warning, in that period or after a timeout, and so normally needs no second one.
    pub(super) warnings_given: Vec<Warning>,
    /// Whether a different tool call has been sent from this call's directory since this call ended. A loop that
    /// retries without reading its errors sends none.
    pub(super) was_followed_by_other_call: bool,
    /// Whether the client made this call despite a warning that the previous, identical call had been slow. Another
    /// slow reply then needs no warning.
    pub(super) is_repeat_of_slow_call: bool,

    // Limits on replaying the result.
    pub(super) replay_limit: ReplayLimit,
    /// Whether a warning has quoted the result. A client that calls again after reading it wants a new write.
    pub(super) was_result_quoted_in_warning: bool,
}

/// How long a call's stored result may answer a repeat.
///
/// The limit exists because a repeat may be meant as a new write. So it does not apply under `--identity`, which allows
/// each operation only once. Nor does it apply to a resend for a client that has reused the call's key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum ReplayLimit {
    /// The end of the [`REPLAY_PERIOD`], which may already have passed.
    Until(Timestamp),
    /// The result may no longer be true, usually because another write has started or ended since. For example,
    /// "light off" undoes "light on".
    #[default]
    Outdated,
}

impl Record {
    /// The stored state, or `Unknown` if a person must now check whether the call took effect.
    pub(super) fn state_at(&self, now: Timestamp, is_alive: impl Fn(GuardProcessId) -> bool) -> State {
        let has_recipient = || self.has_open_request() && is_alive(self.latest_request_process);
        match self.state {
            // Only the guard that sent the call can read the server's response.
            State::Running | State::BackgroundTask if !is_alive(self.sending_process) => State::Unknown,
            // The response is overdue, and no request is left to receive it.
            State::Running | State::BackgroundTask if now >= self.response_overdue_at && !has_recipient() => {
                State::Unknown
            }
            // The user has pressed Stop in the chat application, but the call may already have taken effect.
            State::Stopped if self.needs_person_instead_of_warning() => State::Unknown,
            state => state,
        }
    }

    /// Whether a person must check this call before it is repeated, if it fails or is stopped.
    ///
    /// Normally the guard only warns once, and then lets a repeat through. That is not enough in three cases:
    ///
    /// - With `--strict`, the user has asked for a person to check.
    /// - With `--identity`, the operation must never run twice.
    /// - After a resend, the outcome of the first send is still unknown.
    const fn needs_person_instead_of_warning(&self) -> bool {
        self.is_strict || self.identity_digest.is_some() || self.is_resent
    }

    /// Notes that the result may no longer be true, so that it is not replayed.
    pub(super) const fn mark_result_outdated(&mut self) {
        self.replay_limit = ReplayLimit::Outdated;
    }

    /// The guard `process` sends the call, and from now on waits for the server.
    pub(super) fn begin_send(&mut self, process: GuardProcessId) {
        self.state = State::Running;
        self.sending_process = process;
        self.latest_send_number += 1;
        self.response_overdue_at = END_OF_TIME;
        self.background_task_id = None;
        self.background_task_expires_at = None;
        self.was_followed_by_other_call = false;
    }
}
