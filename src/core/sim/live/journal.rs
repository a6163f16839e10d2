//! Records a live run: a bounded trace, and a ledger that keeps counting after the trace is full.
//!
//! A *step* is one use of the simulator by the live run. The simulator knows neither a real client's tasks nor its
//! queries, so the live run puts them here before a step, and the journal writes them into that step's events.

use crate::model::task::Args;
use crate::model::{SimDuration, TaskId, Time};
use crate::trace::{ChargeId, Delivery, Event, EventKind, Key, Message, Payload, Recorder, Tally, Trace};

/// A row of a live run's ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The charge's id.
    pub charge: ChargeId,
    /// The commit time.
    pub at: Time,
    /// The number of the call that caused it.
    pub call: u32,
    /// That call's idempotency key.
    pub key: Option<Key>,
    /// Its task, as an index into [`Live::charged_each`](super::Live::charged_each).
    pub task: TaskId,
}

/// A charge as a client sees it.
#[derive(Clone, Debug, PartialEq)]
pub struct Charge {
    /// The charge's id.
    pub id: ChargeId,
    /// The request's arguments.
    pub args: Args,
    /// The request's idempotency key, safe to print.
    pub key: Option<String>,
    /// The commit time.
    pub at: Time,
}

/// Extra room in a full trace for reports and the final event.
const RESERVED_EVENTS: usize = 100;

#[derive(Debug)]
pub(super) struct Journal {
    pub(super) trace: Trace,
    pub(super) charges: Vec<Entry>,
    /// The number of charges per task.
    pub(super) charged: Vec<u32>,
    /// The task of the current step.
    pub(super) task: TaskId,
    /// Whether the current step's charge happened earlier, unseen.
    pub(super) earlier: bool,
    /// Totals over all events, including dropped ones.
    pub(super) tally: Tally,
    /// The number of events dropped from the trace.
    pub(super) dropped: u64,
    /// The call of the current step.
    pub(super) call: u32,
    /// Whether the current step lost a message.
    pub(super) lost: bool,
    /// That message, if it was a response.
    pub(super) lost_answer: Option<Payload>,
    /// The latest lookup's first match, and whether it has more.
    pub(super) lookup_result: Option<(Option<ChargeId>, bool)>,
    pub(super) last_request_due: Time,
    pub(super) longest_request_delay: SimDuration,
    /// The most events that the trace keeps, apart from `RESERVED_EVENTS`.
    kept: usize,
}

impl Journal {
    pub(super) fn new(trace: Trace, kept: usize) -> Self {
        Self {
            trace,
            charges: Vec::new(),
            charged: Vec::new(),
            task: TaskId::default(),
            earlier: false,
            tally: Tally::default(),
            dropped: 0,
            call: 0,
            lost: false,
            lost_answer: None,
            lookup_result: None,
            last_request_due: Time::ZERO,
            longest_request_delay: SimDuration::ZERO,
            kept,
        }
    }

    fn on_sent(&mut self, message: &mut Message) {
        if let Payload::Finding { found, more, .. } = &mut message.payload
            && let Some(result) = self.lookup_result
        {
            (*found, *more) = result;
        }

        match (message.payload, message.delivery) {
            (Payload::Request { .. }, Delivery::Arrives(at)) => {
                self.last_request_due = self.last_request_due.max(at);
                self.longest_request_delay = self.longest_request_delay.max(at.since(message.sent_at));
            }
            // No client waits for a copy, so its loss does not count.
            (_, Delivery::Arrives(_)) | (Payload::Request { copy_of: Some(_), .. }, Delivery::Lost) => {}
            (Payload::Response { .. }, Delivery::Lost) => {
                self.lost = true;
                self.lost_answer = Some(message.payload);
            }
            (_, Delivery::Lost) => self.lost = true,
        }
    }
}

impl Recorder for Journal {
    fn record(&mut self, mut event: Event) {
        if self.trace.has_ended() {
            // Disconnects after the end are not part of the run.
            return;
        }

        match &mut event.what {
            EventKind::Committed { charge, key, task, nth, earlier, .. } => {
                *task = self.task;
                *earlier = self.earlier;
                self.charged.resize(self.charged.len().max(task.index() + 1), 0);
                let charged = &mut self.charged[task.index()];
                *charged += 1;
                *nth = Some(*charged);
                self.charges.push(Entry { charge: *charge, at: event.at, call: self.call, key: *key, task: *task });
            }
            EventKind::Read { found, .. } => {
                if let Some((first, _)) = self.lookup_result {
                    *found = first;
                }
            }
            EventKind::Sent(message) => self.on_sent(message),
            // No response will come: the service has crashed, is down, or holds the request forever.
            EventKind::ServiceCrashed { .. } | EventKind::Unheard { .. } | EventKind::Held { until: None, .. } => {
                self.lost = true;
            }
            _ => {}
        }
        self.tally.record(event);

        let room = match event.what {
            EventKind::Reported(_) | EventKind::Ended { .. } => self.kept + RESERVED_EVENTS,
            _ => self.kept,
        };
        // Drop everything after the first dropped event, so that no event refers to a missing one.
        if self.trace.event_count() >= room {
            self.dropped += 1;
        } else {
            self.trace.record(event);
        }
    }
}
