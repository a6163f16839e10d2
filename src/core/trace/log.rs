//! Stores a run's events in time order, and finds its messages by id or by time.
//!
//! This file also holds [`work`], a counter for performance tests. Iterating over the messages adds to that counter.

use std::cell::Cell;

use super::event::{Event, EventKind, Message, MessageId};
use crate::model::Time;

// Estimates, which only decide how much to preallocate.
const EVENTS_PER_ATTEMPT: usize = 9;
const MESSAGES_PER_ATTEMPT: usize = 4;

/// The events so far. Each message is stored once, in its `Sent` event.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct TraceLog {
    pub(super) events: Vec<Event>,
    /// The index of each message's `Sent` event.
    sent_event_indices: Vec<u32>,
}

impl TraceLog {
    /// Preallocates for a typical run, because growing a long log costs more than simulating it.
    pub(super) fn with_capacity_for_attempts(attempts: usize) -> Self {
        Self {
            events: Vec::with_capacity(attempts * EVENTS_PER_ATTEMPT),
            sent_event_indices: Vec::with_capacity(attempts * MESSAGES_PER_ATTEMPT),
        }
    }

    #[inline]
    pub(super) fn push(&mut self, event: Event) {
        if let EventKind::Sent(message) = &event.what {
            debug_assert_eq!(message.id.index(), self.sent_event_indices.len(), "ids count up in sending order");
            self.sent_event_indices.push(u32::try_from(self.events.len()).unwrap_or(u32::MAX));
        }
        self.events.push(event);
    }

    pub(super) fn message(&self, id: MessageId) -> &Message {
        self.nth_message(id.index())
    }

    fn nth_message(&self, n: usize) -> &Message {
        match &self.events[self.sent_event_indices[n] as usize].what {
            EventKind::Sent(message) => message,
            other => unreachable!("no message was sent in {other:?}"),
        }
    }

    /// The messages from index `first` on.
    pub(super) fn messages_from(&self, first: usize) -> impl ExactSizeIterator<Item = &Message> + DoubleEndedIterator {
        let end = self.sent_event_indices.len();
        (first.min(end)..end).map(|n| self.nth_message(n)).inspect(|_| count_work(1))
    }

    pub(super) fn event_count_before(&self, at: Time) -> usize {
        self.events.partition_point(|event| event.at < at)
    }

    pub(super) fn event_count_at_or_before(&self, at: Time) -> usize {
        self.events.partition_point(|event| event.at <= at)
    }

    pub(super) fn message_count_before(&self, at: Time) -> usize {
        self.sent_event_indices.partition_point(|index| self.events[*index as usize].at < at)
    }
}

thread_local! {
    static WORK: Cell<usize> = const { Cell::new(0) };
}

/// The number of events and messages this thread has processed. Tests use it to
/// check that the cost of a frame does not grow with the run.
pub fn work() -> usize {
    WORK.get()
}

pub(super) fn count_work(events: usize) {
    WORK.set(WORK.get().wrapping_add(events));
}
