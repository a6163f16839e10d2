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
    /// Passes each task to `emit`, unless it is a copy of another conversation's. Returns the number of its own tool
    /// calls.
    pub(in crate::import::transcript) fn analyze(
        mut self,
        id: ConversationId,
        owners: &Owners,
        emit: &mut dyn FnMut(Task),
    ) -> usize {
        let mut writes = std::mem::take(&mut self.writes);
        // An error such as "something went wrong" becomes a possible effect if the agent repeated the call.
        repeats::revise_outcomes(&mut writes, &self.changes);
        let memberships = assign_to_tasks(&writes);
        let mut writes_by_task = split_into_tasks(writes, &memberships, |write| &mut write.call);

        // Drop a task if one other conversation owns all of it. If the owners differ, this may be the only
        // conversation that shows the calls together, as when a resumed session retries a copied call.
        let other_owner = |write: &Write| owners.other_owner(self.call_identities[write.tool_call_index], id);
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

        // Repeating a shell line with two writes gives two tasks, but should give only one finding.
        let candidates =
            writes_by_task.into_iter().map(|writes| Candidate::new(writes, |writes| self.build_task(writes, id)));
        overlaps::emit_distinct(candidates, emit);

        self.call_identities.iter().filter(|identity| owners.other_owner(**identity, id).is_none()).count()
    }

    fn build_task(&self, mut writes: Vec<Write>, id: ConversationId) -> Task {
        let first = &writes[0];
        let last = &writes[writes.len() - 1];
        let mut task = Task {
            trace_id: (!self.id.is_empty()).then(|| Arc::clone(&self.id)),
            conversation: self.has_session_id.then(|| Fingerprint::of(id)),
            access: first.access,
            last_message: self.last_messages.get(&last.turn).cloned(),
            is_tool: true,
            tool_kind: first.tool_kind,
            ..Task::new(first.format, Arc::clone(&first.operation), Vec::new())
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
        count::count_effects_unless_read_only(&mut task, Coverage::default());
        task
    }
}

fn assign_to_tasks(writes: &[Write]) -> Vec<Membership> {
    let empty_arguments = Arguments::from_payload(Map::new());
    let mut calls = Vec::with_capacity(writes.len());
    for write in writes {
        let facts = write.call.grouping_facts(Fingerprint::of(&write.operation));
        let mut call = LoggedCall { name: write.task_name, turn: duplicate_scope(write), ..facts };

        // The model calls `pay()`, and the tool declines with "amount is required". Missing arguments normally count as
        // not logged, so any later `pay` would pass for a retry. After a refusal, assume that there really were none.
        if write.call.outcome() == Some(Outcome::Declined) {
            call.arguments.get_or_insert(&empty_arguments);
        }
        calls.push(call);
    }
    history::group(&calls)
}

/// An equal call after a success, as in "charge, charge", is a duplicate only if both calls have the same scope.
/// `None` if such a call is always a new task.
fn duplicate_scope(write: &Write) -> Option<Fingerprint> {
    // If a tool creates nothing, a repeat is usually deliberate.
    if write.access != Access::Create {
        return None;
    }
    // A second charge may be intended once the user has spoken (a new `turn`), or after an undo such as a refund.
    Some(Fingerprint::of((write.turn, write.earlier_undo_count)))
}

/// Whether the timestamps give each call a duration and keep the calls in order.
fn has_usable_timestamps(writes: &[Write]) -> bool {
    let has_duration = |write: &Write| {
        write.start_timestamp.is_some() && (write.call.end.is_none() || write.end_timestamp > write.start_timestamp)
    };
    writes.iter().all(has_duration) && writes.is_sorted_by_key(|write| write.start_timestamp)
}
