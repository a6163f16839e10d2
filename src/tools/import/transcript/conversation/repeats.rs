//! Revises the outcome of a write if the agent sent the same call again, which casts doubt on the first result.
//!
//! | First result | Outcome at first | Reason for doubt |
//! |---|---|---|
//! | An ordinary error: "the room is booked" | `UnexplainedError`: no effect | The call is sent again |
//! | A refusal: "template not found" | `ApparentRejection`: no effect | The same call later succeeds |
//! | A reply that says nothing: `{}` | A success | The same call later returns a real result, such as `{"id": 7}` |
//!
//! A doubted call may or may not have taken effect, so its repeat is a possible duplicate. These rules are heuristics.

use std::collections::HashMap;

use serde_json::Value;

use super::Write;
use super::changes::Changes;
use crate::evidence::Fingerprint;
use crate::evidence::access::{self, Access};
use crate::import::failure::ResultConfirmation;
use crate::import::task::CallOutcome;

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
                writes[index].revise(CallOutcome::AmbiguousError);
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
        if write.call.succeeded_even_if_unseen() {
            next_success_by_request.insert(request, index);
        }

        if let Some(repeat) = next_success
            && let Some(outcome) = revised_outcome(write, &writes[repeat], changes)
        {
            writes[index].revise(outcome);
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
        // An agent probably polls a tool such as `deployment_status`. That is a guess, so `unrecognised` still raises a
        // doubt in place of the finding.
        outcome if outcome.is_success() && access::reports_status(&first.tool_name) => None,
        // The first call reported no error, but a result such as `{}` does not show that a ticket was created.
        outcome if outcome.is_success() => revised_success(first, repeat, changes),
        _ => None,
    }
}

/// The outcome that replaces the success of `first`. `None` if it remains a success.
///
/// Neither call reported an error. `changes` records what else the agent did, such as editing a file.
///
/// For example, `create_ticket` returns `{}`, so the agent calls it again and gets `{"id": 7}`. The agent evidently did
/// not take `{}` for a success, so the first call becomes `Unconfirmed`, and the second is its retry.
///
/// All the rules are heuristics. Several apply only within one [turn](super), because the
/// user may have asked for a later repeat.
pub(super) fn revised_success(first: &Write, repeat: &Write, changes: &Changes) -> Option<CallOutcome> {
    // Check the ids first, because they can prove an effect even if the result says "pending".
    if object_ids_show_effects(first, repeat) {
        return None;
    }

    match first.confirmation.as_ref()? {
        // The result is like `Done` or `{"id": 7}`, or is a long text such as a web page.
        ResultConfirmation::Confirmed | ResultConfirmation::UnrelatedContent => None,
        // After `{"status": "pending"}`, the agent stopped waiting for the work, as after a timeout.
        ResultConfirmation::Running => is_same_turn(first, repeat).then_some(CallOutcome::TimedOut),
        // `create_ticket` returned `{}` instead of a ticket.
        ResultConfirmation::Empty if should_name_created_object(first) && is_same_turn(first, repeat) => {
            Some(CallOutcome::Unconfirmed)
        }
        // Any other `{}`, or a short message that confirms nothing, could be how this tool reports a success.
        ResultConfirmation::Empty | ResultConfirmation::Unclear(_) => {
            success_looks_different(first, repeat, changes).then_some(CallOutcome::Unconfirmed)
        }
    }
}

/// A shell command may succeed silently, but a tool such as `create_ticket` is expected to say what it created.
fn should_name_created_object(write: &Write) -> bool {
    write.access == Access::Create && !write.is_shell_or_code()
}

const fn is_same_turn(first: &Write, repeat: &Write) -> bool {
    first.turn == repeat.turn
}

/// Whether the ids in the two results show that the first call took effect.
/// [`LoggedResponse`](crate::import::task::LoggedResponse) chooses the main id of each.
fn object_ids_show_effects(first: &Write, repeat: &Write) -> bool {
    let (Some(response), Some(repeat_response)) = (&first.call.response, &repeat.call.response) else { return false };
    let repeat_response = &repeat_response.evidence_after(response);
    let response = &response.evidence;
    let Some(has_same_main_id) = response.same_object(repeat_response) else { return false };
    if !has_same_main_id {
        // The results name tickets 7 and 8. If the tool creates things, each call made one.
        return first.access == Access::Create;
    }

    // If both results name ticket 7, the first call had already made that ticket. But if another id differs, the guess
    // is in doubt. The shared id could be just the author's, and the differing one just a request's, so neither proves
    // an effect.
    let is_main_id_in_doubt = response.differs_only_in_further_id(repeat_response);
    !is_main_id_in_doubt
}

/// Whether the repeat shows that a real success looks different from the empty or unclear result of `first`.
fn success_looks_different(first: &Write, repeat: &Write, changes: &Changes) -> bool {
    // After a change such as an edit, a different result proves nothing.
    if changes.has_change_or_command_between(first, repeat) {
        return false;
    }
    if repeat.confirmation == Some(ResultConfirmation::Confirmed) {
        return true;
    }

    // Neither result is a confirmation, but it is still suspicious if they differ. For example, `send_email` first
    // returns `{}`, and then a short message. `Unclear` holds a hash of its message, so two messages can differ too.
    // If only the guard saw the repeat succeed, there is no result to compare.
    let results_differ = repeat.confirmation.is_some() && first.confirmation != repeat.confirmation;
    is_same_turn(first, repeat) && results_differ && is_difference_suspicious(first, repeat)
}

/// The two calls got different results. Returns true if two successes should have given the same result.
fn is_difference_suspicious(first: &Write, repeat: &Write) -> bool {
    if !first.is_shell_or_code() {
        // A tool that is named like a write, such as `send_email`, should answer alike each time. Other tools need not:
        // `browser_click` describes whichever page it leads to.
        return access::tool_name_writes(&first.tool_name);
    }

    let first_printed_nothing = first.confirmation == Some(ResultConfirmation::Empty);
    if first_printed_nothing {
        // The results differ, so the repeat printed something. A successful first command should have done so too.
        // Known limit: that is wrong if only the first command discarded its output, as with `> /dev/null`.
        return true;
    }

    // A changed command line can explain the difference: adding `| tail -1` changes the output, but not the write.
    command_line(first) == command_line(repeat)
}

fn command_line(write: &Write) -> Option<Value> {
    let mut input = write.call.arguments.as_ref()?.to_shown_map();
    input.remove("command").or_else(|| input.remove("cmd"))
}
