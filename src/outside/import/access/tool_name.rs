//! Reads what a tool's full name says about the tool.
//!
//! For example, `mcp__shop__cancel_order` belongs to the server `mcp__shop`. Its *base name* is `cancel_order`, which
//! suggests that the tool writes, and may undo an earlier call.

use super::Access;
use super::phrase::starts_with_write;
use crate::evidence::words;

/// The part of a tool's name after an MCP prefix such as `mcp__shop__`.
pub(in crate::import) fn base_name(tool: &str) -> &str {
    tool.rsplit("__").next().unwrap_or(tool)
}

/// What the names of one server's tools have in common: `mcp__shop` in `mcp__shop__pay`, or `browser` in
/// `browser_click`.
pub(in crate::import) fn server_name(tool: &str) -> &str {
    tool.rsplit_once("__").or_else(|| tool.split_once(['_', '-', '.'])).map_or(tool, |(server, _)| server)
}

/// [`Access::name_suggests_write`] for a tool's full name, whose MCP prefix is ignored.
pub(in crate::import) fn tool_name_writes(tool: &str) -> bool {
    Access::name_suggests_write(base_name(tool))
}

/// Whether a tool is named like `deployment_status`, whose result changes from call to call.
pub(in crate::import) fn reports_status(tool: &str) -> bool {
    let words = words::split(base_name(tool));
    words.last().is_some_and(|last| words::list_contains("status state progress", last)) && !starts_with_write(&words)
}

/// Whether a tool may undo an earlier call, so that repeating that call is a new task.
pub(in crate::import) fn may_undo(tool: &str) -> bool {
    words::list_contains_any("cancel delete remove void revoke undo refund rollback", &words::split(base_name(tool)))
}
