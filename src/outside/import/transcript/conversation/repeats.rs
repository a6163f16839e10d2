//! Revises the outcome of a write if the agent sent the same call again, which casts doubt on the first result.
//!
//! | First result | Outcome at first | Reason for doubt |
//! |---|---|---|
//! | An unexplained error: "something went wrong" | `UnexplainedError`: no effect | The call is sent again |
//! | A refusal: "template not found" | `ApparentRejection`: no effect | The same call later succeeds |
//! | A reply that says nothing: `{}` | A success | The same call later returns a real result, such as `{"id": 7}` |
//!
//! A doubted call may or may not have taken effect, so its repeat is a possible duplicate. These rules are heuristics.

use std::collections::HashMap;

use super::changes::Changes;
use super::{Write, unconfirmed};
use crate::evidence::Fingerprint;
use crate::import::task::{CallOutcome, TimedOutcome};

pub(super) fn doubt_outcomes_of_repeated_writes(writes: &mut [Write], changes: &Changes) {
    revise_repeated_failures(writes, changes);
    revise_calls_that_later_succeed(writes, changes);
}

/// `create_ticket` says "something went wrong", and the agent sends the same call again instead of correcting it. The
/// error may have come after the ticket was created.
fn revise_repeated_failures(writes: &mut [Write], changes: &Changes) {
    let mut latest_by_request: HashMap<Fingerprint, usize> = HashMap::new();
    for later in 0..writes.len() {
        // An agent may make up a new ID for its retry, such as a `client_order_id`. That is still a repeat.
        // The `stable` hash also ignores fields that change by themselves, such as a timestamp.
        let payload = writes[later].call.payload_ignoring_caller_ids().map(|payload| payload.stable);
        let request = Fingerprint::of((&writes[later].tool_name, payload));
        let Some(earlier) = latest_by_request.insert(request, later) else { continue };
        // If the agent changed something in between, such as a file, it may have fixed the cause of a real failure.
        if changes.has_change_between(&writes[earlier], &writes[later]) {
            continue;
        }
        // An unexplained error of the repeat is just as doubtful as that of the first call.
        for index in [earlier, later] {
            if writes[index].call.outcome() == Some(CallOutcome::UnexplainedError) {
                revise(&mut writes[index], CallOutcome::AmbiguousError);
            }
        }
    }
}

/// Compares each call with its next successful repeat. The loop runs backwards, so it has already seen that repeat.
fn revise_calls_that_later_succeed(writes: &mut [Write], changes: &Changes) {
    let mut next_success_by_request: HashMap<Fingerprint, usize> = HashMap::new();
    for index in (0..writes.len()).rev() {
        let write = &writes[index];
        // Here the IDs must be equal too, because a new ID could be the reason why the repeat succeeded.
        let request = Fingerprint::of((&write.tool_name, write.call.stable_payload_hash()));
        let next_success = next_success_by_request.get(&request).copied();
        if write.call.succeeded() {
            next_success_by_request.insert(request, index);
        }

        if let Some(repeat) = next_success
            && let Some(outcome) = revised_outcome(write, &writes[repeat], changes)
        {
            revise(&mut writes[index], outcome);
        }
    }
}

/// How `first` ended, given that `repeat` succeeded. `None` if it keeps its outcome.
fn revised_outcome(first: &Write, repeat: &Write, changes: &Changes) -> Option<CallOutcome> {
    match first.call.outcome()? {
        // If the template was really missing, the repeat would have been refused too. So the refusal is doubted, unless
        // the agent did something in between that could have created the template.
        CallOutcome::ApparentRejection if !changes.has_change_or_command_between(first, repeat) => {
            Some(CallOutcome::AmbiguousError)
        }
        // The first call reported no error, but a result such as `{}` does not show that a ticket was created.
        outcome if outcome.is_success() => unconfirmed::revised_outcome(first, repeat, changes),
        _ => None,
    }
}

fn revise(write: &mut Write, outcome: CallOutcome) {
    write.call.end = write.call.end.map(|end| TimedOutcome { outcome, ..end });
    // `response` describes a success, which this call no longer counts as.
    write.call.response = None;
}
