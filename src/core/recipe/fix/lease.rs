//! Finds out whether a longer [lease](crate::model#terms) would have corrected a run.
//!
//! The lease belongs to the run's fault, and to neither the client nor the service. So it is not one of the `Changes`.

use super::changes::with_client_following_recipe;
use super::trial::is_corrected_by;
use crate::model::fault::RequestDelivery;
use crate::model::spec::RunSpec;
use crate::model::{SimDuration, Time};

/// A sentence with a lease that corrects the run, either alone or together with the client's changes.
pub fn longer_lease_advice(run: &RunSpec) -> Option<String> {
    let calls = &run.settings().fault.plan.calls;
    if !calls.iter().any(|call| matches!(call.request, RequestDelivery::Leased { .. })) {
        return None;
    }

    let lease = correcting_lease(run).or_else(|| correcting_lease(&with_client_following_recipe(run)))?;
    Some(format!("Raise the queue's lease to {}, which prevents the redelivery in this run.", lease.in_words()))
}

fn correcting_lease(run: &RunSpec) -> Option<SimDuration> {
    let ends_well = |run: &RunSpec| is_corrected_by(run, &[]);
    if ends_well(run) {
        return None;
    }

    let settings = run.settings();
    let response_time = settings.contract.processing + settings.network.latency;
    // A fault may delay the response, so also try a lease as long as the whole run.
    let run_duration = run.simulate().ok()?.end().since(Time::ZERO);
    let leases = [response_time + response_time, run_duration].map(|lease| lease.rounded_up().min(SimDuration::MAX));
    leases.into_iter().find(|lease| ends_well(&with_lease(run, *lease)))
}

fn with_lease(run: &RunSpec, minimum: SimDuration) -> RunSpec {
    run.edited(|parts| {
        let scenario = &mut parts.base_scenario;
        // Without this, a redelivery that is only postponed beyond the horizon would seem to be prevented.
        scenario.horizon = SimDuration::MAX;
        for call in &mut scenario.fault.plan.calls {
            if let RequestDelivery::Leased { lease, .. } = &mut call.request {
                *lease = minimum.max(*lease);
            }
        }
    })
}
