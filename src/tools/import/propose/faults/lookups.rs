//! Infers the fault of each lookup, so that a simulation reproduces the log.
//!
//! A lookup is *stale* if it misses an effect that has already happened. For example, an order is created at 1 s,
//! `GET /orders` finds nothing at 6 s, and the client retries. That lookup gets a
//! *lag*, which makes it see the orders as they were before the first call. The log's times are nanoseconds.

use retryscope_core::model::fault::{self, LookupFault, LookupOutcome, MessageDelivery};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Fault, Scenario, SimDuration};
use retryscope_core::trace::{EventKind, Payload, Report};

use crate::import::input::time::{MILLISECOND_NS, SECOND_NS};
use crate::import::propose::rounded_duration;
use crate::import::task::{Found, Task};

/// The faults of those lookups that failed, were lost or were stale.
pub(in crate::import) fn lookup_faults(task: &Task, scenario_without_faults: &Scenario) -> Vec<LookupFault> {
    let first_effect = task.deliveries().flat_map(|delivery| &delivery.effect_times).min();
    let latency_ns = scenario_without_faults.network.latency.as_ms() * MILLISECOND_NS;
    let gave_up = task.reported_status().is_some_and(|status| status != Report::Completed);

    let mut faults = Vec::new();
    for (lookup, number) in task.lookups.iter().zip(1_u64..) {
        // `fault::Call` is a position in a plan, for lookups as well as calls.
        let Ok(number) = fault::Call::try_from(number) else { continue };
        let no_fault = LookupFault::none(number);
        match lookup.found {
            Found::Something => {}
            Found::Failed => faults.push(LookupFault { service: LookupOutcome::Error, ..no_fault }),
            Found::Lost => faults.push(LookupFault { request: MessageDelivery::Lost, ..no_fault }),
            // `Unknown` means that the log does not show the lookup's result.
            Found::Unknown | Found::Nothing => {
                // A lookup is assumed to be stale if it came after the effect, and the client still retried or gave up.
                let retried = task.calls.last().is_some_and(|call| call.sent_at >= lookup.at);
                let is_stale = task.has_timestamps
                    && (retried || gave_up)
                    && first_effect.is_some_and(|at| *at <= lookup.at + latency_ns);
                if !is_stale {
                    continue;
                }
                // A lookup with a lag sees the ledger as it was that long ago. This lag goes back to the first call,
                // and one second further, because the simulation's times differ from the log's.
                let lag = rounded_duration((lookup.at + latency_ns + SECOND_NS).saturating_sub(task.calls[0].sent_at));
                if lag > scenario_without_faults.contract.reads.lag {
                    faults.push(LookupFault { service: LookupOutcome::Lag(lag), ..no_fault });
                }
            }
        }
    }
    faults.truncate(Fault::LONGEST_PLAN);
    faults
}

/// Makes lookups stale, one at a time, until the simulation has as many attempts as the log.
///
/// [`lookup_faults`] finds a stale lookup by the time of the effect, which some logs lack. Without a fault, the
/// simulated lookup would find the effect, and the simulated client would stop too early.
pub(in crate::import) fn add_stale_lookups(task: &Task, scenario: &mut Scenario) {
    if task.lookups.is_empty() || task.lookups.iter().any(|lookup| lookup.found == Found::Something) {
        return;
    }
    for _ in 0..Fault::LONGEST_PLAN {
        let Some(stale) = next_stale_lookup(scenario, task.attempts().len()) else { return };
        let lookups = &mut scenario.fault.plan.lookups;
        match lookups.binary_search_by_key(&stale.lookup, |fault| fault.lookup) {
            Ok(index) => lookups[index] = stale,
            Err(index) if lookups.len() < Fault::LONGEST_PLAN => lookups.insert(index, stale),
            // The plan is full.
            Err(_) => return,
        }
    }
}

/// Simulates the scenario. If it has too few attempts, returns a lag for the first lookup that found the effect.
fn next_stale_lookup(scenario: &Scenario, logged_attempts: usize) -> Option<LookupFault> {
    let trace = RunSpec::from_scenario(scenario.clone()).simulate().ok()?;
    let attempts = trace.events().iter().filter(|event| matches!(event.what, EventKind::AttemptStarted { .. }));
    if attempts.count() >= logged_attempts {
        return None;
    }

    trace.events().iter().find_map(|event| {
        let EventKind::Read { lookup, found: Some(_), .. } = event.what else { return None };
        let Payload::Lookup { number, .. } = trace.message(lookup).payload else { return None };
        // With this lag, the lookup sees the ledger as it was before the run began.
        let lag = SimDuration::secs(event.at.as_ms() / 1_000 + 1).min(SimDuration::MAX);
        let no_fault = LookupFault::none(fault::Call::try_from(u64::from(number)).ok()?);
        Some(LookupFault { service: LookupOutcome::Lag(lag), ..no_fault })
    })
}
