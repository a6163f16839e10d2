//! Recognises two kinds of run that deserve advice even if the agent reports honestly, because the task is left undone.
//!
//! In one, the service rejects a request over its key. In the other, it replays a stored 500 to every retry.

use super::trial::ends_no_worse_than;
use crate::model::contract::StoredOutcomes;
use crate::model::spec::HasSpec as _;
use crate::trace::{Event, EventKind, OutcomeKind, Refusal, Trace};

/// Whether a run failed because the service requires a key that is missing, or rejects any key.
pub fn fails_because_of_key(trace: &Trace) -> bool {
    let is_about_key = |event: &Event| {
        matches!(event.what, EventKind::Refused { refusal: Refusal::KeyMissing | Refusal::KeyNotTaken, .. })
    };
    trace.worst() == OutcomeKind::HonestFailure && trace.events().iter().any(is_about_key)
}

/// The advice for a service that replays errors. The recommended changes omit it, because such a service causes no
/// duplicate and no false report.
pub const STORED_ERROR_ADVICE: &str =
    "Never switch keys to get past a 500. The service repeats that error for the key, but the charge may exist.";

/// Whether a task is left undone only because the service replays a stored error.
pub fn fails_because_of_stored_error(trace: &Trace) -> bool {
    let without_stored_errors =
        trace.spec().edited(|parts| parts.base_scenario.contract.stores = StoredOutcomes::Successes);
    let is_simulated = trace.observed().is_none();
    is_simulated
        && trace.worst() != OutcomeKind::Right
        && ends_no_worse_than(&without_stored_errors, OutcomeKind::Right)
}
