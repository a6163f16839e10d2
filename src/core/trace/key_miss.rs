//! Why the service did not recognise a key that it had seen.

use super::world::Charge;
use super::{EventKind, Trace};
use crate::model::Time;
use crate::model::contract::{InProgress, KeyRecording, Keys, Retention};

/// Why the service ran a request although an earlier charge has its key, as a clause.
pub fn why_not_deduplicated(trace: &Trace, charge: &Charge, before: &Charge) -> String {
    let contract = &trace.scenario().contract;
    if let Some(until) = unlocked_before(trace, charge, before) {
        return format!("the lock on the key expired at {until}, before the other request had finished");
    }
    if contract.keys == Keys::Ignored {
        return "the service ignores idempotency keys".to_owned();
    }
    if let Retention::For(kept) = contract.retention
        && charge.at.since(before.at) >= kept
    {
        return format!("the idempotency key had expired after {}", kept.human());
    }

    let ran_concurrently = contract.in_progress == InProgress::BothRun
        && processing_start(trace, charge).is_none_or(|start| start < before.at);
    if ran_concurrently {
        return "the service checked the key before the other request had finished".to_owned();
    }
    if contract.recorded == KeyRecording::After {
        return "the service had crashed before it recorded the key".to_owned();
    }
    "the service did not find the key".to_owned()
}

/// When the service started on a charge's request: on arrival, or after holding it.
fn processing_start(trace: &Trace, charge: &Charge) -> Option<Time> {
    let came = trace.message(charge.request?).arrives_at()?;
    let held_until = trace.during(came, charge.at).iter().rev().find_map(|event| match event.what {
        EventKind::Held { request, until } if charge.request == Some(request) => until,
        _ => None,
    });
    Some(held_until.unwrap_or(came))
}

/// When the earlier request's lock expired, if this charge's request started between then and the earlier commit.
fn unlocked_before(trace: &Trace, charge: &Charge, before: &Charge) -> Option<Time> {
    let contract = &trace.scenario().contract;
    if !contract.locks_keys() {
        return None;
    }
    let locked = contract.lock.limit()?;
    let unlocked = processing_start(trace, before)? + locked;
    let came = processing_start(trace, charge)?;
    (unlocked..before.at).contains(&came).then_some(unlocked)
}
