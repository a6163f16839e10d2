//! The guard has sent a tool call, and keeps a [`Record`] of it in the journal. This file lists the events that can
//! follow, and applies them to that record.
//!
//! The record counts two things: the client's requests (*attempts*), and the guard's messages to the server (*sends*).
//! A call can have several sends if the user passes `--trust-keys`, which says that the server honours idempotency
//! keys. For example, a client asks for an email, which is attempt 1 and send 1:
//!
//! | Event | Change |
//! |---|---|
//! | The client times out. | `ClientGaveUp` for attempt 1 |
//! | It retries, which is attempt 2. With `--trust-keys`, the guard sends the call again, which is send 2. | |
//! | The server returns an error for send 1. | `SendEnded`, which is ignored, as send 2 may still succeed |
//! | The server returns a success for send 2. | `SendEnded` |
//! | The guard passes that success to the client. | `ReplyDelivered` for attempt 2 |
//!
//! The guard uses the record to recognise later retries. It may answer a retry with a *warning*: "an earlier call may
//! have taken effect". The request then goes to the server only if the client tries again.

use super::{Client, DirectoryId, NEVER, Outcome, ProcessId, Record, Resolution, State, Timestamp};

/// An event in the life of a call.
///
/// In the fields `send` and `attempt`, `None` means the latest. Several guards share the journal, and `process` is the
/// one that reports the event.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum Change {
    /// The server has responded, or no response will come.
    SendEnded { send: Option<u32>, outcome: Outcome },
    /// A reply that describes `state` reached the client. It is late if it came after the client's presumed timeout.
    ReplyDelivered { attempt: Option<u32>, state: State, is_late: bool, at: Timestamp },

    /// A request has reached the client's presumed timeout. Some clients give up without telling the guard.
    DeadlinePassed,
    /// The client cancelled a request or left, or the reply did not reach it. This does not end the call.
    ClientGaveUp {
        attempt: Option<u32>,
        /// The time limit for the server's response, after which the outcome counts as unknown. If the record already
        /// has a limit, the earlier of the two applies.
        overdue_at: Timestamp,
    },
    /// A person pressed the client's Stop button, to end the call. A `ClientGaveUp` for their request follows.
    StopPressed { process: ProcessId, send: u32 },
    /// A person has checked whether the call took effect.
    Resolved(Resolution),

    /// A later request of `client` got a warning about this call. A *repeat* has the same arguments as this call.
    ClientWarned { client: Client, is_repeat: bool, at: Timestamp },
    /// Another write, from this working directory, has succeeded. Old journals did not store the directory.
    LaterWriteSucceeded { directory: Option<DirectoryId>, sent_at: Timestamp },

    /// The client has asked about the call's *task*, MCP's background job, and the task is still running.
    BackgroundTaskPolled {
        process: ProcessId,
        /// When the client is presumed to have given up, unless it polls again.
        client_deadline: Timestamp,
        /// How long the server keeps the task, if the server has said so.
        lifetime_micros: Option<i64>,
    },
    /// The client has cancelled the task.
    BackgroundTaskCancelled,
    /// The server no longer knows the task, so its result is lost.
    ServerForgotTask,
}

impl Record {
    /// Returns `false`, and leaves the record as it is, if the change is out of date or does not concern this call.
    pub(in crate::guard) fn apply(&mut self, change: &Change) -> bool {
        if !self.accepts(change) {
            return false;
        }

        match *change {
            Change::SendEnded { ref outcome, .. } => self.finish(outcome),
            Change::ReplyDelivered { state, is_late, at, .. } => self.deliver(state, is_late, at),

            Change::DeadlinePassed => self.client_may_have_given_up = true,
            Change::ClientGaveUp { attempt, overdue_at } => {
                if self.is_latest_attempt(attempt) {
                    self.close_request();
                    // A reply may have been written as the client gave up, and never been read.
                    self.mark_result_unseen();
                }
                self.client_may_have_given_up = true;
                self.overdue_at = self.overdue_at.min(overdue_at);
            }
            Change::StopPressed { .. } => {
                self.state = State::Stopped;
                // No warning so far has said that the call was stopped, so the next repeat needs a new one.
                self.forget_repeat_warnings();
            }
            Change::Resolved(resolution) => self.resolve(resolution),

            Change::ClientWarned { client, is_repeat, at } => self.add_warning(client, is_repeat, at),
            // For 10 minutes after "write file" fails, its repeat gets a warning. A successful "create folder" may have
            // fixed the cause, and so ends that warning period.
            Change::LaterWriteSucceeded { .. } => self.warn_until = None,

            // The guard that polls takes over the task, and its client is waiting again.
            Change::BackgroundTaskPolled { process, client_deadline, lifetime_micros } => {
                self.sending_process = process;
                self.overdue_at = NEVER;
                self.set_task_lifetime(lifetime_micros);
                self.begin_attempt(process, client_deadline);
            }
            Change::BackgroundTaskCancelled => self.end_task(State::Stopped),
            Change::ServerForgotTask => self.end_task(State::Unknown),
        }
        true
    }

    fn accepts(&self, change: &Change) -> bool {
        match *change {
            Change::SendEnded { send, ref outcome } => self.accepts_outcome(send.unwrap_or(self.latest_send), outcome),
            Change::BackgroundTaskPolled { .. } | Change::BackgroundTaskCancelled | Change::ServerForgotTask => {
                self.state == State::BackgroundTask
            }
            Change::StopPressed { process, send } => send == self.latest_send && self.can_stop(process),
            // A reply that only says "task started" delivers no result.
            Change::ReplyDelivered { attempt, .. } => {
                self.is_latest_attempt(attempt) && self.state != State::BackgroundTask
            }
            Change::LaterWriteSucceeded { directory, sent_at } => {
                self.is_warning_period_ended_by_write(directory, sent_at)
            }
            Change::DeadlinePassed
            | Change::ClientGaveUp { .. }
            | Change::ClientWarned { .. }
            | Change::Resolved(_) => true,
        }
    }

    fn is_latest_attempt(&self, attempt: Option<u32>) -> bool {
        attempt.is_none_or(|attempt| attempt == self.latest_attempt)
    }
}
