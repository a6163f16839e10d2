//! The service's own delays, made shorter or longer.

use crate::model::contract::{Reads, Retention};
use crate::model::fault::{LookupOutcome, MessageDelivery, RequestDelivery, ServiceOutcome};
use crate::model::{Contract, Fault, Scenario, Span};

/// The same scenario with every delay of its service, network and fault so many times as long. For how long it keeps keys
/// is no delay: the client whose repeats it is to know lives by its own clock.
pub fn scaled(mut scenario: Scenario, factor: f64) -> Scenario {
    // By name, so that a new field has to say whether it is a delay.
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

/// The same fault with every span so many times as long.
pub fn fault(mut fault: Fault, factor: f64) -> Fault {
    let span = |by: &mut Span| *by = times(*by, factor);
    // At least a millisecond, where nothing shorter is allowed.
    let some = |by: &mut Span| *by = times(*by, factor).max(Span::ms(1));
    let message = |delivery: &mut MessageDelivery| match delivery {
        MessageDelivery::Delayed(by) => span(by),
        MessageDelivery::Drawn { from, to } => [from, to].into_iter().for_each(some),
        MessageDelivery::Delivered | MessageDelivery::Lost | MessageDelivery::Reset => {}
    };
    let plan = &mut fault.plan;
    for call in &mut plan.calls {
        match &mut call.request {
            RequestDelivery::Once(one) => message(one),
            RequestDelivery::Copied { apart, .. } => span(apart),
            RequestDelivery::Leased { lease, .. } => some(lease),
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

/// Rounded to a millisecond, and never beyond the longest span.
#[expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "spans are far below 2^53 ms, factors are positive, and the cast saturates"
)]
fn times(span: Span, factor: f64) -> Span {
    Span::ms((span.as_ms() as f64 * factor).round() as u64).min(Span::MAX)
}
