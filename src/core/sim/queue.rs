//! What will happen by itself, in the order in which it does: messages that arrive, and work that is done.

use crate::model::{AgentId, ArgsId, Time};
use crate::trace::{Answer, ChargeId, Key, MessageId};

#[derive(Clone, Copy, Debug)]
pub(super) struct Due {
    pub(super) at: Time,
    pub(super) agent: AgentId,
    /// The message that arrives, or that is worked on.
    pub(super) message: MessageId,
    pub(super) what: Pending,
}

/// What will happen. Calls and lookups stand here by their numbers. With a tag of its own, which is read at each step.
#[derive(Clone, Copy, Debug)]
#[repr(u8)]
pub(super) enum Pending {
    Request(u32),
    Lookup(u32),
    /// An answer reaches the agent.
    Response {
        call: u32,
        answer: Answer,
    },
    /// What came of a lookup reaches the agent.
    Finding {
        to: MessageId,
        looked: Looked,
    },
    /// The service looks again at a request that it made wait.
    Again(u32),
    /// The service has done its work on a request.
    Done(u32),
    /// The lease of a request runs out: it is delivered again, at most so many times.
    LeaseEnds {
        call: u32,
        left: u32,
    },
}

#[derive(Clone, Copy, Debug)]
pub(super) struct PendingCall {
    pub(super) attempt: u32,
    pub(super) call: u32,
    pub(super) key: Option<Key>,
    pub(super) args: ArgsId,
    /// The place of its entry in the fault plan; beyond its end where it has none.
    pub(super) fault: u32,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Looked {
    /// The charge that matched, if one did.
    Saw(Option<ChargeId>),
    Failed,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum LookupQuery {
    /// A charge that looks like what has this number.
    Looks {
        like: u32,
        /// Only what was made in this run, at that instant or later.
        since: Option<Time>,
    },
    Key(Key),
    Customer(u32),
    Charge(ChargeId),
    All,
}

/// What is due, by time and, at one instant, in the order in which it was settled.
///
/// Few things are under way at once, so a sorted list beats a heap; the soonest is last.
#[derive(Debug, Default)]
pub(super) struct Queue {
    latest_first: Vec<Due>,
}

impl Due {
    /// Whether the service does it by itself, without a message that lands.
    pub(super) const fn is_work(&self) -> bool {
        matches!(self.what, Pending::Again(_) | Pending::Done(_))
    }

    /// What it comes before. At one instant work is done before messages are delivered, and lookups are read after all
    /// other messages, so that a read sees whatever is committed then. The timer of a lease fires last: an answer which is
    /// back exactly then acknowledges the request.
    #[inline]
    const fn rank(&self) -> u64 {
        let among_equals = match self.what {
            Pending::Done(_) => 0,
            Pending::Request(_) | Pending::Again(_) | Pending::Response { .. } | Pending::Finding { .. } => 1,
            Pending::Lookup(_) | Pending::LeaseEnds { .. } => 2,
        };
        self.at.as_ms() << 2 | among_equals
    }
}

impl Queue {
    pub(super) fn clear(&mut self) {
        self.latest_first.clear();
    }

    pub(super) fn len(&self) -> usize {
        self.latest_first.len()
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.latest_first.is_empty()
    }

    /// Whether anything is under way for a call.
    pub(super) fn holds_call(&self, call: u32) -> bool {
        self.latest_first.iter().any(|due| match due.what {
            // Where a lease ends, the request is delivered again.
            Pending::Request(of)
            | Pending::Again(of)
            | Pending::Done(of)
            | Pending::Response { call: of, .. }
            | Pending::LeaseEnds { call: of, .. } => of == call,
            Pending::Lookup(_) | Pending::Finding { .. } => false,
        })
    }

    /// Leaves only what the service does without a message that lands. Gives how many messages were on their way.
    #[cold]
    pub(super) fn drop_messages(&mut self) -> u32 {
        let is_message = |due: &&Due| !due.is_work() && !matches!(due.what, Pending::LeaseEnds { .. });
        let messages = self.latest_first.iter().filter(is_message).count();
        self.latest_first.retain(Due::is_work);
        u32::try_from(messages).unwrap_or(u32::MAX)
    }

    /// Takes up what was settled after all that is here.
    #[expect(clippy::inline_always, reason = "it is then written once, in its place: a copy has to wait for its parts")]
    #[inline(always)]
    pub(super) fn push(&mut self, due: Due) {
        match self.latest_first.last() {
            Some(soonest) if soonest.at <= due.at => *self.make_room(due.rank()) = due,
            _ => self.latest_first.push(due),
        }
    }

    /// A new place for something of that rank, to be written over: after all that is not later. The queue is not empty.
    #[inline(never)]
    fn make_room(&mut self, rank: u64) -> &mut Due {
        let all = &mut self.latest_first;
        let place = all.partition_point(|due| due.rank() > rank);
        all.insert(place, all[0]);
        &mut all[place]
    }

    /// An answer to a call has come back: its lease does not run out any more.
    #[cold]
    pub(super) fn end_lease(&mut self, call: u32) {
        self.latest_first.retain(|due| !matches!(due.what, Pending::LeaseEnds { call: of, .. } if of == call));
    }

    #[inline]
    pub(super) fn soonest(&self) -> Option<&Due> {
        self.latest_first.last()
    }

    #[inline]
    pub(super) fn drop_soonest(&mut self) {
        self.latest_first.pop();
    }
}
