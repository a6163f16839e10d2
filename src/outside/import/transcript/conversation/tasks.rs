//! Groups the writes of a finished conversation into tasks: a write and its retries.
//!
//! A *tool call* is what the model asked for. It may hold several *writes*, as the shell line
//! `curl -d a=1 URL; curl -d b=2 URL` does. Each write is one request to a service, which `Write::call` describes.
//!
//! A resumed session starts with copies of earlier tool calls, so one tool call may be in several conversations. The
//! longest of those conversations *owns* it.
//!
//! [`Conversation::emit_tasks`] has five stages:
//!
//! 1. Revise the outcomes. An error such as "something went wrong" was at first assumed to mean an invalid request,
//!    and so no effect. If the agent sent the same request again without fixing anything, an effect is possible.
//! 2. Group the writes by task.
//! 3. Drop a task if another conversation owns all its tool calls, and so reports that task.
//! 4. Make each tool call count only once in the import's summary, such as "Read 40 tool calls: 6 may write".
//! 5. Build and emit the tasks.

use std::collections::HashSet;
use std::sync::Arc;

use serde_json::Map;

use super::overlaps::{self, TaskOrigin};
use super::{Conversation, Read, ToolCallIndex, Write, repeats};
use crate::evidence::Fingerprint;
use crate::evidence::arguments::Arguments;
use crate::evidence::history::{self, LoggedCall};
use crate::import::access::Access;
use crate::import::count::{self, LogCoverage};
use crate::import::task::{Call, CallOutcome, Lookup, Task, TimedOutcome, split_into_tasks};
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
        repeats::revise_outcomes(&mut writes, &self.changes);
        let mut writes_by_task = group_by_task(writes);

        let other_owner = |index: ToolCallIndex| owners.other_owner(self.call_identities[index], conversation_id);
        writes_by_task.retain(|writes| !is_copied_task(writes, other_owner));
        mark_writes_counted_elsewhere(&mut writes_by_task, other_owner);

        // Running `curl -d a=1 URL; curl -d b=2 URL` twice gives a task for `a` and a task for `b`, but is one mistake.
        // Both tasks have the same *origin*, their list of tool calls, so `emit_distinct` reports the mistake once.
        let tasks = writes_by_task.into_iter().map(|writes| {
            let origin = TaskOrigin::of(&writes);
            (self.build_task(writes, conversation_id), origin)
        });
        overlaps::emit_distinct(tasks, emit);

        (0..self.tool_call_count()).filter(|&index| other_owner(index).is_none()).count()
    }

    fn build_task(&self, writes: Vec<Write>, conversation_id: ConversationId) -> Task {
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
        task.has_timestamps = has_usable_timestamps(&writes) && reads.iter().all(|read| read.start_timestamp.is_some());
        let clock = if task.has_timestamps { Clock::Timestamps } else { Clock::Steps };
        task.lookups = reads.iter().map(|read| clock.timed_lookup(read)).collect();
        task.calls = writes.into_iter().map(|write| clock.timed_call(write)).collect();

        // A transcript has only the client's side, so the effects are inferred from the responses.
        count::count_effects_unless_read_only(&mut task, LogCoverage::TRANSCRIPT);
        task
    }
}

/// Writes are linked by a shared task field or key, or else by their arguments and order. For example, a failed write
/// is linked to the next equal one.
fn group_by_task(writes: Vec<Write>) -> Vec<Vec<Write>> {
    let empty_arguments = Arguments::from_payload(Map::new());
    let facts: Vec<_> = writes.iter().map(|write| grouping_facts(write, &empty_arguments)).collect();

    // A membership says to which task a write belongs, and why. `split_into_tasks` stores that reason in `write.call`.
    let memberships = history::group_into_tasks(&facts);
    split_into_tasks(writes, &memberships, |write| &mut write.call)
}

fn grouping_facts<'a>(write: &'a Write, empty_arguments: &'a Arguments) -> LoggedCall<'a> {
    let facts = write.call.grouping_facts(Fingerprint::of(&write.tool_name));

    // If the log shows no arguments, either they were not logged, or the model gave none. The first is normally
    // assumed, so that a write with any arguments can be the retry. A rejection suggests the second: after `pay()` gets
    // "amount is required", `pay(5)` is a new task.
    let was_rejected = write.call.outcome() == Some(CallOutcome::ApparentRejection);
    let model_gave_no_arguments = facts.arguments.is_none() && was_rejected;

    LoggedCall {
        arguments: if model_gave_no_arguments { Some(empty_arguments) } else { facts.arguments },
        // With `--task-field order_id`, the user declares that the value of that argument names the task.
        operation_id: write.task_field_hash,
        repeat_scope: repeat_scope(write),
        ..facts
    }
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

/// Whether a single other conversation owns every tool call of the task, and so reports the task itself.
fn is_copied_task(writes: &[Write], other_owner: impl Fn(ToolCallIndex) -> Option<ConversationId>) -> bool {
    let Some(first_owner) = other_owner(writes[0].tool_call_index) else { return false };
    // One owner must have them all. If A owns a tool call and B owns its retry, perhaps neither shows both.
    writes.iter().all(|write| other_owner(write.tool_call_index) == Some(first_owner))
}

/// Marks the writes that must not add to the summary's "6 may write". Either another conversation owns their tool call,
/// or another write of the same shell line has already been counted.
fn mark_writes_counted_elsewhere(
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

/// The source of a task's times. All its writes and reads need the same source, so that their times can be compared.
#[derive(Clone, Copy)]
enum Clock {
    Timestamps,
    /// Positions in the conversation. Many logs have no timestamps, but every write and read has a step.
    Steps,
}

impl Clock {
    fn time(self, step: u64, timestamp: Option<u64>) -> u64 {
        match self {
            Self::Timestamps => timestamp.unwrap_or(step),
            Self::Steps => step,
        }
    }

    fn timed_lookup(self, read: &Read) -> Lookup {
        let step = read.lookup.at;
        Lookup { at: self.time(step, read.start_timestamp), ..read.lookup.clone() }
    }

    fn timed_call(self, write: Write) -> Call {
        let Write { call: in_steps, start_timestamp, end_timestamp, .. } = write;
        Call {
            sent_at: self.time(in_steps.sent_at, start_timestamp),
            end: in_steps.end.map(|end| TimedOutcome { at: self.time(end.at, end_timestamp), ..end }),
            ..in_steps
        }
    }
}

/// Whether the timestamps give each finished write a duration and keep the writes in order.
fn has_usable_timestamps(writes: &[Write]) -> bool {
    let is_timed = |write: &Write| {
        let Some(start) = write.start_timestamp else { return false };
        let has_no_result = write.call.end.is_none();
        has_no_result || write.end_timestamp.is_some_and(|end| end > start)
    };
    writes.iter().all(is_timed) && writes.is_sorted_by_key(|write| write.start_timestamp)
}
