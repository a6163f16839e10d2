//! The link from a request to the call that it waits for.
//!
//! A *request* is one message from the client, a *call* is one operation in the journal, and a *send* is one message to
//! the server for that call.
//!
//! For example, request 1 starts call 7, and is bound to it as its [`Role::Sender`]. The client times out and retries.
//! Request 2 is not sent, but is bound to call 7 as a [`Role::Follower`], and gets the response to the first send.

use super::{CallLabel, ClientLearns, SendId};
use crate::guard::decision::Sharing;
use crate::guard::record::{Change, NEVER, Record, State, Timestamp};
use crate::guard::store::{Target, Update};

/// Says which call a request waits for, and whether the request may get that call's result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Binding {
    /// The call, and the send whose response the request waits for.
    pub(super) send_id: SendId,
    /// When the call was first sent.
    pub(super) sent_at: Timestamp,
    /// The number of this request among the call's requests, from 1.
    attempt: u32,
    pub(super) role: Role,
    /// Whether the request may get the call's result. After `set_light(on)` and `set_light(off)`, a second
    /// `set_light(on)` must not get the result of the first. Only writes before the request matter, so this never
    /// changes while the request waits.
    pub(super) sharing: Sharing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Role {
    /// The request was sent to the server, and waits for the response.
    Sender,
    /// The request was sent under an earlier call's key, and the server has responded. But the request must not get
    /// that response (see [`Binding::is_allowed_to_receive`]), so it needs a new decision.
    FormerSender,
    /// The request was not sent. The call may belong to another process, so only the journal shows its end.
    Follower,
}

impl Binding {
    /// Binds the latest attempt of `record` to its latest send.
    pub(super) const fn new(record: &Record, role: Role, sharing: Sharing) -> Self {
        let send_id = SendId { call: record.id, send: record.latest_send };
        Self { send_id, sent_at: record.started_at, attempt: record.latest_attempt, role, sharing }
    }

    /// Whether the request's wait is over once the send `send_id` has ended in `state`.
    pub(super) fn is_wait_ended_by(self, send_id: SendId, state: State) -> bool {
        // The success of any send settles the whole call. An error says nothing about the call's other sends.
        let has_call_succeeded = self.send_id.call == send_id.call && state.is_success();
        self.send_id == send_id || has_call_succeeded
    }

    /// Whether the request may be answered with the response that ended the call in `state`.
    pub(super) fn is_allowed_to_receive(self, state: State) -> bool {
        if self.sharing == Sharing::Allowed {
            return true;
        }
        // With `--trust-keys`, the second `set_light(on)` can be sent under the key of the first. A success may then be
        // a replay, with the light still off. So the sender gets the response only if it cannot be a success.
        let may_be_success = state.is_success()
            || matches!(state, State::RepliedStillRunning | State::BackgroundTask | State::ReadsLikeTimeout);
        self.role == Role::Sender && !may_be_success
    }

    /// How the text of a reply refers to the call.
    pub(super) const fn call_label(self) -> CallLabel {
        CallLabel { call: self.send_id.call, sent_at: self.sent_at }
    }

    /// What the client learns if it receives the response that ended the call in `state`.
    pub(super) const fn result_learned(self, state: State) -> ClientLearns {
        ClientLearns::Result { target: Target::Call(self.send_id.call), attempt: Some(self.attempt), state }
    }

    /// The journal update for a request that no longer waits. The server has until `overdue_at` to respond, after which
    /// the call's outcome is unknown.
    pub(super) const fn give_up(self, overdue_at: Timestamp) -> Update {
        Update::of_call(self.send_id.call, Change::ClientGaveUp { attempt: Some(self.attempt), overdue_at })
    }

    /// Like [`Self::give_up`], but sets no new time limit for the server.
    pub(super) const fn give_up_without_time_limit(self) -> Update {
        self.give_up(NEVER)
    }
}
