//! Finds out whether a longer [lease](crate::model#terms) would have corrected a run.

use super::trial::{FixStep, is_corrected_by};
use crate::judgement::caveat::ENDLESS;
use crate::model::by_name::Preset as _;
use crate::model::fault::RequestDelivery;
use crate::model::spec::RunSpec;
use crate::model::{Fault, Scenario, SimDuration, Text, Time};

/// `None` if the run has no queue, ends well already, or goes wrong with any lease.
pub(super) fn correcting_lease(run: &RunSpec) -> Option<SimDuration> {
    let settings = run.settings();
    let has_queue = settings.fault.plan.calls.iter().any(|call| matches!(call.request, RequestDelivery::Leased { .. }));
    if !has_queue || is_corrected_by(run, &[]) {
        return None;
    }

    let response_time = settings.contract.processing + settings.network.latency;
    // A fault may delay the response, even beyond the horizon, so also try a lease as long as the whole run. That run
    // includes the redeliveries, which gives the lease its margin.
    let whole_run = run.with_horizon_for(ENDLESS).simulate().or_else(|_| run.simulate()).ok()?;
    let run_duration = whole_run.end().since(Time::ZERO);
    let leases = [response_time + response_time, run_duration].map(|lease| lease.rounded_up().min(SimDuration::MAX));

    leases.into_iter().find(|lease| is_corrected_by(run, &[FixStep::Lease(*lease)]))
}

pub(super) fn lengthen(scenario: &mut Scenario, minimum: SimDuration) {
    let fault = &mut scenario.fault;
    for call in &mut fault.plan.calls {
        if let RequestDelivery::Leased { lease, .. } = &mut call.request {
            *lease = minimum.max(*lease);
        }
    }
    if Fault::named(&fault.name).is_some_and(|preset| preset != *fault) {
        fault.name = Text::new("longer-lease");
    }
}
