//! The delays at which the order of events changes.
//!
//! **Why these are enough.** Let everything in a run be settled but the instant `x` at which one message lands. Until
//! `x` the run is the one in which the message is still under way. From `x` on, every instant of the run is a sum of
//! spans of the scenario, over the start or over `x`: so as `x` moves by a millisecond, each instant either stays or
//! moves with it, and what happens, and in what order, stays the same until one that moves meets one that stays.
//! [`Sweep`] goes exactly from meeting to meeting: it runs the scenario for `x` and for `x` + 1 ms; where both have the
//! same events in the same order, it sees which instants moved, and steps to the first meeting. Instants count that are
//! no events but that the rules compare with: timers that were never to run out, the end of a key's retention or of its lock, the time
//! from which a lagging read sees a charge, the edges of an outage, the crash of a harness, the horizon.
//!
//! So between two meetings nothing is missed, for one message and all else settled. Where several messages of a plan are
//! late, each is settled in the order in which they land, at the first and at the last millisecond of every stretch, given
//! those before it. That covers each order of landings among the run's events; it is not every combination of
//! milliseconds, and no certificate says so.

use crate::model::fault::{FaultPlan, LookupOutcome, RequestDelivery};
use crate::model::{AgentId, Participants, Scenario, Span, Time};
use crate::trace::event::any_event;
use crate::trace::{Event, Payload, What};

/// The most meetings that one sweep goes through; a scenario that comes near it has thousands of events.
pub const MEETINGS_MAX: u32 = 20_000;

/// A stretch of instants, both ends included, over which the run has the same events in the same order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stretch {
    pub first: Time,
    pub last: Time,
}

impl Stretch {
    /// The first and the last instant, once where they are one.
    pub(super) fn ends(&self) -> impl Iterator<Item = Time> + use<> {
        [Some(self.first), (self.last > self.first).then_some(self.last)].into_iter().flatten()
    }
}

#[derive(Debug, Default)]
pub struct Sweep {
    here: Vec<Event>,
    next: Vec<Event>,
    before: Vec<Event>,
    stay: Vec<u64>,
    instants: Vec<u64>,
    later: Vec<u64>,
}

impl Sweep {
    /// The stretches from `from` to `until`, and whether they are all: it gives up after [`MEETINGS_MAX`]. `run` runs the
    /// scenario with the message landing then and writes its events to the list, which is empty. `plan` is the fault plan
    /// but for that message.
    pub fn stretches(
        &mut self,
        prepared: &Participants<'_>,
        plan: &FaultPlan,
        (from, until): (Time, Time),
        mut run: impl FnMut(Time, &mut Vec<Event>),
    ) -> (Vec<Stretch>, bool) {
        let mut found: Vec<Stretch> = Vec::new();
        self.before.clear();
        let mut at = from;
        // Whether `here` was run already: as what came next to an instant that stands alone.
        let mut is_known = false;
        for _ in 0..MEETINGS_MAX {
            if at > until {
                return (found, true);
            }
            if !is_known {
                self.here.clear();
                run(at, &mut self.here);
            }
            let goes_on = !is_known && same_shape(&self.before, &self.here);
            let mut last = at;
            if at < until {
                self.next.clear();
                run(at + Span::ms(1), &mut self.next);
                is_known = !same_shape(&self.here, &self.next);
                if !is_known {
                    last = self.next_meeting(prepared, plan).map_or(until, |ahead| until.min(at + Span::ms(ahead - 1)));
                }
            }
            match found.last_mut() {
                Some(stretch) if goes_on => stretch.last = last,
                _ => found.push(Stretch { first: at, last }),
            }
            std::mem::swap(&mut self.before, &mut self.here);
            if is_known {
                std::mem::swap(&mut self.here, &mut self.next);
            }
            at = last + Span::ms(1);
        }
        (found, false)
    }

    /// How many milliseconds the message can move on until an instant that moves with it meets one that stays.
    fn next_meeting(&mut self, prepared: &Participants<'_>, plan: &FaultPlan) -> Option<u64> {
        note(prepared, plan, &self.here, &mut self.instants);
        note(prepared, plan, &self.next, &mut self.later);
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

/// Adds the end of a pause to a run: it moves even where the client waits for longer, since it was asked to.
pub(super) fn add_end_of_pause(events: &mut Vec<Event>, at: Time) {
    events.push(Event { at, agent: AgentId(0), what: What::Ended { never_landed: 0 } });
}

/// Whether two runs have the same events in the same order, whenever they are.
pub fn same_shape(one: &[Event], other: &[Event]) -> bool {
    one.len() == other.len()
        && one.iter().zip(other).all(|(one, other)| one == other || timeless(*one) == timeless(*other))
}

fn timeless(mut event: Event) -> Event {
    event.at = Time::ZERO;
    if let What::Sent(message) = &mut event.what {
        message.sent_at = Time::ZERO;
    }
    if let Some(until) = event.what.until_mut() {
        *until = Time::ZERO;
    }
    event
}

/// Every instant of a run that its rules compare with another. Runs of the same shape note as many, in the same order.
fn note(prepared: &Participants<'_>, plan: &FaultPlan, events: &[Event], instants: &mut Vec<u64>) {
    let scenario = prepared.scenario;
    let contract = &scenario.contract;
    let kept = contract.retention.limit();
    let locked = contract.lock.limit();
    // By which a pause counts that is left to chance.
    let least = |shortest: Span, _| shortest;
    instants.clear();
    // How many attempts each agent remembers, and how often its transport has sent again in the last.
    let mut each = [(0, 0); Scenario::AGENTS_MAX];
    for event in events {
        let strategy = prepared.spec(event.agent).strategy;
        let at = event.at;
        let (attempts, resent) = &mut each[event.agent.index()];
        let mut note = |instant: Time| instants.push(instant.as_ms());
        note(at);
        event.what.until().map(&mut note);
        match event.what {
            What::AttemptStarted { .. } => {
                (*attempts, *resent) = (*attempts + 1, 0);
                note(at + strategy.verify_after);
                note(at + strategy.verify_after + contract.reads.lag);
            }
            What::Sent(message) => match (message.payload, &strategy.transport) {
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
            What::Began { .. } => kept.into_iter().chain(locked).for_each(|span| note(at + span)),
            What::Committed { .. } | What::Failed { .. } | What::ServiceCrashed { .. } => {
                kept.into_iter().chain(locked).for_each(|span| note(at + span));
                note(at + contract.reads.lag);
                for fault in &plan.lookups {
                    if let LookupOutcome::Lag(lag) = fault.service {
                        note(at + lag);
                    }
                }
            }
            // What the pause would be by the backoff alone, where the verify waits longer.
            What::Paused { .. } => note(at + strategy.backoff.pause(u32::saturating_sub(*attempts, 1), least)),
            What::Resending { .. } => {
                strategy.transport.iter().for_each(|transport| note(at + transport.backoff.pause(*resent, least)));
                *resent += 1;
            }
            What::HarnessResumed { progress_kept: false, .. } => *attempts = 0,
            What::Reported(_) => note(at + scenario.horizon),
            // No other sets a time but the one that it names.
            any_event!(Stood | Arrived | ArrivedToNobody | Replayed | Refused | Held | Unheard | Read | ReadFailed)
            | any_event!(NothingToRead | Remembered | HarnessCrashed | HarnessResumed)
            | any_event!(TimedOut | LookupTimedOut | Ended) => {}
        }
    }
    for spec in prepared.agents() {
        instants.push(spec.starts_at.as_ms());
        instants.extend(spec.strategy.crash.as_ref().map(|crash| crash.at.as_ms()));
    }
    instants.extend(plan.outages.iter().flat_map(|outage| [outage.from.as_ms(), outage.until.as_ms()]));
}
