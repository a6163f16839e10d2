//! Estimates the size of a search before it runs, so that a very large search can be refused.
//!
//! The *size* is the work of a search, in runs of typical length. Each fault plan needs one run.
//!
//! A late message adds a plan for each [critical delay](crate::search#terms). For example, if one of 3 requests can be
//! lost, or late by any of 10 critical delays, there are 3 × (1 + 10) plans with a fault. A pause is also tried at
//! several lengths.
//!
//! The number of critical delays is not known in advance. So the estimate takes the highest of four rules of thumb:
//!
//! | Estimate | Notices | Critical delays |
//! |---|---|---|
//! | [`estimate_from_run_length`] | A run that has many events to begin with | One for every 4 events |
//! | [`estimate_from_pauses`] | Pauses that need no fault, as when the service is slower than the timeout | One |
//! | [`estimate_from_first_call`] | A late message that has many critical delays | Counted |
//! | [`estimate_after_one_fault`] | A fault that causes many retries, and so makes the runs long | One for each event |
//!
//! An estimate that does not apply returns 0.
//!
//! Pauses are handled in two ways. If they occur without a fault, [`estimate_from_pauses`] counts their lengths. If a
//! fault causes them, they differ from plan to plan, and counting would take the whole search. For those pauses,
//! [`guessed_pause_factor`] makes a rough allowance.

use std::ops::ControlFlow;

use crate::model::fault::{FaultPlan, Outage};
use crate::model::spec::RunSpec;
use crate::model::strategy::Verify;
use crate::model::{AgentId, Participants, Scenario, SimDuration};
use crate::search::bounds::{Bounds, Delays};
use crate::search::walk::{PlanNode, PlanWalk, every_plan_while};
use crate::sim::{EVENTS_MAX, Simulator};
use crate::trace::{Event, EventKind};

pub(in crate::search) fn is_spec_affordable(spec: &RunSpec, bounds: &Bounds) -> bool {
    let participants = &spec.participants();
    let size = if worst_case_of_faults_fits(participants, bounds) {
        // The faults cannot make the search too large, so only the pauses that occur without a fault need counting.
        estimate_from_pauses(participants, bounds)
    } else {
        highest_estimate(participants, bounds)
    };
    size <= Bounds::PLANS_MAX
}

/// Whether the search fits the limit even with the most critical delays possible. Pauses are only guessed here.
fn worst_case_of_faults_fits(participants: &Participants<'_>, bounds: &Bounds) -> bool {
    // A late message can arrive just before each event, or just after it.
    let most_critical_delays = 2 * u64::from(EVENTS_MAX);
    let plans = plans_at_most(participants, bounds, most_critical_delays);
    plans.saturating_mul(guessed_pause_factor(participants.scenario, bounds.pauses)) <= Bounds::PLANS_MAX
}

/// An upper estimate of the work of a search within `bounds`.
pub fn highest_estimate(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    // Counting the critical delays of a long run could take minutes, so start with a rough estimate.
    let rough = estimate_from_run_length(participants, bounds);
    if rough > Bounds::PLANS_MAX {
        return rough;
    }
    // The remaining estimates try combinations of pauses, so first make sure that there are not too many.
    let with_pauses = rough.max(estimate_from_pauses(participants, bounds));
    if with_pauses > Bounds::PLANS_MAX {
        return with_pauses;
    }
    with_pauses.max(estimate_from_first_call(participants, bounds)).max(estimate_after_one_fault(participants, bounds))
}

/// Estimates the size from one run, which normally has no fault.
fn estimate_from_run_length(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    /// An optimistic guess, because this estimate only has to recognise a search that is far too large.
    const EVENTS_PER_CRITICAL_DELAY: u64 = 4;

    let mut plan = FaultPlan::default();
    // An outage makes the agent retry. So if the search includes outages, measure a run in which one never ends.
    if let Some(&response) = bounds.outages.first() {
        plan.outages.push(Outage { from: SimDuration::ZERO, until: SimDuration::MAX, sees: response });
    }
    let mut events = Vec::new();
    // A run that exceeds the event limit fails, but its events up to that limit still give its length.
    Simulator::default().run_under(participants, &plan, participants.scenario.seed, &mut events).ok();

    let critical_delays = (events.len() as u64 / EVENTS_PER_CRITICAL_DELAY).max(1);
    plans_at_most(participants, bounds, critical_delays)
}

/// Multiplies the fault plans by the number of lengths to try for each pause.
///
/// The lengths are counted in a run without faults. If its first pause has 20 lengths to try, and its second has 30,
/// the fault plans are multiplied by 600.
fn estimate_from_pauses(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    /// A low guess, because the other estimates cover late messages.
    const CRITICAL_DELAYS: u64 = 1;

    // Without jitter, each backoff has only one length, and adds no plans.
    if !participants.scenario.has_jitter() {
        return 0;
    }
    let only_pauses = Bounds { faults: 0, ..bounds.clone() };
    let never_cancelled = || false;
    let mut walk = PlanWalk::new(participants, &only_pauses, &never_cancelled);

    let mut plans = plans_at_most(participants, bounds, CRITICAL_DELAYS);
    // The search is a tree of plans. Start at its root, the empty plan, and follow one path down.
    let mut node = PlanNode::default();
    while plans <= Bounds::PLANS_MAX {
        // `visit` returns one child of the plan for each length of the next pause.
        let mut children = Vec::new();
        walk.visit(&node, &mut children);
        if children.is_empty() {
            break;
        }
        plans = plans.saturating_mul(children.len() as u64);
        // Give this pause its middle length, and go on to the next pause.
        node = children.swap_remove(children.len() / 2);
    }
    plans
}

/// Estimates the size by counting the critical delays of each kind of late message, on the first call alone.
fn estimate_from_first_call(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    // If the user has listed the delays, the other estimates already use their exact number.
    if matches!(bounds.delays, Delays::Listed(_)) {
        return 0;
    }
    let pauses = bounds.pauses.min(Bounds::default().pauses);
    let mut highest = 0;
    for &kind in bounds.kinds.iter().filter(|kind| kind.is_late()) {
        let one_late_message = Bounds { calls: 1, faults: 1, kinds: vec![kind], pauses, ..Bounds::default() };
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

/// Simulates each possible first fault, and returns the highest size that one of those runs suggests.
///
/// One fault can make a run much longer. For example, a service may store an error under the key, and replay it to
/// every retry. A policy with a thousand attempts then uses them all, which gives many critical delays and pauses.
fn estimate_after_one_fault(participants: &Participants<'_>, bounds: &Bounds) -> u64 {
    if bounds.faults == 0 {
        return 0;
    }
    // A longer run adds plans only if there is more to decide in it: another fault, or the length of a pause.
    let has_more_to_decide = bounds.faults > 1 || participants.scenario.has_jitter();
    if !has_more_to_decide {
        return 0;
    }
    // Skip late messages, which `estimate_from_first_call` covers.
    let kinds = bounds.kinds.iter().copied().filter(|kind| !kind.is_late()).collect();
    // These runs are only measured, so keep this search small: it tries no outage, and varies only one pause.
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
/// `other_faults` is the search's bounds with one fault fewer. Suppose that those faults give 1,000 plans, the first
/// fault can hit 4 calls, there is no jitter, and `run` is 5 times as long as usual. The size is then 1,000 × 4 × 5.
fn size_after_first_fault(run: &[Event], participants: &Participants<'_>, other_faults: &Bounds) -> u64 {
    /// Long runs are slow to simulate. A plan whose run has 500 events is therefore as much work as 5 typical plans.
    const EVENTS_PER_TYPICAL_RUN: u64 = 100;

    let event_count = run.len() as u64;
    // Guess one critical delay for each event, instead of counting them.
    let critical_delays = event_count;
    let plans = plans_at_most(participants, other_faults, critical_delays);

    // `run` has its fault on call 1. The real search puts that fault on each call, and also varies the pauses.
    let places_for_first_fault = u64::from(other_faults.calls);
    let searched_pauses = count_pauses(run).min(other_faults.pauses);
    let pause_factor = guessed_pause_factor(participants.scenario, searched_pauses);
    let all_plans = plans.saturating_mul(places_for_first_fault).saturating_mul(pause_factor);

    all_plans.saturating_mul(event_count) / EVENTS_PER_TYPICAL_RUN
}

fn count_pauses(events: &[Event]) -> u32 {
    let pauses =
        events.iter().filter(|event| matches!(event.what, EventKind::Paused { .. } | EventKind::Resending { .. }));
    u32::try_from(pauses.count()).unwrap_or(u32::MAX)
}

/// A guess at how much the pauses that faults cause multiply the plans: each pause after the first doubles them.
fn guessed_pause_factor(scenario: &Scenario, searched_pauses: u32) -> u64 {
    if scenario.has_jitter() { 2_u64.saturating_pow(searched_pauses.saturating_sub(1)) } else { 1 }
}

/// The number of ways to place faults on the calls and lookups that these agents can make.
///
/// Suppose that each of 3 calls can fail in 11 ways. Up to 2 faults then give 1 plan without a fault, 3 × 11 plans with
/// one, and 11 × 11 plans for each of the 3 pairs of calls.
fn plans_at_most(participants: &Participants<'_>, bounds: &Bounds, critical_delays: u64) -> u64 {
    let faultable_calls = calls_at_most(participants).min(bounds.calls);
    let looks_up = participants.agents().any(|agent| agent.strategy.verify != Verify::None);
    let faultable_lookups = if looks_up { faultable_calls } else { 0 };
    bounds.at_most(faultable_calls, faultable_lookups, critical_delays)
}

/// The number of calls if every agent uses all its attempts, and its SDK all its resends. With 3 attempts, 2
/// resends and one crash, an agent makes at most 3 × (1 + 2) × (1 + 1) = 18 calls.
pub(in crate::search) fn calls_at_most(participants: &Participants<'_>) -> u32 {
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
