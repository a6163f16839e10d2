//! What the coordinator takes and returns.
//!
//! A *request* is one message from the client, a *call* is one operation in the journal, and a *send* is one message to
//! the server. A *Stop* is a cancellation by a person. To *withhold* a request is to answer it with a warning instead
//! of sending it.

use crate::guard::decision::{Doubt, Earlier, Policy, Relation, Release};
use crate::guard::record::{CallId, Change, Client, NEVER, Outcome, SECOND, State, Timestamp};
use crate::guard::store::{Payload, Target, Update};

/// A response is overdue this many client timeouts after the client stopped waiting, and never sooner than the minimum.
const OVERDUE_FACTOR: i64 = 10;
const OVERDUE_MIN: i64 = 10 * SECOND;
/// How long a call waits for the end of another. The shortest default timeout of a known client is 5 s.
const WAIT_MAX: i64 = 4 * SECOND;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct Settings {
    pub(in crate::guard) client: Client,
    pub(in crate::guard) policy: Policy,
    /// In microseconds.
    pub(in crate::guard) client_timeout: i64,
    /// Whether a reply after that timeout counts as seen, unless the client cancels it.
    pub(in crate::guard) trusts_late_replies: bool,
}

impl Settings {
    pub(in crate::guard) fn overdue_at(&self, now: Timestamp) -> Timestamp {
        now + (OVERDUE_FACTOR * self.client_timeout).max(OVERDUE_MIN)
    }

    /// The wait ends well before the client's timeout, because a warning is of no use after that.
    pub(in crate::guard) fn wait_max(&self) -> i64 {
        WAIT_MAX.min(self.client_timeout / 2)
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

/// The reason that a client gives for a cancellation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::guard) enum Reason {
    /// It names a timeout or a broken connection.
    Timeout,
    /// There is none, as with Stop in VS Code, or it is one that an SDK sends only if its caller got no result. This is
    /// a Stop too, but after the reply it means that the reply was lost.
    NoResult,
    /// Any other. Before the client's timeout, this is a person's Stop.
    Other,
}

#[derive(Clone, Debug)]
pub(in crate::guard) enum Action<M> {
    /// Send these arguments and this key to the server, and pass its response to `finish`.
    Send { message: M, ticket: Ticket, arguments: String, key: Option<String> },
    /// Reply to the client, and then pass the receipt to `confirm`.
    Reply { message: M, answer: Answer, receipt: Receipt },
}

/// How a message names a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct Citation {
    pub(in crate::guard) call: CallId,
    pub(in crate::guard) sent_at: Timestamp,
}

/// An earlier call that keeps a new one from being sent.
#[derive(Clone, Debug)]
pub(in crate::guard) struct Obstacle {
    pub(in crate::guard) doubt: Doubt,
    pub(in crate::guard) earlier: Earlier,
    /// Whether it was made in another environment, or by a release that did not record environments.
    pub(in crate::guard) is_foreign: bool,
    /// Only the parts that may be quoted.
    pub(in crate::guard) payload: Payload,
}

#[derive(Clone, Debug)]
pub(in crate::guard) enum Answer {
    /// The server's response to this request.
    Response(String),
    /// The server's response to the running call that this request joined.
    Joined(Citation, String),
    /// The stored response. A call that a person resolved has none.
    Replay(Citation, Option<String>),
    /// The request was sent, and no response will come.
    NoResponse(Citation),
    Refused(Box<Obstacle>),
    /// The latest call comes first.
    Withheld(Vec<Obstacle>),
    /// The same call has ended elsewhere, and left the journal before this process saw its result.
    Expired,
    /// The journal failed, for this reason.
    Unavailable(String),
}

impl Answer {
    /// The unknown call that a person must resolve before this request can go on.
    pub(in crate::guard) fn open_question(&self) -> Option<&Obstacle> {
        let is_question = |obstacle: &&Obstacle| {
            let Obstacle { doubt, earlier, .. } = obstacle;
            doubt.release == Release::Resolution
                && doubt.relation != Relation::OtherDirectory
                && earlier.state == State::Unknown
        };
        match self {
            Self::Refused(obstacle) => Some(obstacle),
            Self::Withheld(obstacles) => obstacles.iter().find(is_question),
            _ => None,
        }
    }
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
    Result { target: Target, attempt: Option<u32>, state: State },
    Warning(Vec<Doubt>),
}

impl Receipt {
    /// The updates if the reply reached the client.
    pub(super) fn delivery(&self, client: Client, at: Timestamp) -> Vec<Update> {
        let warn = |doubt: &Doubt| {
            let is_repeat = doubt.relation != Relation::SameTool;
            Update::of_call(doubt.call, Change::Warn { client, is_repeat, at })
        };
        match &self.content {
            Content::Nothing => Vec::new(),
            &Content::Result { ref target, attempt, state } => {
                vec![Update::new(target.clone(), Change::Deliver { attempt, state, is_late: at >= self.deadline, at })]
            }
            // Nobody may be reading. A client that is still there gets the warning again, at once, if it repeats the
            // call.
            Content::Warning(_) if at >= self.deadline => Vec::new(),
            // A call that had to wait for the end of another still gets the warning that shows the result.
            Content::Warning(doubts) => doubts.iter().filter(|doubt| doubt.release != Release::End).map(warn).collect(),
        }
    }

    /// The update if it did not. A warning is never taken back, because some clients cancel every reply.
    pub(super) fn loss(&self) -> Option<Update> {
        let Content::Result { target, attempt, .. } = &self.content else { return None };
        Some(Update::new(target.clone(), Change::GiveUp { attempt: *attempt, overdue_at: NEVER }))
    }
}
