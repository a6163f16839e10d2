//! Facts about a client's behaviour, from which the lab chooses the advice in its report. For example, if the client
//! sent a second order under the key of its first, that explains why the second had no effect.

use std::collections::HashSet;

use super::Ledger;
use crate::evidence::tasks::Task;

/// Whether two calls have the same operation ID: the value of the task field, such as `order_id`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OperationIdComparison {
    Same,
    Different,
}

impl Ledger {
    /// Whether the client has received a success for every task.
    pub(crate) fn has_success_for_every_task(&self) -> bool {
        self.tasks.all.iter().all(Task::client_saw_success)
    }

    /// Whether a task neither succeeded for the client nor took effect.
    pub(crate) fn has_abandoned_task(&self) -> bool {
        self.task_indices().any(|task| self.failed_for_client(task) && !self.has_effect(task))
    }

    /// Whether the client seems to have kept the idempotency key of a completed operation for its next operation. The
    /// lab asks this to explain a missing effect.
    pub(crate) fn has_reused_completed_key(&self) -> bool {
        // Two identical orders under one key look like one task with two successes. Blame the key for the missing
        // effect only if every task succeeded. Otherwise, a failed task may be the cause.
        if self.has_success_for_every_task()
            && self.tasks.all.iter().any(|task| task.client_saw_several_successes() && task.identity.key.is_some())
        {
            return true;
        }
        // Two different orders under one key are two tasks. For example, a book was ordered under `k1`, and then a lamp
        // under `k1` had no effect.
        self.task_indices().any(|task| !self.has_effect(task) && self.reuses_idempotency_key_of_completed_task(task))
    }

    /// Whether this task's key was first used by another task that has succeeded, with the same caller. A service may
    /// keep separate keys for each endpoint, so on another endpoint, the task must also have been rejected.
    fn reuses_idempotency_key_of_completed_task(&self, task: usize) -> bool {
        let identity = &self.tasks.all[task].identity;
        let Some(idempotency_key) = identity.key else { return false };
        let first_task = self.tasks.first_task_with_key(idempotency_key);
        let first = &self.tasks.all[first_task];
        first_task != task
            && first.client_saw_success()
            && first.identity.caller == identity.caller
            && (first.identity.endpoint == identity.endpoint || self.tasks.all[task].client_saw_rejection())
    }

    /// Whether any request may be a retry: it repeats a task, or it follows a failure.
    pub(crate) fn has_possible_retry(&self) -> bool {
        self.has_resent_task() || self.tasks.all.iter().any(|task| task.began_while_other_task_awaited_retry)
    }

    pub(crate) fn has_resent_task(&self) -> bool {
        // Each task starts with one call, so any further call repeats a task.
        self.tasks.calls.len() > self.tasks.all.len()
    }

    /// Whether the client has sent a call's task again.
    pub(crate) fn was_resent(&self, call: usize) -> bool {
        let task = self.task_of(call);
        // Calls are numbered in order of arrival.
        self.tasks.all[task].last_call > call
    }

    /// Whether the service reported success for a call's task, and the count did not change.
    pub(crate) fn succeeded_without_effect(&self, call: usize) -> bool {
        let task_result = &self.task_results[self.task_of(call)];
        self.has_count() && task_result.first_success.is_some() && task_result.effects == 0
    }

    /// Whether more tasks took effect than were expected, so that some of them are repeats.
    pub(crate) fn has_surplus_task(&self) -> bool {
        let tasks_with_effect = self.task_results.iter().filter(|task_result| task_result.effects > 0).count();
        self.expectation.is_some_and(|expectation| tasks_with_effect > expectation.effects())
    }

    /// Compares the operation IDs of two calls that caused a duplicate. If they are equal, the service could have
    /// recognised the repeat by its ID.
    ///
    /// Returns `None` if either call has no ID. Also returns `None` if the client sent an idempotency key, because
    /// the service is then expected to recognise the repeat by that key instead.
    pub(crate) fn compare_operation_ids(&self, [first, second]: [usize; 2]) -> Option<OperationIdComparison> {
        let is_same = self.tasks.operation_id_if_keyless(first)? == self.tasks.operation_id_if_keyless(second)?;
        Some(if is_same { OperationIdComparison::Same } else { OperationIdComparison::Different })
    }

    /// Whether the second call is the client's next step, and no repeat of the first. For example, `POST /orders`
    /// follows a `PUT /customers/7` that has succeeded, or a cancellation follows a payment that has failed.
    pub(crate) fn is_next_step(&self, calls: [usize; 2]) -> bool {
        let tasks = calls.map(|call| self.task_of(call));
        let [first, second] = tasks.map(|task| &self.tasks.all[task]);
        let follows_success = first.client_saw_success() && !second.began_while_other_task_awaited_retry;
        let has_same_values = first.identity.outline.payload.is_some()
            && first.identity.outline.payload == second.identity.outline.payload;
        let is_unlike_retry = !has_same_values && !self.resembles_retry(tasks);
        (follows_success || is_unlike_retry) && !first.identity.has_route_or_fields_of(&second.identity)
    }

    /// Whether each task that took effect or failed has an idempotency key of its own.
    pub(crate) fn has_own_key_for_each_write(&self) -> bool {
        let mut keys = HashSet::new();
        let mut writes = self.task_indices().filter(|task| self.has_effect(*task) || self.failed_for_client(*task));
        writes.all(|task| self.task_identity(task).key.is_some_and(|key| keys.insert(key)))
    }

    /// Whether two calls belong to tasks whose routes or payloads differ in more than their UUIDs.
    pub(crate) fn have_other_values(&self, calls: [usize; 2]) -> bool {
        let [first, second] = calls.map(|call| self.task_identity(self.task_of(call)).outline.without_uuids);
        first != second
    }

    /// Whether two calls come from the same caller, judging by their credentials.
    pub(crate) fn have_same_caller(&self, calls: [usize; 2]) -> bool {
        let [first, second] = calls.map(|call| self.task_identity(self.task_of(call)).caller);
        first == second
    }
}
