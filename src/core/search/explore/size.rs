//! Estimates the size of a search before it runs, so that a very large search can be refused.
//!
//! The *size* is the number of fault plans. A late message adds a plan for each *critical delay*: one at which the
//! order of events changes. For example, if one of 3 requests can be lost, or late by any of 10 critical delays, there
//! are 3 × (1 + 10) plans with a fault. A *pause* (a backoff with jitter) is also tried at several lengths.
//!
//! The number of critical delays is not known in advance. So this module takes the highest of four rules of thumb:
//!
//! | Estimate | Notices |
//! |---|---|
//! | [`estimate_from_run_length`] | A run that has many events to begin with |
//! | [`estimate_from_faultless_pauses`] | Pauses that need no fault, as when the service is slower than the timeout |
//! | [`estimate_from_first_call`] | A late message that has many critical delays |
//! | [`estimate_after_one_fault`] | A fault that causes many retries. Only this estimate weighs plans by run length. |

mod after_one_fault;

use std::ops::ControlFlow;

use self::after_one_fault::estimate_after_one_fault;
use super::calls::calls_at_most;
use crate::model::fault::{FaultPlan, Outage};
use crate::model::spec::RunSpec;
use crate::model::strategy::Verify;
use crate::model::{Participants, Scenario, SimDuration};
use crate::search::bounds::{Bounds, Delays};
use crate::search::walk::{PlanNode, PlanWalk, every_plan_while};
use crate::sim::{EVENTS_MAX, Simulator};

/// A late message can arrive just before each event, or just after it. This rate shows that a search is small enough.
const WORST_CASE_DELAYS_PER_EVENT: u64 = 2;
/// One critical delay for every 4 events is optimistic. This rate shows that a search is far too large, before any time
/// is spent on counting its delays.
const LOW_GUESS_EVENTS_PER_DELAY: u64 = 4;
/// This rate is for a run that already has a fault, whose critical delays are never counted.
const MIDDLE_GUESS_DELAYS_PER_EVENT: u64 = 1;

/// Whether the estimated size of the search is at most [`Bounds::PLANS_MAX`].
pub fn is_affordable(scenario: &Scenario, bounds: &Bounds) -> bool {
    is_spec_affordable(&RunSpec::from_scenario(scenario.clone()), bounds)
}

pub(in crate::search) fn is_spec_affordable(spec: &RunSpec, bounds: &Bounds) -> bool {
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

/// How much jitter multiplies the plans. As a rule of thumb, 1, 2, 3 and 4 searched pauses give 1, 2, 4 and 8.
fn jitter_factor(scenario: &Scenario, searched_pauses: u32) -> u64 {
    if scenario.has_jitter() { 2_u64.saturating_pow(searched_pauses.saturating_sub(1)) } else { 1 }
}

/// [`Bounds::at_most`] for the calls and lookups that these agents can make.
fn plans_at_most(participants: &Participants<'_>, bounds: &Bounds, critical_delays: u64) -> u64 {
    let faultable_calls = calls_at_most(participants).min(bounds.calls);
    let looks_up = participants.agents().any(|agent| agent.strategy.verify != Verify::None);
    let faultable_lookups = if looks_up { faultable_calls } else { 0 };
    bounds.at_most(faultable_calls, faultable_lookups, critical_delays)
}
