//! The event queue: message arrivals, finished work and [lease](crate::model#terms) expiries, in time order.
//!
//! An event names its request or lookup by number. The run keeps the content as a [`SentCall`] or a [`LookupQuery`].

use crate::model::fault::FaultIndex;
use crate::model::{AgentId, ArgsId, Time};
use crate::trace::{ChargeId, Key, MessageId, Response};

#[derive(Clone, Copy, Debug)]
pub(super) struct ScheduledEvent {
    pub(super) at: Time,
    pub(super) agent: AgentId,
    /// The message that arrives or is being processed.
    pub(super) message: MessageId,
    pub(super) what: ScheduledAction,
}

/// A scheduled action. Calls and lookups are identified by number. `repr(u8)` keeps the tag cheap to read at each step.
#[derive(Clone, Copy, Debug)]
#[repr(u8)]
pub(super) enum ScheduledAction {
    /// A request reaches the service.
    Request { call: u32 },
    /// A lookup reaches the service.
    Lookup { number: u32 },
    /// A response reaches the agent.
    Response { call: u32, answer: Response },
    /// A lookup's result reaches the agent.
    LookupResult {
        /// The lookup that it answers.
        to: MessageId,
        result: LookupResult,
    },
    /// The service re-examines a request that had to wait for an earlier one with the same key.
    KeyWaitEnds { call: u32 },
    /// The service finishes processing a request.
    ProcessingEnds { call: u32 },
    /// A request's lease expires.
    LeaseEnds { call: u32, deliveries_left: u32 },
    /// A person reads the ledger, and decides about the agent's operation.
    PersonChecksLedger,
}

/// A request as its client sent it. All copies of the request share this.
#[derive(Clone, Copy, Debug)]
pub(super) struct SentCall {
    pub(super) attempt: u32,
    /// Its number among all calls of the run, from 1. One attempt has several calls if an SDK resends it.
    pub(super) call: u32,
    pub(super) key: Option<Key>,
    pub(super) args: ArgsId,
    /// Its entry in the fault plan, if it has one.
    pub(super) fault_index: FaultIndex,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum LookupResult {
    /// The charge that matched, if one did.
    Saw(Option<ChargeId>),
    Failed,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum LookupQuery {
    /// A charge that looks like the agent's own, for example by customer and amount.
    LookAlike {
        look_alike_id: u32,
        /// Only charges committed in this run, at or after this time.
        since: Option<Time>,
    },
    Key(Key),
    Customer {
        customer_id: u32,
    },
    Charge(ChargeId),
    All,
}

/// Scheduled events, ordered by [`ScheduledEvent::rank`] and then by insertion.
///
/// The queue is short, so a sorted list is faster than a heap. The earliest event is last.
#[derive(Debug, Default)]
pub(super) struct EventQueue {
    latest_first: Vec<ScheduledEvent>,
}

impl ScheduledEvent {
    /// Whether this is internal to the service rather than a message.
    pub(super) const fn is_service_work(&self) -> bool {
        matches!(self.what, ScheduledAction::KeyWaitEnds { .. } | ScheduledAction::ProcessingEnds { .. })
    }

    /// The sort key. At the same instant, work finishes first, then messages arrive, then lookups read and leases
    /// expire. So a lookup sees a simultaneous commit, and a simultaneous response still acknowledges its lease.
    #[inline]
    const fn rank(&self) -> u64 {
        let order_in_instant = match self.what {
            ScheduledAction::ProcessingEnds { .. } => 0,
            // A held request must see the result of the work that it waited for, so it counts as a new arrival.
            ScheduledAction::Request { .. }
            | ScheduledAction::KeyWaitEnds { .. }
            | ScheduledAction::Response { .. }
            | ScheduledAction::LookupResult { .. } => 1,
            ScheduledAction::Lookup { .. }
            | ScheduledAction::LeaseEnds { .. }
            | ScheduledAction::PersonChecksLedger => 2,
        };
        // The order is below 4, so it fits in the two lowest bits.
        self.at.as_ms() << 2 | order_in_instant
    }
}

impl EventQueue {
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

    pub(super) fn has_event_for_call(&self, call: u32) -> bool {
        self.latest_first.iter().any(|event| match event.what {
            // An expiring lease counts, because it redelivers the request.
            ScheduledAction::Request { call: number }
            | ScheduledAction::KeyWaitEnds { call: number }
            | ScheduledAction::ProcessingEnds { call: number }
            | ScheduledAction::Response { call: number, .. }
            | ScheduledAction::LeaseEnds { call: number, .. } => number == call,
            ScheduledAction::Lookup { .. }
            | ScheduledAction::LookupResult { .. }
            | ScheduledAction::PersonChecksLedger => false,
        })
    }

    /// At the end of a run, keeps only the service's internal work. Returns the number of in-flight messages dropped.
    #[cold]
    pub(super) fn drop_messages(&mut self) -> u32 {
        // `PersonChecksLedger` cannot be queued now, because a run does not end before its person has decided.
        let is_message = |event: &&ScheduledEvent| {
            !event.is_service_work() && !matches!(event.what, ScheduledAction::LeaseEnds { .. })
        };
        let messages = self.latest_first.iter().filter(is_message).count();
        self.latest_first.retain(ScheduledEvent::is_service_work);
        u32::try_from(messages).unwrap_or(u32::MAX)
    }

    /// Schedules an event. Of two events with the same rank, the one that was pushed first happens first.
    #[expect(clippy::inline_always, reason = "builds the event in place, which saves a slow copy")]
    #[inline(always)]
    pub(super) fn push(&mut self, event: ScheduledEvent) {
        match self.latest_first.last() {
            Some(soonest) if soonest.at <= event.at => *self.insert_slot(event.rank()) = event,
            // The new event is the earliest, so it belongs at the end.
            _ => self.latest_first.push(event),
        }
    }

    /// Makes room for an event of this rank, in a queue that is not empty. `push` writes the event there itself,
    /// because passing it to this function would cost a copy.
    #[inline(never)]
    fn insert_slot(&mut self, rank: u64) -> &mut ScheduledEvent {
        let index = self.latest_first.partition_point(|event| event.rank() > rank);
        let placeholder = self.latest_first[0];
        self.latest_first.insert(index, placeholder);
        &mut self.latest_first[index]
    }

    /// Cancels the lease timer of an acknowledged call.
    #[cold]
    pub(super) fn end_lease(&mut self, call: u32) {
        self.latest_first
            .retain(|event| !matches!(event.what, ScheduledAction::LeaseEnds { call: number, .. } if number == call));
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
