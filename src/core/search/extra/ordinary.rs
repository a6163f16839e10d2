//! A fixed list of everyday faults, such as a 503, that the safety check tries on every policy. Reports call them
//! "ordinary events".
//!
//! [`plans_with_only`] lists them: 12 faults for a call, and 2 for a lookup. They are combined into these plans:
//!
//! | Plans | Number |
//! |---|---|
//! | no fault | 1 |
//! | each fault on call 1, and each on call 2 | 2 × 12 |
//! | a lost request or response, and then each fault on call 2 or lookup 1 | 2 × (12 + 2) |
//!
//! Each plan runs in three *variants*: as it is, with a slow service, and with a second operation. That makes 159 runs
//! by default. The number changes if the user limits the faults, or lists the delays to try.

use std::collections::BTreeSet;

use strum::VariantArray as _;

use super::{priority, with_fault_plan};
use crate::model::circumstance::{Circumstance, CircumstanceKind};
use crate::model::fault::{Call, CallFault, RequestDelivery};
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
/// variant returns at most two traces for an outcome: the first that needs a change to the service, and the first
/// that does not.
pub(in crate::search) fn runs(spec: &RunSpec, bounds: &Bounds) -> (Vec<Trace>, OrdinaryCoverage) {
    let plans = plans(spec, bounds);
    let mut simulator = Simulator::default();
    let mut coverage = OrdinaryCoverage::default();
    let mut examples = Vec::new();

    for variant in variants(spec) {
        let settings = variant.settings();
        let agents = variant.participants();
        let mut seen_outcomes = BTreeSet::new();
        for plan in &plans {
            let Ok(run_totals) = simulator.count_under(&agents, plan, settings.seed) else {
                coverage.has_skipped_runs = true;
                continue;
            };
            let agent_outcomes = run_totals.kinds(&agents);
            coverage.runs += 1;
            coverage.hazards.extend(Hazard::all_in(plan));

            // Keep separate examples of harm that the client can prevent, and of harm that only the service can.
            let needs_service_change = priority::needs_service_change(settings, plan);
            let mut has_new_outcome = false;
            for outcome in agent_outcomes {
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
    let slow = spec
        .edited(|scenario| scenario.add_circumstance(Circumstance::SlowService(slow_processing_time(spec.settings()))));
    let two_operations = spec.edited(|scenario| {
        scenario.add_circumstance(CircumstanceKind::SecondOperation.with_default_options(spec.settings()));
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
    let single_faults = |hazards: &[Hazard], target| -> Vec<FaultPlan> {
        hazards.iter().flat_map(|hazard| plans_with_only(*hazard, target, spec, bounds)).collect()
    };
    let on_lookup = single_faults(&lookup_hazards, first);
    let on_first_call = single_faults(&call_hazards, first);
    let on_second_call = if bounds.calls >= 2 { single_faults(&call_hazards, second) } else { Vec::new() };

    let mut plans = vec![FaultPlan::default()];
    plans.extend(on_first_call);
    plans.extend(on_second_call.iter().cloned());
    // A client retries or looks up only after a problem. So also lose the request or response of call 1, and then
    // try each fault on call 2 and on the lookup.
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

/// The plans whose only fault is `hazard`, on the call or lookup with the number `target`. A late message or a copy
/// gets one plan for each delay.
fn plans_with_only(hazard: Hazard, target: Call, spec: &RunSpec, bounds: &Bounds) -> Vec<FaultPlan> {
    let one_plan = |kind| vec![single_fault_plan(kind, target, SimDuration::ZERO)];
    let plan_per_delay = |kind, usual_delay| {
        let delays = delays_to_try(usual_delay, spec, bounds);
        delays.into_iter().map(|delay| single_fault_plan(kind, target, delay)).collect()
    };

    match hazard {
        Hazard::LostRequest => one_plan(FaultKind::RequestLost),
        Hazard::ResetRequest => one_plan(FaultKind::RequestReset),
        Hazard::LostResponse => one_plan(FaultKind::ResponseLost),
        Hazard::ResetResponse => one_plan(FaultKind::ResponseReset),
        Hazard::ErrorBeforeEffect => one_plan(FaultKind::ErrorBefore),
        Hazard::ErrorAfterEffect => one_plan(FaultKind::ErrorAfter),
        Hazard::Unavailable => one_plan(FaultKind::Unavailable),
        Hazard::RateLimit => one_plan(FaultKind::RateLimited),
        Hazard::RefusedConnection => {
            let refused = CallFault { request: RequestDelivery::Refused, ..CallFault::none(target) };
            vec![FaultPlan { calls: vec![refused], ..FaultPlan::default() }]
        }

        // The user can exclude copies and late requests from the check, for example with `--no-copies`.
        Hazard::Copy if !bounds.kinds.contains(&FaultKind::Copied) => Vec::new(),
        Hazard::LateRequest if !bounds.kinds.contains(&FaultKind::RequestLate) => Vec::new(),
        Hazard::Copy => plan_per_delay(FaultKind::Copied, COPY_DELAY),
        Hazard::LateRequest => plan_per_delay(FaultKind::RequestLate, late_message_delay(spec.settings())),
        Hazard::LateResponse => plan_per_delay(FaultKind::ResponseLate, late_message_delay(spec.settings())),

        Hazard::LostLookup => one_plan(FaultKind::LookupLost),
        Hazard::FailedLookup => one_plan(FaultKind::ReadError),

        // These are not everyday faults.
        Hazard::OtherLookupFault | Hazard::ServiceCrash | Hazard::Outage | Hazard::ExpiredLease => Vec::new(),
    }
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

/// The duration of the service's lock on a key, if even slow work is trusted to end within it. For example, a contract
/// with a lock of 60 s and 5 s of work gives 60 s.
///
/// `None` if the lock has no limit, or if the processing time is unstated or at least as long as the lock.
pub(in crate::search) fn trusted_lock_duration(settings: &Scenario) -> Option<SimDuration> {
    let processing = settings.contract.processing;
    let lock = settings.contract.lock.limit()?;
    let states_processing_time = !processing.is_zero();
    if states_processing_time && processing < lock { Some(lock) } else { None }
}

/// The time that the slow service takes: one and a half timeouts, but less than a [`trusted_lock_duration`], and
/// never less than its normal processing time.
pub(crate) fn slow_processing_time(settings: &Scenario) -> SimDuration {
    let usual = settings.strategy.timeout.scaled_and_rounded(3, 2);
    let slow = match trusted_lock_duration(settings) {
        Some(lock) => usual.min(SimDuration::ms(lock.as_ms() - 1)),
        None => usual,
    };
    // A service that is slower anyway keeps its own time.
    slow.max(settings.contract.processing)
}
