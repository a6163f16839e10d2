//! Adds a tool's result to a conversation, which ends the latest call that waits under the same id.
//!
//! A result for which no call is waiting is an *orphan*. Its call may be missing from the log, so it is kept for a
//! warning. An id is *shared* if it cannot tell calls apart, because it is empty or only the name of a tool.
//!
//! A *step* is a position in the conversation, and serves as its clock. Successes are noted in `change_steps` and
//! `command_success_steps`, to tell later whether anything changed between a write and its repeat. In "deploy, edit,
//! deploy", the edit may explain the second deploy.

use std::ops::Range;
use std::sync::Arc;

use super::{Conversation, WaitingCall};
use crate::evidence::Fingerprint;
use crate::import::failure::{self, Receipt};
use crate::import::limit::Limit;
use crate::import::task::{End, Found, Outcome, excerpt};
use crate::import::tool::response_with_object_id;
use crate::import::transcript::orphans::Orphan;
use crate::import::transcript::{Stamp, ToolResult};
use crate::import::{access, memory};

impl Conversation {
    pub(super) fn add_result(&mut self, result: &ToolResult, stamp: Stamp) {
        // A result that `is_for_latest_call` has no id, and answers the call just before it.
        if !result.is_for_latest_call && self.is_orphan(&result.id) {
            return self.add_orphan(result, stamp);
        }

        let id = if result.is_for_latest_call { &self.latest_call_id } else { &result.id };
        match self.waiting_calls.get_mut(id).and_then(Vec::pop) {
            Some(WaitingCall::Writes(writes)) => {
                if let Some(handle) = result.as_command_output().running_handle() {
                    self.running_commands.insert(handle.to_owned(), writes.clone());
                }
                self.end_writes(writes, result, stamp);
            }
            // The agent has asked for the output of a running command, which makes these writes.
            Some(WaitingCall::Poll(writes)) => {
                let has_exited = result.exit_code.is_some();
                // An agent that has already repeated the command learns its result too late.
                if has_exited && !self.was_operation_called_again(writes.start) {
                    self.end_writes(writes, result, stamp);
                }
            }
            Some(WaitingCall::Read(index)) => self.end_read(index, result),
            // A change, such as an edit, may explain why the agent later repeats a write.
            Some(WaitingCall::Change) => {
                if failure::of_tool_result(&result.text, result.is_error).is_success() {
                    self.change_steps.push(self.step);
                }
            }
            Some(WaitingCall::Note) | None => {}
        }
    }

    fn was_operation_called_again(&self, index: usize) -> bool {
        let write = &self.writes[index];
        self.latest_call_by_operation[&write.operation] > write.tool_call_index
    }

    fn end_writes(&mut self, writes: Range<usize>, result: &ToolResult, stamp: Stamp) {
        if result.is_too_deep {
            self.limits.push((Limit::ResultDepth, stamp.line));
        }

        let is_only_write = writes.len() == 1;
        for write in &mut self.writes[writes] {
            let outcome = write.outcome(result);
            write.call.end = Some(End { at: self.step, outcome });
            write.call.result_excerpt = excerpt(&result.text);
            self.usage.text_bytes += write.call.result_excerpt.as_deref().map_or(0, str::len);

            if outcome.is_success() {
                let text = if write.is_command() { result.as_command_output().printed() } else { &result.text };
                let response = response_with_object_id(&result.text);
                write.receipt = Receipt::of(text, response.is_some());
                // If a command has several writes, an id in its output could come from any of them.
                write.call.response = if is_only_write { response } else { None };
            }
            // A script may succeed although its calls failed. If the log has those calls as events, only they count.
            if outcome.is_success() && !write.is_covered_by_events {
                self.change_steps.push(self.step);
                // Undos are counted because "charge, refund, charge" is not a duplicate.
                if access::undoes(&write.operation) {
                    self.undo_count += 1;
                    *self.undo_count_by_operation.entry(Arc::clone(&write.operation)).or_default() += 1;
                }
            }

            write.end_timestamp = stamp.time;
            // If a call and its result have the same timestamp, both were logged when the call ended.
            if let Some(duration) = result.duration
                && write.start_timestamp == stamp.time
            {
                write.start_timestamp = stamp.time.and_then(|end| end.checked_sub(duration));
            }
        }
    }

    /// An unrecognised shell command counts as a read too, and has `read.command` set. It may really be a write, so its
    /// timeout is noted, to tell the user if it runs again.
    fn end_read(&mut self, index: usize, result: &ToolResult) {
        let read = &mut self.reads[index];
        if result.is_error {
            let has_timed_out = failure::of_tool_result(&result.text, result.is_error) == Outcome::TimedOut;
            read.lookup.found = if has_timed_out { Found::Lost } else { Found::Failed };
            if has_timed_out && let Some(command) = read.command {
                self.timed_out_commands.insert(command);
            }
        } else if read.command.is_some() && failure::of_tool_result(&result.text, result.is_error).is_success() {
            self.command_success_steps.entry(read.server).or_default().push(self.step);
        }
    }

    fn is_orphan(&self, id: &str) -> bool {
        let Some(waiting) = self.waiting_calls.get(id) else { return true };
        // A second result for `call_7` is only a repeated line. A second result for a shared id, such as `charge`,
        // belongs to another call, which the log lacks.
        waiting.is_empty() && self.is_shared_id(id)
    }

    fn is_shared_id(&self, id: &str) -> bool {
        id.is_empty() || self.tool_names.contains(&Fingerprint::of(id))
    }

    fn add_orphan(&mut self, result: &ToolResult, stamp: Stamp) {
        let is_ambiguous = failure::of_tool_result(&result.text, result.is_error).is_ambiguous();
        // A summary replaces earlier messages, which explains the missing call. But a result such as a timeout
        // is still kept, because the agent may repeat its call.
        if stamp.follows_summary && !is_ambiguous {
            return;
        }
        self.usage.text_bytes += size_of::<Orphan>() + memory::excess_name_bytes([result.id.as_str()]);
        let has_time = stamp.time.is_some();
        self.orphans.push(Orphan { id: result.id.clone(), line: stamp.line, is_ambiguous, has_time });
    }

    /// The orphans that cannot belong to one of this conversation's unanswered calls. Each such call explains one
    /// orphan at most, and needs no warning, because a call without a result already counts as a possible effect.
    pub(in crate::import::transcript) fn unexplained_orphans(&self) -> impl Iterator<Item = &Orphan> {
        let mut unanswered_calls: usize = self.waiting_calls.values().map(Vec::len).sum();
        let is_any_waiting_id_shared =
            self.waiting_calls.iter().any(|(id, calls)| !calls.is_empty() && self.is_shared_id(id));

        self.orphans.iter().filter(move |orphan| {
            let has_call_with_same_id = self.waiting_calls.get(&orphan.id).is_some_and(|calls| !calls.is_empty());
            // If the call or the result has a shared id, the two may belong together although their ids differ.
            let may_have_call = has_call_with_same_id || is_any_waiting_id_shared || self.is_shared_id(&orphan.id);
            let is_explained = may_have_call && unanswered_calls > 0;
            if is_explained {
                unanswered_calls -= 1;
            }
            !is_explained
        })
    }
}
