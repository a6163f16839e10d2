//! The timers that are running at an instant. They follow from the events up to then, so they reveal nothing.

use std::collections::BTreeMap;

use super::Game;
use crate::model::circumstance::Circumstance;
use crate::model::{AgentId, Time};
use crate::trace::event::any_event;
use crate::trace::steps::{self, StepKind};
use crate::trace::{Event, EventKind, Payload, Trace};

/// What happens at a time, unless something else comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Deadline {
    pub at: Time,
    pub kind: DeadlineKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DeadlineKind {
    Timeout(AgentId),
    SdkTimeout(AgentId),
    BackoffEnds(AgentId),
    /// The agent stops waiting for another attempt with its key.
    WaitEnds(AgentId),
    PersonLooks,
    Start(AgentId),
    Crash(AgentId),
    Restart(AgentId),
    WorkEnds,
    LockExpires,
    KeyExpires,
}

impl Game {
    /// The deadlines at this stop, from the earliest.
    pub fn deadlines(&self) -> Vec<Deadline> {
        let crashes = self.circumstances.iter().filter_map(|circumstance| match circumstance {
            Circumstance::Restart { crash, .. } => Some(Time::ZERO + crash.at),
            _ => None,
        });
        let crashes = crashes.map(|at| Deadline { at, kind: DeadlineKind::Crash(AgentId::default()) });

        let mut deadlines = deadlines_at(&self.trace, self.now);
        let others = self.trace.agents().skip(1).zip(&self.trace.scenario().others);
        let starts = others
            .map(|(agent, other)| Deadline { at: Time::ZERO + other.starts_at, kind: DeadlineKind::Start(agent) });
        deadlines.extend(crashes.chain(starts).filter(|deadline| deadline.at > self.now));
        deadlines.sort_unstable();
        deadlines
    }

    /// The deadlines that have been reached since the previous stop, from the earliest.
    pub fn reached_deadlines(&self) -> Vec<Deadline> {
        let mut instants: Vec<Time> = self.trace.during(self.since, self.now).iter().map(|event| event.at).collect();
        instants.extend([self.since, self.now]);
        instants.sort_unstable();
        instants.dedup();

        let reached = instants.windows(2).flat_map(|pair| {
            deadlines_at(&self.trace, pair[0]).into_iter().filter(move |deadline| deadline.at <= pair[1])
        });
        // A response that arrives at the very instant of a timeout still counts.
        let has_fired = |deadline: &Deadline| match deadline.kind {
            DeadlineKind::Timeout(agent) | DeadlineKind::SdkTimeout(agent) => {
                self.trace.events_at(deadline.at).iter().any(|event| {
                    event.agent == agent && matches!(event.what, any_event!(TimedOut | LookupTimedOut | Resending))
                })
            }
            _ => true,
        };
        reached.filter(has_fired).collect()
    }
}

/// The deadlines of a run at an instant, from the earliest.
pub fn deadlines_at(trace: &Trace, now: Time) -> Vec<Deadline> {
    let past = trace.during(Time::ZERO, now);
    let mut deadlines: Vec<Deadline> = of_agents(trace, past).into_values().collect();
    for agent in trace.agents() {
        let last_step = steps::all(trace).iter().rfind(|step| step.agent == agent && step.at <= now);
        match last_step.map(|step| step.what) {
            Some(StepKind::Waits(at)) => deadlines.push(Deadline { at, kind: DeadlineKind::WaitEnds(agent) }),
            Some(StepKind::PersonWaits(at)) => deadlines.push(Deadline { at, kind: DeadlineKind::PersonLooks }),
            _ => {}
        }
    }
    deadlines.extend(past.iter().flat_map(|event| of_service(trace, event)).flatten());

    deadlines.retain(|deadline| deadline.at > now);
    deadlines.sort_unstable();
    deadlines.dedup();
    deadlines
}

/// An agent has one timer at a time.
fn of_agents(trace: &Trace, past: &[Event]) -> BTreeMap<AgentId, Deadline> {
    let mut timers = BTreeMap::new();
    let mut attempt_ends = BTreeMap::new();
    for &Event { at, agent, what } in past {
        let strategy = trace.strategy_of(agent);
        let (at, kind) = match what {
            EventKind::AttemptStarted { times_out_at, .. } => {
                attempt_ends.extend(times_out_at.map(|end| (agent, end)));
                continue;
            }
            EventKind::Sent(message) if matches!(message.payload, Payload::Lookup { .. }) => {
                (at + strategy.timeout, DeadlineKind::Timeout(agent))
            }
            EventKind::Sent(message) if message.is_outbound() => {
                let Some(&end) = attempt_ends.get(&agent) else { continue };
                match strategy.transport.as_ref().map(|sdk| at + sdk.timeout).filter(|sdk_end| *sdk_end < end) {
                    Some(sdk_end) => (sdk_end, DeadlineKind::SdkTimeout(agent)),
                    None => (end, DeadlineKind::Timeout(agent)),
                }
            }
            EventKind::Paused { until } | EventKind::Resending { until, .. } => {
                (until, DeadlineKind::BackoffEnds(agent))
            }
            EventKind::HarnessCrashed { until } => (until, DeadlineKind::Restart(agent)),
            EventKind::Arrived(id) if trace.message(id).is_outbound() => continue,
            any_event!(Arrived | TimedOut | LookupTimedOut | Reported) => {
                timers.remove(&agent);
                continue;
            }
            _ => continue,
        };
        timers.insert(agent, Deadline { at, kind });
    }
    timers
}

/// The deadlines that an event in the service sets.
fn of_service(trace: &Trace, event: &Event) -> [Option<Deadline>; 2] {
    let contract = &trace.scenario().contract;
    let has_key = |request| matches!(trace.message(request).payload, Payload::Request { key: Some(_), .. });
    match event.what {
        EventKind::Began { request, until } => {
            let lock = contract.lock.limit().filter(|_| contract.locks_keys() && has_key(request));
            let expiry = lock.map(|lock| event.at + lock).filter(|at| *at < until);
            let work = Deadline { at: until, kind: DeadlineKind::WorkEnds };
            [Some(work), expiry.map(|at| Deadline { at, kind: DeadlineKind::LockExpires })]
        }
        EventKind::Committed { request, key: Some(_), .. } if contract.stores_keys() => {
            // The retention counts from the arrival of the request.
            let expiry = trace.message(request).arrives_at().zip(contract.retention.limit());
            [expiry.map(|(arrival, kept)| Deadline { at: arrival + kept, kind: DeadlineKind::KeyExpires }), None]
        }
        _ => [None, None],
    }
}
