//! A write in a transcript reported no error, but the agent repeated it. This file decides whether the first result
//! still counts as a success.
//!
//! For example, `create_ticket` returns `{}`, so the agent calls it again and gets `{"id": 7}`. The agent evidently did
//! not take `{}` for a success, so the first call becomes `Unconfirmed`, and the second is its retry.
//!
//! The rules are heuristics. They look at each result's [`ResultConfirmation`]:
//!
//! | First result | Example | Becomes |
//! |---|---|---|
//! | `Confirmed` | `Done`, or `{"id": 7}` | (It stays a success.) |
//! | `UnrelatedContent` | A long text, such as a web page | (It stays a success.) |
//! | `Running` | `{"status": "pending"}` | `TimedOut`, if it is repeated before the user speaks again |
//! | `Unclear` | A short message that confirms nothing | `Unconfirmed`, if the repeat shows that a success looks different |
//! | `Empty` | `{}` | `Unconfirmed`, in the same case, or if a tool that creates things is repeated before the user speaks again |

use serde_json::Value;

use super::Write;
use super::changes::Changes;
use crate::import::access::{self, Access};
use crate::import::failure::ResultConfirmation;
use crate::import::task::CallOutcome;

/// The outcome that replaces the success of `first`. `None` if it remains a success.
pub(super) fn revised_outcome(first: &Write, repeat: &Write, changes: &Changes) -> Option<CallOutcome> {
    if object_ids_show_effects(first, repeat) {
        return None;
    }
    // An agent repeats a tool such as `deployment_status` to watch its result change, and not as a retry.
    if access::reports_status(&first.tool_name) {
        return None;
    }

    // A shell command may succeed silently, but a tool such as `create_ticket` is expected to say what it created.
    let should_name_object = first.access == Access::Create && !first.is_shell_or_code();
    match first.confirmation.as_ref()? {
        // The agent stopped waiting for the work, as after a timeout.
        ResultConfirmation::Running if is_same_turn(first, repeat) => Some(CallOutcome::TimedOut),
        ResultConfirmation::Empty if should_name_object && is_same_turn(first, repeat) => {
            Some(CallOutcome::Unconfirmed)
        }
        ResultConfirmation::Empty | ResultConfirmation::Unclear(_)
            if success_looks_different(first, repeat, changes) =>
        {
            Some(CallOutcome::Unconfirmed)
        }
        _ => None,
    }
}

/// A turn ends when the user speaks. A repeat in a later turn may be something that the user asked for.
const fn is_same_turn(first: &Write, repeat: &Write) -> bool {
    first.turn == repeat.turn
}

/// Whether the ids in the two results show that the first call took effect. If both name ticket 7, the first call
/// already had the result. If they name tickets 7 and 8, and the tool creates things, each call made one.
fn object_ids_show_effects(first: &Write, repeat: &Write) -> bool {
    let (Some(response), Some(repeat_response)) = (&first.call.response, &repeat.call.response) else { return false };
    // `same_object` is `None` if either result lacks an id.
    let created_two = first.access == Access::Create && response.same_object(repeat_response) == Some(false);
    created_two || response.is_surely_same_object(repeat_response)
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
    is_same_turn(first, repeat) && first.confirmation != repeat.confirmation && expects_equal_results(first, repeat)
}

/// Whether two successes of this call would be expected to have the same result.
fn expects_equal_results(first: &Write, repeat: &Write) -> bool {
    if first.is_shell_or_code() {
        // `curl -d a=1 URL` and `curl -d a=1 URL | tail -1` make the same write, but print different text. So a message
        // is compared only if the command lines are equal. As a heuristic, an empty output is suspect even if the lines
        // differ.
        first.confirmation == Some(ResultConfirmation::Empty) || command_line(first) == command_line(repeat)
    } else {
        // `send_email` should answer alike each time, whereas `browser_click` describes whichever page it leads to.
        access::tool_name_writes(&first.tool_name)
    }
}

fn command_line(write: &Write) -> Option<Value> {
    let mut input = write.call.arguments.as_ref()?.to_shown_map();
    input.remove("command").or_else(|| input.remove("cmd"))
}
