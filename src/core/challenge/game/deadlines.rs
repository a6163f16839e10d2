//! The timers that are running at an instant. They follow from the events up to then, so they reveal nothing.

use std::collections::BTreeMap;

use super::Game;
use crate::model::circumstance::Circumstance;
use crate::model::{AgentId, Time};
use crate::trace::event::any_event;
use crate::trace::steps::{self, StepKind};
use crate::trace::story::locked_until;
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
        let mut deadlines = deadlines_at(&self.trace, self.now);

        // No event announces a crash, or the start of another agent.
        for circumstance in &self.circumstances {
            if let Circumstance::Restart { crash, .. } = circumstance {
                deadlines.push(Deadline { at: Time::ZERO + crash.at, kind: DeadlineKind::Crash(AgentId::default()) });
            }
        }
        for (agent, other) in self.trace.agents().skip(1).zip(&self.trace.scenario().others) {
            deadlines.push(Deadline { at: Time::ZERO + other.starts_at, kind: DeadlineKind::Start(agent) });
        }

        deadlines.retain(|deadline| deadline.at > self.now);
        deadlines.sort_unstable();
        deadlines
    }

    /// The deadlines that have been reached since the previous stop, from the earliest.
    pub fn reached_deadlines(&self) -> Vec<Deadline> {
        let mut instants: Vec<Time> = self.trace.during(self.since, self.now).iter().map(|event| event.at).collect();
        instants.extend([self.since, self.now]);
        instants.sort_unstable();
        instants.dedup();

        // An event can cancel a deadline, so each period between events has its own list.
        let mut reached = Vec::new();
        for period in instants.windows(2) {
            let running = deadlines_at(&self.trace, period[0]);
            reached.extend(running.into_iter().filter(|deadline| deadline.at <= period[1]));
        }
        reached.retain(|deadline| self.has_fired(*deadline));
        reached
    }

    /// Whether a deadline that is due has fired. A timeout has not if the response arrived at that very instant.
    fn has_fired(&self, deadline: Deadline) -> bool {
        let (DeadlineKind::Timeout(agent) | DeadlineKind::SdkTimeout(agent)) = deadline.kind else { return true };
        let mut own_events = self.trace.events_at(deadline.at).iter().filter(|event| event.agent == agent);
        own_events.any(|event| matches!(event.what, any_event!(TimedOut | LookupTimedOut | Resending)))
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
    deadlines.extend(of_service(trace, past));

    deadlines.retain(|deadline| deadline.at > now);
    deadlines.sort_unstable();
    deadlines.dedup();
    deadlines
}

/// The timer of each agent after the `past` events. An agent has one at a time, so a new one replaces the old.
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
                match &strategy.transport {
                    // An SDK has its own timeout for each request. It counts if it fires before the attempt's.
                    Some(sdk) if at + sdk.timeout < end => (at + sdk.timeout, DeadlineKind::SdkTimeout(agent)),
                    _ => (end, DeadlineKind::Timeout(agent)),
                }
            }
            EventKind::Paused { until } | EventKind::Resending { until, .. } => {
                (until, DeadlineKind::BackoffEnds(agent))
            }
            EventKind::HarnessCrashed { until } => (until, DeadlineKind::Restart(agent)),
            // An arrival at the service leaves the agent waiting. Only an arrival at the agent ends its timer.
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

/// The deadlines that the `past` events have set in the service.
fn of_service(trace: &Trace, past: &[Event]) -> Vec<Deadline> {
    let contract = &trace.scenario().contract;
    let mut deadlines = Vec::new();
    for event in past {
        match event.what {
            EventKind::Began { request, until } => {
                deadlines.push(Deadline { at: until, kind: DeadlineKind::WorkEnds });
                if let Some(expiry) = locked_until(trace, event.at, request)
                    && expiry < until
                {
                    deadlines.push(Deadline { at: expiry, kind: DeadlineKind::LockExpires });
                }
            }
            EventKind::Committed { request, key: Some(_), .. } if contract.stores_keys() => {
                // The retention counts from the arrival of the request.
                if let Some(arrival) = trace.message(request).arrives_at()
                    && let Some(retention) = contract.retention.limit()
                {
                    deadlines.push(Deadline { at: arrival + retention, kind: DeadlineKind::KeyExpires });
                }
            }
            _ => {}
        }
    }
    deadlines
}
