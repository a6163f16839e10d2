//! Critical delays: those at which the order of events changes.
//!
//! A late message could arrive at any millisecond, but few of those need a run. For example, a response that arrives at
//! 10 s or at 20 s gives the same order of events. A response just after the 30 s timeout gives another.
//!
//! Fix everything in a run except the arrival time `x` of one message. Every other time is a sum of the scenario's
//! durations, added either to zero (a *fixed* time) or to `x` (a *moving* time). The order of events can change only at
//! a *crossing*, when a moving time reaches a fixed one.
//!
//! [`Sweep`] jumps from one crossing to the next. It simulates `x` and `x` + 1 ms to see which times move:
//!
//! ```text
//!                    request sent    response arrives    timeout
//! x = 10 s           0 s             10.000 s            30 s
//! x = 10 s + 1 ms    0 s             10.001 s            30 s
//!                    fixed           moving              fixed      The next crossing is 20 s ahead.
//! ```
//!
//! The times include deadlines that never become events, such as that timeout or the expiry of a key.
//!
//! That finds every critical delay of one late message. With several, the search takes them in arrival order, and tries
//! each at both ends of every range. This covers every arrival order, but not every combination of milliseconds.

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
    /// The run for the arrival time that is being tried.
    current_run: Vec<Event>,
    /// The run for an arrival 1 ms later.
    shifted_run: Vec<Event>,
    /// The run for the previous range.
    previous_run: Vec<Event>,
    current_times_ms: Vec<u64>,
    shifted_times_ms: Vec<u64>,
    /// The times that are the same in the current and the shifted run, sorted.
    fixed_times_ms: Vec<u64>,
}

impl Sweep {
    /// Splits `from..=until` into ranges with the same order of events. Returns `(ranges, is_complete)`, in which the
    /// flag is false if the sweep gave up after [`CROSSINGS_MAX`].
    ///
    /// `run` simulates an arrival at the given time into an empty event list. `plan` holds the other faults.
    pub fn stretches(
        &mut self,
        participants: &Participants<'_>,
        plan: &FaultPlan,
        (from, until): (Time, Time),
        mut run: impl FnMut(Time, &mut Vec<Event>),
    ) -> (Vec<TimeRange>, bool) {
        let mut ranges: Vec<TimeRange> = Vec::new();
        self.previous_run.clear();
        let mut at = from;
        // Whether the latest shift by 1 ms changed the order of events. The flag carries over to the next iteration: if
        // 30.000 s and 30.001 s differ, one range ends at 30.000 s, and the next starts with the run for 30.001 s.
        let mut shift_changed_order = false;
        for _ in 0..CROSSINGS_MAX {
            if at > until {
                return (ranges, true);
            }

            let extends_previous_range = if shift_changed_order {
                // The previous iteration has already simulated `at`, as its shifted run.
                std::mem::swap(&mut self.current_run, &mut self.shifted_run);
                false
            } else {
                self.current_run.clear();
                run(at, &mut self.current_run);
                // A crossing need not change the events. For example, the fixed time can be a cancelled timer.
                same_shape(&self.previous_run, &self.current_run)
            };

            // Find the last millisecond that is sure to have the same order of events as `at`.
            if at < until {
                self.shifted_run.clear();
                run(at + SimDuration::ms(1), &mut self.shifted_run);
                shift_changed_order = !same_shape(&self.current_run, &self.shifted_run);
            }
            let last = if at == until || shift_changed_order {
                at
            } else if let Some(distance) = self.ms_to_next_crossing(participants, plan) {
                until.min(at + SimDuration::ms(distance - 1))
            } else {
                until
            };

            match ranges.last_mut() {
                Some(previous) if extends_previous_range => previous.last = last,
                _ => ranges.push(TimeRange { first: at, last }),
            }
            std::mem::swap(&mut self.previous_run, &mut self.current_run);
            at = last + SimDuration::ms(1);
        }
        (ranges, false)
    }

    /// The shortest distance from a moving time to a later fixed time.
    fn ms_to_next_crossing(&mut self, participants: &Participants<'_>, plan: &FaultPlan) -> Option<u64> {
        collect_times(participants, plan, &self.current_run, &mut self.current_times_ms);
        collect_times(participants, plan, &self.shifted_run, &mut self.shifted_times_ms);
        // Both runs have the same events, so each pair is one event or deadline, before and after the shift.
        let pairs = self.current_times_ms.iter().zip(&self.shifted_times_ms);

        let fixed_times = &mut self.fixed_times_ms;
        fixed_times.clear();
        fixed_times.extend(pairs.clone().filter(|(time, shifted)| time == shifted).map(|(time, _)| *time));
        fixed_times.sort_unstable();

        let moving_times = pairs.filter(|(time, shifted)| time != shifted).map(|(time, _)| *time);
        let distances = moving_times.filter_map(|moving| {
            let next = fixed_times.partition_point(|fixed| *fixed <= moving);
            fixed_times.get(next).map(|fixed| fixed - moving)
        });
        distances.min()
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
///
/// A needless time only costs a few more runs. A missing time can make the sweep jump over a critical delay.
fn collect_times(participants: &Participants<'_>, plan: &FaultPlan, events: &[Event], times_ms: &mut Vec<u64>) {
    let scenario = participants.scenario;
    let contract = &scenario.contract;
    let key_and_lock_lifetimes = [contract.retention.limit(), contract.lock.limit()];
    // `Backoff::pause` asks this function to choose from the range that jitter allows.
    let shortest_jitter = |shortest: SimDuration, _longest| shortest;
    // The length of a backoff depends on the attempts so far, or for an SDK on its resends in the current attempt.
    let mut attempts_by_agent = [0_u32; Scenario::AGENTS_MAX];
    let mut resends_by_agent = [0; Scenario::AGENTS_MAX];

    times_ms.clear();
    for event in events {
        let strategy = participants.spec(event.agent).strategy;
        let at = event.at;
        let attempts = &mut attempts_by_agent[event.agent.index()];
        let resends = &mut resends_by_agent[event.agent.index()];
        let mut add_time = |time: Time| times_ms.push(time.as_ms());

        add_time(at);
        if let Some(until) = event.what.until() {
            add_time(until);
        }
        if matches!(event.what, any_event!(AttemptStarted | HarnessResumed)) {
            pinned_key_deadlines(participants, event.agent, at).for_each(&mut add_time);
        }

        match event.what {
            EventKind::AttemptStarted { .. } => {
                *attempts += 1;
                *resends = 0;
                // The earliest time for a lookup about this attempt, without and with the service's read lag.
                add_time(at + strategy.verify_after);
                add_time(at + strategy.verify_after + contract.reads.lag);
            }
            EventKind::Sent(message) => match message.payload {
                Payload::Request { call, .. } => {
                    // A queue delivers the request again when its lease expires.
                    if let Some(fault) = plan.call(call)
                        && let RequestDelivery::Leased { lease, .. } = fault.request
                        && let Some(arrival) = message.arrives_at()
                    {
                        add_time(arrival + lease);
                    }
                    if let Some(transport) = &strategy.transport {
                        add_time(at + transport.timeout);
                    }
                }
                Payload::Lookup { .. } => add_time(at + strategy.timeout),
                _ => {}
            },
            EventKind::Began { .. } => key_and_lock_lifetimes.iter().flatten().for_each(|span| add_time(at + *span)),
            EventKind::Committed { .. } | EventKind::Failed { .. } | EventKind::ServiceCrashed { .. } => {
                key_and_lock_lifetimes.iter().flatten().for_each(|span| add_time(at + *span));
                // A lookup sees a change only after the read lag.
                add_time(at + contract.reads.lag);
                for fault in &plan.lookups {
                    if let LookupOutcome::Lag(lag) = fault.service {
                        add_time(at + lag);
                    }
                }
            }
            // The end of the backoff itself. The event ends later if `verify_after` extends the wait.
            EventKind::Paused { .. } => {
                add_time(at + strategy.backoff.pause(attempts.saturating_sub(1), shortest_jitter));
            }
            EventKind::Resending { .. } => {
                if let Some(transport) = &strategy.transport {
                    add_time(at + transport.backoff.pause(*resends, shortest_jitter));
                }
                *resends += 1;
            }
            EventKind::HarnessResumed { progress_kept: false, .. } => *attempts = 0,
            // After the last report, the run awaits late messages only until the horizon.
            EventKind::Reported(_) => add_time(at + scenario.horizon),
            // These events imply no further deadlines.
            any_event!(Stood | Arrived | ArrivedToNobody | Replayed | Refused | Held | Unheard | Read | ReadFailed)
            | any_event!(NothingToRead | Remembered | HarnessCrashed | HarnessResumed)
            | any_event!(TimedOut | LookupTimedOut | Ended) => {}
        }
    }

    add_scheduled_times(participants, plan, times_ms);
}

/// Adds the times that are known before the run: a repeated turn, each agent's start and crashes, and the outages.
fn add_scheduled_times(participants: &Participants<'_>, plan: &FaultPlan, times_ms: &mut Vec<u64>) {
    times_ms.extend(participants.rules().and_then(|rules| rules.turn_repeats_at).map(Time::as_ms));
    for (spec, agent) in participants.agents().zip((0..).map(AgentId)) {
        times_ms.push(spec.starts_at.as_ms());
        times_ms.extend(pinned_key_deadlines(participants, agent, spec.starts_at).map(Time::as_ms));
        times_ms.extend(spec.strategy.crash.as_ref().map(|crash| crash.at.as_ms()));
        let circumstance_crash = participants.rules().and_then(|rules| rules.for_agent(agent).circumstance_crash);
        times_ms.extend(circumstance_crash.map(|crash| crash.at.as_ms()));
    }
    times_ms.extend(plan.outages.iter().flat_map(|outage| [outage.from.as_ms(), outage.until.as_ms()]));
}

/// The deadlines in a pinned key's record, for a call or an attempt that starts at `at`. Other keys have none.
fn pinned_key_deadlines(participants: &Participants<'_>, agent: AgentId, at: Time) -> impl Iterator<Item = Time> {
    let timeout = participants.spec(agent).strategy.timeout;
    let pin = participants.rules().and_then(|rules| rules.for_agent(agent).key.pin());
    pin.into_iter().flat_map(move |pin| {
        // A tool call that finds an earlier attempt in flight waits for its result until `end_of_wait`. It does so only
        // if the key is still valid `SENDING_MARGIN` later, so the simulator compares that time too.
        let end_of_wait = at + patience(timeout);
        [end_of_wait, end_of_wait + SENDING_MARGIN, at + pin.key_lifetime]
    })
}
