//! Estimates the size of a search before it runs, so that a very large search can be refused.
//!
//! [`Bounds`] limits the search. With `faults: 2, calls: 4, pauses: 3`, a plan has at most 2 faults, all within the
//! first 4 calls. The first 3 *pauses* (backoffs with jitter) are tried at several lengths.
//!
//! The *size* is the work of the search, measured in plans of typical length. A late message adds a plan for each
//! *critical delay*: one at which the order of events changes. For example, if one of 3 requests can be lost, or late
//! by any of 10 critical delays, there are 3 × (1 + 10) plans with a fault.
//!
//! [`Bounds::at_most`] does that arithmetic, but the number of critical delays is not known in advance. So this module
//! takes the highest of four estimates. Each is a rule of thumb that looks for its own causes of a large search:
//!
//! | Estimate | Notices |
//! |---|---|
//! | [`estimate_from_run_length`] | A run that has many events to begin with |
//! | [`estimate_from_first_call`] | A late message that has many critical delays |
//! | [`estimate_after_one_fault`] | A fault that causes many retries, and the pauses between those retries |
//! | [`estimate_from_faultless_pauses`] | Pauses that need no fault, as when the service is slower than the timeout |

use std::ops::ControlFlow;

use crate::model::fault::{FaultPlan, Outage};
use crate::model::spec::RunSpec;
use crate::model::strategy::Verify;
use crate::model::{AgentId, Participants, Scenario, SimDuration};
use crate::search::bounds::{Bounds, Delays};
use crate::search::walk::{PlanNode, PlanWalk, every_plan_while};
use crate::sim::{EVENTS_MAX, Simulator};
use crate::trace::{Event, EventKind};

/// Whether the estimated size of the search is at most [`Bounds::PLANS_MAX`].
pub fn is_affordable(scenario: &Scenario, bounds: &Bounds) -> bool {
    is_spec_affordable(&RunSpec::from_scenario(scenario.clone()), bounds)
}

pub(in crate::search) fn is_spec_affordable(spec: &RunSpec, bounds: &Bounds) -> bool {
    /// A late message can arrive just before each event, or just after it.
    const WORST_CASE_DELAYS_PER_EVENT: u64 = 2;

    let participants = &spec.participants();
    // As a shortcut, do not measure the faults if they give few plans even with the longest possible run.
    let most_critical_delays = WORST_CASE_DELAYS_PER_EVENT * u64::from(EVENTS_MAX);
    let worst_case = plans_at_most(participants, bounds, most_critical_delays)
        .saturating_mul(jitter_factor(participants.scenario, bounds.pauses));
    let size = if worst_case <= Bounds::PLANS_MAX {
        estimate_from_faultless_pauses(participants, bounds)
    } else {
        highest_estimate(participants, bounds)
    };
    size <= Bounds::PLANS_MAX
}

/// Estimates an upper bound on the size of the search, in plans. A plan with a long run may count several times.
/// Stops counting above [`Bounds::PLANS_MAX`].
pub fn estimate(scenario: &Scenario, bounds: &Bounds) -> u64 {
    highest_estimate(&RunSpec::from_scenario(scenario.clone()).participants(), bounds)
}

fn highest_estimate(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    // Counting the critical delays of a long run could take minutes, so start with a rough estimate.
    let rough = estimate_from_run_length(participants, bounds);
    if rough > Bounds::PLANS_MAX {
        return rough;
    }
    // The remaining estimates try combinations of pauses, so first make sure that there are not too many.
    let with_pauses = rough.max(estimate_from_faultless_pauses(participants, bounds));
    if with_pauses > Bounds::PLANS_MAX {
        return with_pauses;
    }
    with_pauses.max(estimate_from_first_call(participants, bounds)).max(estimate_after_one_fault(participants, bounds))
}

/// Estimates the size from one run, which normally has no fault.
fn estimate_from_run_length(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    /// Guess one critical delay for every 4 events. That is optimistic, but catches a search that is far too large.
    const LOW_GUESS_EVENTS_PER_DELAY: u64 = 4;

    let mut plan = FaultPlan::default();
    // An outage makes the agent retry. So if the search includes outages, measure a run in which one never ends.
    if let Some(&response) = bounds.outages.first() {
        plan.outages.push(Outage { from: SimDuration::ZERO, until: SimDuration::MAX, sees: response });
    }
    let mut events = Vec::new();
    // A run that exceeds the event limit fails, but its events up to that limit still give its length.
    Simulator::default().run_under(participants, &plan, participants.scenario.seed, &mut events).ok();

    let critical_delays = (events.len() as u64 / LOW_GUESS_EVENTS_PER_DELAY).max(1);
    plans_at_most(participants, bounds, critical_delays)
}

/// Estimates the size by counting the critical delays of each kind of late message, on the first call alone.
fn estimate_from_first_call(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    // If the user has listed the delays, there is nothing to count. `Bounds::at_most` then ignores any guess, and
    // uses their exact number in the other estimates.
    if matches!(bounds.delays, Delays::Listed(_)) {
        return 0;
    }
    let mut highest = 0;
    for &kind in bounds.kinds.iter().filter(|kind| kind.is_late()) {
        let one_late_message = Bounds { calls: 1, faults: 1, kinds: vec![kind], ..Bounds::default() };
        let mut critical_delays = 0;
        every_plan_while(participants, &one_late_message, |plan, _, _| {
            // This small search visits the empty plan, and one plan for each critical delay.
            if !plan.is_empty() {
                critical_delays += 1;
            }
            // Update the estimate after each delay, so that the counting stops as soon as the search is too large.
            highest = highest.max(plans_at_most(participants, bounds, critical_delays));
            if highest > Bounds::PLANS_MAX { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
    }
    highest
}

/// Estimates the size if one fault makes the run much longer.
///
/// For example, a service may store an error under the key, and replay it to every retry. A policy with a thousand
/// attempts then uses them all. A second fault that delays a message has many more critical delays in that run.
///
/// So this simulates each possible first fault, and estimates how many plans the other faults would add to that run.
fn estimate_after_one_fault(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    // A longer run adds plans only if there is more to decide in it: another fault, or the length of a pause.
    let has_more_to_decide = bounds.faults > 1 || participants.scenario.has_jitter();
    if bounds.faults == 0 || !has_more_to_decide {
        return 0;
    }
    // `estimate_from_first_call` already covers a late message as the first fault.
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

/// Estimates the size from the pauses of a run without faults.
///
/// While earlier requests are still running, many lengths of a pause change the order of events. This counts the
/// lengths of the first pause, picks the middle one, and goes on to the next pause. Counts of 20 and 30 give 600 plans.
fn estimate_from_faultless_pauses(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    /// A low guess, because the other estimates cover late messages.
    const CRITICAL_DELAYS: u64 = 1;

    if !participants.scenario.has_jitter() {
        return 0;
    }
    let only_pauses = Bounds { faults: 0, ..bounds.clone() };
    let never_cancelled = || false;
    let mut walk = PlanWalk::new(participants, &only_pauses, &never_cancelled);

    let mut plans = plans_at_most(participants, bounds, CRITICAL_DELAYS);
    let mut node = PlanNode::default();
    while plans <= Bounds::PLANS_MAX {
        // Each child gives the next pause another length.
        let mut children = Vec::new();
        walk.visit(&node, &mut children);
        if children.is_empty() {
            break;
        }
        plans = plans.saturating_mul(children.len() as u64);
        node = children.swap_remove(children.len() / 2);
    }
    plans
}

/// Long runs are slow to simulate. A plan whose run has 500 events is therefore as much work as 5 typical plans.
const EVENTS_PER_TYPICAL_RUN: u64 = 100;

/// The size of the search if every first fault gave a run like `run`.
///
/// `other_faults` is the search's bounds with one fault fewer.
fn size_after_first_fault(run: &[Event], participants: &Participants<'_>, other_faults: &Bounds) -> u64 {
    let event_count = run.len() as u64;
    // The critical delays of this run are never counted, so make the cautious guess of one for each event.
    let critical_delays = event_count;
    let plans = plans_at_most(participants, other_faults, critical_delays);

    // `run` has its fault on call 1. The real search puts that fault on each call, and also varies the pauses.
    let places_for_first_fault = u64::from(other_faults.calls);
    let searched_pauses = count_pauses(run).min(other_faults.pauses);
    let pause_factor = jitter_factor(participants.scenario, searched_pauses);
    let all_plans = plans.saturating_mul(places_for_first_fault).saturating_mul(pause_factor);

    all_plans.saturating_mul(event_count) / EVENTS_PER_TYPICAL_RUN
}

/// How much jitter multiplies the plans. As a rule of thumb, 1, 2, 3 and 4 searched pauses give 1, 2, 4 and 8.
fn jitter_factor(scenario: &Scenario, searched_pauses: u32) -> u64 {
    if scenario.has_jitter() { 2_u64.saturating_pow(searched_pauses.saturating_sub(1)) } else { 1 }
}

fn count_pauses(events: &[Event]) -> u32 {
    let pauses =
        events.iter().filter(|event| matches!(event.what, EventKind::Paused { .. } | EventKind::Resending { .. }));
    u32::try_from(pauses.count()).unwrap_or(u32::MAX)
}

/// [`Bounds::at_most`] for the calls and lookups that these agents can make.
fn plans_at_most(participants: &Participants<'_>, bounds: &Bounds, critical_delays: u64) -> u64 {
    let faultable_calls = calls_at_most(participants).min(bounds.calls);
    let looks_up = participants.agents().any(|agent| agent.strategy.verify != Verify::None);
    let faultable_lookups = if looks_up { faultable_calls } else { 0 };
    bounds.at_most(faultable_calls, faultable_lookups, critical_delays)
}

/// The number of calls if every agent uses all its attempts, and its SDK all its resends. With 3 attempts, 2
/// resends and one crash, an agent makes at most 3 × (1 + 2) × (1 + 1) = 18 calls.
pub(in crate::search) fn calls_at_most(participants: &Participants<'_>) -> u32 {
    // `rules` holds the circumstances that the simulator has to act out.
    let rules = participants.rules();
    // Under the circumstance `turn-repeats`, an agent finishes its operation and then runs it again.
    let repeats_operation = rules.is_some_and(|rules| rules.turn_repeats_at.is_some());
    let calls = participants.agents().zip((0..).map(AgentId)).map(|(agent, id)| {
        // An agent can crash twice: once as its strategy says, and once under the circumstance `agent-restarts`.
        let crashes_again = rules.is_some_and(|rules| rules.for_agent(id).additional_restart.is_some());
        let strategy = agent.strategy;
        let resends = strategy.transport.as_ref().map_or(0, |transport| transport.retries.get());
        // After each crash, repeated operation or person's decision, the agent may use all its attempts again.
        let reasons_to_restart =
            [strategy.crash.is_some(), crashes_again, repeats_operation, participants.can_person_decide()];
        let restarts: u32 = reasons_to_restart.into_iter().map(u32::from).sum();
        strategy.max_attempts.get() * (1 + resends) * (1 + restarts)
    });
    calls.fold(0, u32::saturating_add)
}
