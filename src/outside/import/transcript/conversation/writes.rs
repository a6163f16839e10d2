//! Stores the writes of a tool call, and completes them when the call's result arrives.
//!
//! Most calls make one write. A command such as `curl -d a=1 URL; curl -d b=2 URL` makes several, which share one
//! result. Many logs have no timestamps, so the position in the conversation, the *step*, serves as a write's time.

use std::ops::Range;
use std::sync::Arc;

use super::{Conversation, Write};
use crate::import::access::Access;
use crate::import::failure::Receipt;
use crate::import::format::Format;
use crate::import::limit::Limit;
use crate::import::memory::{self, CALL_WEIGHT};
use crate::import::task::{Call, End, excerpt};
use crate::import::tool::{ToolUse, response_with_object_id};
use crate::import::transcript::{Stamp, ToolResult};

impl Conversation {
    /// Stores the writes of the latest tool call, one for each of its `uses`. Returns their range in `self.writes`.
    pub(super) fn add_writes(&mut self, uses: Vec<ToolUse>, stamp: Stamp, format: Format) -> Range<usize> {
        // The agent's last message is shown as its report, but a message from before these writes cannot report them.
        self.last_messages.remove(&self.turn);
        // The call already counts towards the import's memory limit. Each write after the first takes as much again.
        self.memory.weight += CALL_WEIGHT * (uses.len() - 1);

        let first = self.writes.len();
        for tool_use in uses {
            self.add_write(tool_use, stamp, format);
        }
        first..self.writes.len()
    }

    fn add_write(&mut self, tool_use: ToolUse, stamp: Stamp, format: Format) {
        self.memory.text_bytes +=
            memory::bytes_for_long_names([&tool_use.operation, tool_use.payload.key.text().unwrap_or_default()]);
        self.memory.text_bytes += tool_use.payload.arguments.as_ref().map_or(0, |arguments| arguments.stored_bytes());
        let tool_call_index = self.call_identities.len() - 1;

        let tool_name: Arc<str> = tool_use.operation.into();
        self.latest_call_by_tool.insert(Arc::clone(&tool_name), tool_call_index);
        // In "charge, refund, charge", the refund is an *undo*, so the second charge is intended. "Refund, refund" is
        // still a duplicate, so undos by this write's own tool are not counted.
        let earlier_undo_count = self.undos.count_except(&tool_name);
        self.writes.push(Write {
            call: Call {
                sent_at: self.step,
                is_logged_by_client: true,
                key: tool_use.payload.key,
                arguments: tool_use.payload.arguments,
                line: stamp.line,
                ..Call::default()
            },
            tool_call_index,
            operation: tool_name,
            // A call that looks harmless gets here only if `--match` names it as a write. So raise `Read` and
            // `Idempotent` to `MayWrite`.
            access: tool_use.access.max(Access::MayWrite),
            tool_kind: tool_use.kind,
            place_in_command: tool_use.place_in_command,
            // A placeholder until the write succeeds.
            receipt: Receipt::Content,
            parent_script: None,
            is_from_script_with_logged_calls: false,
            task_name: tool_use.payload.task_name,
            format,
            turn: self.turn,
            earlier_undo_count,
            start_timestamp: stamp.time,
            end_timestamp: None,
        });
    }

    pub(super) fn end_writes(&mut self, writes: Range<usize>, result: &ToolResult, stamp: Stamp) {
        if result.is_too_deep {
            self.limits.push((Limit::ResultDepth, stamp.line));
        }

        let is_only_write = writes.len() == 1;
        for write in &mut self.writes[writes] {
            let outcome = write.outcome(result);
            write.call.end = Some(End { at: self.step, outcome });
            write.call.result_excerpt = excerpt(&result.text);
            self.memory.text_bytes += write.call.result_excerpt.as_deref().map_or(0, str::len);
            write.set_timestamps(stamp.time, result.duration);
            if !outcome.is_success() {
                continue;
            }

            // The receipt says how clearly the result confirms the work: `{"id": 7}` does, and `{}` does not.
            let text = if write.is_command() { result.as_command_output().printed() } else { &result.text };
            let response = response_with_object_id(&result.text);
            let has_object_id = response.is_some();
            write.receipt = Receipt::of(text, has_object_id);
            // If a command has several writes, an id in its output could come from any of them.
            write.call.response = if is_only_write { response } else { None };

            // The script `exec "tools.pay(...)"` can succeed although `pay` failed. So if the log also has `pay` as a
            // call of its own, only that call's result says whether anything changed.
            if !write.is_from_script_with_logged_calls {
                // In "deploy fails, upload, deploy succeeds", the upload can explain the different results.
                self.changes.successes.push(self.step);
                self.undos.count_if_undo(&write.operation);
            }
        }
    }
}

impl Write {
    fn set_timestamps(&mut self, ended_at: Option<u64>, duration: Option<u64>) {
        self.end_timestamp = ended_at;
        // If a call has the timestamp of its result, both were logged at its end. The duration gives the real start.
        if let Some(duration) = duration
            && self.start_timestamp == ended_at
        {
            self.start_timestamp = ended_at.and_then(|end| end.checked_sub(duration));
        }
    }
}
