//! Groups the writes of a finished conversation into tasks: a write and its retries.
//!
//! A resumed session starts with copies of earlier tool calls, so one call may be in several conversations. The longest
//! of those conversations *owns* the call. To avoid reporting anything twice, a conversation drops a task if another
//! conversation owns all its calls.
//!
//! The import also prints a summary, such as "Read 40 tool calls: 6 may write". Only a call's owner counts it there.

use std::collections::HashSet;
use std::sync::Arc;

use serde_json::Map;

use super::overlaps::{self, TaskOrigin};
use super::{Conversation, ToolCallIndex, Write, repeats};
use crate::evidence::Fingerprint;
use crate::evidence::arguments::Arguments;
use crate::evidence::history::{self, LoggedCall};
use crate::import::access::Access;
use crate::import::count::{self, LogCoverage};
use crate::import::task::{CallOutcome, Lookup, Task, TimedOutcome, split_into_tasks};
use crate::import::transcript::copies::{CallOwners, ConversationId};

impl Conversation {
    /// Passes each task to `emit`, except for copies of another conversation's tasks. Returns the number of tool calls
    /// that this conversation owns, including reads, for the summary's "40 tool calls".
    pub(in crate::import::transcript) fn emit_tasks(
        mut self,
        conversation_id: ConversationId,
        owners: &CallOwners,
        emit: &mut dyn FnMut(Task),
    ) -> usize {
        let mut writes = std::mem::take(&mut self.writes);
        // An error such as "something went wrong" normally counts as no effect. But if the agent repeated the call
        // without fixing anything, nothing shows that the call was invalid. It then counts as a possible effect.
        repeats::revise_outcomes(&mut writes, &self.changes);
        let mut writes_by_task = group_by_task(writes);

        // Returns the other conversation that owns a call, if there is one.
        let other_owner = |call: ToolCallIndex| owners.other_owner(self.call_identities[call], conversation_id);
        writes_by_task.retain(|writes| !is_copied_task(writes, other_owner));
        mark_calls_counted_elsewhere(&mut writes_by_task, other_owner);

        // Running `curl -d a=1 URL; curl -d b=2 URL` twice gives a task for `a` and a task for `b`, but is one mistake.
        // Both tasks have the same *origin*, their list of tool calls, so `emit_distinct` reports the mistake once.
        let tasks = writes_by_task.into_iter().map(|writes| {
            let origin = TaskOrigin::of(&writes);
            (self.build_task(writes, conversation_id), origin)
        });
        overlaps::emit_distinct(tasks, emit);

        (0..self.tool_call_count()).filter(|&call| other_owner(call).is_none()).count()
    }

    fn build_task(&self, mut writes: Vec<Write>, conversation_id: ConversationId) -> Task {
        let first = &writes[0];
        let last = &writes[writes.len() - 1];
        let mut task = Task {
            // The name is the session's ID. If the log has none, it is the chat's position in the file, such as `[3]`.
            trace_or_session_id: (!self.session_name.is_empty()).then(|| Arc::clone(&self.session_name)),
            // An agent and its subagent may log under one session ID. This tells their conversations apart.
            conversation: self.has_session_id.then(|| Fingerprint::of(conversation_id)),
            access: first.access,
            last_message: self.last_messages.get(&last.turn).cloned(),
            is_tool: true,
            tool_kind: first.tool_kind,
            ..Task::new(first.format, Arc::clone(&first.tool_name), Vec::new())
        };

        let reads = self.reads_between(first, last);

        // Many logs have no timestamps, so `at` and `sent_at` start as *steps*: positions in the conversation. Switch
        // to timestamps only if every write and read has one, because a step cannot be compared with a timestamp.
        task.has_timestamps = has_usable_timestamps(&writes) && reads.iter().all(|read| read.start_timestamp.is_some());
        let time =
            |timestamp: Option<u64>, step: u64| if task.has_timestamps { timestamp.unwrap_or(step) } else { step };
        let lookups =
            reads.iter().map(|read| Lookup { at: time(read.start_timestamp, read.lookup.at), ..read.lookup.clone() });
        task.lookups = lookups.collect();
        for write in &mut writes {
            write.call.sent_at = time(write.start_timestamp, write.call.sent_at);
            write.call.end = write.call.end.map(|end| TimedOutcome { at: time(write.end_timestamp, end.at), ..end });
        }

        task.calls = writes.into_iter().map(|write| write.call).collect();
        // A transcript has only the client's side, so the effects are inferred from the responses.
        count::count_effects_unless_read_only(&mut task, LogCoverage::TRANSCRIPT);
        task
    }
}

/// Writes are linked by a shared task field or key, or else by their arguments and order. For example, a failed write
/// is linked to the next equal one.
fn group_by_task(writes: Vec<Write>) -> Vec<Vec<Write>> {
    let empty_arguments = Arguments::from_payload(Map::new());
    let mut calls = Vec::with_capacity(writes.len());
    for write in &writes {
        let facts = write.call.grouping_facts(Fingerprint::of(&write.tool_name));
        let mut call = LoggedCall {
            // With `--task-field order_id`, the user declares that the value of that argument names the task.
            operation_id: write.task_field_hash,
            // This field holds the repeat scope, which can be shorter than the user's turn in `write.turn`.
            repeat_scope: repeat_scope(write),
            ..facts
        };

        // `None` means that the arguments are unknown, so a call with any arguments could be this call's retry. But if
        // `pay()` is rejected with "amount is required", its arguments are taken to have been really empty. A later
        // `pay(5)` is then a new task.
        let was_rejected = write.call.outcome() == Some(CallOutcome::ApparentRejection);
        if call.arguments.is_none() && was_rejected {
            call.arguments = Some(&empty_arguments);
        }
        calls.push(call);
    }

    // A membership says to which task a write belongs, and why. `split_into_tasks` stores that reason in `write.call`.
    let memberships = history::group_into_tasks(&calls);
    split_into_tasks(writes, &memberships, |write| &mut write.call)
}

/// Two equal, successful writes are taken for one task if they have the same *repeat scope*, which is a stretch of the
/// conversation. Returns a hash that identifies this write's scope, or `None` if a repeat is presumed to be intended.
fn repeat_scope(write: &Write) -> Option<Fingerprint> {
    // A write that creates nothing, such as `update_status`, is usually repeated on purpose.
    if write.access != Access::Create {
        return None;
    }
    // Two equal calls of `create_order` are one task. But each turn of the user starts a new scope, because the user
    // may have asked for a second order. So does an undo, as in "order, cancel, order".
    Some(Fingerprint::of((write.turn, write.earlier_undo_count)))
}

/// Whether a single other conversation owns every call of the task, and so reports the task itself.
fn is_copied_task(writes: &[Write], other_owner: impl Fn(ToolCallIndex) -> Option<ConversationId>) -> bool {
    let Some(first_owner) = other_owner(writes[0].tool_call_index) else { return false };
    // One owner must have them all. If A owns a call and B owns its retry, perhaps neither shows the two together.
    writes.iter().all(|write| other_owner(write.tool_call_index) == Some(first_owner))
}

/// Marks the writes that must not add to the summary's "6 may write". Either another conversation owns their tool call,
/// or another write of the same shell line has already been counted.
fn mark_calls_counted_elsewhere(
    writes_by_task: &mut [Vec<Write>],
    other_owner: impl Fn(ToolCallIndex) -> Option<ConversationId>,
) {
    let mut counted_tool_calls = HashSet::new();
    for write in writes_by_task.iter_mut().flatten() {
        let is_owned = other_owner(write.tool_call_index).is_none();
        let counts_here = is_owned && counted_tool_calls.insert(write.tool_call_index);
        write.call.is_counted_elsewhere = !counts_here;
    }
}

/// Whether the timestamps give each finished call a duration and keep the calls in order.
fn has_usable_timestamps(writes: &[Write]) -> bool {
    let is_timed = |write: &Write| {
        let Some(start) = write.start_timestamp else { return false };
        let has_no_result = write.call.end.is_none();
        has_no_result || write.end_timestamp.is_some_and(|end| end > start)
    };
    writes.iter().all(is_timed) && writes.is_sorted_by_key(|write| write.start_timestamp)
}
