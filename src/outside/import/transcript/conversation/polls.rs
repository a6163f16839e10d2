//! Follows a command that writes, and is still running when its tool call returns.
//!
//! The call's result then names a *handle*, such as `bash_1`, and gives the command's writes a provisional outcome. A
//! *poll* is a later call that asks about that handle, such as `BashOutput {"bash_id": "bash_1"}`. Its result may
//! replace the provisional outcome.

use std::collections::HashMap;
use std::sync::Arc;

use retryscope_core::model::json::unquoted_text;
use serde_json::{Map, Value};

use super::{Conversation, ToolCallIndex, WriteRange};
use crate::import::transcript::{EntryOrigin, ToolResult};

/// The arguments with which an agent polls a running command.
const HANDLE_FIELDS: [&str; 5] = ["session_id", "cell_id", "bash_id", "shell_id", "task_id"];

#[derive(Debug, Default)]
pub(super) struct BackgroundCommands {
    writes_by_handle: HashMap<String, WriteRange>,
    /// For each tool, its latest call that made a write. Each program in a shell counts as a tool, named like
    /// `Bash: curl`.
    pub latest_call_by_tool_name: HashMap<Arc<str>, ToolCallIndex>,
}

impl Conversation {
    pub(super) fn remember_if_still_running(&mut self, writes: WriteRange, result: &ToolResult) {
        if let Some(handle) = result.as_command_output().running_handle() {
            self.background.writes_by_handle.insert(handle.to_owned(), writes);
        }
    }

    /// The writes of the running command that a tool's input names.
    pub(super) fn polled_writes(&self, input: &Map<String, Value>) -> Option<WriteRange> {
        // An input with a command starts something new, even if it has the handle of a running command.
        if self.background.writes_by_handle.is_empty() || input.contains_key("command") || input.contains_key("cmd") {
            return None;
        }
        HANDLE_FIELDS
            .iter()
            .find_map(|name| self.background.writes_by_handle.get(&unquoted_text(input.get(*name)?)))
            .cloned()
    }

    /// Applies a poll's result to the command's writes.
    pub(super) fn end_poll(&mut self, writes: WriteRange, result: &ToolResult, origin: EntryOrigin) {
        let has_exited = result.exit_code.is_some();
        // If the agent has already repeated the command, it did so without knowing this result. The provisional outcome
        // then stays, because that is what the agent acted on.
        if has_exited && !self.was_called_again(writes.start) {
            self.end_writes(writes, result, origin);
        }
    }

    /// Whether a later call ran the same program through the same tool, such as `curl` through `Bash`.
    fn was_called_again(&self, first_write: usize) -> bool {
        let write = &self.writes[first_write];
        self.background.latest_call_by_tool_name[&write.tool_name] > write.tool_call_index
    }
}
