//! Groups the writes of a finished conversation into tasks. A *tool call* is one use of a tool by the agent. It can
//! contain several *writes*, such as the two requests in case 2 below.
//!
//! Each *finding*, such as a possible duplicate, must be reported once, although it can appear several times:
//!
//! 1. A resumed session copies earlier calls. The longest conversation that has a call *owns* it, and reports it.
//! 2. Running `curl -d a=1 URL; curl -d b=2 URL` twice gives two tasks from the same two tool calls. One is enough.
//! 3. The script `exec "tools.pay(...)"` can give one payment twice: as a *guess* from its source, and as an *event*
//!    that the harness logged. The guess is reported only if it has a finding and the script's events have none.

use std::collections::HashSet;
use std::sync::Arc;

use serde_json::Map;

use super::{Conversation, Read, Write};
use crate::evidence::Fingerprint;
use crate::evidence::arguments::Arguments;
use crate::evidence::history::{self, LoggedCall, Membership};
use crate::import::access::Access;
use crate::import::count::{self, Coverage};
use crate::import::finding::FindingKind;
use crate::import::task::{End, Lookup, Outcome, Task, split_into_tasks};
use crate::import::transcript::copies::{ConversationId, Owners};

/// How many reads between the calls of a task are kept.
const LOOKUPS_MAX: usize = 100;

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
        self.revise_outcomes(&mut writes);
        let memberships = assign_to_tasks(&writes);
        let mut writes_by_task = split_into_tasks(writes, &memberships, |write| &mut write.call);

        // Case 1: drop a task if one other conversation owns all of it. If the owners differ, this may be the only
        // conversation that shows the calls together, as when a resumed session retries a copied call.
        let other_owner = |write: &Write| owners.other_owner(self.call_identities[write.tool_call_index], id);
        writes_by_task.retain(|writes| {
            let first_owner = other_owner(&writes[0]);
            let is_copy = first_owner.is_some() && writes.iter().all(|write| other_owner(write) == first_owner);
            !is_copy
        });

        // The import's summary counts a tool call once, however many writes it has.
        let mut counted_tool_calls = HashSet::new();
        for write in writes_by_task.iter_mut().flatten() {
            let counts_here = other_owner(write).is_none() && counted_tool_calls.insert(write.tool_call_index);
            write.call.is_counted_elsewhere = !counts_here;
        }

        self.emit_distinct_tasks(writes_by_task, id, emit);
        self.call_identities.iter().filter(|identity| owners.other_owner(**identity, id).is_none()).count()
    }

    fn emit_distinct_tasks(&self, writes_by_task: Vec<Vec<Write>>, id: ConversationId, emit: &mut dyn FnMut(Task)) {
        let mut seen_tasks = HashSet::new();
        let mut guessed_findings = Vec::new();
        let mut scripts_with_event_finding = HashSet::new();
        for writes in writes_by_task {
            let tool_calls: Vec<usize> = writes.iter().map(|write| write.tool_call_index).collect();
            // A script is identified by the index of the tool call that ran it.
            let scripts_of_events: Vec<usize> = writes.iter().filter_map(|write| write.parent_script).collect();
            let is_guess_with_events = writes.iter().all(|write| write.is_covered_by_events);
            let task = self.build_task(writes, id);
            let has_finding = FindingKind::of(&task).is_some();
            if has_finding {
                scripts_with_event_finding.extend(scripts_of_events);
            }

            // Case 2: of the tasks from the same tool calls, keep the first with a finding and the first without one.
            let is_first = seen_tasks.insert((tool_calls.clone(), has_finding));
            if !is_first {
                continue;
            }
            if !is_guess_with_events {
                emit(task);
            } else if has_finding {
                guessed_findings.push((tool_calls, task));
            }
        }

        // Case 3 can be decided only now that all events are known. A guess's tool calls are the scripts themselves.
        for (scripts, task) in guessed_findings {
            let is_reported_by_events = scripts.iter().any(|script| scripts_with_event_finding.contains(script));
            if !is_reported_by_events {
                emit(task);
            }
        }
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
        count::count_effects_unless_read(&mut task, Coverage::default());
        task
    }

    /// The reads by which the agent may have checked whether `first` took effect, before it sent `last`.
    fn reads_between(&self, first: &Write, last: &Write) -> Vec<&Read> {
        let first_end = first.call.ended_at().unwrap_or(first.call.sent_at);
        let start = self.reads.partition_point(|read| read.lookup.at < first_end);
        self.reads[start..].iter().take(LOOKUPS_MAX).take_while(|read| read.lookup.at < last.call.sent_at).collect()
    }
}

fn assign_to_tasks(writes: &[Write]) -> Vec<Membership> {
    let empty_arguments = Arguments::from_payload(Map::new());
    let mut calls = Vec::with_capacity(writes.len());
    for write in writes {
        // A repeat after a success joins the same task only if both calls have the same `turn`. So "charge, charge" is
        // one task with a duplicate. A message from the user starts a new turn, and so does an undo, as in "charge,
        // refund, charge". Agents repeat tools that create nothing on purpose, so those get `None`, which never joins.
        let turn = if write.access == Access::Create {
            Some(Fingerprint::of((write.turn, write.earlier_undo_count)))
        } else {
            None
        };
        let route = Fingerprint::of(&write.operation);
        let mut call = LoggedCall { name: write.task_name, turn, ..write.call.grouping_facts(route) };

        // Missing arguments count as unknown, so any later call could be the retry. But if the tool's error is worded
        // like a refusal (`Declined`), the call's arguments were really empty.
        if write.call.outcome() == Some(Outcome::Declined) {
            call.arguments.get_or_insert(&empty_arguments);
        }
        calls.push(call);
    }
    history::group(&calls)
}

/// Whether the timestamps give each call a duration and keep the calls in order.
fn has_usable_timestamps(writes: &[Write]) -> bool {
    let has_duration = |write: &Write| {
        write.start_timestamp.is_some() && (write.call.end.is_none() || write.end_timestamp > write.start_timestamp)
    };
    writes.iter().all(has_duration) && writes.is_sorted_by_key(|write| write.start_timestamp)
}
