//! Advises the user about a [finding](super).
//!
//! The advice depends on how the task's tool reaches the service, for example by SQL or by HTTP.

use retryscope_core::recipe;

use super::{FindingCall, FindingKind, KeyBehavior};
use crate::evidence::access;
use crate::evidence::history::LinkReason;
use crate::import::task::{Call, Task};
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
    Some(if task.effect_source.is_some() && !task.calls.iter().any(|call| call.is_confirmed_by_guard) {
        // The log has signs of an effect, such as an `INSERT` or a 201 response, but too few for an exact count.
        "Pass --effect to name the span that shows the write.".to_owned()
    } else if task.is_tool {
        format!("{check}. If the call is safe to repeat, pass --read-tool.")
    } else {
        format!("{check}, or import its spans too.")
    })
}

/// How to prevent a duplicate. `None` for a missing effect.
pub(super) fn how_to_prevent(
    kind: FindingKind,
    task: &Task,
    key: KeyBehavior,
    calls: &[FindingCall],
) -> Option<String> {
    if kind == FindingKind::Missing {
        return None;
    }
    let is_behind_guard = task.calls.iter().any(|call| call.is_behind_guard);
    Some(match key {
        KeyBehavior::Same => "Make the service honour the idempotency key. retryscope probe tests that.".into(),
        _ if is_behind_guard => recipe_followed_by(&advice_on_guard(task, calls)),
        KeyBehavior::Changed => recipe_followed_by(recipe::STARTER_HINT),
        KeyBehavior::None | KeyBehavior::Unknown => advice_for_keyless_task(task),
    })
}

/// Names the option of the guard that would have stopped the repeat.
fn advice_on_guard(task: &Task, calls: &[FindingCall]) -> String {
    let identity = identity_option(task, calls);
    // `--strict` does not hold a call back after a success that the client has received.
    let last_sent = task.calls.iter().rposition(|call| call.succeeded() || call.is_ambiguous()).unwrap_or_default();
    let follows_success = task.calls[..last_sent].iter().any(Call::succeeded);
    let strict = if follows_success { "" } else { " With --strict instead, a person checks after every such failure." };
    format!(
        "The guard let this repeat through. If you cannot change the agent, start the guard with {identity}, if those \
         arguments identify one operation.{strict}"
    )
}

/// Such as `--identity send_email=subject,to`, with the arguments that no attempt changed.
fn identity_option(task: &Task, calls: &[FindingCall]) -> String {
    const NAMES_MAX: usize = 6;
    let is_plain = |name: &str| {
        (1..=64).contains(&name.len())
            && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "_-".contains(letter))
    };

    // The guard knows a tool by the server's own name for it, which only a prefix such as `mcp__mail__` sets apart.
    let tool = access::base_name(&task.operation);
    let tool = if access::has_server_prefix(&task.operation) && is_plain(tool) { tool } else { "TOOL" };

    let arguments = calls[0].arguments.as_object().into_iter().flatten();
    let unchanged = arguments.filter(|(name, value)| calls.iter().all(|call| call.arguments.get(name) == Some(value)));
    let names: Vec<&str> = unchanged.map(|(name, _)| name.as_str()).collect();
    let can_list = (1..=NAMES_MAX).contains(&names.len()) && names.iter().all(|name| is_plain(name));
    format!("--identity {tool}={}", if can_list { names.join(",") } else { "ARG,...".to_owned() })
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
