//! A write in a transcript reported no error, but the agent repeated it. This file decides whether the first result
//! still counts as a success.
//!
//! For example, `create_ticket` returns `{}`, so the agent calls it again and gets `{"id": 7}`. The agent evidently did
//! not take `{}` for a success, so the first call becomes `Unconfirmed`, and the second is its retry.
//!
//! All the rules are heuristics. Several apply only within one *turn*, which ends when the user speaks, because the
//! user may have asked for a later repeat.

use serde_json::Value;

use super::Write;
use super::changes::Changes;
use crate::import::access::{self, Access};
use crate::import::failure::ResultConfirmation;
use crate::import::task::CallOutcome;

/// The outcome that replaces the success of `first`. `None` if it remains a success.
///
/// Neither call reported an error. `changes` records what else the agent did, such as editing a file.
pub(super) fn revised_outcome(first: &Write, repeat: &Write, changes: &Changes) -> Option<CallOutcome> {
    // Check the ids first, because they can prove an effect even if the result says "pending".
    if object_ids_show_effects(first, repeat) {
        return None;
    }
    // An agent repeats a tool such as `deployment_status` to watch its result change, and not as a retry.
    if access::reports_status(&first.tool_name) {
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
fn object_ids_show_effects(first: &Write, repeat: &Write) -> bool {
    let (Some(response), Some(repeat_response)) = (&first.call.response, &repeat.call.response) else { return false };
    let repeat_response = &repeat_response.evidence_after(response);
    let response = &response.evidence;
    // Each result may have a *main id*, which is the import's guess at the id of the object that the call made.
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
    let results_differ = first.confirmation != repeat.confirmation;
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
