//! Critical delays: those at which the order of events changes.
//!
//! For example, a response that arrives at 10 s or at 20 s gives the same order. One just after a 30 s timeout does
//! not.
//!
//! **Why they suffice.** Fix everything in a run except the arrival time `x` of one message. Every other time in
//! the run is a sum of scenario durations, added either to zero or to `x`. As `x` moves, each time therefore stays
//! fixed or moves with it, and the order of events changes only when a moving time crosses a fixed one.
//!
//! [`Sweep`] jumps from one crossing to the next. It simulates `x` and `x` + 1 ms, and if both runs have the same
//! order of events, it sees which times moved and computes the first crossing. This includes deadlines that never
//! become events: cancelled timers, key and lock expiry, read lag, outage edges, a client crash, the deadlines of a
//! pinned key's record, and the horizon, after which no message arrives.
//!
//! That is complete for one late message. Several late messages are fixed in arrival order, each at the first and
//! last millisecond of every range. This covers every arrival order, but not every combination of milliseconds.

#[expect(deprecated, reason = "released paths")]
pub use super::deprecated::{MEETINGS_MAX, Stretch};
use crate::model::fault::{FaultPlan, LookupOutcome, RequestDelivery};
use crate::model::{AgentId, Participants, Scenario, SimDuration, Time};
use crate::sim::record::{SENDING_MARGIN, patience};
use crate::trace::event::any_event;
use crate::trace::{Event, EventKind, Payload};

/// The maximum number of crossings in one sweep. Only runs with thousands of events come near it.
pub const CROSSINGS_MAX: u32 = 20_000;

/// An inclusive time range over which the run has the same events in the same order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeRange {
    /// The first millisecond.
    pub first: Time,
    /// The last millisecond.
    pub last: Time,
}

impl TimeRange {
    /// Both ends, or one if they are equal.
    pub(super) fn ends(&self) -> impl Iterator<Item = Time> + use<> {
        [Some(self.first), (self.last > self.first).then_some(self.last)].into_iter().flatten()
    }
}

/// Finds critical delays. Reuse one value to avoid allocations.
#[derive(Debug, Default)]
pub struct Sweep {
    /// The runs for the current arrival time, for 1 ms later, and for the previous range.
    here: Vec<Event>,
    next: Vec<Event>,
    before: Vec<Event>,
    /// The times of `here`, those of `next`, and those that are the same in both.
    instants: Vec<u64>,
    later: Vec<u64>,
    stay: Vec<u64>,
}

impl Sweep {
    /// Splits `from..=until` into ranges with the same order of events. The flag is false if the sweep gave up
    /// after [`CROSSINGS_MAX`].
    ///
    /// `run` simulates an arrival at the given time into an empty event list. `plan` holds the other faults.
    pub fn stretches(
        &mut self,
        participants: &Participants<'_>,
        plan: &FaultPlan,
        (from, until): (Time, Time),
        mut run: impl FnMut(Time, &mut Vec<Event>),
    ) -> (Vec<TimeRange>, bool) {
        let mut found: Vec<TimeRange> = Vec::new();
        self.before.clear();
        let mut at = from;
        // Set if the previous iteration has already simulated this time as its `next`.
        let mut is_known = false;
        for _ in 0..CROSSINGS_MAX {
            if at > until {
                return (found, true);
            }
            if !is_known {
                self.here.clear();
                run(at, &mut self.here);
            }
            // A crossing need not change the events, for example if it is that of a cancelled timer.
            let extends_range = !is_known && same_shape(&self.before, &self.here);
            let mut last = at;
            if at < until {
                self.next.clear();
                run(at + SimDuration::ms(1), &mut self.next);
                is_known = !same_shape(&self.here, &self.next);
                if !is_known {
                    last = match self.next_crossing(participants, plan) {
                        Some(ahead) => until.min(at + SimDuration::ms(ahead - 1)),
                        None => until,
                    };
                }
            }
            match found.last_mut() {
                Some(stretch) if extends_range => stretch.last = last,
                _ => found.push(TimeRange { first: at, last }),
            }
            std::mem::swap(&mut self.before, &mut self.here);
            if is_known {
                std::mem::swap(&mut self.here, &mut self.next);
            }
            at = last + SimDuration::ms(1);
        }
        (found, false)
    }

    /// Milliseconds until a moving time reaches a fixed one.
    fn next_crossing(&mut self, participants: &Participants<'_>, plan: &FaultPlan) -> Option<u64> {
        collect_times(participants, plan, &self.here, &mut self.instants);
        collect_times(participants, plan, &self.next, &mut self.later);
        let both = || self.instants.iter().zip(&self.later);
        self.stay.clear();
        self.stay.extend(both().filter(|(now, later)| now == later).map(|(now, _)| *now));
        self.stay.sort_unstable();
        let ahead = both().filter(|(now, later)| now != later).filter_map(|(now, _)| {
            let next = self.stay.partition_point(|stays| stays <= now);
            self.stay.get(next).map(|stays| stays - now)
        });
        ahead.min()
    }
}

/// Appends a dummy event at the end of a backoff delay. If `Retry-After` makes the client wait longer, no real event
/// moves with the backoff, and the sweep would miss the point at which the backoff becomes the longer wait.
pub(super) fn add_end_of_pause(events: &mut Vec<Event>, at: Time) {
    events.push(Event { at, agent: AgentId(0), what: EventKind::Ended { never_landed: 0 } });
}

/// Whether two runs have the same events in the same order, ignoring times.
pub fn same_shape(one: &[Event], other: &[Event]) -> bool {
    one.len() == other.len()
        && one.iter().zip(other).all(|(one, other)| one == other || without_times(*one) == without_times(*other))
}

fn without_times(mut event: Event) -> Event {
    event.at = Time::ZERO;
    if let EventKind::Sent(message) = &mut event.what {
        message.sent_at = Time::ZERO;
    }
    if let Some(until) = event.what.until_mut() {
        *until = Time::ZERO;
    }
    event
}

/// Collects every time that the simulator compares with another, in milliseconds.
///
/// That includes deadlines that never become events: a lookup sent at 2 s with a timeout of 5 s adds 2 s and 7 s, even
/// if it is answered in time. Runs of the same shape give lists that correspond by index.
fn collect_times(participants: &Participants<'_>, plan: &FaultPlan, events: &[Event], instants: &mut Vec<u64>) {
    let scenario = participants.scenario;
    let contract = &scenario.contract;
    let kept = contract.retention.limit();
    let locked = contract.lock.limit();
    // Jittered delays count at their shortest.
    let least = |shortest: SimDuration, _| shortest;
    instants.clear();
    // Per agent: attempts so far, and transport retries in the current attempt.
    let mut each = [(0, 0); Scenario::AGENTS_MAX];
    for event in events {
        let strategy = participants.spec(event.agent).strategy;
        let at = event.at;
        let (attempts, resent) = &mut each[event.agent.index()];
        let mut note = |instant: Time| instants.push(instant.as_ms());
        note(at);
        if let Some(until) = event.what.until() {
            note(until);
        }
        if matches!(event.what, any_event!(AttemptStarted | HarnessResumed)) {
            record_deadlines(participants, event.agent, at).for_each(&mut note);
        }
        match event.what {
            EventKind::AttemptStarted { .. } => {
                *attempts += 1;
                *resent = 0;
                note(at + strategy.verify_after);
                note(at + strategy.verify_after + contract.reads.lag);
            }
            EventKind::Sent(message) => match (message.payload, &strategy.transport) {
                (Payload::Request { call, .. }, transport) => {
                    let fault = plan.call(call).map(|fault| fault.request);
                    if let (Some(RequestDelivery::Leased { lease, .. }), Some(at)) = (fault, message.arrives_at()) {
                        note(at + lease);
                    }
                    if let Some(transport) = transport {
                        note(at + transport.timeout);
                    }
                }
                (Payload::Lookup { .. }, _) => note(at + strategy.timeout),
                _ => {}
            },
            EventKind::Began { .. } => kept.into_iter().chain(locked).for_each(|span| note(at + span)),
            EventKind::Committed { .. } | EventKind::Failed { .. } | EventKind::ServiceCrashed { .. } => {
                kept.into_iter().chain(locked).for_each(|span| note(at + span));
                note(at + contract.reads.lag);
                for fault in &plan.lookups {
                    if let LookupOutcome::Lag(lag) = fault.service {
                        note(at + lag);
                    }
                }
            }
            // The backoff alone, in case `verify_after` extends the wait.
            EventKind::Paused { .. } => note(at + strategy.backoff.pause(u32::saturating_sub(*attempts, 1), least)),
            EventKind::Resending { .. } => {
                if let Some(transport) = &strategy.transport {
                    note(at + transport.backoff.pause(*resent, least));
                }
                *resent += 1;
            }
            EventKind::HarnessResumed { progress_kept: false, .. } => *attempts = 0,
            EventKind::Reported(_) => note(at + scenario.horizon),
            // These events imply no further deadlines.
            any_event!(Stood | Arrived | ArrivedToNobody | Replayed | Refused | Held | Unheard | Read | ReadFailed)
            | any_event!(NothingToRead | Remembered | HarnessCrashed | HarnessResumed)
            | any_event!(TimedOut | LookupTimedOut | Ended) => {}
        }
    }

    // These times are known before the run.
    instants.extend(participants.rules().and_then(|rules| rules.turn_repeats_at).map(Time::as_ms));
    for (spec, agent) in participants.agents().zip((0..).map(AgentId)) {
        instants.push(spec.starts_at.as_ms());
        instants.extend(record_deadlines(participants, agent, spec.starts_at).map(Time::as_ms));
        instants.extend(spec.strategy.crash.as_ref().map(|crash| crash.at.as_ms()));
        instants.extend(participants.rules().and_then(|rules| Some(rules.of(agent).second_crash?.at.as_ms())));
    }
    instants.extend(plan.outages.iter().flat_map(|outage| [outage.from.as_ms(), outage.until.as_ms()]));
}

/// The times that a record compares, for a call or an attempt that starts at `at`. They never become events.
fn record_deadlines(participants: &Participants<'_>, agent: AgentId, at: Time) -> impl Iterator<Item = Time> {
    let timeout = participants.spec(agent).strategy.timeout;
    let pin = participants.rules().and_then(|rules| rules.of(agent).key.pin());
    pin.into_iter().flat_map(move |pin| {
        // A call waits this long for an attempt in flight, but leaves `SENDING_MARGIN` of the key's lifetime to send.
        let end_of_wait = at + patience(timeout);
        [end_of_wait, end_of_wait + SENDING_MARGIN, at + pin.key_lifetime]
    })
}
