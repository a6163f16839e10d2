//! Advises the user about a [finding](super).
//!
//! The advice depends on how the task's tool reaches the service, for example by SQL or by HTTP.

use retryscope_core::internal::recipe;

use super::{FindingKind, KeyBehavior};
use crate::evidence::history::LinkReason;
use crate::import::task::Task;
use crate::import::tool_kind::ToolKind;

/// How the user can find out whether a possible duplicate is real. `None` for any other finding.
///
/// `weakest_link` is the least certain of the reasons why the calls were taken for one task.
pub(super) fn how_to_settle(kind: FindingKind, task: &Task, weakest_link: Option<LinkReason>) -> Option<String> {
    if kind != FindingKind::PossibleDuplicate {
        return None;
    }
    let place = if task.tool_kind == ToolKind::Sql { "database" } else { "service" };
    let check = format!("Check the {place} for a second effect");

    // The first doubt is whether the calls are one task.
    match weakest_link {
        Some(LinkReason::NewMadeUpId) => return Some(format!("{check}, unless the two IDs name different tasks.")),
        Some(LinkReason::Reworded) => {
            return Some(format!("{check}, unless the changed arguments make these two tasks."));
        }
        // The later call is possibly a retry, but nothing in the log shows that.
        Some(LinkReason::PossibleRetry) => {
            return Some("Pass --task-field with an attribute or argument that identifies the task.".to_owned());
        }
        _ => {}
    }

    // The calls are one task, so only the number of effects is in doubt.
    Some(if task.effect_source.is_some() {
        // The log has signs of an effect, such as an `INSERT` or a 201 response, but too few for an exact count.
        "Pass --effect to name the span that shows the write.".to_owned()
    } else if task.is_tool {
        format!("{check}. If the call is safe to repeat, pass --read-tool.")
    } else {
        format!("{check}, or import its spans too.")
    })
}

/// How to prevent a duplicate. `None` for a missing effect.
pub(super) fn how_to_prevent(kind: FindingKind, task: &Task, key: KeyBehavior) -> Option<String> {
    if kind == FindingKind::Missing {
        return None;
    }
    Some(match key {
        KeyBehavior::Same => "Make the service honour the idempotency key. retryscope probe tests that.".into(),
        KeyBehavior::Changed => recipe_followed_by(recipe::STARTER_HINT),
        KeyBehavior::None | KeyBehavior::Unknown => advice_for_keyless_task(task),
    })
}

fn advice_for_keyless_task(task: &Task) -> String {
    match task.tool_kind {
        ToolKind::Sql => {
            "Make the statement safe to repeat, for example with a unique constraint and an insert that skips \
             conflicts."
                .into()
        }
        ToolKind::Http => recipe_followed_by(
            "If the API takes no Idempotency-Key header, do not retry this request when its outcome is unknown.",
        ),
        ToolKind::Command => {
            "If this command's outcome is unknown, have the agent ask a person instead of running it again.".into()
        }
        ToolKind::Mcp => recipe_followed_by(
            "If you cannot change the agent, put the MCP server behind retryscope guard, which holds back \
             such a repeat.",
        ),
        // An agent called a tool, such as `pay`, but the log does not show how the tool reaches its service.
        ToolKind::Other if task.is_tool => recipe_followed_by(&format!(
            "{} If an MCP server has this tool, you can also use retryscope guard.",
            recipe::STARTER_HINT
        )),
        // The calls did not come from an agent's tool.
        ToolKind::Other => recipe_followed_by(recipe::STARTER_HINT),
    }
}

/// The summary of how to pin a key, and then `advice`.
fn recipe_followed_by(advice: &str) -> String {
    format!("{} {advice}", recipe::PINNING_SUMMARY)
}
