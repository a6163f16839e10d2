//! A fixed list of everyday faults, such as a 503, that the safety check tries on every policy. Reports call them
//! "ordinary events".
//!
//! The list has 12 faults for a call, and 2 for a lookup. Each is a variant of [`Hazard`], which names every fault that
//! can be simulated. The smaller enum [`FaultKind`] names only the faults that the user can select for a search.
//!
//! | Plans | Number |
//! |---|---|
//! | no fault | 1 |
//! | each fault on call 1, and each on call 2 | 2 × 12 |
//! | a lost request or response, and then each fault on call 2 or lookup 1 | 2 × (12 + 2) |
//!
//! Each plan runs in three *variants*: as it is, with a slow service, and with a second operation. That makes 159 runs.

use std::collections::BTreeSet;

use strum::VariantArray as _;

use super::{priority, with_fault_plan};
use crate::model::circumstance::{Circumstance, CircumstanceKind};
use crate::model::fault::Call;
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, Scenario, SimDuration};
use crate::search::bounds::{Bounds, Delays, FaultKind};
use crate::search::hazard::{Hazard, single_fault_plan};
use crate::sim::Simulator;
use crate::trace::Trace;

/// The time between a request and its copy, as in the preset `redelivery`.
const COPY_DELAY: SimDuration = SimDuration::secs(1);

/// What the ordinary faults of a check have tried.
#[derive(Clone, Debug, Default)]
pub(in crate::search) struct OrdinaryCoverage {
    pub(in crate::search) runs: usize,
    pub(in crate::search) hazards: BTreeSet<Hazard>,
    pub(in crate::search) circumstances: BTreeSet<CircumstanceKind>,
    /// Whether a run was left out because it has too many events.
    pub(in crate::search) has_skipped_runs: bool,
}

/// Runs the ordinary faults within `bounds`. Recording a trace costs far more than finding the outcome, so each
/// variant returns only the first trace with each outcome.
pub(in crate::search) fn runs(spec: &RunSpec, bounds: &Bounds) -> (Vec<Trace>, OrdinaryCoverage) {
    let plans = plans(spec, bounds);
    let mut simulator = Simulator::default();
    let mut coverage = OrdinaryCoverage::default();
    let mut examples = Vec::new();

    for variant in variants(spec) {
        let settings = variant.settings();
        let participants = variant.participants();
        let mut seen_outcomes = BTreeSet::new();
        for plan in &plans {
            // Simulate the plan without recording a trace. The tally gives the outcome of each agent.
            let Ok(tally) = simulator.count_under(&participants, plan, settings.seed) else {
                coverage.has_skipped_runs = true;
                continue;
            };
            coverage.runs += 1;
            coverage.hazards.extend(Hazard::all_in(plan));

            // Keep separate examples of harm that the client can prevent, and of harm that only the service can.
            let needs_service_change = priority::needs_service_change(settings, plan);
            let mut has_new_outcome = false;
            for outcome in tally.kinds(&participants) {
                has_new_outcome |= seen_outcomes.insert((outcome, needs_service_change));
            }
            if has_new_outcome && let Ok(trace) = with_fault_plan(&variant, plan.clone()).simulate_with(&mut simulator)
            {
                examples.push(trace);
            }
        }
        coverage.circumstances.extend(variant.circumstances().iter().map(Circumstance::kind));
    }
    (examples, coverage)
}

/// The run as it is, with a slow service, and with a second operation unless that exceeds the limit on agents.
fn variants(spec: &RunSpec) -> Vec<RunSpec> {
    let slow =
        spec.edited(|parts| parts.add_circumstance(Circumstance::SlowService(slow_processing_time(spec.settings()))));
    let two_operations = spec.edited(|parts| {
        parts.add_circumstance(CircumstanceKind::SecondOperation.with_default_options(spec.settings()));
    });

    let mut variants = vec![spec.clone(), slow];
    let fits_agent_limit = two_operations.unsimulated_circumstances().is_empty();
    if fits_agent_limit {
        variants.push(two_operations);
    }
    variants
}

/// The plans within `bounds`, from the shortest.
fn plans(spec: &RunSpec, bounds: &Bounds) -> Vec<FaultPlan> {
    let [first, second] = [1, 2].map(Call::new);
    let (lookup_hazards, call_hazards): (Vec<Hazard>, Vec<Hazard>) =
        Hazard::VARIANTS.iter().partition(|hazard| hazard.is_of_lookup());
    let on_lookup = single_faults(&lookup_hazards, first, spec, bounds);
    let on_first_call = single_faults(&call_hazards, first, spec, bounds);
    let on_second_call =
        if bounds.calls >= 2 { single_faults(&call_hazards, second, spec, bounds) } else { Vec::new() };

    let mut plans = vec![FaultPlan::default()];
    plans.extend(on_first_call);
    plans.extend(on_second_call.iter().cloned());
    // A retry or a lookup needs a cause, so also try each of their faults after a loss on call 1.
    for loss in [FaultKind::RequestLost, FaultKind::ResponseLost] {
        for next in on_second_call.iter().chain(&on_lookup) {
            let mut plan = single_fault_plan(loss, first, SimDuration::ZERO);
            plan.calls.extend_from_slice(&next.calls);
            plan.lookups.extend_from_slice(&next.lookups);
            plans.push(plan);
        }
    }
    plans.retain(|plan| plan.len() <= bounds.faults as usize);
    plans
}

/// One plan for each of the `hazards` that is ordinary, with each of its delays. `target` is the number of the call or
/// lookup that gets the fault.
fn single_faults(hazards: &[Hazard], target: Call, spec: &RunSpec, bounds: &Bounds) -> Vec<FaultPlan> {
    let mut plans = Vec::new();
    for hazard in hazards {
        let delays = match hazard {
            // The user can exclude copies and late requests from the check, for example with `--no-copies`.
            Hazard::Copy if !bounds.kinds.contains(&FaultKind::Copied) => continue,
            Hazard::LateRequest if !bounds.kinds.contains(&FaultKind::RequestLate) => continue,
            Hazard::Copy => delays_to_try(COPY_DELAY, spec, bounds),
            Hazard::LateRequest | Hazard::LateResponse => {
                delays_to_try(late_message_delay(spec.settings()), spec, bounds)
            }
            // The other faults ignore the delay.
            _ => vec![SimDuration::ZERO],
        };
        // A hazard that is not ordinary, such as an outage, gives no plan.
        plans.extend(delays.into_iter().filter_map(|delay| hazard.ordinary_plan(target, delay)));
    }
    plans
}

/// The delays that the user has listed, or else only `usual`, shortened if the run has a limit on delays.
fn delays_to_try(usual: SimDuration, spec: &RunSpec, bounds: &Bounds) -> Vec<SimDuration> {
    match &bounds.delays {
        // This is the default, with no listed delays.
        Delays::Critical => vec![bounds.delays.nearest_allowed(usual, spec)],
        Delays::Listed(listed) => listed.clone(),
    }
}

/// Three timeouts, capped at the horizon. It is never less than the normal latency.
pub(crate) fn late_message_delay(settings: &Scenario) -> SimDuration {
    settings.strategy.timeout.scaled_and_rounded(3, 1).min(settings.horizon).max(settings.network.latency)
}

/// The duration of the service's lock on a key, if the contract states a processing time below it. With a 60 s lock and
/// 5 s of work, the check trusts that even slow work ends within 60 s.
pub(in crate::search) fn trusted_lock_duration(settings: &Scenario) -> Option<SimDuration> {
    let processing = settings.contract.processing;
    let lock = settings.contract.lock.limit()?;
    let states_processing_time = !processing.is_zero();
    if states_processing_time && processing < lock { Some(lock) } else { None }
}

/// The time that the slow service takes: one and a half timeouts, but less than a [`trusted_lock_duration`].
pub(crate) fn slow_processing_time(settings: &Scenario) -> SimDuration {
    let usual = settings.strategy.timeout.scaled_and_rounded(3, 2);
    let slow = match trusted_lock_duration(settings) {
        Some(lock) => usual.min(SimDuration::ms(lock.as_ms() - 1)),
        None => usual,
    };
    // A service that is slower anyway keeps its own time.
    slow.max(settings.contract.processing)
}
