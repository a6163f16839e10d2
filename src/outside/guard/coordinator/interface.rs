//! What the coordinator takes and returns.

use crate::guard::decision::{Earlier, Policy};
use crate::guard::record::{CallId, Change, Outcome, ProcessId, SECOND, Timestamp};
use crate::guard::store::{Payload, Target, Update};

/// A response is overdue after this many client timeouts, and never sooner than the minimum.
const OVERDUE_FACTOR: i64 = 10;
const OVERDUE_MIN: i64 = 10 * SECOND;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct Settings {
    pub(in crate::guard) process: ProcessId,
    pub(in crate::guard) policy: Policy,
    /// In microseconds.
    pub(in crate::guard) client_timeout: i64,
}

impl Settings {
    pub(in crate::guard) fn overdue_at(&self, now: Timestamp) -> Timestamp {
        now + (OVERDUE_FACTOR * self.client_timeout).max(OVERDUE_MIN)
    }
}

/// Identifies one send of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct Ticket {
    pub(in crate::guard) call: CallId,
    pub(in crate::guard) send: u32,
}

/// How a task ended.
#[derive(Debug)]
pub(in crate::guard) struct TaskEnd {
    pub(in crate::guard) outcome: Outcome,
    /// What the tool call would have returned without a task.
    pub(in crate::guard) response: String,
}

#[derive(Clone, Debug)]
pub(in crate::guard) enum Action<M> {
    /// Send these arguments and this key to the server, and pass its response to `finish`.
    Send { message: M, ticket: Ticket, arguments: String, key: Option<String> },
    /// Reply to the client, and then pass the receipt to `confirm`.
    Reply { message: M, answer: Answer, receipt: Receipt },
}

#[derive(Clone, Debug)]
pub(in crate::guard) enum Answer {
    /// The server's response to this request.
    Response(String),
    /// The server's response to the running call that this request joined.
    Joined(CallId, String),
    /// The stored response. A call that a person resolved has none.
    Replay(CallId, Option<String>),
    /// The request was sent, and no response will come.
    NoResponse(CallId),
    Refused(Box<(Earlier, Payload)>),
    Withheld(Vec<(Earlier, Payload)>),
    /// The joined call finished and left the journal before this process saw its result.
    Expired,
    /// The journal failed, for this reason.
    Unavailable(String),
}

/// What the client learns if a reply reaches it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct Receipt {
    pub(super) request: String,
    pub(super) deadline: Timestamp,
    pub(super) content: Content,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Content {
    Nothing,
    Result { target: Target, attempt: Option<u32>, is_success: bool },
    Warning(Vec<CallId>),
}

impl Receipt {
    /// The updates if the reply reached the client.
    pub(super) fn delivery(&self, process: ProcessId, at: Timestamp) -> Vec<Update> {
        match self.content.clone() {
            Content::Nothing => Vec::new(),
            Content::Result { target, attempt, is_success } => {
                vec![Update { target, change: Change::Deliver { attempt, is_success, at }, response: None }]
            }
            Content::Warning(calls) => {
                calls.into_iter().map(|id| Update::of_call(id, Change::Warn { process, at })).collect()
            }
        }
    }

    /// The updates if it did not.
    pub(super) fn loss(&self) -> Vec<Update> {
        match self.content.clone() {
            Content::Nothing => Vec::new(),
            Content::Result { target, attempt, .. } => {
                vec![Update { target, change: Change::GiveUp { attempt }, response: None }]
            }
            Content::Warning(calls) => calls.into_iter().map(|id| Update::of_call(id, Change::LoseWarning)).collect(),
        }
    }
}
