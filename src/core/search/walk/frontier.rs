//! Keeps a search from reaching the same combination of faults twice.
//!
//! The search builds a combination one [decision](super) at a time.
//!
//! Making two decisions in either order would give the same combination. So they must be made in the order of simulated
//! time: once the search has decided something at 40 s, a call that was sent at 31 s can no longer get a fault.
//!
//! Within one millisecond, arrivals are decided first, then outage changes, and then pauses.

use super::Target;
use crate::model::{SimDuration, Time};
use crate::trace::Event;

/// The point in a run up to which everything is decided.
#[derive(Clone, Debug, Default)]
pub(super) struct Frontier {
    /// The last pause whose length is decided. Everything before its start is decided too.
    last_pause: Option<PauseStart>,
    /// The last decision of any other kind. `None` if there has been none since `last_pause`, or none at all.
    last_decision: Option<Decision>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct PauseStart {
    pub(super) event_index: usize,
    pub(super) at: Time,
}

/// A decision about a fault, an arrival or an outage.
#[derive(Clone, Debug)]
enum Decision {
    /// The target gets a fault. This decision belongs to the event that sends the target.
    Fault(Target),
    /// The target's late message arrives at this moment.
    Arrival(Target, Moment),
    /// An outage starts or ends at this moment.
    OutageChange(Moment),
}

/// The point in a run at which a late message arrives, or an outage starts or ends.
///
/// A time alone is not precise enough. Suppose that a late error arrives at 40 s. A lookup that was due at 40 s anyway
/// counts as before the arrival. A retry at 40 s, which the error causes, counts as after it.
#[derive(Clone, Debug)]
struct Moment {
    at: Time,
    /// The targets that are sent in this millisecond with or without the decision, like that lookup.
    already_sent: Vec<Target>,
}

impl Moment {
    /// `run_without_decision` is a whole run, simulated before this decision was added. In the example, the error never
    /// arrives in that run, so the run has the lookup, but not the retry.
    fn new(at: Time, run_without_decision: &[Event]) -> Self {
        let same_millisecond = run_without_decision.iter().filter(|event| event.at == at);
        Self { at, already_sent: same_millisecond.filter_map(Target::sent_in).collect() }
    }

    /// Whether this moment comes before the sending of `target`.
    fn is_before(&self, target: Target, sent_at: Time) -> bool {
        if sent_at == self.at { !self.already_sent.contains(&target) } else { self.at < sent_at }
    }
}

impl Frontier {
    pub(super) const fn at_pause(start: PauseStart) -> Self {
        Self { last_pause: Some(start), last_decision: None }
    }

    pub(super) const fn after_fault(&self, target: Target) -> Self {
        self.after(Decision::Fault(target))
    }

    pub(super) fn after_arrival(&self, target: Target, at: Time, run_without_decision: &[Event]) -> Self {
        self.after(Decision::Arrival(target, Moment::new(at, run_without_decision)))
    }

    pub(super) fn after_outage_change(&self, at: Time, run_without_decision: &[Event]) -> Self {
        self.after(Decision::OutageChange(Moment::new(at, run_without_decision)))
    }

    const fn after(&self, decision: Decision) -> Self {
        Self { last_pause: self.last_pause, last_decision: Some(decision) }
    }

    /// The targets that are sent after the last decision, and so may still get a fault.
    pub(super) fn later_targets(&self, events: &[Event]) -> impl Iterator<Item = Target> {
        let start_index = self.last_pause.map_or(0, |pause| pause.event_index);
        let since_pause = &events[start_index..];
        // A fault is decided at an event, so skip past that event. The other decisions are made at a `Moment`.
        let (remaining, decided_moment) = match &self.last_decision {
            None => (since_pause, None),
            Some(Decision::Fault(faulty)) => (events_after_sending(*faulty, since_pause), None),
            Some(Decision::Arrival(_, moment) | Decision::OutageChange(moment)) => (since_pause, Some(moment)),
        };

        remaining.iter().filter_map(move |event| {
            let target = Target::sent_in(event)?;
            let is_sent_later = decided_moment.is_none_or(|moment| moment.is_before(target, event.at));
            is_sent_later.then_some(target)
        })
    }

    /// The earliest time at which the late message of `target` may still arrive.
    pub(super) fn earliest_arrival(&self, target: Target, events: &[Event]) -> Time {
        let may_share_millisecond = match self.last_decision {
            None | Some(Decision::Fault(_)) => true,
            // Arrivals in one millisecond are decided in the order of their targets: request 1 before request 2.
            Some(Decision::Arrival(last_arrived, _)) => last_arrived < target,
            // Within one millisecond, arrivals are decided before outages, so their turn has passed.
            Some(Decision::OutageChange(_)) => false,
        };
        let decided_at = self.last_decision_at(events);
        let earliest = if may_share_millisecond { decided_at } else { decided_at + SimDuration::ms(1) };
        earliest.max(self.just_after_pause_start())
    }

    /// The earliest time at which an outage may still start or end. It may share its millisecond with a fault, an
    /// arrival or another outage change.
    pub(super) fn earliest_outage_change(&self, events: &[Event]) -> Time {
        self.last_decision_at(events).max(self.just_after_pause_start())
    }

    fn last_decision_at(&self, events: &[Event]) -> Time {
        match &self.last_decision {
            None => Time::ZERO,
            Some(Decision::Fault(target)) => target.find_sending(events).map_or(Time::ZERO, |(at, _)| at),
            Some(Decision::Arrival(_, moment) | Decision::OutageChange(moment)) => moment.at,
        }
    }

    /// The first time at which the last pause allows an arrival or an outage change.
    ///
    /// If the pause starts at 30 s, this is 30.001 s. An arrival at exactly 30 s was already tried before the pause was
    /// decided. That remains true after further decisions, so they keep `last_pause`.
    fn just_after_pause_start(&self) -> Time {
        self.last_pause.map_or(Time::ZERO, |pause| pause.at + SimDuration::ms(1))
    }
}

fn events_after_sending(target: Target, events: &[Event]) -> &[Event] {
    match events.iter().position(|event| Target::sent_in(event) == Some(target)) {
        Some(index) => &events[index + 1..],
        None => &[],
    }
}
