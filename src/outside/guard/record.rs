//! A journalled call, and every way in which its state can change.

use std::collections::BTreeMap;
use std::time::{SystemTime, UNIX_EPOCH};

use strum::{EnumString, IntoStaticStr};

/// Microseconds since the Unix epoch. Processes compare these, so a monotonic clock would not do.
pub(super) type Timestamp = i64;
pub(super) type CallId = i64;
/// A random number for each run of the guard. The OS reuses its own process ids.
pub(super) type ProcessId = i64;
/// Argument names, with the digest of the value that was sent, or `None` if it was absent.
pub(super) type Blame = BTreeMap<String, Option<String>>;

pub(super) const SECOND: i64 = 1_000_000;
/// How long a finished call stays, for a cancellation that crosses its result and for requests in other processes.
pub(super) const BRIEF_RETENTION: i64 = 10 * SECOND;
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
    /// Refused before any effect.
    Rejected,
    Unknown,
    /// A person found that it took effect.
    Applied,
    /// A person found that it had no effect.
    NotApplied,
}

/// What a response proves about a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Outcome {
    Success,
    Rejected,
    NeedsInput,
    /// A handle with this task id.
    Task(String),
    /// The call may have taken effect. Holds the arguments that the error describes as invalid.
    Ambiguous(Blame),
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

/// One operation. Its arguments and response can be large, and are loaded separately.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Record {
    pub(super) id: CallId,
    pub(super) tool: String,
    /// The digest of the arguments, without the idempotency key.
    pub(super) operation: String,
    /// The digest of the `--identity` arguments.
    pub(super) identity: Option<String>,
    /// The first call's idempotency key, as JSON.
    pub(super) key: Option<String>,
    pub(super) state: State,
    pub(super) is_strict: bool,
    pub(super) started_at: Timestamp,
    pub(super) task: Option<String>,
    pub(super) blame: Blame,

    /// The process that made the latest send.
    pub(super) sender: ProcessId,
    /// The number of the latest send.
    pub(super) send: u32,
    /// Whether an earlier send may have taken effect, so that rejecting the latest one proves nothing.
    pub(super) is_resent: bool,
    /// When a call that is still running counts as unknown.
    pub(super) overdue_at: Timestamp,

    /// The process that has the client's latest request.
    pub(super) waiter: ProcessId,
    /// The number of that request. Only its delivery counts, because it supersedes the earlier ones.
    pub(super) attempt: u32,
    /// When the client stops waiting for that request.
    pub(super) deadline: Timestamp,
    /// Whether the client gave up on any request for this call.
    pub(super) was_abandoned: bool,
    /// When the result reached the client.
    pub(super) seen_at: Option<Timestamp>,
    /// When another call was withheld because of this one.
    pub(super) warned_at: Option<Timestamp>,
    /// The same, in the process of `waiter`. A warning to another client does not inform this one.
    pub(super) waiter_warned_at: Option<Timestamp>,
}

/// An event in the life of a call. A `send` or `attempt` of `None` means the latest.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Change {
    Finish {
        send: Option<u32>,
        outcome: Outcome,
    },
    /// The client asked about the task, and the server still knows it.
    PollTask {
        process: ProcessId,
        deadline: Timestamp,
        overdue_at: Timestamp,
    },
    GiveUp {
        attempt: Option<u32>,
    },
    /// A reply reached the client in time.
    Deliver {
        attempt: Option<u32>,
        is_success: bool,
        at: Timestamp,
    },
    Warn {
        process: ProcessId,
        at: Timestamp,
    },
    /// The client cancelled the request that carried the warning.
    LoseWarning,
    /// The client changed an argument that the error described as invalid.
    Correct,
    Resolve(Resolution),
}

impl Record {
    /// The state that counts: a running call is unknown once its process has died or its response is overdue.
    pub(super) fn state_at(&self, now: Timestamp, is_alive: impl Fn(ProcessId) -> bool) -> State {
        match self.state {
            State::Running | State::Task if now >= self.overdue_at || !is_alive(self.sender) => State::Unknown,
            state => state,
        }
    }

    /// Whether the client is still waiting for the result.
    pub(super) fn is_awaited(&self, now: Timestamp, is_alive: impl Fn(ProcessId) -> bool) -> bool {
        now < self.deadline && is_alive(self.waiter)
    }

    pub(super) const fn has_succeeded(&self) -> bool {
        matches!(self.state, State::Succeeded | State::Applied)
    }

    /// Whether it can block calls until it finishes or a person resolves it.
    pub(super) fn is_unresolved(&self) -> bool {
        match self.state {
            State::Running | State::Task | State::Unknown => true,
            State::Succeeded => self.is_strict && self.seen_at.is_none(),
            State::NeedsInput | State::Rejected | State::Applied | State::NotApplied => false,
        }
    }

    /// How long to keep the record after its last change. `None` is forever.
    pub(super) fn retention(&self) -> Option<i64> {
        let is_finished = self.state == State::Rejected || (self.seen_at.is_some() && self.identity.is_none());
        (!self.is_unresolved()).then_some(if is_finished { BRIEF_RETENTION } else { RETENTION })
    }

    /// Makes a new request the one that waits for the result.
    pub(super) fn begin_attempt(&mut self, process: ProcessId, deadline: Timestamp) {
        if self.waiter != process {
            self.waiter_warned_at = None;
        }
        self.waiter = process;
        self.attempt += 1;
        self.deadline = deadline;
        self.seen_at = None;
    }

    pub(super) fn begin_send(&mut self, process: ProcessId, overdue_at: Timestamp) {
        self.state = State::Running;
        self.sender = process;
        self.send += 1;
        self.overdue_at = overdue_at;
        self.task = None;
        self.blame.clear();
    }

    /// Returns whether the change applied. One that has been superseded does not.
    pub(super) fn apply(&mut self, change: &Change) -> bool {
        let is_latest = |attempt: Option<u32>| attempt.is_none_or(|attempt| attempt == self.attempt);
        match *change {
            Change::Finish { send, ref outcome } => return self.finish(send.unwrap_or(self.send), outcome),
            Change::PollTask { process, deadline, overdue_at } if self.state == State::Task => {
                self.sender = process;
                self.overdue_at = overdue_at;
                self.begin_attempt(process, deadline);
            }
            Change::GiveUp { attempt } => {
                if is_latest(attempt) {
                    self.deadline = 0;
                    self.seen_at = None;
                }
                self.was_abandoned = true;
            }
            // A client that has a task handle goes on waiting.
            Change::Deliver { attempt, is_success, at } if is_latest(attempt) && self.state != State::Task => {
                self.deadline = 0;
                if is_success && self.has_succeeded() {
                    self.seen_at = Some(at);
                }
            }
            Change::Warn { process, at } => {
                self.warned_at = Some(at);
                if process == self.waiter {
                    self.waiter_warned_at = Some(at);
                }
            }
            Change::LoseWarning => {
                self.warned_at = None;
                self.waiter_warned_at = None;
            }
            Change::Correct => self.state = State::Rejected,
            Change::Resolve(resolution) => self.resolve(resolution),
            Change::PollTask { .. } | Change::Deliver { .. } => return false,
        }
        true
    }

    fn finish(&mut self, send: u32, outcome: &Outcome) -> bool {
        let is_open = send == self.send && matches!(self.state, State::Running | State::Task | State::Unknown);
        self.state = match outcome {
            // A success is a fact, even if it is late or a person has decided otherwise.
            Outcome::Success if self.state != State::Succeeded => State::Succeeded,
            Outcome::Success => return false,
            _ if !is_open => return false,
            Outcome::Task(id) => {
                self.task = Some(id.clone());
                State::Task
            }
            _ if self.is_resent => State::Unknown,
            Outcome::Rejected => State::Rejected,
            Outcome::NeedsInput => State::NeedsInput,
            Outcome::Ambiguous(blame) => {
                self.blame.clone_from(blame);
                State::Unknown
            }
        };
        true
    }

    fn resolve(&mut self, resolution: Resolution) {
        self.deadline = 0;
        match resolution {
            Resolution::Applied => self.state = State::Applied,
            Resolution::NotApplied => {
                self.state = State::NotApplied;
                self.seen_at = None;
            }
        }
    }
}
