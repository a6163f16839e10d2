//! Remembers what an agent changed between a write and its repeat.
//!
//! In "deploy fails, edit a file, deploy succeeds", the edit explains why the same call ended differently. Without such
//! a change, the first call may have taken effect despite its error. A call that may be only a lookup, such as
//! `task_list`, is no change.
//!
//! All times are [steps](super), including a call's `sent_at` and `ended_at`.
//!
//! A *command* is a shell line or a piece of code that a tool runs. It is *unrecognised* if the import found no write
//! in it. An unrecognised command, such as `gh auth login`, may still have changed something.

use std::collections::HashMap;

use super::Write;
use crate::evidence::Fingerprint;
use crate::evidence::access;

/// Each list holds steps in ascending order.
#[derive(Debug, Default)]
pub(super) struct Changes {
    /// When a write or an edit succeeded.
    pub success_steps: Vec<u64>,
    /// When an unrecognised command started.
    pub command_start_steps: Vec<u64>,
    /// When an unrecognised command succeeded, for each MCP server. The server of `browser_evaluate` is `browser`.
    pub command_success_steps_by_server: HashMap<Fingerprint, Vec<u64>>,
}

impl Changes {
    /// Whether the log shows a successful change between the two calls.
    pub(super) fn has_change_between(&self, write: &Write, repeat: &Write) -> bool {
        // Code that `browser_evaluate` runs can change the page on which `browser_click` works. So if the write is
        // not itself a command, a command on the same server counts as a change too.
        let server = Fingerprint::of(access::server_name(&write.tool_name));
        let follows_command_on_server = !write.is_shell_or_code()
            && self
                .command_success_steps_by_server
                .get(&server)
                .is_some_and(|steps| has_step_between(steps, write, repeat));
        follows_command_on_server || has_step_between(&self.success_steps, write, repeat)
    }

    /// Whether anything could explain why the two calls got different results.
    ///
    /// `gh auth login` can make a second `gh issue create` succeed. So if the write is itself a command, any
    /// unrecognised command counts too, however it ended.
    pub(super) fn has_change_or_command_between(&self, write: &Write, repeat: &Write) -> bool {
        let follows_command = write.is_shell_or_code() && has_step_between(&self.command_start_steps, write, repeat);
        follows_command || self.has_change_between(write, repeat)
    }
}

/// Whether any of the sorted `steps` is after the end of `write` and before the start of `repeat`.
fn has_step_between(steps: &[u64], write: &Write, repeat: &Write) -> bool {
    let ended_at = write.call.ended_at().unwrap_or(write.call.sent_at);
    let first_after_write = steps.partition_point(|step| *step <= ended_at);
    steps.get(first_after_write).is_some_and(|step| *step < repeat.call.sent_at)
}
