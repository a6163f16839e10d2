//! Finds the errors that may hide an effect, from the other calls of their task.
//!
//! An ordinary error message counts as no effect, because a client usually corrects its call and goes on. But suppose
//! that `pay` returns "something went wrong", and the client sends the same call again. That error may have come after
//! the payment was made.

use std::collections::{HashMap, HashSet};

use crate::evidence::Fingerprint;
use crate::import::task::{Call, CallOutcome};

/// Changes the outcome of such calls to `AmbiguousError`. Logs of an agent's chat messages have their own version of
/// this rule.
pub(in crate::import) fn mark_repeated_errors_ambiguous(calls: &mut [Call]) {
    // A client may make up a new ID for each attempt. The request is still the same.
    let payload_without_ids = |call: &Call| call.payload_ignoring_caller_ids().map(|payload| payload.stable);
    // Calls without logged arguments share the entry `None`, and so count as the same request.
    let mut times_sent: HashMap<Option<Fingerprint>, usize> = HashMap::new();
    for call in &*calls {
        *times_sent.entry(payload_without_ids(call)).or_default() += 1;
    }

    // Going backwards, this holds the payloads that succeeded after the current call.
    let mut accepted_later = HashSet::new();
    for call in calls.iter_mut().rev() {
        let payload_with_ids = call.stable_payload_hash();
        let is_repeated = times_sent[&payload_without_ids(call)] > 1;
        let Some(end) = &mut call.end else { continue };
        let is_suspect = match end.outcome {
            // The error is like "something went wrong", and the same request was also sent before or after it.
            CallOutcome::UnexplainedError => is_repeated,
            // An error such as "template not found" blames the arguments, yet the same arguments later succeeded. Here
            // the IDs must be equal too, because a new ID could be what made the call succeed.
            CallOutcome::ApparentRejection => payload_with_ids.is_some() && accepted_later.contains(&payload_with_ids),
            _ => false,
        };
        if is_suspect {
            end.outcome = CallOutcome::AmbiguousError;
        } else if end.outcome.is_success() {
            accepted_later.insert(payload_with_ids);
        }
    }
}
