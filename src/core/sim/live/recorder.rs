//! Records a [live run](super). Its service is either simulated or real. The trace is bounded, but the ledger counts
//! every charge.
//!
//! The live run uses the simulator one [step](super::clock) at a time. The simulator knows nothing of real clients, and
//! reports what happens as events, so the recorder translates in both directions. Suppose that call 2 reaches the
//! service:
//!
//! 1. The live run tells `begin_step` that this is call 2, and that it belongs to task 0.
//! 2. The simulator commits a charge. `record` adds the task to that event, and the charge to the ledger.
//! 3. The simulator loses the response. `record` notes that in `step_losses`.
//! 4. The live run reads `step_losses`, and so learns that its client may be waiting in vain.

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
    /// Its task, as an index into the charges per task, [`LiveSimulator::charged_each`](super::LiveSimulator::charged_each).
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

/// What the trace shows of a lookup's result.
#[derive(Clone, Copy, Debug)]
pub(super) struct LookupSummary {
    pub(super) first_match: Option<ChargeId>,
    pub(super) has_several_matches: bool,
}

#[derive(Debug)]
pub(super) struct LiveRecorder {
    pub(super) trace: Trace,
    /// The most events that the trace keeps, apart from `RESERVED_EVENTS`.
    events_max: usize,
    pub(super) dropped_events: u64,
    /// Totals over all events, including dropped ones.
    pub(super) tally: Tally,
    pub(super) ledger: Vec<Entry>,
    pub(super) charges_per_task: Vec<u32>,
    /// The latest arrival time of any request sent so far. It may be in the future.
    pub(super) last_scheduled_request_arrival: Time,
    pub(super) longest_request_delay: SimDuration,
    pub(super) step_losses: StepLosses,

    // The live run sets these before a step that needs them, and `record` uses them to complete the events.
    call: u32,
    task: TaskId,
    /// Whether the step's charge was made earlier without being observed, and a real service has only replayed it.
    /// The charge is recorded now, because that replay is the first evidence of it.
    pub(super) is_earlier_charge: bool,
    /// The result of the client's own query, which the trace shows in place of the simulator's result. The simulator
    /// finds only the oldest match, whereas a client can ask for a list. `None` if the client has disconnected.
    pub(super) client_lookup_result: Option<LookupSummary>,
}

/// What the latest step has lost.
#[derive(Debug, Default)]
pub(super) struct StepLosses {
    /// Whether a message was lost, or reached a service that will never respond to it.
    pub(super) has_lost_message: bool,
    /// The lost message, if it was a response.
    pub(super) response: Option<Payload>,
}

impl LiveRecorder {
    pub(super) fn new(trace: Trace, events_max: usize) -> Self {
        Self {
            trace,
            events_max,
            dropped_events: 0,
            tally: Tally::default(),
            ledger: Vec::new(),
            charges_per_task: Vec::new(),
            last_scheduled_request_arrival: Time::ZERO,
            longest_request_delay: SimDuration::ZERO,
            step_losses: StepLosses::default(),
            call: 0,
            task: TaskId::default(),
            is_earlier_charge: false,
            client_lookup_result: None,
        }
    }

    /// Starts a step. Any charge in it belongs to this call and task.
    pub(super) fn begin_step(&mut self, call: u32, task: TaskId) {
        self.call = call;
        self.task = task;
        self.step_losses = StepLosses::default();
    }

    /// Counts a charge of the step's task, and returns how many that task now has.
    fn count_charge(&mut self) -> u32 {
        let index = self.task.index();
        if index >= self.charges_per_task.len() {
            self.charges_per_task.resize(index + 1, 0);
        }
        self.charges_per_task[index] += 1;
        self.charges_per_task[index]
    }

    /// Makes a lookup's result message show the matches of the client's own query.
    fn fill_in_lookup_result(&self, message: &mut Message) {
        if let Payload::LookupResult { found, more, .. } = &mut message.payload
            && let Some(lookup) = self.client_lookup_result
        {
            *found = lookup.first_match;
            *more = lookup.has_several_matches;
        }
    }

    fn note_loss_or_request_delay(&mut self, message: &Message) {
        match (message.payload, message.delivery) {
            (Payload::Request { .. }, Delivery::Arrives(at)) => {
                self.last_scheduled_request_arrival = self.last_scheduled_request_arrival.max(at);
                self.longest_request_delay = self.longest_request_delay.max(at.since(message.sent_at));
            }
            // No client waits for a copy, so its loss does not count.
            (Payload::Request { copy_of: Some(_), .. }, Delivery::Lost) | (_, Delivery::Arrives(_)) => {}
            (Payload::Response { .. }, Delivery::Lost) => {
                self.step_losses.has_lost_message = true;
                self.step_losses.response = Some(message.payload);
            }
            (_, Delivery::Lost) => self.step_losses.has_lost_message = true,
        }
    }
}

impl Recorder for LiveRecorder {
    fn record(&mut self, mut event: Event) {
        if self.trace.has_ended() {
            // Disconnects after the end are not part of the run.
            return;
        }

        match &mut event.what {
            EventKind::Committed { charge, key, task, nth, earlier, is_unintended, .. } => {
                *is_unintended = false;
                *task = self.task;
                *earlier = self.is_earlier_charge;
                *nth = Some(self.count_charge());
                self.ledger.push(Entry { charge: *charge, at: event.at, call: self.call, key: *key, task: *task });
            }
            EventKind::Read { found, .. } => {
                if let Some(lookup) = self.client_lookup_result {
                    *found = lookup.first_match;
                }
            }
            EventKind::Sent(message) => {
                self.fill_in_lookup_result(message);
                self.note_loss_or_request_delay(message);
            }
            // No response will come: the service has crashed, is down, or holds the request forever.
            EventKind::ServiceCrashed { .. }
            | EventKind::DroppedInOutage { .. }
            | EventKind::Held { until: None, .. } => {
                self.step_losses.has_lost_message = true;
            }
            _ => {}
        }
        self.tally.record(event);

        let limit = match event.what {
            EventKind::Reported(_) | EventKind::Ended { .. } => self.events_max.saturating_add(RESERVED_EVENTS),
            _ => self.events_max,
        };
        // A full trace drops new events rather than old ones, so that no event refers to a missing one.
        if self.trace.event_count() >= limit {
            self.dropped_events += 1;
        } else {
            self.trace.record(event);
        }
    }
}
