//! What the world consists of: attempts, lookups, messages on the wire, charges, beliefs.

use strum::IntoStaticStr;

use super::event::{Answer, ChargeId, Key, Message, MessageId};
use crate::model::{AgentId, ArgsId, TaskId, Time};

/// An attempt as the client sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attempt {
    pub agent: AgentId,
    pub task: TaskId,
    /// Counted from 1, for each agent.
    pub number: u32,
    pub key: Option<Key>,
    /// What its first request asks for; none before it has left.
    pub args: Option<ArgsId>,
    pub started_at: Time,
    /// When its timer runs out, or would have; none where that is not known.
    pub times_out_at: Option<Time>,
    /// When and how it ended; none while it waits.
    pub ended: Option<(Time, AttemptEnd)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttemptEnd {
    TimedOut,
    Answered(Answer),
    /// The harness crashed while it waited.
    Abandoned,
}

/// A lookup as the client sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lookup {
    pub agent: AgentId,
    pub message: MessageId,
    pub asked_at: Time,
    /// When and how it ended; none while it waits.
    pub ended: Option<(Time, LookupEnd)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LookupEnd {
    TimedOut,
    /// The charge that was there when the service looked; none where there was no such charge.
    Found(Option<ChargeId>),
    /// The service could not look, or the connection broke.
    Failed,
    /// The harness crashed while it waited.
    Abandoned,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Doing {
    /// It has not begun, or decides what comes next.
    #[default]
    Nothing,
    Attempting(u32),
    Pausing {
        until: Time,
    },
    /// It waits for what a lookup found.
    LookingUp(MessageId),
    Down {
        until: Time,
    },
    Reported,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OnWire {
    pub message: Message,
    /// Whether anyone still waits for the answer that it is, or leads to.
    pub awaited: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Charge {
    pub id: ChargeId,
    /// When it was committed; the start, where it stood before the run.
    pub at: Time,
    /// The request that asked for it; none where it stood before the run.
    pub request: Option<MessageId>,
    pub key: Option<Key>,
    /// The task that it was made for; none where it stood before the run.
    pub task: Option<TaskId>,
    pub agent: AgentId,
    pub args: ArgsId,
    /// Which charge for its task it is, counted from 1; 0 where it is no task's.
    pub nth: u32,
}

/// What the client may conclude from what it has seen; of several, the last counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, IntoStaticStr)]
#[strum(serialize_all = "lowercase", const_into_str)]
pub enum Belief {
    /// Nothing yet: no answer, and no timeout either.
    #[default]
    Waiting,
    /// It was refused, and nothing else was tried that could have had an effect.
    Refused,
    /// It did happen, or it did not, or it still will.
    Unknown,
    Done,
    /// Done, and more than once: it was told of several charges.
    #[strum(serialize = "done")]
    Several,
}

/// How far the client's belief is from the ledger.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gap {
    /// They agree, or there is nothing to know yet.
    #[default]
    None,
    /// The ledger holds what the client has not learned of.
    Unseen,
    /// The client is sure of something that is not so.
    Wrong,
}

impl OnWire {
    /// How far along it is at `at`, in parts of a thousand; a lost message gets half way.
    pub fn progress(&self, at: Time) -> u64 {
        let Some(arrives_at) = self.message.arrives_at() else { return 500 };
        let gone = at.since(self.message.sent_at).as_ms();
        let whole = arrives_at.since(self.message.sent_at).as_ms();
        (gone * 1_000).checked_div(whole).unwrap_or(1_000).min(1_000)
    }
}

impl Belief {
    pub const fn word(self) -> &'static str {
        self.into_str()
    }
}
