//! Adds a tool's result to a conversation. The result ends the latest call that waits under the same id.
//!
//! A result for which no call is waiting is an *orphan*. Its call may be missing from the log, so it is kept for a
//! warning. A mere copy of an earlier result is ignored.
//!
//! A call normally has an id of its own, such as `call_7`. In some formats, the id is empty or only the name of a tool,
//! such as `charge`, so several calls share it.

use super::{Conversation, WaitingCall};
use crate::evidence::Fingerprint;
use crate::import::memory;
use crate::import::transcript::orphans::OrphanResult;
use crate::import::transcript::{EntryOrigin, ToolResult};

impl Conversation {
    pub(super) fn add_result(&mut self, result: &ToolResult, origin: EntryOrigin) {
        // Some results are not matched by id, but simply answer the latest call. Those are never orphans.
        if !result.is_for_latest_call && self.is_orphan(&result.id) {
            return self.add_orphan(result, origin);
        }

        let id = if result.is_for_latest_call { &self.latest_call_id } else { &result.id };
        // If the call has already ended, this result is a repeated log entry, and is ignored.
        let Some(call) = self.waiting_calls_by_id.get_mut(id).and_then(Vec::pop) else { return };
        match call {
            // A call such as `create_issue`, or a shell line, which may hold several writes.
            WaitingCall::Writes(writes) => {
                self.remember_if_still_running(writes.clone(), result);
                self.end_writes(writes, result, origin);
            }
            // A call that asks about a shell line that was still running. It may correct the outcome of those writes.
            WaitingCall::Poll(writes) => self.end_poll(writes, result, origin),
            WaitingCall::Read(index) => self.end_read(index, result),
            // A change that is not examined for duplicates, such as a file edit. Its step (its position in the
            // conversation) is kept, because the change may fix a failed write: "deploy fails, edit a file, deploy".
            WaitingCall::OtherChange => {
                if result.outcome().is_success() {
                    self.changes.success_steps.push(self.current_step);
                }
            }
            // An update to the agent's own notes, such as its to-do list.
            WaitingCall::NoteTaking => {}
        }
    }

    fn is_orphan(&self, id: &str) -> bool {
        let Some(waiting) = self.waiting_calls_by_id.get(id) else { return true };
        // After its result, an id stays in the map with an empty list.
        let is_already_answered = waiting.is_empty();
        // A second result for `call_7` is only a copy. But a second result for a shared id, such as `charge`,
        // belongs to another call, which the log lacks.
        is_already_answered && self.is_empty_or_tool_name(id)
    }

    fn is_empty_or_tool_name(&self, id: &str) -> bool {
        id.is_empty() || self.tool_names.contains(&Fingerprint::of(id))
    }

    fn add_orphan(&mut self, result: &ToolResult, origin: EntryOrigin) {
        let is_ambiguous = result.outcome().is_ambiguous();
        // When its context is full, an agent replaces earlier messages with a summary. That can remove a result's call.
        // Ignore such an orphan, unless it is ambiguous like a timeout: the agent may then repeat the call.
        if origin.follows_summary && !is_ambiguous {
            return;
        }
        self.memory_usage.text_bytes += size_of::<OrphanResult>() + memory::bytes_for_long_names([result.id.as_str()]);
        let has_time = origin.time_ns.is_some();
        self.orphan_results.push(OrphanResult {
            call_id: result.id.clone(),
            line: origin.line,
            is_ambiguous,
            has_time,
        });
    }

    /// The orphans to warn about.
    ///
    /// An orphan needs no warning if it may belong to an unanswered call of this conversation, because a call without a
    /// result already counts as a possible effect. Each unanswered call explains one orphan at most.
    pub(in crate::import::transcript) fn orphans_to_report(&self) -> impl Iterator<Item = &OrphanResult> {
        let mut unanswered_calls: usize = self.waiting_calls_by_id.values().map(Vec::len).sum();
        let has_waiting_call_without_own_id =
            self.waiting_calls_by_id.iter().any(|(id, calls)| !calls.is_empty() && self.is_empty_or_tool_name(id));

        self.orphan_results.iter().filter(move |orphan| {
            // This happens if a result was logged before its call.
            let has_call_with_same_id =
                self.waiting_calls_by_id.get(&orphan.call_id).is_some_and(|calls| !calls.is_empty());
            // If the call or the result has no id of its own, the two may belong together although their ids differ.
            let may_have_call =
                has_call_with_same_id || has_waiting_call_without_own_id || self.is_empty_or_tool_name(&orphan.call_id);
            let is_explained = may_have_call && unanswered_calls > 0;
            if is_explained {
                unanswered_calls -= 1;
            }
            !is_explained
        })
    }
}
