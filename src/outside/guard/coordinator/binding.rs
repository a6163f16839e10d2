//! The link from a request to the call that it waits for.
//!
//! A *request* is one message from the client, a *call* is one operation in the journal, and a *send* is one message to
//! the server for that call.

use super::{Citation, Content, Ticket};
use crate::guard::decision::Sharing;
use crate::guard::record::{Change, NEVER, Record, State, Timestamp};
use crate::guard::store::{Target, Update};

/// Says which call a request waits for, and whether the request may get that call's result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Binding {
    pub(super) ticket: Ticket,
    /// When the call was first sent.
    pub(super) sent_at: Timestamp,
    attempt: u32,
    pub(super) role: Role,
    /// Whether the request may get the call's result. A write between the call and this request may have undone that
    /// result. A later write does not matter, so this is decided once, when the request is bound.
    pub(super) sharing: Sharing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Role {
    /// The request was sent to the server, and waits for the response.
    Sender,
    /// The request was sent under an earlier call's key, and may not take the response that has arrived.
    FormerSender,
    /// The request was not sent. The call may belong to another process, so only the journal shows its end.
    Follower,
}

impl Binding {
    /// Binds the latest attempt of `record` to its latest send.
    pub(super) const fn new(record: &Record, role: Role, sharing: Sharing) -> Self {
        let ticket = Ticket { call: record.id, send: record.send };
        Self { ticket, sent_at: record.started_at, attempt: record.attempt, role, sharing }
    }

    /// Whether the wait is over once the send `ticket` has ended in `state`. An error says nothing about another send.
    pub(super) fn is_ended_by(self, ticket: Ticket, state: State) -> bool {
        self.ticket == ticket || (self.ticket.call == ticket.call && state.is_success())
    }

    /// Whether the request may be answered with the response that ended the call in `state`.
    pub(super) fn takes_response(self, state: State) -> bool {
        // A resend under an old key may get the old success, which the client would mistake for a new write. An error
        // cannot mislead in that way, so the sender gets it even if sharing is denied.
        let may_be_success =
            state.is_success() || matches!(state, State::Accepted | State::Task | State::GuessedTimeout);
        self.sharing == Sharing::Allowed || (self.role == Role::Sender && !may_be_success)
    }

    pub(super) const fn citation(self) -> Citation {
        Citation { call: self.ticket.call, sent_at: self.sent_at }
    }

    /// What the client learns if it receives the response that ended the call in `state`.
    pub(super) const fn content(self, state: State) -> Content {
        Content::Result { target: Target::Call(self.ticket.call), attempt: Some(self.attempt), state }
    }

    /// The update if the client has stopped waiting, and the call has no response by `overdue_at`.
    pub(super) const fn give_up(self, overdue_at: Timestamp) -> Update {
        Update::of_call(self.ticket.call, Change::GiveUp { attempt: Some(self.attempt), overdue_at })
    }

    /// The update if the request ends without the result, and sets no time limit for the call.
    pub(super) const fn leave(self) -> Update {
        self.give_up(NEVER)
    }
}
