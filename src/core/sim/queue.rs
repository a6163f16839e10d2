//! The event queue: message arrivals, finished work and lease expiries, in time order.

use crate::model::{AgentId, ArgsId, Time};
use crate::trace::{ChargeId, Key, MessageId, Response};

#[derive(Clone, Copy, Debug)]
pub(super) struct Due {
    pub(super) at: Time,
    pub(super) agent: AgentId,
    /// The message that arrives or is being processed.
    pub(super) message: MessageId,
    pub(super) what: Pending,
}

/// A scheduled action. Calls and lookups are identified by number. `repr(u8)` keeps the tag cheap to read at each step.
#[derive(Clone, Copy, Debug)]
#[repr(u8)]
pub(super) enum Pending {
    Request(u32),
    Lookup(u32),
    /// A response reaches the agent.
    Response {
        call: u32,
        answer: Response,
    },
    /// A lookup's result reaches the agent.
    Finding {
        to: MessageId,
        looked: Looked,
    },
    /// The service re-examines a held request.
    Again(u32),
    /// The service finishes processing a request.
    Done(u32),
    /// A request's lease expires, with `left` deliveries remaining.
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
    /// The index of its entry in the fault plan. Out of range if it has none.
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
    /// A charge in this look-alike class.
    Looks {
        like: u32,
        /// Only charges committed in this run, at or after this time.
        since: Option<Time>,
    },
    Key(Key),
    Customer(u32),
    Charge(ChargeId),
    All,
}

/// Scheduled actions, ordered by rank and then by insertion.
///
/// The queue is short, so a sorted list is faster than a heap. The earliest item is last.
#[derive(Debug, Default)]
pub(super) struct Queue {
    latest_first: Vec<Due>,
}

impl Due {
    /// Whether this is internal to the service rather than a message.
    pub(super) const fn is_work(&self) -> bool {
        matches!(self.what, Pending::Again(_) | Pending::Done(_))
    }

    /// The sort key. At the same instant, work finishes first, then messages arrive, then lookups read and leases
    /// expire. So a lookup sees a simultaneous commit, and a simultaneous response still acknowledges its lease.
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

    /// Whether anything is scheduled for a call.
    pub(super) fn holds_call(&self, call: u32) -> bool {
        self.latest_first.iter().any(|due| match due.what {
            // An expiring lease counts, because it redelivers the request.
            Pending::Request(of)
            | Pending::Again(of)
            | Pending::Done(of)
            | Pending::Response { call: of, .. }
            | Pending::LeaseEnds { call: of, .. } => of == call,
            Pending::Lookup(_) | Pending::Finding { .. } => false,
        })
    }

    /// Keeps only the service's internal work. Returns the number of in-flight messages dropped.
    #[cold]
    pub(super) fn drop_messages(&mut self) -> u32 {
        let is_message = |due: &&Due| !due.is_work() && !matches!(due.what, Pending::LeaseEnds { .. });
        let messages = self.latest_first.iter().filter(is_message).count();
        self.latest_first.retain(Due::is_work);
        u32::try_from(messages).unwrap_or(u32::MAX)
    }

    /// Inserts after all items of equal or lower rank.
    #[expect(clippy::inline_always, reason = "builds the item in place, avoiding a stalled copy")]
    #[inline(always)]
    pub(super) fn push(&mut self, due: Due) {
        match self.latest_first.last() {
            Some(soonest) if soonest.at <= due.at => *self.make_room(due.rank()) = due,
            _ => self.latest_first.push(due),
        }
    }

    /// Inserts a placeholder for an item of this rank. The queue must not be empty.
    #[inline(never)]
    fn make_room(&mut self, rank: u64) -> &mut Due {
        let all = &mut self.latest_first;
        let place = all.partition_point(|due| due.rank() > rank);
        all.insert(place, all[0]);
        &mut all[place]
    }

    /// Cancels the lease timer of an acknowledged call.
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
