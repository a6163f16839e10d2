//! The events that change a call's [`Record`] after it has been sent.
//!
//! For example, a client sends an email and times out (`GiveUp`). The server then reports a success (`Finish`), and the
//! client's retry gets that result (`Deliver`).
//!
//! A change may be out of date when it reaches the journal, which several guard processes share. To detect that, `send`
//! numbers the call's messages to the server, and `attempt` the client's requests for it. For example, the delivery of
//! a reply to attempt 1 is ignored once the client has made attempt 2. `None` means the latest.

use super::{Client, DirectoryId, NEVER, Outcome, ProcessId, Record, Resolution, State, Timestamp};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum Change {
    /// The server has responded, or no response will come.
    Finish { send: Option<u32>, outcome: Outcome },
    /// The call has started a *task*, MCP's background job. The client has polled it, and the server still knows it.
    PollTask { process: ProcessId, deadline: Timestamp, lifetime: Option<i64> },
    /// The client has cancelled the task.
    StopTask,
    /// The server no longer knows the task.
    LoseTask,
    /// A request has reached the client's presumed timeout. The client may still be waiting.
    PassDeadline,
    /// The client cancelled a request or left, or the reply did not reach it. If the server is still silent at
    /// `overdue_at`, the outcome is unknown. `NEVER` sets no new limit.
    GiveUp { attempt: Option<u32>, overdue_at: Timestamp },
    /// A person stopped the last request that `process` had for this send. It comes before that request's `GiveUp`.
    Stop { process: ProcessId, send: u32 },
    /// A reply that describes `state` reached the client. It is late if it came after the client's presumed timeout.
    Deliver { attempt: Option<u32>, state: State, is_late: bool, at: Timestamp },
    /// A later request of `client` got a warning about this call. `is_repeat` says that it repeated this call.
    Warn { client: Client, is_repeat: bool, at: Timestamp },
    /// Another write has succeeded, and may have fixed the cause of this call's error, so that a repeat needs no
    /// warning. Old journals did not store the write's working `directory`.
    LaterWriteSucceeded { directory: Option<DirectoryId>, sent_at: Timestamp },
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
                    self.close_request();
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
            Change::Warn { client, is_repeat, at } => self.add_warning(client, is_repeat, at),
            Change::LaterWriteSucceeded { .. } => self.warn_until = None,
            Change::Resolve(resolution) => self.resolve(resolution),
        }
        true
    }

    fn accepts(&self, change: &Change) -> bool {
        match *change {
            Change::Finish { send, ref outcome } => self.accepts_outcome(send.unwrap_or(self.latest_send), outcome),
            Change::PollTask { .. } | Change::StopTask | Change::LoseTask => self.state == State::BackgroundTask,
            Change::Stop { process, send } => send == self.latest_send && self.can_stop(process),
            // A client that has only received a task handle goes on waiting.
            Change::Deliver { attempt, .. } => self.is_latest_attempt(attempt) && self.state != State::BackgroundTask,
            Change::LaterWriteSucceeded { directory, sent_at } => {
                self.is_warning_period_ended_by_write(directory, sent_at)
            }
            Change::PassDeadline | Change::GiveUp { .. } | Change::Warn { .. } | Change::Resolve(_) => true,
        }
    }

    fn is_latest_attempt(&self, attempt: Option<u32>) -> bool {
        attempt.is_none_or(|attempt| attempt == self.latest_attempt)
    }
}
