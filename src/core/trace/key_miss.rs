//! Why the service did not recognise a key that it had seen.
//!
//! No event states the reason, so it is deduced from the contract and the times. For example, if a service keeps keys
//! for 20 s and two charges with one key are 31 s apart, "the idempotency key had expired after 20 s".

use super::split::Interruption;
use super::world::Charge;
use super::{EventKind, Trace};
use crate::model::Time;
use crate::model::contract::{InProgress, Keys, Retention};

/// Why the service made the charge `duplicate` although `original` has the same key, as a clause.
pub fn why_not_deduplicated(trace: &Trace, duplicate: &Charge, original: &Charge) -> String {
    let contract = &trace.scenario().contract;
    if let Some(until) = premature_lock_expiry(trace, duplicate, original) {
        return format!("the lock on the key expired at {until}, before the other request had finished");
    }
    if contract.keys == Keys::Ignored {
        return "the service ignores idempotency keys".to_owned();
    }
    // A key that was never recorded cannot expire, so this comes first.
    match trace.interruption_after(original) {
        Some(Interruption::Crash) => return "the service had crashed before it recorded the key".to_owned(),
        Some(Interruption::Error) => return "the service had failed before it recorded the key".to_owned(),
        None => {}
    }
    if let Retention::For(retention) = contract.retention
        && duplicate.at.since(original.at) >= retention
    {
        return format!("the idempotency key had expired after {}", retention.human());
    }

    // If the start is unknown, an overlap cannot be ruled out.
    let ran_concurrently = contract.in_progress == InProgress::BothRun
        && processing_start(trace, duplicate).is_none_or(|start| start < original.at);
    if ran_concurrently {
        return "the service checked the key before the other request had finished".to_owned();
    }
    "the service did not find the key".to_owned()
}

/// When the service started to process a charge's request. That is normally on arrival. But the service may first
/// *hold* the request, while another request with the same key is in progress.
fn processing_start(trace: &Trace, charge: &Charge) -> Option<Time> {
    let arrived_at = trace.message(charge.request?).arrives_at()?;
    let held_until = trace.during(arrived_at, charge.at).iter().rev().find_map(|event| match event.what {
        // `until` is `None` for a request that is held forever.
        EventKind::Held { request, until } if charge.request == Some(request) => until,
        _ => None,
    });
    Some(held_until.unwrap_or(arrived_at))
}

/// The time at which the original's lock expired, if that let the duplicate start before the original had committed.
fn premature_lock_expiry(trace: &Trace, duplicate: &Charge, original: &Charge) -> Option<Time> {
    let contract = &trace.scenario().contract;
    if !contract.locks_keys() {
        return None;
    }
    let lock_duration = contract.lock.limit()?;
    let expired_at = processing_start(trace, original)? + lock_duration;
    let unprotected_period = expired_at..original.at;
    unprotected_period.contains(&processing_start(trace, duplicate)?).then_some(expired_at)
}
