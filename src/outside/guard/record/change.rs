//! Every way in which the journal's record of a call can change after the call was sent.
//!
//! The record decides what happens to a *repeat*: a later request with the same arguments. For example, a client sends
//! an email, and times out:
//!
//! | [`Change`] | Sets | A repeat then |
//! |---|---|---|
//! | `GiveUp`: the client cancels | `was_abandoned`, `overdue_at` | waits for the server's response |
//! | `Finish`: the server reports a success | `state` | gets the stored result |
//! | `Deliver`: that result reaches the client | `seen_at` | is sent, as a new email |
//!
//! If the client sees an error instead, the email may still have gone out, so `Deliver` also sets `held_until`. During
//! this *hold*, the guard answers the first repeat with a *warning* for the model to read, and sends only the second.
//!
//! Three fields say who is still waiting:
//!
//! - `request_deadline`: until then, the client is presumed to wait for its latest request. It is `NO_OPEN_REQUEST`
//!   once that request is answered or cancelled.
//! - `overdue_at`: if the server is still silent then and no client waits, the outcome is unknown, and repeats are
//!   refused. It is `NEVER` until a client gives up.
//! - `was_abandoned`: a client has given up, and may retry in other words. Until `seen_at` is set, a call to the same
//!   tool with other arguments therefore gets one warning.
//!
//! Several guard *processes* share the journal. Their clients are told apart by the guard's working *directory* and its
//! *environment* variables. A *task* is MCP's background job, and a *Stop* is a cancellation by a person.

use super::{
    Client, DirectoryId, HOLD_PERIOD, NEVER, NO_OPEN_REQUEST, ProcessId, Record, Resolution, State, Timestamp, Warning,
};

/// A record keeps warnings per guard process, and some clients start a process for each call. Dropping the oldest
/// warning can only cause another one.
const WARNINGS_MAX: usize = 16;

/// What a response proves about a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum Outcome {
    Success,
    /// A success that the client's SDK may turn into an error, as when a value breaks the tool's `outputSchema`.
    DisputedSuccess,
    /// The work is still going on.
    StillWorking,
    /// Refused before any effect.
    Rejected,
    NeedsInput,
    /// A task handle. `lifetime` is in microseconds from the task's creation.
    Task {
        id: String,
        lifetime: Option<i64>,
    },
    /// An ordinary error, which may have followed an effect.
    Failed,
    /// The result reads like a timeout, but reports no error.
    GuessedTimeout,
    /// An error without its cause, which may have been a timeout.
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

/// An event in the life of a call.
///
/// A change may be out of date when it reaches the journal. To detect that, `send` numbers the call's messages to the
/// server, and `attempt` the client's requests for it. For example, the delivery of a reply to attempt 1 is ignored
/// once the client has made attempt 2. A `send` or `attempt` of `None` means the latest.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum Change {
    /// The server has responded, or no response will come.
    Finish { send: Option<u32>, outcome: Outcome },
    /// The client has polled the task, and the server still knows it.
    PollTask { process: ProcessId, deadline: Timestamp, lifetime: Option<i64> },
    /// The client has cancelled the task.
    StopTask,
    /// The server no longer knows the task.
    LoseTask,
    /// A request has reached the client's presumed timeout. The client may still be waiting.
    PassDeadline,
    /// The client cancelled a request or left, or the reply did not reach it. The earliest `overdue_at` counts, so
    /// `NEVER` leaves the server's time limit as it is.
    GiveUp { attempt: Option<u32>, overdue_at: Timestamp },
    /// A person stopped the last request that `process` had for this send. It comes before that request's `GiveUp`.
    Stop { process: ProcessId, send: u32 },
    /// A reply that describes `state` reached the client. It is late if it came after the client's presumed timeout.
    Deliver { attempt: Option<u32>, state: State, is_late: bool, at: Timestamp },
    /// A later call of `client` got a warning about this one. `is_repeat` says that both are the same operation.
    Warn { client: Client, is_repeat: bool, at: Timestamp },
    /// A write to the same server has succeeded. A write from an old journal has no `directory`, and counts in all.
    LaterWrite { directory: Option<DirectoryId>, sent_at: Timestamp },
    /// A person has checked whether the call took effect.
    Resolve(Resolution),
}

impl Record {
    /// Returns `false`, and leaves the record as it is, if the change is out of date or does not concern this call.
    pub(in crate::guard) fn apply(&mut self, change: &Change) -> bool {
        if !self.accepts(change) {
            return false;
        }

        match *change {
            Change::Finish { ref outcome, .. } => self.finish(outcome),
            // The process that polls takes over the task, and its client is waiting again.
            Change::PollTask { process, deadline, lifetime } => {
                self.sender = process;
                self.overdue_at = NEVER;
                self.set_task_lifetime(lifetime);
                self.begin_attempt(process, deadline);
            }
            Change::StopTask => self.end_task(State::Stopped),
            Change::LoseTask => self.end_task(State::Unknown),
            Change::PassDeadline => self.was_abandoned = true,
            Change::GiveUp { attempt, overdue_at } => {
                if self.is_latest_attempt(attempt) {
                    self.request_deadline = NO_OPEN_REQUEST;
                    // A reply may have been written as the client gave up, and never been read.
                    self.mark_result_unseen();
                }
                self.was_abandoned = true;
                self.overdue_at = self.overdue_at.min(overdue_at);
            }
            Change::Stop { .. } => {
                self.state = State::Stopped;
                self.forget_repeat_warnings();
            }
            Change::Deliver { state, is_late, at, .. } => self.deliver(state, is_late, at),
            Change::Warn { client, is_repeat, at } => self.warn(client, is_repeat, at),
            Change::LaterWrite { .. } => self.held_until = None,
            Change::Resolve(resolution) => self.resolve(resolution),
        }
        true
    }

    fn accepts(&self, change: &Change) -> bool {
        match *change {
            Change::Finish { send, ref outcome } => self.accepts_outcome(send.unwrap_or(self.latest_send), outcome),
            Change::PollTask { .. } | Change::StopTask | Change::LoseTask => self.state == State::Task,
            Change::Stop { process, send } => send == self.latest_send && self.can_stop(process),
            // A client that has only received a task handle goes on waiting.
            Change::Deliver { attempt, .. } => self.is_latest_attempt(attempt) && self.state != State::Task,
            Change::LaterWrite { directory, sent_at } => self.is_hold_ended_by_write(directory, sent_at),
            Change::PassDeadline | Change::GiveUp { .. } | Change::Warn { .. } | Change::Resolve(_) => true,
        }
    }

    fn is_latest_attempt(&self, attempt: Option<u32>) -> bool {
        attempt.is_none_or(|attempt| attempt == self.latest_attempt)
    }

    fn accepts_outcome(&self, send: u32, outcome: &Outcome) -> bool {
        match (self.state, outcome) {
            (State::Succeeded | State::Disputed, _) => false,
            // A success is a fact, even if it is late or a person has decided otherwise.
            (_, Outcome::Success | Outcome::DisputedSuccess) => true,
            // `Failed` can become `Unknown`, because a task's status may say only "failed", and its result "timed out".
            (State::Running | State::Task, _) | (State::Failed, Outcome::Unknown) => send == self.latest_send,
            // The call has ended already. After a Stop, for example, an error only describes the cancellation.
            _ => false,
        }
    }

    /// A Stop in `process` must not cancel a call for which the client of another process still waits. That can be the
    /// process that sent the call (`sender`), or the one with the latest request (`waiter`).
    fn can_stop(&self, process: ProcessId) -> bool {
        let sender_waits_elsewhere = self.sender != process && !self.was_abandoned;
        let latest_request_waits_elsewhere = self.waiter != process && self.request_deadline != NO_OPEN_REQUEST;
        self.state == State::Running && !sender_waits_elsewhere && !latest_request_waits_elsewhere
    }

    /// Whether a successful write, sent after the client saw this call's result, ends the hold. For example, "write
    /// file" fails and "create folder" succeeds, so repeating the first call needs no warning.
    ///
    /// That does not apply if the work is still going on (`StillWorking`), or if the model may have seen an error for a
    /// call that took effect (`Disputed`).
    fn is_hold_ended_by_write(&self, directory: Option<DirectoryId>, sent_at: Timestamp) -> bool {
        !matches!(self.state, State::StillWorking | State::Disputed)
            && directory.is_none_or(|directory| self.is_from_directory(directory))
            && self.seen_at.is_some_and(|seen_at| seen_at < sent_at)
    }

    fn finish(&mut self, outcome: &Outcome) {
        self.state = match outcome {
            Outcome::Success | Outcome::DisputedSuccess | Outcome::StillWorking | Outcome::Task { .. } => {
                outcome.state()
            }
            // An error from a resend says nothing about the first send, which may have taken effect.
            _ if self.is_resent => State::Unknown,
            // With `--strict` or `--identity`, a warning is not enough: a person must check for an effect.
            Outcome::Failed | Outcome::GuessedTimeout | Outcome::HiddenCause if self.treats_failure_as_unknown() => {
                State::Unknown
            }
            _ => outcome.state(),
        };
        if let Outcome::Task { id, lifetime } = outcome {
            self.task_id = Some(id.clone());
            self.set_task_lifetime(*lifetime);
        }

        // While the work is still going on, the warnings stay, so that a model that polls is warned only once.
        if self.state != State::StillWorking {
            self.forget_repeat_warnings();
        }
        self.mark_result_unseen();
    }

    /// Takes back what `Deliver` has noted about the result, so that a repeat counts as a retry again.
    const fn mark_result_unseen(&mut self) {
        self.seen_at = None;
        self.held_until = None;
    }

    /// Makes the next repeat get a new warning, because the earlier warnings did not describe the current state.
    fn forget_repeat_warnings(&mut self) {
        self.warnings.retain(|warning| !warning.is_repeat);
    }

    /// Counts from the start of the call. The task was created later, so the expiry errs on the early side.
    fn set_task_lifetime(&mut self, lifetime: Option<i64>) {
        if let Some(lifetime) = lifetime {
            self.task_expires_at = Some(self.started_at.saturating_add(lifetime));
        }
    }

    /// Ends a task that will have no result.
    fn end_task(&mut self, state: State) {
        self.state = state;
        self.request_deadline = NO_OPEN_REQUEST;
        self.was_abandoned = true;
        self.forget_repeat_warnings();
    }

    fn deliver(&mut self, delivered_state: State, is_late: bool, at: Timestamp) {
        self.request_deadline = NO_OPEN_REQUEST;

        // A person may have resolved the call as applied while its success was on the way to the client.
        let is_confirmed_success = delivered_state.is_success() && self.state == State::Applied;
        let is_reply_current = delivered_state == self.state || is_confirmed_success;
        if !is_reply_current {
            return;
        }

        if self.state.has_result() {
            self.seen_at = Some(at);
            // The client may have missed a late reply, and the other three replies invite a retry.
            let may_cause_retry =
                is_late || matches!(self.state, State::Failed | State::Disputed | State::StillWorking);
            self.held_until = if may_cause_retry { Some(at + HOLD_PERIOD) } else { None };
        } else if self.state.may_hide_timeout() {
            // "Error executing tool send" may hide a timeout, so `seen_at` stays unset, and a repeat needs a warning at
            // any time. Here, the hold limits how long calls with other arguments need one too.
            self.held_until = Some(at + HOLD_PERIOD);
        }
    }

    /// Remembers that `client` has had its warning, so that its next try can be sent.
    fn warn(&mut self, client: Client, is_repeat: bool, at: Timestamp) {
        // A *foreign* client has other environment variables than this call had, such as another account's token. A
        // warning to that client must not let a repeat from the original environment through.
        let is_foreign = !self.has_environment(&client.environment);
        let warning = Warning { process: client.process, directory: Some(client.directory), is_repeat, is_foreign, at };

        if self.warnings.iter().any(|earlier| earlier.process == client.process && earlier.is_repeat == is_repeat) {
            return;
        }
        if self.warnings.len() == WARNINGS_MAX {
            self.warnings.remove(0);
        }
        self.warnings.push(warning);
    }

    fn resolve(&mut self, resolution: Resolution) {
        // The client has yet to see the resolution, unless it only confirms a known effect.
        let had_known_effect = self.state.is_success() || self.state == State::Applied;
        let confirms_known_effect = had_known_effect && resolution == Resolution::Applied;
        if !confirms_known_effect {
            self.seen_at = None;
        }
        self.request_deadline = NO_OPEN_REQUEST;
        self.held_until = None;
        self.state = match resolution {
            Resolution::Applied => State::Applied,
            Resolution::NotApplied => State::NotApplied,
        };
    }
}
