//! The instants at which something happens in any of the runs.

use std::time::Duration;

use retryscope_core::internal::steps::{self, StepKind};

use super::Span;
use crate::model::Time;
use crate::runs::pace::Pace;
use crate::trace::event::{agent_event, any_event, attempt_event, ledger_event, service_event};
use crate::trace::{Event, EventKind, Payload, Trace};

#[derive(Clone, Copy)]
pub(super) struct Instant {
    pub(super) at: Time,
    /// The longest hold that one of its events asks for. `None` if it has no event, like a start in mid-wait.
    pub(super) hold: Option<Duration>,
    pub(super) has_departure: bool,
    pub(super) has_arrival: bool,
}

impl Instant {
    const fn empty(at: Time) -> Self {
        Self { at, hold: None, has_departure: false, has_arrival: false }
    }

    fn of_event(run: &Trace, event: &Event, pace: &Pace) -> Self {
        let is_duplicate = |index: usize| run.ledger().get(index).is_some_and(|effect| effect.nth > 1);
        let hold = match event.what {
            EventKind::Committed { charge, .. } if is_duplicate(charge.index()) => pace.duplicate,
            any_event!(TimedOut | LookupTimedOut | Reported) => pace.turning_point,
            _ => pace.event,
        };
        Self {
            at: event.at,
            hold: Some(hold),
            has_departure: matches!(event.what, EventKind::Sent(_)),
            has_arrival: matches!(event.what, any_event!(Arrived | ArrivedToNobody)),
        }
    }

    fn merged(self, other: Self) -> Self {
        Self {
            at: self.at,
            hold: self.hold.max(other.hold),
            has_departure: self.has_departure || other.has_departure,
            has_arrival: self.has_arrival || other.has_arrival,
        }
    }
}

/// The instants of a span in time order, including its start, its stop and its end.
pub(super) fn of(runs: &[&Trace], pace: &Pace, span: Span) -> Vec<Instant> {
    let mut instants = vec![Instant::empty(span.start), Instant::empty(span.end)];
    instants.extend(span.stop.map(|stop| Instant::empty(stop.at)));

    for run in runs {
        let events = run.during(span.start, span.end).iter();
        let visible = events.filter(|event| !span.is_agent_only || is_seen_by_agent(run, event));
        instants.extend(visible.map(|event| Instant::of_event(run, event, pace)));

        // A harness or a person can act at a time that has no event.
        for step in steps::all(run).iter().filter(|step| (span.start..=span.end).contains(&step.at)) {
            let is_decision = matches!(step.what, StepKind::PersonDecides { .. });
            let hold = if is_decision { pace.turning_point } else { pace.event };
            instants.push(Instant { hold: Some(hold), ..Instant::empty(step.at) });
        }
    }

    // The stable sort only has to merge a few lists that are in order already.
    instants.sort_by_key(|instant| instant.at);
    let groups = instants.chunk_by(|one, other| one.at == other.at);
    groups.filter_map(|group| group.iter().copied().reduce(Instant::merged)).collect()
}

fn is_seen_by_agent(run: &Trace, event: &Event) -> bool {
    match event.what {
        attempt_event!() | agent_event!() => true,
        EventKind::Sent(message) => {
            message.is_outbound() && !matches!(message.payload, Payload::Request { copy_of: Some(_), .. })
        }
        EventKind::Arrived(id) => !run.message(id).is_outbound(),
        any_event!(ArrivedToNobody | Ended) | ledger_event!() | service_event!() => false,
    }
}
