//! Keeps a search from reaching the same combination of faults twice.
//!
//! The search builds a combination one decision at a time. There are four kinds of decision:
//!
//! 1. The fault of a *target*, which is a call or a lookup: "request 1 is late".
//! 2. The arrival time of a late message, which is chosen separately: "request 1 arrives at 40 s".
//! 3. The start or the end of an outage.
//! 4. The length of a *pause*, which is a backoff with jitter.
//!
//! Two decisions could be made in either order, so only the order of simulated time is allowed. Within one millisecond,
//! the order is that of the list above. The search never goes back: once it has decided something at 40 s, a call that
//! was sent at 31 s without a fault can no longer get one.

use super::Target;
use crate::model::{SimDuration, Time};
use crate::trace::Event;

/// The point in a run up to which everything is decided.
#[derive(Clone, Debug, Default)]
pub(super) struct Frontier {
    /// The last pause whose length is decided. Everything before its start is decided too.
    last_pause: Option<PauseStart>,
    /// The last decision since `last_pause`, or since the start of the run.
    last_decision: Option<Decision>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct PauseStart {
    pub(super) event_index: usize,
    pub(super) at: Time,
}

/// A decision about a fault, an arrival or an outage.
///
/// `sent_anyway` lists the targets that the client sends at time `at` even without this decision.
#[derive(Clone, Debug)]
enum Decision {
    Fault(Target),
    Arrival { target: Target, at: Time, sent_anyway: Vec<Target> },
    OutageChange { at: Time, sent_anyway: Vec<Target> },
}

impl Frontier {
    pub(super) const fn at_pause(start: PauseStart) -> Self {
        Self { last_pause: Some(start), last_decision: None }
    }

    pub(super) const fn after_fault(&self, target: Target) -> Self {
        self.after(Decision::Fault(target))
    }

    pub(super) fn after_arrival(&self, target: Target, at: Time, events_without_decision: &[Event]) -> Self {
        self.after(Decision::Arrival { target, at, sent_anyway: targets_sent_at(at, events_without_decision) })
    }

    pub(super) fn after_outage_change(&self, at: Time, events_without_decision: &[Event]) -> Self {
        self.after(Decision::OutageChange { at, sent_anyway: targets_sent_at(at, events_without_decision) })
    }

    const fn after(&self, decision: Decision) -> Self {
        Self { last_pause: self.last_pause, last_decision: Some(decision) }
    }

    /// The targets that are sent after the last decision, and so may still get a fault.
    pub(super) fn later_targets(&self, events: &[Event]) -> impl Iterator<Item = Target> {
        let start_index = self.last_pause.map_or(0, |pause| pause.event_index);
        let mut has_passed_last_fault = false;
        events[start_index..].iter().filter_map(move |event| {
            let target = Target::sent_in(event)?;
            let is_later = match &self.last_decision {
                None => true,
                Some(Decision::Fault(faulty)) => {
                    let follows_last_fault = has_passed_last_fault;
                    has_passed_last_fault |= target == *faulty;
                    follows_last_fault
                }
                Some(Decision::Arrival { at, sent_anyway, .. } | Decision::OutageChange { at, sent_anyway }) => {
                    // A target in the decision's own millisecond has normally had its turn. But if a late error arrives
                    // at 40 s and the client retries at once, that retry is new, and may still get a fault.
                    let is_caused_by_decision = event.at == *at && !sent_anyway.contains(&target);
                    event.at > *at || is_caused_by_decision
                }
            };
            is_later.then_some(target)
        })
    }

    /// The earliest time at which the late message of `target` may still arrive.
    pub(super) fn earliest_arrival(&self, target: Target, events: &[Event]) -> Time {
        let may_share_millisecond = match self.last_decision {
            None | Some(Decision::Fault(_)) => true,
            // Of two arrivals in one millisecond, request 1 is decided before request 2.
            Some(Decision::Arrival { target: decided, .. }) => decided < target,
            Some(Decision::OutageChange { .. }) => false,
        };
        let decided_at = self.last_decision_at(events);
        let earliest = if may_share_millisecond { decided_at } else { decided_at + SimDuration::ms(1) };
        earliest.max(self.just_after_pause_start())
    }

    /// The earliest time at which an outage may still start or end.
    pub(super) fn earliest_outage_change(&self, events: &[Event]) -> Time {
        self.last_decision_at(events).max(self.just_after_pause_start())
    }

    fn last_decision_at(&self, events: &[Event]) -> Time {
        match self.last_decision {
            None => Time::ZERO,
            Some(Decision::Fault(target)) => target.find_sending(events).map_or(Time::ZERO, |(at, _)| at),
            Some(Decision::Arrival { at, .. } | Decision::OutageChange { at, .. }) => at,
        }
    }

    /// A pause is decided last in its millisecond, so the next arrival or outage change comes at least 1 ms later.
    fn just_after_pause_start(&self) -> Time {
        self.last_pause.map_or(Time::ZERO, |pause| pause.at + SimDuration::ms(1))
    }
}

fn targets_sent_at(at: Time, events: &[Event]) -> Vec<Target> {
    events.iter().filter(|event| event.at == at).filter_map(Target::sent_in).collect()
}
