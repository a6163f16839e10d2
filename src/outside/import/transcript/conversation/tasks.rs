//! Groups the writes of a finished conversation into tasks.
//!
//! One write can be in the logs twice, and must be reported once:
//!
//! - A resumed session copies earlier calls. The longest conversation that has a call *owns* it.
//! - A script's write is *guessed* from its source, and the harness may also log it as an *event*.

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
        let memberships = group(&writes);

        let other_owner = |write: &Write| owners.other(self.identities[write.number], id);
        let mut counted_calls = HashSet::new();
        let mut incidents = HashSet::new();
        let mut guessed_tasks = Vec::new();
        let mut scripts_with_finding = HashSet::new();
        for mut writes in split_into_tasks(writes, &memberships, |write| &mut write.call) {
            if let Some(owner) = other_owner(&writes[0])
                && writes.iter().all(|write| other_owner(write) == Some(owner))
            {
                continue;
            }
            // The summary counts a tool call once, however many writes it has.
            for write in &mut writes {
                let counts_here = other_owner(write).is_none() && counted_calls.insert(write.number);
                write.call.is_counted_elsewhere = !counts_here;
            }

            let numbers: Vec<usize> = writes.iter().map(|write| write.number).collect();
            let scripts: Vec<usize> = writes.iter().filter_map(|write| write.script).collect();
            let has_events = writes.iter().all(|write| write.has_events);
            let task = Task { conversation: self.is_in_session.then(|| Fingerprint::of(id)), ..self.task(writes) };

            let has_finding = FindingKind::of(&task).is_some();
            if has_finding {
                scripts_with_finding.extend(scripts);
            }
            // A line with several writes that is repeated as a whole is one incident.
            let is_new_incident = incidents.insert((numbers.clone(), has_finding));
            if !is_new_incident {
                continue;
            }
            if !has_events {
                emit(task);
            } else if has_finding {
                guessed_tasks.push((numbers, task));
            }
        }

        // A script's events replace the writes that were guessed from its source, unless only those show a repeat.
        for (scripts, task) in guessed_tasks {
            if !scripts.iter().any(|script| scripts_with_finding.contains(script)) {
                emit(task);
            }
        }
        self.identities.iter().filter(|identity| owners.other(**identity, id).is_none()).count()
    }

    fn task(&self, mut writes: Vec<Write>) -> Task {
        let first = &writes[0];
        let last = &writes[writes.len() - 1];
        let mut task = Task {
            trace: (!self.id.is_empty()).then(|| Arc::clone(&self.id)),
            access: first.access,
            last_message: self.last_messages.get(&last.turn).cloned(),
            is_tool: true,
            tool_kind: first.kind,
            ..Task::new(first.format, Arc::clone(&first.operation), Vec::new())
        };

        let reads = self.reads_between(first, last);

        // So far, all times are positions in the conversation. Timestamps replace them only if none is missing.
        task.is_timed = has_timestamps(&writes) && reads.iter().all(|read| read.started_at.is_some());
        let time = |timestamp: Option<u64>, step: u64| if task.is_timed { timestamp.unwrap_or(step) } else { step };
        let lookups =
            reads.iter().map(|read| Lookup { at: time(read.started_at, read.lookup.at), ..read.lookup.clone() });
        task.lookups = lookups.collect();
        for write in &mut writes {
            write.call.sent_at = time(write.started_at, write.call.sent_at);
            write.call.end = write.call.end.map(|end| End { at: time(write.ended_at, end.at), ..end });
        }

        task.calls = writes.into_iter().map(|write| write.call).collect();
        count::count_effects(&mut task, Coverage::default());
        task
    }

    fn reads_between(&self, first: &Write, last: &Write) -> Vec<&Read> {
        let first_end = first.call.ended_at().unwrap_or(first.call.sent_at);
        let start = self.reads.partition_point(|read| read.lookup.at < first_end);
        self.reads[start..].iter().take(LOOKUPS_MAX).take_while(|read| read.lookup.at < last.call.sent_at).collect()
    }
}

fn group(writes: &[Write]) -> Vec<Membership> {
    // A call without arguments resembles every other. If it was refused, its arguments were really missing.
    let empty = Arguments::from_payload(Map::new());
    let mut calls = Vec::with_capacity(writes.len());
    for write in writes {
        let mut call =
            LoggedCall { name: write.task_name, turn: None, ..write.call.logged(Fingerprint::of(&write.operation)) };
        if write.call.outcome() == Some(Outcome::Declined) {
            call.arguments.get_or_insert(&empty);
        }
        // `turn` lets an equal call after a success count as a repeat. Only tools that create get one, because agents
        // repeat others on purpose. It changes when the user speaks or the agent undoes something.
        if write.access == Access::Create {
            call.turn = Some(Fingerprint::of((write.turn, write.undo_count)));
        }
        calls.push(call);
    }
    history::group(&calls)
}

/// Whether the timestamps give each call a duration and keep the calls in order.
fn has_timestamps(writes: &[Write]) -> bool {
    let has_duration =
        |write: &Write| write.started_at.is_some() && (write.call.end.is_none() || write.ended_at > write.started_at);
    writes.iter().all(has_duration) && writes.is_sorted_by_key(|write| write.started_at)
}
