//! Groups the calls of real clients into tasks. A second charge in one task is a duplicate.
//!
//! Real clients do not say which calls are retries. So each call gets one or two *identities*, and calls that share
//! an identity belong to one task. A task gets its id with its first charge.
//!
//! For example, the mock service identifies calls by their customer. Charges of `acme`, `globex` and `acme` belong to
//! the tasks 0, 1 and 0, so the third is a duplicate.

use std::collections::{BTreeMap, BTreeSet};

use super::{LiveSimulator, NO_CALL};
use crate::model::task::payee;
use crate::model::{ArgsId, TaskId};
use crate::sim::queue::SentCall;
use crate::trace::Key;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TaskIdentity {
    /// The number that was passed to [`LiveSimulator::assign_next_call`].
    Assigned(usize),
    Key(Key),
    Args(ArgsId),
    /// All calls without a customer share the identity `Customer(None)`.
    Customer(Option<String>),
}

#[derive(Debug, Default)]
pub(super) struct TaskGrouping {
    /// The task that [`LiveSimulator::assign_next_call`] gave to each call, if any. Call 1 is at index 0.
    pub(super) assigned_tasks: Vec<Option<usize>>,
    /// The limit from [`LiveSimulator::limit_tasks`].
    task_limit: Option<usize>,
    /// Finds a charged task by any of its identities.
    pub(super) charged_tasks: BTreeMap<TaskIdentity, TaskId>,
}

impl LiveSimulator {
    /// Assigns the next call to a task. Without this, the mock service treats each customer as one task.
    pub fn assign_next_call(&mut self, task: usize) {
        // The list has one entry for each call, so first fill in the earlier calls that were not assigned.
        self.grouping.assigned_tasks.resize(self.calls(), None);
        self.grouping.assigned_tasks.push(Some(task));
    }

    /// Sets the maximum number of tasks. With 1, a charge of a second customer counts as a duplicate of the first.
    pub const fn limit_tasks(&mut self, tasks: Option<usize>) {
        self.grouping.task_limit = tasks;
    }

    /// The task that gets the charge, if this call causes one now.
    pub(super) fn task_to_charge(&self, call: u32) -> TaskId {
        self.charged_task_of(call).unwrap_or_else(|| self.task_of_unrelated_charge())
    }

    /// The task for a charge that repeats no earlier one. That is a new task, if [`LiveSimulator::limit_tasks`] allows another.
    pub(super) fn task_of_unrelated_charge(&self) -> TaskId {
        // At the limit, one more charge counts as a duplicate of the latest.
        let task_count = self.recorder.charges_per_task.len();
        let is_at_limit = self.grouping.task_limit.is_some_and(|max| task_count >= max);
        if is_at_limit && let Some(latest) = self.charges().last() {
            return latest.task;
        }

        TaskId(u32::try_from(task_count).unwrap_or(u32::MAX))
    }

    /// With the mock service, a task is missing if a call has asked for it and it has no charge.
    pub(super) fn mark_uncharged_tasks_missing(&mut self) {
        let has_real_service = self.upstream.is_some();
        if has_real_service {
            return;
        }
        // With the mock service, each call has exactly one identity. So counting identities is counting tasks.
        let calls = (1..).take(self.calls());
        let requested: BTreeSet<TaskIdentity> = calls.flat_map(|call| self.task_identities(call)).collect();
        let uncharged = requested.iter().filter(|identity| !self.grouping.charged_tasks.contains_key(identity));
        self.mark_missing(uncharged.count());
    }

    /// Records how many tasks never took effect. Call it once, after the last charge.
    pub fn mark_missing(&mut self, missing: usize) {
        let tasks = self.recorder.charges_per_task.len() + missing;
        // With a single task, the empty ledger shows already that it is missing.
        if missing > 0 && tasks > 1 {
            self.warn(&format!("{missing} of {tasks} tasks never took effect."));
            self.recorder.charges_per_task.resize(tasks, 0);
            self.recorder.trace.amend(|observed| observed.tasks_missing = missing);
        }
    }

    /// Lets later calls find `task` by any identity of `call`, which has just charged it.
    pub(super) fn remember_charged_task(&mut self, call: u32, task: TaskId) {
        for identity in self.task_identities(call) {
            self.grouping.charged_tasks.entry(identity).or_insert(task);
        }
    }

    /// The task of a call, if that task has a charge.
    pub(super) fn charged_task_of(&self, call: u32) -> Option<TaskId> {
        self.task_identities(call).find_map(|identity| self.grouping.charged_tasks.get(&identity).copied())
    }

    pub(super) fn task_identities(&self, call: u32) -> impl Iterator<Item = TaskIdentity> + use<> {
        // A lookup is not a call, and belongs to no task.
        if call == NO_CALL {
            return [None, None].into_iter().flatten();
        }

        let SentCall { key, args, .. } = self.sent_call(call);
        // Calls are numbered from 1.
        let assigned_task = self.grouping.assigned_tasks.get(call as usize - 1).copied().flatten();
        let identities = if let Some(task) = assigned_task {
            [Some(TaskIdentity::Assigned(task)), None]
        } else if self.upstream.is_some() {
            // Calls to a real service are one task if they share either their key or their arguments.
            [key.map(TaskIdentity::Key), Some(TaskIdentity::Args(args))]
        } else {
            let customer = payee(self.recorder.trace.args(args).map());
            [Some(TaskIdentity::Customer(customer)), None]
        };
        identities.into_iter().flatten()
    }
}
