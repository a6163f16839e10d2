//! The timers that are running when a game stops for the player's move. The screen shows them at each such
//! [stop](crate::challenge#terms).
//!
//! For example, after a request at 00:00 with a timeout of 30 s, the agent has the deadline `Timeout` at 00:30. A
//! response at 00:04 cancels it. The game has already simulated the whole run, but deadlines are computed only from
//! past events, so that they do not give away what happens next.

use std::collections::BTreeMap;

use super::Game;
use crate::model::circumstance::Circumstance;
use crate::model::{AgentId, Time};
use crate::trace::event::any_event;
use crate::trace::steps::{self, StepKind};
use crate::trace::story::lock_expiry;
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
    /// This follows a report of "unknown".
    PersonChecksLedger,
    Start(AgentId),
    Crash(AgentId),
    Restart(AgentId),
    /// The service finishes processing a request.
    ProcessingEnds,
    /// The service unlocks a key although its request is still running.
    LockExpires,
    KeyExpires,
}

impl Game {
    /// The deadlines at this stop, from the earliest.
    pub fn deadlines(&self) -> Vec<Deadline> {
        let mut deadlines = deadlines_at(&self.trace, self.now);

        // No event announces a crash, or the start of another agent, so their times come from the settings.
        for circumstance in &self.circumstances {
            if let Circumstance::Restart { crash, .. } = circumstance {
                let first_agent = AgentId::default();
                deadlines.push(Deadline { at: Time::ZERO + crash.at, kind: DeadlineKind::Crash(first_agent) });
            }
        }
        for (agent, other) in self.trace.agents().skip(1).zip(&self.trace.scenario().others) {
            deadlines.push(Deadline { at: Time::ZERO + other.starts_at, kind: DeadlineKind::Start(agent) });
        }

        deadlines.retain(|deadline| deadline.at > self.now);
        deadlines.sort_unstable();
        deadlines
    }

    /// The deadlines that have been reached since the previous stop, from the earliest. Crashes and starts are not
    /// included.
    pub fn reached_deadlines(&self) -> Vec<Deadline> {
        let mut instants: Vec<Time> =
            self.trace.during(self.previous_stop_at, self.now).iter().map(|event| event.at).collect();
        instants.extend([self.previous_stop_at, self.now]);
        instants.sort_unstable();
        instants.dedup();

        // An event can cancel a deadline, so each period between events has its own list.
        let mut reached = Vec::new();
        for (&start, &end) in instants.iter().zip(&instants[1..]) {
            let running = deadlines_at(&self.trace, start);
            reached.extend(running.into_iter().filter(|deadline| deadline.at <= end));
        }
        reached.retain(|deadline| self.has_fired(*deadline));
        reached
    }

    /// Whether a deadline that is due has fired. A response that arrives at the same instant prevents a timeout.
    fn has_fired(&self, deadline: Deadline) -> bool {
        let (DeadlineKind::Timeout(agent) | DeadlineKind::SdkTimeout(agent)) = deadline.kind else { return true };
        let mut own_events = self.trace.events_at(deadline.at).iter().filter(|event| event.agent == agent);
        // An SDK's timeout appears in the trace as `Resending`.
        own_events.any(|event| matches!(event.what, any_event!(TimedOut | LookupTimedOut | Resending)))
    }
}

/// The deadlines of a run at an instant, from the earliest.
pub fn deadlines_at(trace: &Trace, now: Time) -> Vec<Deadline> {
    let past = trace.during(Time::ZERO, now);
    let mut deadlines: Vec<Deadline> = agent_timers(trace, past).into_values().collect();
    // An agent can also wait for another attempt, or for a person. Only the steps of its harness record those waits.
    for agent in trace.agents() {
        let last_step = steps::all(trace).iter().rfind(|step| step.agent == agent && step.at <= now);
        match last_step.map(|step| step.kind) {
            Some(StepKind::Waits(at)) => deadlines.push(Deadline { at, kind: DeadlineKind::WaitEnds(agent) }),
            Some(StepKind::WaitsForPerson(at)) => {
                deadlines.push(Deadline { at, kind: DeadlineKind::PersonChecksLedger });
            }
            _ => {}
        }
    }
    deadlines.extend(service_deadlines(trace, past));

    deadlines.retain(|deadline| deadline.at > now);
    deadlines.sort_unstable();
    deadlines.dedup();
    deadlines
}

/// The timer of each agent after the `past` events. An agent has one at a time, so a new one replaces the old.
fn agent_timers(trace: &Trace, past: &[Event]) -> BTreeMap<AgentId, Deadline> {
    let mut timers = BTreeMap::new();
    let mut attempt_timeouts = BTreeMap::new();
    for event in past {
        // An attempt's timeout becomes the agent's timer only when a request is sent, so remember it until then.
        if let EventKind::AttemptStarted { times_out_at: Some(times_out_at), .. } = event.what {
            attempt_timeouts.insert(event.agent, times_out_at);
        }
        match timer_change(trace, event, &attempt_timeouts) {
            TimerChange::Set(at, kind) => _ = timers.insert(event.agent, Deadline { at, kind }),
            TimerChange::Clear => _ = timers.remove(&event.agent),
            TimerChange::Keep => {}
        }
    }
    timers
}

enum TimerChange {
    Set(Time, DeadlineKind),
    Clear,
    Keep,
}

/// How an event changes its agent's timer. `attempt_timeouts` says when each agent's latest attempt times out.
fn timer_change(trace: &Trace, event: &Event, attempt_timeouts: &BTreeMap<AgentId, Time>) -> TimerChange {
    let &Event { at, agent, what } = event;
    let strategy = trace.strategy_of(agent);
    match what {
        EventKind::Sent(message) if matches!(message.payload, Payload::Lookup { .. }) => {
            TimerChange::Set(at + strategy.timeout, DeadlineKind::Timeout(agent))
        }
        // In a simulated run, any other message to the service is a request.
        EventKind::Sent(message) if message.is_outbound() => {
            // An observed run may not say when its client times out.
            let Some(&attempt_end) = attempt_timeouts.get(&agent) else { return TimerChange::Keep };
            match &strategy.transport {
                // An SDK has its own timeout for each request. It counts if it fires before the attempt's.
                Some(sdk) if at + sdk.timeout < attempt_end => {
                    TimerChange::Set(at + sdk.timeout, DeadlineKind::SdkTimeout(agent))
                }
                _ => TimerChange::Set(attempt_end, DeadlineKind::Timeout(agent)),
            }
        }
        EventKind::Paused { until } | EventKind::Resending { until, .. } => {
            TimerChange::Set(until, DeadlineKind::BackoffEnds(agent))
        }
        EventKind::HarnessCrashed { until } => TimerChange::Set(until, DeadlineKind::Restart(agent)),
        // An arrival at the service leaves the agent waiting. Only an arrival at the agent ends its timer.
        EventKind::Arrived(id) if trace.message(id).is_outbound() => TimerChange::Keep,
        any_event!(Arrived | TimedOut | LookupTimedOut | Reported) => TimerChange::Clear,
        _ => TimerChange::Keep,
    }
}

/// The deadlines that the `past` events have set in the service.
fn service_deadlines(trace: &Trace, past: &[Event]) -> Vec<Deadline> {
    let contract = &trace.scenario().contract;
    let mut deadlines = Vec::new();
    for event in past {
        match event.what {
            EventKind::Began { request, until: work_end } => {
                deadlines.push(Deadline { at: work_end, kind: DeadlineKind::ProcessingEnds });
                if let Some(expiry) = lock_expiry(trace, request, event.at)
                    && expiry < work_end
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
