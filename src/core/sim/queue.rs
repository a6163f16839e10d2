//! The event queue: message arrivals, finished work and lease expiries, in time order.
//!
//! A *lease* is the time for which a message broker waits for a response before it delivers a request again.

use crate::model::{AgentId, ArgsId, Time};
use crate::trace::{ChargeId, Key, MessageId, Response};

#[derive(Clone, Copy, Debug)]
pub(super) struct ScheduledEvent {
    pub(super) at: Time,
    pub(super) agent: AgentId,
    /// The message that arrives or is being processed.
    pub(super) message: MessageId,
    pub(super) what: Step,
}

/// A scheduled action. Calls and lookups are identified by number. `repr(u8)` keeps the tag cheap to read at each step.
#[derive(Clone, Copy, Debug)]
#[repr(u8)]
pub(super) enum Step {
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
        result: LookupResult,
    },
    /// The service re-examines a request that had to wait for an earlier one with the same key.
    Again(u32),
    /// The service finishes processing a request.
    Done(u32),
    /// A request's lease expires, with `left` deliveries remaining.
    LeaseEnds {
        call: u32,
        left: u32,
    },
    /// A person reads the ledger, and decides about the agent's operation.
    PersonLooks,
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
pub(super) enum LookupResult {
    /// The charge that matched, if one did.
    Saw(Option<ChargeId>),
    Failed,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum LookupQuery {
    /// A charge that looks like the agent's own, for example by customer and amount. Such charges share a `class`.
    LookAlike {
        class: u32,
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
    latest_first: Vec<ScheduledEvent>,
}

impl ScheduledEvent {
    /// Whether this is internal to the service rather than a message.
    pub(super) const fn is_work(&self) -> bool {
        matches!(self.what, Step::Again(_) | Step::Done(_))
    }

    /// The sort key. At the same instant, work finishes first, then messages arrive, then lookups read and leases
    /// expire. So a lookup sees a simultaneous commit, and a simultaneous response still acknowledges its lease.
    #[inline]
    const fn rank(&self) -> u64 {
        let among_equals = match self.what {
            Step::Done(_) => 0,
            Step::Request(_) | Step::Again(_) | Step::Response { .. } | Step::Finding { .. } => 1,
            Step::Lookup(_) | Step::LeaseEnds { .. } | Step::PersonLooks => 2,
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
            Step::Request(of)
            | Step::Again(of)
            | Step::Done(of)
            | Step::Response { call: of, .. }
            | Step::LeaseEnds { call: of, .. } => of == call,
            Step::Lookup(_) | Step::Finding { .. } | Step::PersonLooks => false,
        })
    }

    /// Keeps only the service's internal work. Returns the number of in-flight messages dropped.
    #[cold]
    pub(super) fn drop_messages(&mut self) -> u32 {
        let is_message = |due: &&ScheduledEvent| !due.is_work() && !matches!(due.what, Step::LeaseEnds { .. });
        let messages = self.latest_first.iter().filter(is_message).count();
        self.latest_first.retain(ScheduledEvent::is_work);
        u32::try_from(messages).unwrap_or(u32::MAX)
    }

    /// Inserts after all items of equal or lower rank.
    #[expect(clippy::inline_always, reason = "builds the item in place, avoiding a stalled copy")]
    #[inline(always)]
    pub(super) fn push(&mut self, due: ScheduledEvent) {
        match self.latest_first.last() {
            Some(soonest) if soonest.at <= due.at => *self.make_room(due.rank()) = due,
            _ => self.latest_first.push(due),
        }
    }

    /// Inserts a placeholder for an item of this rank. The queue must not be empty.
    #[inline(never)]
    fn make_room(&mut self, rank: u64) -> &mut ScheduledEvent {
        let all = &mut self.latest_first;
        let place = all.partition_point(|due| due.rank() > rank);
        all.insert(place, all[0]);
        &mut all[place]
    }

    /// Cancels the lease timer of an acknowledged call.
    #[cold]
    pub(super) fn end_lease(&mut self, call: u32) {
        self.latest_first.retain(|due| !matches!(due.what, Step::LeaseEnds { call: of, .. } if of == call));
    }

    #[inline]
    pub(super) fn soonest(&self) -> Option<&ScheduledEvent> {
        self.latest_first.last()
    }

    #[inline]
    pub(super) fn drop_soonest(&mut self) {
        self.latest_first.pop();
    }
}
