//! Finds the writes that may be retries, although the grouping did not recognise them. A failure to recognise a retry
//! is no evidence of another task, so each such pair becomes a [doubt](crate::import::doubt). There are two rules:
//!
//! - A write is *open* from its ambiguous end until its retry succeeds. A write of another task may be a retry of an
//!   open write if their [payloads](crate::evidence::values) match.
//! - An identical write without a key succeeds twice in one turn, and nothing explains the repeat. A success that only
//!   [the guard saw](crate::import::guard_notes) counts too.
//!
//! For example, `delegate {"account": 7, "async": false}` times out:
//!
//! | The next write | Doubt |
//! |---|---|
//! | `delegate {"account": 7, "async": true}` | Yes |
//! | `delegate {"account": 8, "async": true}` | No: a field differs |
//! | `notify {"account": 7}` | No: another tool needs the same two or more values |

use std::collections::{BTreeSet, HashMap, HashSet};

use super::changes::Changes;
use super::{Write, repeats};
use crate::evidence::Fingerprint;
use crate::evidence::access::Access;
use crate::import::doubt::DoubtKind;
use crate::import::task::LoggedKey;
use crate::import::tool::{self, WriteOutline};

/// How many open writes of one [`Group`] a write is compared with. This keeps the time linear.
const CANDIDATES_MAX: usize = 64;

/// A write, and the index of its task.
#[derive(Clone, Copy)]
pub(super) struct GroupedWrite<'a> {
    pub write: &'a Write,
    pub task: usize,
}

pub(super) struct Suspects<'a> {
    pub kind: DoubtKind,
    pub first: GroupedWrite<'a>,
    pub second: GroupedWrite<'a>,
}

#[derive(Default)]
pub(super) struct SearchResult<'a> {
    /// In the order of the log, with one item for each pair of tool calls.
    pub suspects: Vec<Suspects<'a>>,
    /// The open writes that [`CANDIDATES_MAX`] kept from being compared with a later write.
    pub uncompared: Vec<&'a Write>,
}

pub(super) fn search<'a>(writes_by_task: &'a [Vec<Write>], changes: &Changes) -> SearchResult<'a> {
    let mut writes = Vec::new();
    for (task, attempts) in writes_by_task.iter().enumerate() {
        let with_possible_effect = attempts.iter().filter(|write| write.call.succeeded() || write.call.is_ambiguous());
        let real = with_possible_effect.filter(|write| !write.is_superseded_guess);
        writes.extend(real.map(|write| GroupedWrite { write, task }));
    }
    writes.sort_by_key(|grouped| grouped.write.call.sent_at);

    let mut result = retries_of_open_writes(&writes);
    result.suspects.extend(repeated_successes(&writes, changes));

    let tool_calls = |pair: &Suspects<'_>| (pair.first.write.tool_call_index, pair.second.write.tool_call_index);
    result.suspects.sort_by_key(tool_calls);
    result.suspects.dedup_by_key(|pair| tool_calls(pair));
    result
}

// A write after an open write.

/// `Sent` sorts first, so that a command line without a result is not taken for a retry of itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Sent,
    Ended,
}

fn retries_of_open_writes<'a>(writes: &[GroupedWrite<'a>]) -> SearchResult<'a> {
    let mut timeline = Vec::new();
    for (index, GroupedWrite { write, .. }) in writes.iter().enumerate() {
        timeline.push((write.call.sent_at, Event::Sent, index));
        timeline.push((write.call.ended_at().unwrap_or(write.call.sent_at), Event::Ended, index));
    }
    timeline.sort_unstable();

    let mut open = OpenWrites { writes, by_group: HashMap::new(), by_task: HashMap::new(), uncompared: Vec::new() };
    let mut started_tasks = HashSet::new();
    let mut suspects = Vec::new();
    for (_, event, index) in timeline {
        let GroupedWrite { write, task } = writes[index];
        match event {
            Event::Sent => {
                // A task's later writes are already explained, as retries of its first.
                let starts_task = started_tasks.insert(task);
                let is_replay =
                    write.call.is_guard_replay() || write.receipt.as_ref().is_some_and(|receipt| receipt.is_replay);
                if starts_task
                    && !is_replay
                    && let Some(first) = open.latest_match(&write.outline)
                {
                    suspects.push(Suspects { kind: DoubtKind::PossibleRetry, first, second: writes[index] });
                    open.close(first.task);
                }
            }
            Event::Ended if write.call.succeeded() => open.close(task),
            Event::Ended => open.add(index),
        }
    }
    SearchResult { suspects, uncompared: open.uncompared }
}

/// The open writes, as indices into `writes`.
struct OpenWrites<'w, 'a> {
    writes: &'w [GroupedWrite<'a>],
    by_group: HashMap<Group, BTreeSet<usize>>,
    by_task: HashMap<usize, Vec<usize>>,
    uncompared: Vec<&'a Write>,
}

impl<'a> OpenWrites<'_, 'a> {
    fn add(&mut self, index: usize) {
        let GroupedWrite { write, task } = self.writes[index];
        let attempts = self.by_task.entry(task).or_default();
        // Equal attempts need only one entry, however often the agent tries.
        if attempts.last().is_some_and(|&last| self.writes[last].write.outline == write.outline) {
            return;
        }
        attempts.push(index);
        for group in Group::containing(&write.outline) {
            self.by_group.entry(group).or_default().insert(index);
        }
    }

    fn close(&mut self, task: usize) {
        for index in self.by_task.remove(&task).unwrap_or_default() {
            for group in Group::containing(&self.writes[index].write.outline) {
                self.by_group.entry(group).or_default().remove(&index);
            }
        }
    }

    fn latest_match(&mut self, later: &WriteOutline) -> Option<GroupedWrite<'a>> {
        for group in Group::to_search(later) {
            let Some(members) = self.by_group.get_mut(&group) else { continue };
            while members.len() > CANDIDATES_MAX {
                self.uncompared.extend(members.pop_first().map(|oldest| self.writes[oldest].write));
            }

            let mut candidates = members.iter().rev().map(|&index| self.writes[index]);
            if let Some(found) = candidates.find(|open| may_be_retried_as(&open.write.outline, later)) {
                return Some(found);
            }
        }
        None
    }
}

/// Compares two writes of one [`Group`].
fn may_be_retried_as(open: &WriteOutline, later: &WriteOutline) -> bool {
    if open.objects.differ_from(later.objects) {
        return false;
    }
    if open.tool != later.tool {
        return open.values.as_slice() == later.values.as_slice();
    }
    // A request such as `POST /orders/7/refund` has no values, so only its path says what it does.
    if open.values.as_slice().is_empty() && later.values.as_slice().is_empty() {
        return open.path == later.path;
    }
    !open.values.conflicts_with(&later.values) && open.values.shares_value_with(&later.values)
}

/// The open writes that are worth comparing with a later write. Each open write is in several groups.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Group {
    likeness: Likeness,
    task_field: TaskFieldFilter,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Likeness {
    SameTool(Fingerprint),
    SameValues(Fingerprint),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum TaskFieldFilter {
    Any,
    Exactly(Option<Fingerprint>),
}

impl Group {
    fn containing(open: &WriteOutline) -> Vec<Self> {
        Self::all(open, &[TaskFieldFilter::Any, TaskFieldFilter::Exactly(open.task_field)])
    }

    /// `--task-field` tells two writes apart only if both have that field.
    fn to_search(later: &WriteOutline) -> Vec<Self> {
        if later.task_field.is_none() {
            return Self::all(later, &[TaskFieldFilter::Any]);
        }
        Self::all(later, &[TaskFieldFilter::Exactly(later.task_field), TaskFieldFilter::Exactly(None)])
    }

    fn all(outline: &WriteOutline, filters: &[TaskFieldFilter]) -> Vec<Self> {
        // One value is too little across tools: `refund(7)` and `notify(7)` are two steps for one order.
        let values = outline.values.as_slice();
        let same_values = (values.len() >= 2).then(|| Likeness::SameValues(Fingerprint::of(values)));

        let mut groups = Vec::new();
        for likeness in [Likeness::SameTool(outline.tool)].into_iter().chain(same_values) {
            groups.extend(filters.iter().map(|&task_field| Self { likeness, task_field }));
        }
        groups
    }
}

// An identical write that succeeds twice.

fn repeated_successes<'a>(writes: &[GroupedWrite<'a>], changes: &Changes) -> Vec<Suspects<'a>> {
    let mut latest_by_request = HashMap::new();
    let mut requests_with_lost_result = HashSet::new();
    let mut suspects = Vec::new();
    for &second in writes {
        let Write { call, tool_name, turn, .. } = second.write;
        if call.key != LoggedKey::Absent {
            continue;
        }

        let payload = call.arguments.as_ref().and_then(|arguments| arguments.fingerprint_without_counters());
        let request = Fingerprint::of((turn, tool_name, payload));
        if !call.succeeded_even_if_unseen() {
            requests_with_lost_result.insert(request);
            continue;
        }
        // The guard's replay counts as the success of the call that lost this result, if there is one.
        let follows_lost_result = requests_with_lost_result.remove(&request);
        if call.is_guard_replay() && !follows_lost_result {
            continue;
        }

        if let Some(first) = latest_by_request.insert(request, second)
            && !changes.has_change_between(first.write, second.write)
            && may_have_two_effects(first.write, second.write, changes)
        {
            suspects.push(Suspects { kind: DoubtKind::RepeatedWrite, first, second });
        }
    }
    suspects
}

fn may_have_two_effects(first: &Write, second: &Write, changes: &Changes) -> bool {
    // A call that the guard confirmed has no result in the log, so nothing shows that the two had one effect.
    let Some(receipt) = &second.receipt else { return true };
    let Some(first_receipt) = &first.receipt else { return !receipt.is_replay };
    let shows_one_object = receipt.names_object && receipt.repeats(first_receipt);
    if receipt.is_replay || shows_one_object {
        return false;
    }

    if second.is_shell_or_code() {
        return tool::is_same_command(&first.call.argument_map(), &second.call.argument_map());
    }
    if second.access == Access::Create || second.is_known_to_change_data {
        return true;
    }
    // A tool such as `browser_click` is repeated all the time, so its results must give a reason for doubt.
    first_receipt.names_object || receipt.names_object || repeats::revised_success(first, second, changes).is_some()
}
