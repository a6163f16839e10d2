//! Every way in which a record can change after its call was sent.
//!
//! `send` numbers the call's messages to the server, and `attempt` the client's requests for it. A *task* is MCP's
//! background job. While a call is *held* (`held_until`), a repeat gets one warning before it is sent.

use super::{Client, DirectoryId, HOLD_PERIOD, NEVER, ProcessId, Record, Resolution, State, Timestamp, Warning};

/// A record keeps warnings per guard process, and some clients start a process for each call. Dropping the oldest
/// warning can only cause another one.
const WARNINGS_MAX: usize = 16;

/// What a response proves about a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum Outcome {
    Success,
    DisputedSuccess,
    Accepted,
    Rejected,
    NeedsInput,
    /// A task handle. `lifetime` is in microseconds from the task's creation.
    Task {
        id: String,
        lifetime: Option<i64>,
    },
    Failed,
    GuessedTimeout,
    HiddenCause,
    /// The task was cancelled.
    Stopped,
    Unknown,
}

impl Outcome {
    pub(in crate::guard) const fn state(&self) -> State {
        match self {
            Self::Success => State::Succeeded,
            Self::DisputedSuccess => State::Disputed,
            Self::Accepted => State::Accepted,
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

/// An event in the life of a call. A `send` or `attempt` of `None` means the latest.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum Change {
    Finish {
        send: Option<u32>,
        outcome: Outcome,
    },
    /// The client asked about the task, and the server still knows it.
    PollTask {
        process: ProcessId,
        deadline: Timestamp,
        lifetime: Option<i64>,
    },
    /// The client has cancelled the task.
    StopTask,
    /// The server no longer knows the task.
    LoseTask,
    /// A request has reached the client's presumed timeout. The client may still be waiting.
    PassDeadline,
    /// The client cancelled a request or left, or the reply did not reach it.
    GiveUp {
        attempt: Option<u32>,
        overdue_at: Timestamp,
    },
    /// A person stopped the last request that `process` had for this send. It comes before that request's `GiveUp`.
    Stop {
        process: ProcessId,
        send: u32,
    },
    /// A reply that describes `state` reached the client.
    Deliver {
        attempt: Option<u32>,
        state: State,
        is_late: bool,
        at: Timestamp,
    },
    /// A warning about the call reached `client` while it waited. `is_repeat` says that it withheld the same operation.
    Warn {
        client: Client,
        is_repeat: bool,
        at: Timestamp,
    },
    /// A write to the same server has succeeded.
    LaterWrite {
        directory: Option<DirectoryId>,
        sent_at: Timestamp,
    },
    Resolve(Resolution),
}

impl Record {
    /// Returns whether the change applied. One that has been superseded does not.
    pub(in crate::guard) fn apply(&mut self, change: &Change) -> bool {
        let is_latest = |attempt: Option<u32>| attempt.is_none_or(|attempt| attempt == self.attempt);
        match *change {
            Change::Finish { send, ref outcome } => return self.finish(send.unwrap_or(self.send), outcome),
            Change::PollTask { process, deadline, lifetime } if self.state == State::Task => {
                self.sender = process;
                self.overdue_at = NEVER;
                self.set_task_lifetime(lifetime);
                self.begin_attempt(process, deadline);
            }
            Change::StopTask if self.state == State::Task => self.end_task(State::Stopped),
            Change::LoseTask if self.state == State::Task => self.end_task(State::Unknown),
            Change::PassDeadline => self.was_abandoned = true,
            Change::GiveUp { attempt, overdue_at } => {
                if is_latest(attempt) {
                    self.deadline = 0;
                    self.seen_at = None;
                    self.held_until = None;
                }
                self.was_abandoned = true;
                self.overdue_at = self.overdue_at.min(overdue_at);
            }
            Change::Stop { process, send } if send == self.send && self.can_stop(process) => {
                self.state = State::Stopped;
                self.warnings.retain(|warning| !warning.is_repeat);
            }
            // A client that has a task handle goes on waiting.
            Change::Deliver { attempt, state, is_late, at } if is_latest(attempt) && self.state != State::Task => {
                self.deliver(state, is_late, at);
            }
            Change::Warn { client, is_repeat, at } => self.warn(client, is_repeat, at),
            Change::LaterWrite { directory, sent_at } if self.is_released_by(directory, sent_at) => {
                self.held_until = None;
            }
            Change::Resolve(resolution) => self.resolve(resolution),
            Change::PollTask { .. }
            | Change::StopTask
            | Change::LoseTask
            | Change::Stop { .. }
            | Change::Deliver { .. }
            | Change::LaterWrite { .. } => {
                return false;
            }
        }
        true
    }

    fn finish(&mut self, send: u32, outcome: &Outcome) -> bool {
        let applies = match (self.state, outcome) {
            (State::Succeeded | State::Disputed, _) => false,
            // A success is a fact, even if it is late or a person has decided otherwise.
            (_, Outcome::Success | Outcome::DisputedSuccess) => true,
            // A failed task's result may say more than its status did.
            (State::Running | State::Task, _) | (State::Failed, Outcome::Unknown) => send == self.send,
            // After a Stop, an error only describes the cancellation.
            _ => false,
        };
        if !applies {
            return false;
        }
        self.state = match outcome {
            Outcome::Success | Outcome::DisputedSuccess | Outcome::Accepted | Outcome::Task { .. } => outcome.state(),
            // An error from a resend says nothing about the first send, which may have taken effect.
            _ if self.is_resent => State::Unknown,
            Outcome::Failed | Outcome::GuessedTimeout | Outcome::HiddenCause if self.needs_certainty() => {
                State::Unknown
            }
            _ => outcome.state(),
        };
        if let Outcome::Task { id, lifetime } = outcome {
            self.task = Some(id.clone());
            self.set_task_lifetime(*lifetime);
        }
        // Earlier warnings did not describe this outcome, so they no longer let a repeat through. After `Accepted` (the
        // work is still going on) they stay, so that a model that polls is warned only once.
        if self.state != State::Accepted {
            self.warnings.retain(|warning| !warning.is_repeat);
        }
        self.seen_at = None;
        self.held_until = None;
        true
    }

    /// The server creates a task after the call was sent, so this expiry is never too late.
    fn set_task_lifetime(&mut self, lifetime: Option<i64>) {
        if let Some(lifetime) = lifetime {
            self.task_expires_at = Some(self.started_at.saturating_add(lifetime));
        }
    }

    /// Ends a task that will have no result.
    fn end_task(&mut self, state: State) {
        self.state = state;
        self.deadline = 0;
        self.was_abandoned = true;
        self.warnings.retain(|warning| !warning.is_repeat);
    }

    /// A Stop must not take the call from a client of another process that still waits for it.
    fn can_stop(&self, process: ProcessId) -> bool {
        let sender_waits = self.sender != process && !self.was_abandoned;
        // The waiter is the process with the latest request. Its deadline is 0 once that is answered or cancelled.
        let waiter_waits = self.waiter != process && self.deadline != 0;
        self.state == State::Running && !sender_waits && !waiter_waits
    }

    fn deliver(&mut self, state: State, is_late: bool, at: Timestamp) {
        self.deadline = 0;
        // A person may have resolved the call as applied while its success was on the way to the client.
        let is_confirmed = state.is_success() && self.state == State::Applied;
        if self.state.has_result() && (state == self.state || is_confirmed) {
            self.seen_at = Some(at);
            let leaves_doubt = is_late || matches!(self.state, State::Failed | State::Disputed | State::Accepted);
            self.held_until = leaves_doubt.then_some(at + HOLD_PERIOD);
        } else if self.state.is_suspect() && state == self.state {
            self.held_until = Some(at + HOLD_PERIOD);
        }
    }

    fn warn(&mut self, client: Client, is_repeat: bool, at: Timestamp) {
        let is_foreign = !self.has_environment(&client.environment);
        let warning = Warning { process: client.process, directory: Some(client.directory), is_repeat, is_foreign, at };

        let is_same = |other: &Warning| (other.process, other.is_repeat) == (warning.process, warning.is_repeat);
        if !self.warnings.iter().any(is_same) {
            if self.warnings.len() == WARNINGS_MAX {
                self.warnings.remove(0);
            }
            self.warnings.push(warning);
        }
    }

    /// Whether a successful write, sent after the client saw this call's result, ends the hold. For example, "write
    /// file" fails and "create folder" succeeds, so repeating the first call needs no warning.
    ///
    /// That does not apply if the work is still going on (`Accepted`), or if the model may have seen an error for a
    /// call that took effect (`Disputed`).
    fn is_released_by(&self, directory: Option<DirectoryId>, sent_at: Timestamp) -> bool {
        !matches!(self.state, State::Accepted | State::Disputed)
            && directory.is_none_or(|directory| self.is_from(directory))
            && self.seen_at.is_some_and(|seen_at| seen_at < sent_at)
    }

    fn resolve(&mut self, resolution: Resolution) {
        if resolution == Resolution::NotApplied || !(self.state.is_success() || self.state == State::Applied) {
            self.seen_at = None;
        }
        self.deadline = 0;
        self.held_until = None;
        self.state = match resolution {
            Resolution::Applied => State::Applied,
            Resolution::NotApplied => State::NotApplied,
        };
    }
}
