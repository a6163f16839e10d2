//! Applies `--time-scale` to a scenario's delays.

use crate::model::contract::{Reads, Retention};
use crate::model::fault::{LookupOutcome, MessageDelivery, RequestDelivery, ServiceOutcome};
use crate::model::{Contract, Fault, Scenario, SimDuration};

/// Multiplies the service, network and fault delays. Key retention is not scaled, because the client's retries run in
/// real time.
pub fn scaled(mut scenario: Scenario, factor: f64) -> Scenario {
    // Every field is listed, so that adding one forces a decision about scaling it.
    let Contract {
        processing,
        lock,
        reads: Reads { lag, path: _, by_key: _ },
        ledger: _,
        retention: _,
        name: _,
        source: _,
        keys: _,
        mismatch: _,
        in_progress: _,
        unfinished: _,
        stores: _,
        repeat: _,
        recorded: _,
    } = &mut scenario.contract;
    for span in [&mut scenario.network.latency, processing, lag] {
        *span = times(*span, factor);
    }
    if let Retention::For(span) = lock {
        *span = times(*span, factor);
    }
    scenario.fault = fault(scenario.fault, factor);
    scenario
}

/// Multiplies every delay of a fault.
pub fn fault(mut fault: Fault, factor: f64) -> Fault {
    let span = |by: &mut SimDuration| *by = times(*by, factor);
    // For durations that must not be zero.
    let nonzero = |by: &mut SimDuration| *by = times(*by, factor).max(SimDuration::ms(1));
    let message = |delivery: &mut MessageDelivery| match delivery {
        MessageDelivery::Delayed(by) => span(by),
        MessageDelivery::Drawn { from, to } => [from, to].into_iter().for_each(nonzero),
        MessageDelivery::Delivered | MessageDelivery::Lost | MessageDelivery::Reset => {}
    };
    let plan = &mut fault.plan;
    for call in &mut plan.calls {
        match &mut call.request {
            RequestDelivery::Once(one) => message(one),
            RequestDelivery::Copied { apart, .. } => span(apart),
            RequestDelivery::Leased { lease, .. } => nonzero(lease),
            RequestDelivery::Refused => {}
        }
        message(&mut call.response);
        if let ServiceOutcome::RateLimited { retry_after } = &mut call.service {
            span(retry_after);
        }
    }
    for lookup in &mut plan.lookups {
        message(&mut lookup.request);
        message(&mut lookup.response);
        if let LookupOutcome::Lag(lag) = &mut lookup.service {
            span(lag);
        }
    }
    plan.outages.iter_mut().flat_map(|outage| [&mut outage.from, &mut outage.until]).for_each(span);
    fault
}

/// Rounds to a millisecond and saturates at the maximum duration.
#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "spans are far below 2^53 ms, factors are positive, and the cast saturates"
)]
fn times(span: SimDuration, factor: f64) -> SimDuration {
    SimDuration::ms((span.as_ms() as f64 * factor).round() as u64).min(SimDuration::MAX)
}
