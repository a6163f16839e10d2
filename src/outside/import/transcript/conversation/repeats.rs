//! Revises the outcome of a write if the agent sent the same call again, which casts doubt on the first result.
//!
//! | First result | Alone, it counts as | It is doubted if the call |
//! |---|---|---|
//! | "Error: something went wrong" | `Failed`, with no effect | is repeated, with no change in between |
//! | "Error: template not found" | `Declined`, with no effect | later succeeds, with no change or command in between |
//! | `{}` from `create_ticket` | a success | later succeeds, and [`unconfirmed`] finds that `{}` confirms no effect |
//!
//! An error is `Declined` if it is worded like a refusal, and `Failed` if its cause is unknown. A *change* is something
//! that the agent did, such as editing a file. A *command* is a shell line or a piece of code that the agent ran.
//!
//! A doubted call may or may not have taken effect, so its repeat is a possible duplicate. These rules are heuristics.

use std::collections::HashMap;

use super::changes::Changes;
use super::{Write, unconfirmed};
use crate::evidence::Fingerprint;
use crate::import::task::{End, Outcome};

pub(super) fn revise_outcomes(writes: &mut [Write], changes: &Changes) {
    revise_repeated_failures(writes, changes);
    revise_calls_that_later_succeed(writes, changes);
}

/// The first row of the table. The rule applies to both the call and its repeat, if both have `Failed`.
fn revise_repeated_failures(writes: &mut [Write], changes: &Changes) {
    let mut latest_by_request: HashMap<Fingerprint, usize> = HashMap::new();
    for later in 0..writes.len() {
        // An agent may make up a new ID for its retry, such as a `client_order_id`. That is still a repeat.
        // The `stable` hash also ignores fields that change by themselves, such as a timestamp.
        let payload = writes[later].call.payload_ignoring_caller_ids().map(|payload| payload.stable);
        let request = Fingerprint::of((&writes[later].tool_name, payload));
        let Some(earlier) = latest_by_request.insert(request, later) else { continue };
        if changes.has_change_between(&writes[earlier], &writes[later]) {
            continue;
        }
        for index in [earlier, later] {
            if writes[index].call.outcome() == Some(Outcome::Failed) {
                revise(&mut writes[index], Outcome::AmbiguousError);
            }
        }
    }
}

/// The other two rows. The loop runs backwards, so that it knows each call's next success.
fn revise_calls_that_later_succeed(writes: &mut [Write], changes: &Changes) {
    let mut next_success_by_request: HashMap<Fingerprint, usize> = HashMap::new();
    for index in (0..writes.len()).rev() {
        let write = &writes[index];
        // These rules compare two results, and a new ID could be why they differ. So here the IDs must be equal too.
        let request = Fingerprint::of((&write.tool_name, write.call.stable_payload()));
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
fn revised_outcome(first: &Write, repeat: &Write, changes: &Changes) -> Option<Outcome> {
    match first.call.outcome()? {
        // If nothing changed, a tool that had really refused these arguments would have refused them again. Between
        // two shell calls, any command may have removed the reason, as `gh auth login` does.
        Outcome::Declined if !changes.has_change_or_command_between(first, repeat) => Some(Outcome::AmbiguousError),
        outcome if outcome.is_success() => unconfirmed::revised_outcome(first, repeat, changes),
        _ => None,
    }
}

fn revise(write: &mut Write, outcome: Outcome) {
    write.call.end = write.call.end.map(|end| End { outcome, ..end });
    // `response` describes a success, which this call no longer counts as.
    write.call.response = None;
}
