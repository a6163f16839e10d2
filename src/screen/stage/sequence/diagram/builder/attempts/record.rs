//! Does the saved record of a pinned key help to explain a run?
//!
//! After a restart, it does, so the retry reads `harness finds it, resends`. If the only trouble is a network fault,
//! such as a lost response, the key alone explains the run, and the retry reads `attempt 2`.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{HasSpec as _, PinOptions};
use retryscope_core::model::AgentId;
use retryscope_core::trace::Trace;

pub(super) fn record_matters(trace: &Trace, agent: AgentId) -> bool {
    let Some(pin) = trace.spec().key_source_of(agent).pin_options() else { return false };
    let strategy = trace.strategy_of(agent);
    let has_custom_key_lifetime = pin.key_lifetime != PinOptions::DEFAULT_KEY_LIFETIME;
    let retries_with_other_arguments = strategy.drift.is_some();
    trace.spec().circumstances().iter().any(involves_record)
        || trace.agents().len() > 1
        || has_custom_key_lifetime
        || strategy.crash.is_some()
        || retries_with_other_arguments
}

/// Whether the record explains what happens in this circumstance.
const fn involves_record(circumstance: &Circumstance) -> bool {
    match circumstance {
        Circumstance::Rewording(_)
        | Circumstance::IgnoredKeys
        | Circumstance::KeyExpiry(_)
        | Circumstance::SecondWorker(_)
        | Circumstance::SecondOperation(_)
        | Circumstance::Restart { .. }
        | Circumstance::PersonDecides(_)
        | Circumstance::TurnRepeats(_) => true,
        Circumstance::LongerTimeout(_)
        | Circumstance::NoRetry
        | Circumstance::SlowService(_)
        | Circumstance::ErrorAfterEffect
        | Circumstance::Rejected
        | Circumstance::NoResponses => false,
    }
}
