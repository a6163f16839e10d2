//! A write in a transcript reported no error, but the agent repeated it. This file decides whether the first result
//! still counts as a success.
//!
//! For example, `create_ticket` returns `{}`, so the agent calls it again and gets `{"id": 7}`. The agent evidently did
//! not take `{}` for a success, so the first call becomes `Unconfirmed`, and the second is its retry.
//!
//! All the rules are heuristics.

use serde_json::Value;

use super::Write;
use super::changes::Changes;
use crate::import::access::{self, Access};
use crate::import::failure::ResultConfirmation;
use crate::import::task::CallOutcome;

/// The outcome that replaces the success of `first`. `None` if it remains a success.
pub(super) fn revised_outcome(first: &Write, repeat: &Write, changes: &Changes) -> Option<CallOutcome> {
    // A result can have an id without being a confirmation, like `{"id": 7, "status": "pending"}`.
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

/// A turn ends when the user speaks. A repeat in a later turn may be something that the user asked for.
const fn is_same_turn(first: &Write, repeat: &Write) -> bool {
    first.turn == repeat.turn
}

/// Whether the ids in the two results show that the first call took effect.
fn object_ids_show_effects(first: &Write, repeat: &Write) -> bool {
    let (Some(response), Some(repeat_response)) = (&first.call.response, &repeat.call.response) else { return false };
    match response.same_object(repeat_response) {
        // Both name ticket 7, so the first call already had the result. An equal `authorId` does not show that, if a
        // secondary id such as `commentId` differs.
        Some(true) => !response.differs_only_in_secondary_id(repeat_response),
        // They name tickets 7 and 8. If the tool creates things, each call made one.
        Some(false) => first.access == Access::Create,
        // A result has no id.
        None => false,
    }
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

    // Neither result is a confirmation. That leaves a weaker sign: the same call got different results in one turn. For
    // example, `send_email` first returns `{}`, and then a short message. Two `Unclear` results differ if their
    // wording differs.
    if !is_same_turn(first, repeat) || first.confirmation == repeat.confirmation {
        return false;
    }

    // That sign counts only if the two calls should have answered alike.
    if first.is_shell_or_code() {
        // `curl -d a=1 URL` and `curl -d a=1 URL | tail -1` make the same write with different output, so the lines
        // must be equal. Known limit: an empty output is suspicious even if the lines differ, as by `> /dev/null`.
        let printed_nothing = first.confirmation == Some(ResultConfirmation::Empty);
        printed_nothing || command_line(first) == command_line(repeat)
    } else {
        // `send_email` should answer alike each time, whereas `browser_click` describes whichever page it leads to.
        access::tool_name_writes(&first.tool_name)
    }
}

fn command_line(write: &Write) -> Option<Value> {
    let mut input = write.call.arguments.as_ref()?.to_shown_map();
    input.remove("command").or_else(|| input.remove("cmd"))
}
