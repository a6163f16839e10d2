//! Stores the writes of a tool call, and completes them when the call's result arrives.
//!
//! Most calls make one write. A command such as `curl -d a=1 URL; curl -d b=2 URL` makes several, which share one
//! result. Many logs have no timestamps, so the position in the conversation, the *step*, serves as a write's time.

use std::sync::Arc;

use super::{Conversation, Write, WriteIndices};
use crate::import::access::Access;
use crate::import::failure::Receipt;
use crate::import::format::Format;
use crate::import::limit::Limit;
use crate::import::memory::{self, CALL_WEIGHT};
use crate::import::task::{Call, End, excerpt};
use crate::import::tool::{ToolUse, response_with_object_id};
use crate::import::transcript::{Stamp, ToolResult};

impl Conversation {
    /// Stores the writes that were found in the latest tool call. Returns their range in `self.writes`.
    pub(super) fn add_writes(&mut self, parsed_writes: Vec<ToolUse>, stamp: Stamp, format: Format) -> WriteIndices {
        // The agent's last message is shown as its report, but a message from before these writes cannot report them.
        self.last_messages.remove(&self.turn);
        // The call already counts towards the import's memory limit. Each write after the first takes as much again.
        self.memory.weight += CALL_WEIGHT * (parsed_writes.len() - 1);

        let first = self.writes.len();
        for parsed in parsed_writes {
            self.add_write(parsed, stamp, format);
        }
        first..self.writes.len()
    }

    fn add_write(&mut self, parsed: ToolUse, stamp: Stamp, format: Format) {
        self.memory.text_bytes +=
            memory::bytes_for_long_names([&parsed.tool_name, parsed.payload.key.text().unwrap_or_default()]);
        self.memory.text_bytes += parsed.payload.arguments.as_ref().map_or(0, |arguments| arguments.stored_bytes());
        let tool_call_index = self.call_identities.len() - 1;

        let tool_name: Arc<str> = parsed.tool_name.into();
        self.latest_call_by_tool_and_program.insert(Arc::clone(&tool_name), tool_call_index);
        // In "charge, refund, charge", the refund is an *undo*, so the second charge is intended. "Refund, refund" is
        // still a duplicate, so undos by this write's own tool are not counted.
        let earlier_undo_count = self.undos.count_except(&tool_name);
        self.writes.push(Write {
            call: Call {
                sent_at: self.step,
                is_logged_by_client: true,
                key: parsed.payload.key,
                arguments: parsed.payload.arguments,
                line: stamp.line,
                ..Call::default()
            },
            tool_call_index,
            tool_name,
            // With `--match`, the user can name a call as a write although it looks harmless. So `Read` and
            // `Idempotent` are raised to `MayWrite`.
            access: parsed.access.max(Access::MayWrite),
            tool_kind: parsed.kind,
            place_in_command: parsed.place_in_command,
            receipt: None,
            // `remember_new_event` sets these two fields, if the log shows that a script called a tool.
            parent_script: None,
            is_superseded_guess: false,
            task_name: parsed.payload.task_field_value,
            format,
            turn: self.turn,
            earlier_undo_count,
            start_timestamp: stamp.time,
            end_timestamp: None,
        });
    }

    pub(super) fn end_writes(&mut self, writes: WriteIndices, result: &ToolResult, stamp: Stamp) {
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

            // The receipt says how clearly the result confirms the work: `{"id": 7}` does, and `{}` does not. For a
            // command, the wording is judged without the header that the harness puts before the output.
            let text = if write.is_command() { result.as_command_output().printed() } else { &result.text };
            let response = response_with_object_id(&result.text);
            let has_object_id = response.is_some();
            write.receipt = Some(Receipt::of(text, has_object_id));
            // If a command has several writes, an id in its output could come from any of them.
            write.call.response = if is_only_write { response } else { None };

            // The import guesses a write from the source code of a script such as `exec "tools.pay(...)"`. The script
            // can succeed although `pay` failed. If the log also has the real call of `pay`, only that call counts.
            if write.is_superseded_guess {
                continue;
            }
            // Remember that the write changed something. If the agent now repeats an earlier call, this change may be
            // its reason.
            self.changes.successes.push(self.step);
            self.undos.count_if_undo(&write.tool_name);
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
