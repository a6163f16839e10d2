//! The link from a request to the call that it waits for.
//!
//! A *request* is one message from the client, a *call* is one operation in the journal, and a *send* is one message to
//! the server for that call.
//!
//! For example, request 1 starts call 7, and is bound to it as its [`Role::Sender`]. The client times out and retries.
//! Request 2 is not sent, but is bound to call 7 as a [`Role::Follower`], and gets the response to the first send.
//!
//! The option `--trust-keys` makes the guard send a retry too, under the call's first idempotency key. Even a request
//! that was sent may then be unable to use its response:
//!
//! 1. `set_light(on)` times out, and `set_light(off)` follows.
//! 2. A second `set_light(on)` looks like a retry, so it is sent under the key of the first.
//! 3. The server reports a success. It may only have replayed its first response, with the light still off.
//! 4. The guard does not pass that success on. It decides on the request again, and normally warns the client that the
//!    request may repeat an earlier call.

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
    /// A call numbers its requests as *attempts*, from 1. This is the request's number.
    attempt: u32,
    pub(super) role: Role,
    /// Whether the request may get the call's result. It is `Denied` for the second `set_light(on)` above. The guard
    /// decides this when it binds the request, from the writes so far.
    pub(super) sharing: Sharing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Role {
    /// The request was sent to the server, and waits for the response.
    Sender,
    /// The request was sent, but could not use the response. It waits for the guard to decide again (step 4 above).
    FormerSender,
    /// The request was not sent. It waits for a call that another request has sent, perhaps through another guard.
    Follower,
}

impl Binding {
    /// Binds the call's latest attempt to the call's latest send.
    pub(super) const fn new(record: &Record, role: Role, sharing: Sharing) -> Self {
        let send_id = SendId { call: record.id, send_number: record.latest_send };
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
        // Sharing is denied, because a success could be out of date. A failure cannot mislead the client in that way,
        // so a request that was itself sent may still learn that it failed.
        self.role == Role::Sender && !state.may_be_success()
    }

    /// How the text of a reply refers to the call.
    pub(super) const fn call_label(self) -> CallLabel {
        CallLabel { call: self.send_id.call, sent_at: self.sent_at }
    }

    /// What the client learns if it receives the response that ended the call in `state`.
    pub(super) const fn what_client_learns(self, state: State) -> ClientLearns {
        ClientLearns::Result { target: Target::Call(self.send_id.call), attempt: Some(self.attempt), state }
    }

    /// The journal update for a request that no longer waits, with a time limit for the server. If the server has not
    /// responded by `overdue_at`, the call's outcome becomes unknown.
    pub(super) const fn client_gave_up_with_server_limit(self, overdue_at: Timestamp) -> Update {
        Update::of_call(self.send_id.call, Change::ClientGaveUp { attempt: Some(self.attempt), overdue_at })
    }

    /// The journal update for a request that no longer waits. It sets no new time limit for the server.
    pub(super) const fn client_gave_up(self) -> Update {
        self.client_gave_up_with_server_limit(NEVER)
    }
}
