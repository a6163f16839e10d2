//! The events that can follow once a call has been sent, and how they change its [`Record`].
//!
//! An event may be out of date. To detect that, [`Record::begin_request`] numbers the client's requests, and
//! [`Record::begin_send`] numbers the guard's [sends](crate::guard). For example, a client has retried an email, and
//! the guard has sent it again under its idempotency key. Both numbers are now 2:
//!
//! | Event | Change | Accepted? |
//! |---|---|---|
//! | The server returns an error for send 1. | `SendEnded` | No, as send 2 may still succeed |
//! | The server returns a success for send 2. | `SendEnded` | Yes |
//! | The guard passes that success to request 2. | `ReplyDelivered` | Yes |

use super::{
    Client, DirectoryId, GuardProcessId, Record, ReplyTiming, Resolution, SendOutcome, State, Timestamp, WarningKind,
};
use crate::guard::tool_kind::ToolKind;

/// An event in the life of a call. Several guards share the journal, and `process` is the one that reports the event.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum RecordChange {
    /// The server has responded, or no response will come. Without a `tool_kind`, the tool's name decides it.
    SendEnded { send_number: MessageNumber, outcome: SendOutcome, tool_kind: Option<ToolKind> },
    /// A reply reached the client.
    ReplyDelivered { request_number: MessageNumber, reported_state: State, timing: ReplyTiming, at: Timestamp },

    /// A request has reached the client's presumed timeout. Some clients give up without telling the guard.
    ClientDeadlinePassed,
    /// The client cancelled a request or left, or the reply did not reach it. This does not end the call.
    ClientGaveUp {
        request_number: MessageNumber,
        /// The time limit for the server's response, after which the outcome counts as unknown. If the record already
        /// has a limit, the earlier of the two applies.
        response_overdue_at: Timestamp,
    },
    /// The cancellation had a reason that an SDK sends only if its caller got no result.
    CancelledBySdk,
    /// A [copy](crate::guard) no longer waits. The time limit applies if no other request waits either.
    CopyLeft { process: GuardProcessId, response_overdue_at: Timestamp },
    /// A person pressed Stop in the chat application, to end the call. A `ClientGaveUp` for their request follows.
    StopPressed { process: GuardProcessId, send_number: u32 },
    /// A person has checked whether the call took effect.
    ResolvedByPerson(Resolution),

    /// A later request of `client` got a warning about this call.
    ClientWarned { client: Client, kind: WarningKind, at: Timestamp },
    /// A different tool call was sent from this working directory, after this call had ended.
    OtherCallSent { directory: DirectoryId },
    /// Another write, from this working directory, has succeeded, and may have fixed the cause of this call's error.
    LaterWriteSucceeded { directory: DirectoryId, sent_at: Timestamp, tool_kind: ToolKind },

    /// The client has asked about the call's task, and the task is still running.
    BackgroundTaskPolled {
        process: GuardProcessId,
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

/// Selects one of a call's requests, or one of its sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum MessageNumber {
    Exactly(u32),
    /// Whichever is the latest. An event of a background task uses this, because it carries only the task's ID.
    Latest,
}

impl MessageNumber {
    const fn resolve(self, latest: u32) -> u32 {
        match self {
            Self::Exactly(number) => number,
            Self::Latest => latest,
        }
    }
}

impl Record {
    /// Returns `false`, and leaves the record as it is, if the change is out of date or does not concern this call.
    pub(in crate::guard) fn apply(&mut self, change: &RecordChange) -> bool {
        match *change {
            RecordChange::SendEnded { send_number, ref outcome, .. } => {
                // The first success counts, whichever send it answers. Other outcomes must be for the latest send.
                if !self.accepts_outcome(send_number.resolve(self.latest_send_number), outcome) {
                    return false;
                }
                self.record_outcome(outcome);
            }
            RecordChange::ReplyDelivered { request_number, reported_state, timing, at } => {
                // While the call runs as a background task, it has no result that a reply could deliver.
                let is_result_still_due = self.state == State::BackgroundTask;
                if !self.is_latest_request(request_number) || is_result_still_due {
                    return false;
                }
                self.note_reply_delivered(reported_state, timing, at);
            }

            RecordChange::ClientDeadlinePassed => self.client_may_have_given_up = true,
            RecordChange::ClientGaveUp { request_number, response_overdue_at } => {
                // This event is never out of date: a client that gives up on an older request may retry too.
                self.client_may_have_given_up = true;
                self.response_overdue_at = self.response_overdue_at.min(response_overdue_at);
                if self.is_latest_request(request_number) {
                    self.close_request();
                    // A reply may have been written as the client gave up, and never been read.
                    self.mark_result_unseen_by_client();
                }
            }
            RecordChange::CancelledBySdk => self.was_cancelled_by_sdk = true,
            RecordChange::CopyLeft { process, response_overdue_at } => {
                self.note_copy_left(process, response_overdue_at);
            }
            RecordChange::StopPressed { process, send_number } => {
                let is_send_running = send_number == self.latest_send_number && self.state == State::Running;
                if !is_send_running || self.may_other_client_be_waiting(process) {
                    return false;
                }
                self.state = State::Stopped;
                // Warn the next repeat again, because no warning so far has said that the call was stopped.
                self.forget_repeat_warnings();
            }
            RecordChange::ResolvedByPerson(resolution) => self.resolve(resolution),

            RecordChange::ClientWarned { client, kind, at } => self.add_warning(client, kind, at),
            RecordChange::OtherCallSent { directory } => return self.note_other_call_sent(directory),
            RecordChange::LaterWriteSucceeded { directory, sent_at, tool_kind } => {
                if !self.is_warning_period_ended_by_write(directory, sent_at, tool_kind) {
                    return false;
                }
                self.warning_period_ends_at = None;
            }

            // News about a task is out of date once that task has ended.
            RecordChange::BackgroundTaskPolled { .. }
            | RecordChange::BackgroundTaskCancelled
            | RecordChange::ServerForgotTask
                if self.state != State::BackgroundTask =>
            {
                return false;
            }
            RecordChange::BackgroundTaskPolled { process, client_deadline, lifetime_micros } => {
                self.note_task_polled(process, client_deadline, lifetime_micros);
            }
            RecordChange::BackgroundTaskCancelled => self.end_background_task(State::Stopped),
            RecordChange::ServerForgotTask => self.end_background_task(State::Unknown),
        }
        true
    }

    /// Whether the client of another guard may still want the result. If so, Stop must not end the call.
    fn may_other_client_be_waiting(&self, this_guard: GuardProcessId) -> bool {
        // Another guard has received an identical request, which is still waiting for this call.
        let other_requester_waits = self.latest_request_process != this_guard && self.has_open_request();
        // Another guard has sent this call, and nothing suggests that its client has given up.
        let other_sender_waits = self.sending_process != this_guard && !self.client_may_have_given_up;
        let other_copy_waits = self.waiting_copy_process.is_some_and(|process| process != this_guard);
        other_requester_waits || other_sender_waits || other_copy_waits
    }

    fn is_latest_request(&self, request_number: MessageNumber) -> bool {
        request_number.resolve(self.latest_request_number) == self.latest_request_number
    }
}
