//! The link from a [request](crate::guard) to the call that it waits for.
//!
//! For example, request 1 starts call 7, and is bound to it as its [`RequestRole::Sender`]. The client times out and
//! retries. Request 2 is not sent, but is bound to call 7 as a [`RequestRole::Joiner`], and gets the response to the
//! first send.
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
use crate::guard::decision::ResultSharing;
use crate::guard::record::{END_OF_TIME, GuardProcessId, MessageNumber, Record, RecordChange, State, Timestamp};
use crate::guard::store::{JournalUpdate, RecordSelector};

/// Says which call a request waits for, and whether the request may get that call's result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct CallBinding {
    /// The call, and the send whose response the request waits for.
    pub(super) send_id: SendId,
    /// If the call's start time later differs from this, another write has reused its entry in the journal.
    pub(super) call_started_at: Timestamp,
    /// A call numbers its requests from 1.
    request_number: u32,
    pub(super) role: RequestRole,
    /// Whether the request may get the call's result. It is `Denied` for the second `set_light(on)` above. The guard
    /// decides this when it binds the request, from the writes so far.
    pub(super) sharing: ResultSharing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum RequestRole {
    /// The request was sent to the server, and waits for the response.
    Sender,
    /// The request was sent, but could not use the response. It waits for the guard to decide again (step 4 above).
    ResentWithoutUsableResponse,
    /// The request was not sent. It waits for a call that another request has sent, perhaps through another guard.
    Joiner,
    /// The request waits in this guard, as a [copy](crate::guard) does. It leaves the first request in place as the
    /// call's latest one, and becomes a `Joiner` if that request is lost.
    Copy(GuardProcessId),
}

impl CallBinding {
    /// Binds the call's latest request to the call's latest send.
    pub(super) const fn new(record: &Record, role: RequestRole, sharing: ResultSharing) -> Self {
        let send_id = SendId { call: record.id, send_number: record.latest_send_number };
        let request_number = record.latest_request_number;
        Self { send_id, call_started_at: record.started_at, request_number, role, sharing }
    }

    /// Whether the request itself went to the server as `send_id`.
    pub(super) fn was_sent_as(self, send_id: SendId) -> bool {
        self.send_id == send_id && matches!(self.role, RequestRole::Sender | RequestRole::ResentWithoutUsableResponse)
    }

    pub(super) const fn is_copy(self) -> bool {
        matches!(self.role, RequestRole::Copy(_))
    }

    /// How the text of a reply refers to the call.
    pub(super) const fn call_label(self) -> CallLabel {
        CallLabel { call: self.send_id.call, sent_at: self.call_started_at }
    }

    /// What the client learns if it receives the response that ended the call in `state`.
    pub(super) const fn what_client_learns(self, state: State) -> ClientLearns {
        ClientLearns::CallResult {
            selector: RecordSelector::Call(self.send_id.call),
            request_number: MessageNumber::Exactly(self.request_number),
            state,
        }
    }

    /// The journal update for a request that no longer waits, with a time limit for the server. If the server has not
    /// responded by `response_overdue_at`, the call's outcome becomes unknown.
    pub(super) const fn gave_up_update_with_overdue_time(self, response_overdue_at: Timestamp) -> JournalUpdate {
        let request_number = MessageNumber::Exactly(self.request_number);
        let change = match self.role {
            RequestRole::Copy(process) => RecordChange::CopyLeft { process, response_overdue_at },
            _ => RecordChange::ClientGaveUp { request_number, response_overdue_at },
        };
        JournalUpdate::for_call(self.send_id.call, change)
    }

    /// The journal update for a request that no longer waits. It sets no new time limit for the server.
    pub(super) const fn gave_up_update(self) -> JournalUpdate {
        self.gave_up_update_with_overdue_time(END_OF_TIME)
    }
}
