//! What to do about a finding. The advice depends on how its tool reaches the service.

use retryscope_core::internal::recipe;

use super::{FindingKind, KeyBehavior};
use crate::evidence::history::Link;
use crate::import::task::Task;
use crate::import::tool_kind::ToolKind;

/// What would settle a possible duplicate.
pub(super) fn next_step(kind: FindingKind, task: &Task, link: Option<Link>) -> Option<String> {
    if kind != FindingKind::PossibleDuplicate {
        return None;
    }
    let place = if task.tool_kind == ToolKind::Sql { "database" } else { "service" };
    let check = format!("Check the {place} for a second effect");
    Some(match link {
        Some(Link::NewId) => format!("{check}, unless the two IDs name different tasks."),
        Some(Link::Reworded) => format!("{check}, unless the changed arguments make these two tasks."),
        Some(Link::Possible) => "Pass --task-field with an attribute or argument that identifies the task.".to_owned(),
        _ if task.effect_source.is_some() => "Pass --effect to name the span that shows the write.".to_owned(),
        _ if task.is_tool => format!("{check}. If the call is safe to repeat, pass --read-tool."),
        _ => format!("{check}, or import its spans too."),
    })
}

pub(super) fn fix(kind: FindingKind, task: &Task, key: KeyBehavior) -> Option<String> {
    let recipe = |more: &str| format!("{} {more}", recipe::SUMMARY);
    Some(match (kind, key, task.tool_kind) {
        (FindingKind::Missing, ..) => return None,
        (_, KeyBehavior::Same, _) => "Make the service honour the idempotency key. retryscope probe tests that.".into(),
        (_, KeyBehavior::Changed, _) => recipe(recipe::NEXT_STEP),
        (.., ToolKind::Sql) => {
            "Make the statement safe to repeat, for example with a unique constraint and an insert that skips conflicts."
                .into()
        }
        (.., ToolKind::Http) => {
            recipe("If the API takes no Idempotency-Key header, do not retry this request when its outcome is unknown.")
        }
        (.., ToolKind::Command) => {
            "If this command's outcome is unknown, have the agent ask a person instead of running it again.".into()
        }
        (.., ToolKind::Mcp) => {
            recipe("If you cannot change the agent, put the MCP server behind retryscope guard, which holds back such a repeat.")
        }
        (.., ToolKind::Other) if task.is_tool => {
            recipe(&format!("{} If an MCP server has this tool, you can also use retryscope guard.", recipe::NEXT_STEP))
        }
        (.., ToolKind::Other) => recipe(recipe::NEXT_STEP),
    })
}
