//! Groups the writes of a finished conversation into tasks: a write and its retries.
//!
//! A resumed session copies earlier tool calls, so one call may be in several conversations. The longest of those
//! *owns* the call, so that it is counted and reported only once.

use std::collections::HashSet;
use std::sync::Arc;

use serde_json::Map;

use super::overlaps::{self, Candidate};
use super::{Conversation, Write, repeats};
use crate::evidence::Fingerprint;
use crate::evidence::arguments::Arguments;
use crate::evidence::history::{self, LoggedCall, Membership};
use crate::import::access::Access;
use crate::import::count::{self, Coverage};
use crate::import::task::{End, Lookup, Outcome, Task, split_into_tasks};
use crate::import::transcript::copies::{ConversationId, Owners};

impl Conversation {
    /// Passes each task to `emit`, except for copies of another conversation's tasks. Returns the number of tool calls
    /// that this conversation owns.
    pub(in crate::import::transcript) fn analyze(
        mut self,
        conversation_id: ConversationId,
        owners: &Owners,
        emit: &mut dyn FnMut(Task),
    ) -> usize {
        let mut writes = std::mem::take(&mut self.writes);
        // If the agent repeated a call after a vague error, assume that the first call may have taken effect.
        // `self.changes` lists what the agent changed in between, such as a file, which can explain the repeat instead.
        repeats::revise_outcomes(&mut writes, &self.changes);
        let memberships = assign_to_tasks(&writes);
        let mut writes_by_task = split_into_tasks(writes, &memberships, |write| &mut write.call);

        // Drop a task if one other conversation owns all of it. If the owners differ, this may be the only
        // conversation that shows the calls together, as when a resumed session retries a copied call.
        let other_owner =
            |write: &Write| owners.other_owner(self.call_identities[write.tool_call_index], conversation_id);
        writes_by_task.retain(|writes| {
            let first_owner = other_owner(&writes[0]);
            let is_copy = first_owner.is_some() && writes.iter().all(|write| other_owner(write) == first_owner);
            !is_copy
        });

        // The import's summary counts a tool call once, even if it is a shell line with several writes.
        let mut counted_tool_calls = HashSet::new();
        for write in writes_by_task.iter_mut().flatten() {
            let counts_here = other_owner(write).is_none() && counted_tool_calls.insert(write.tool_call_index);
            write.call.is_counted_elsewhere = !counts_here;
        }

        // Repeating a shell line with two writes gives two tasks, but should give only one finding. So each task is
        // at first a *candidate*, which may be dropped if it overlaps another.
        let candidates = writes_by_task.into_iter().map(|task_writes| {
            // The candidate first notes which tool calls the writes came from, because a `Task` does not keep that.
            let build_task = |writes| self.build_task(writes, conversation_id);
            Candidate::new(task_writes, build_task)
        });
        overlaps::emit_distinct(candidates, emit);

        self.call_identities.iter().filter(|identity| owners.other_owner(**identity, conversation_id).is_none()).count()
    }

    fn build_task(&self, mut writes: Vec<Write>, conversation_id: ConversationId) -> Task {
        let first = &writes[0];
        let last = &writes[writes.len() - 1];
        let mut task = Task {
            trace_id: (!self.session_name.is_empty()).then(|| Arc::clone(&self.session_name)),
            // A session may have several conversations, such as an agent's and its subagent's. This tells them apart.
            conversation: self.has_session_id.then(|| Fingerprint::of(conversation_id)),
            access: first.access,
            last_message: self.last_messages.get(&last.turn).cloned(),
            is_tool: true,
            tool_kind: first.tool_kind,
            ..Task::new(first.format, Arc::clone(&first.tool_name), Vec::new())
        };

        let reads = self.reads_between(first, last);

        // So far, all times are *steps*: positions in the conversation. A step cannot be compared with a timestamp, so
        // timestamps replace either all of a task's steps or none.
        task.has_timestamps = has_usable_timestamps(&writes) && reads.iter().all(|read| read.start_timestamp.is_some());
        let time =
            |timestamp: Option<u64>, step: u64| if task.has_timestamps { timestamp.unwrap_or(step) } else { step };
        let lookups =
            reads.iter().map(|read| Lookup { at: time(read.start_timestamp, read.lookup.at), ..read.lookup.clone() });
        task.lookups = lookups.collect();
        for write in &mut writes {
            write.call.sent_at = time(write.start_timestamp, write.call.sent_at);
            write.call.end = write.call.end.map(|end| End { at: time(write.end_timestamp, end.at), ..end });
        }

        task.calls = writes.into_iter().map(|write| write.call).collect();
        count::count_effects_unless_read_only(&mut task, Coverage::TRANSCRIPT);
        task
    }
}

fn assign_to_tasks(writes: &[Write]) -> Vec<Membership> {
    let empty_arguments = Arguments::from_payload(Map::new());
    let mut calls = Vec::with_capacity(writes.len());
    for write in writes {
        let facts = write.call.grouping_facts(Fingerprint::of(&write.tool_name));
        let mut call = LoggedCall { name: write.task_name, turn: repeat_period(write), ..facts };

        // Absent arguments normally mean that the log omits them, so they match any arguments. But suppose that the
        // tool declines `pay()` with "amount is required". That call probably had no arguments at all. It gets an empty
        // set of arguments, so that a later `pay(5)` is not taken for its retry.
        if write.call.outcome() == Some(Outcome::Declined) {
            call.arguments.get_or_insert(&empty_arguments);
        }
        calls.push(call);
    }
    history::group(&calls)
}

/// Identifies the *period* of a write: the stretch of the conversation in which repeating a successful call counts as a
/// duplicate. `None` if repeating this write after a success always starts a new task.
fn repeat_period(write: &Write) -> Option<Fingerprint> {
    // If a tool creates nothing, a repeat is usually deliberate.
    if write.access != Access::Create {
        return None;
    }
    // A second charge may be intended after the user has spoken, or after an undo such as a refund. So each of those
    // starts a new period.
    Some(Fingerprint::of((write.turn, write.earlier_undo_count)))
}

/// Whether the timestamps give each call a duration and keep the calls in order.
fn has_usable_timestamps(writes: &[Write]) -> bool {
    let has_duration = |write: &Write| {
        write.start_timestamp.is_some() && (write.call.end.is_none() || write.end_timestamp > write.start_timestamp)
    };
    writes.iter().all(has_duration) && writes.is_sorted_by_key(|write| write.start_timestamp)
}
