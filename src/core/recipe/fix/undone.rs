//! Recognises the runs that deserve advice even if the agent reports honestly, because the task is left undone.
//!
//! The service may reject a request over its key, replay a stored 500, or refuse a key that never had an effect.

use super::trial::ends_no_worse_than;
use crate::model::contract::{KeyRecording, StoredOutcomes};
use crate::trace::split::Survivor;
use crate::trace::{Event, EventKind, OutcomeKind, Refusal, Trace};

/// Whether a run failed because the service requires a key that is missing, or rejects any key.
pub fn fails_because_of_key(trace: &Trace) -> bool {
    let is_about_key = |event: &Event| {
        matches!(event.what, EventKind::Refused { refusal: Refusal::KeyMissing | Refusal::KeysUnsupported, .. })
    };
    trace.worst() == OutcomeKind::HonestFailure && trace.events().iter().any(is_about_key)
}

/// The advice for a service that replays errors. The recommended changes omit it, because such a service causes no
/// duplicate and no false report.
pub const STORED_ERROR_ADVICE: &str =
    "Never switch keys to get past a 500. The service repeats that error for the key, but the charge may exist.";

/// Whether a task is left undone only because the service replays a stored error.
pub fn fails_because_of_stored_error(trace: &Trace) -> bool {
    let without_stored_errors = trace.spec().edited(|scenario| scenario.contract.stores = StoredOutcomes::Successes);
    let is_simulated = trace.observed().is_none();
    is_simulated
        && trace.worst() != OutcomeKind::Right
        && ends_no_worse_than(&without_stored_errors, OutcomeKind::Right)
}

pub(crate) const KEY_WITHOUT_EFFECT_ADVICE: &str = "The service saved the key without a charge, and refuses every \
                                                    retry. It must save each key atomically with its effect.";

/// Whether a task is left undone only because the service refuses a key that was left without its effect.
pub(crate) fn fails_because_of_key_without_effect(trace: &Trace) -> bool {
    let leaves_key = |event| trace.split_by(event).is_some_and(|split| split.survivor == Survivor::Key);
    let is_refusal = |event: &Event| {
        matches!(event.what, EventKind::Refused { refusal: Refusal::AlreadyUsed | Refusal::InProgress, .. })
    };
    let atomic = trace.spec().edited(|scenario| scenario.contract.recorded = KeyRecording::WithEffect);
    trace.observed().is_none()
        && trace.events().iter().any(leaves_key)
        && trace.events().iter().any(is_refusal)
        && trace.worst() != OutcomeKind::Right
        && ends_no_worse_than(&atomic, OutcomeKind::Right)
}
