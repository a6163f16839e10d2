//! How large is a search if one fault makes the run much longer?
//!
//! For example, a service may store an error under the key, and replay it to every retry. A policy with a thousand
//! attempts then uses them all. If a second fault makes a message late, the search tries each *critical delay*: one at
//! which the order of events changes. Such a long run has many of those. It may also have many *pauses* (backoffs with
//! jitter), which the search tries at several lengths.

use std::ops::ControlFlow;

use super::{MIDDLE_GUESS_DELAYS_PER_EVENT, jitter_factor, plans_at_most};
use crate::model::Participants;
use crate::search::bounds::Bounds;
use crate::search::walk::every_plan_while;
use crate::trace::{Event, EventKind};

/// Long runs are slow to simulate. A plan whose run has 500 events is therefore as much work as 5 typical plans.
const EVENTS_PER_TYPICAL_RUN: u64 = 100;

/// Simulates each possible first fault, and estimates how many plans the other faults would add to that run.
pub(super) fn estimate_after_one_fault(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    // A longer run adds plans only if there is more to decide in it: another fault, or the length of a pause.
    let has_more_to_decide = bounds.faults > 1 || participants.scenario.has_jitter();
    if bounds.faults == 0 || !has_more_to_decide {
        return 0;
    }
    // A late message as the first fault has an estimate of its own.
    let kinds = bounds.kinds.iter().copied().filter(|kind| !kind.is_late()).collect();
    let first_fault = Bounds { calls: 1, faults: 1, kinds, pauses: 1, ..Bounds::default() };
    let other_faults = Bounds { faults: bounds.faults - 1, ..bounds.clone() };

    let mut highest: u64 = 0;
    every_plan_while(participants, &first_fault, |_, _, events| {
        highest = highest.max(size_after_first_fault(events, participants, &other_faults));
        ControlFlow::Continue(())
    });
    highest
}

/// The size of the search if every first fault gave a run like `run`.
///
/// `other_faults` is the search's bounds with one fault fewer.
fn size_after_first_fault(run: &[Event], participants: &Participants<'_>, other_faults: &Bounds) -> u64 {
    let event_count = run.len() as u64;
    let critical_delays = MIDDLE_GUESS_DELAYS_PER_EVENT * event_count;
    let plans = plans_at_most(participants, other_faults, critical_delays);

    // `run` has its fault on call 1. The real search puts that fault on each call, and also varies the pauses.
    let places_for_first_fault = u64::from(other_faults.calls);
    let searched_pauses = count_pauses(run).min(other_faults.pauses);
    let pause_factor = jitter_factor(participants.scenario, searched_pauses);
    let all_plans = plans.saturating_mul(places_for_first_fault).saturating_mul(pause_factor);

    all_plans.saturating_mul(event_count) / EVENTS_PER_TYPICAL_RUN
}

fn count_pauses(events: &[Event]) -> u32 {
    let pauses =
        events.iter().filter(|event| matches!(event.what, EventKind::Paused { .. } | EventKind::Resending { .. }));
    u32::try_from(pauses.count()).unwrap_or(u32::MAX)
}
