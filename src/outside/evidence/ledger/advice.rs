//! Facts about a client's behaviour, from which the lab chooses its advice.

use super::Ledger;
use crate::evidence::Fingerprint;
use crate::evidence::tasks::Task;

/// Whether two calls have the same *name*: the value of a field that the user has chosen to identify operations, such
/// as `order_id`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TaskNameComparison {
    Same,
    Different,
}

impl Ledger {
    /// Whether the client has received a success for every task.
    pub(crate) fn has_success_for_every_task(&self) -> bool {
        self.tasks.all.iter().all(Task::is_acknowledged)
    }

    /// Whether a task neither succeeded for the client nor took effect.
    pub(crate) fn has_abandoned_task(&self) -> bool {
        self.task_indices().any(|task| self.failed_for_client(task) && !self.has_effect(task))
    }

    /// Suppose that the lab has found an effect missing. Is that because the client kept the idempotency key of a
    /// completed operation for its next operation?
    pub(crate) fn has_reused_completed_key(&self) -> bool {
        // Two identical orders under one key look like one task with two successes. That is only a weak sign. If any
        // task failed, the failure could explain the missing effect instead, so every task must have succeeded.
        if self.has_success_for_every_task() && self.tasks.has_repeated_success_under_idempotency_key() {
            return true;
        }
        // Two different orders under one key are two tasks. For example, a book was ordered under `k1`, and then a lamp
        // under `k1` had no effect.
        self.task_indices()
            .any(|task| !self.has_effect(task) && self.tasks.reuses_idempotency_key_of_completed_task(task))
    }

    /// Whether any request may be a retry: it repeats a task, or it follows a failure.
    pub(crate) fn has_possible_retry(&self) -> bool {
        self.has_resent_task() || self.tasks.all.iter().any(|task| task.began_after_unresolved_failure)
    }

    pub(crate) fn has_resent_task(&self) -> bool {
        // Each task starts with one call, so any further call repeats a task.
        self.tasks.calls.len() > self.tasks.all.len()
    }

    /// Whether the client has sent a call's task again.
    pub(crate) fn was_resent(&self, call: usize) -> bool {
        self.tasks.all[self.tasks.calls[call].task].last_call > call
    }

    /// Whether the service reported success for a call's task, and the count did not change.
    pub(crate) fn succeeded_without_effect(&self, call: usize) -> bool {
        let task_result = &self.task_results[self.tasks.calls[call].task];
        self.has_count() && task_result.first_success.is_some() && task_result.effects == 0
    }

    /// Whether more tasks took effect than were expected, so that some of them are repeats.
    pub(crate) fn has_surplus_task(&self) -> bool {
        let tasks_with_effect = self.task_results.iter().filter(|task_result| task_result.effects > 0).count();
        self.expectation.is_some_and(|expectation| tasks_with_effect > expectation.effects())
    }

    /// Compares the names of two calls that caused a duplicate. An equal name could have revealed the repeat.
    ///
    /// Returns `None` if either call has no name. Also returns `None` if the client sent an idempotency key, because
    /// the service is then expected to go by that key.
    pub(crate) fn compare_task_names(&self, [first, second]: [usize; 2]) -> Option<TaskNameComparison> {
        let is_same = self.name_in_place_of_key(first)? == self.name_in_place_of_key(second)?;
        Some(if is_same { TaskNameComparison::Same } else { TaskNameComparison::Different })
    }

    fn name_in_place_of_key(&self, call: usize) -> Option<Fingerprint> {
        let call = &self.tasks.calls[call];
        // All calls of a task have the same name, so the name is stored with the task.
        let task = self.task_identity(call.task);
        let name = task.name_from_user()?;

        let task_began_with_key = task.key.is_some();
        // Without an idempotency key, this field would hold the name.
        let call_has_key = call.key_or_task_field != Some(name);
        if task_began_with_key || call_has_key { None } else { Some(name) }
    }

    pub(crate) fn have_same_caller(&self, calls: [usize; 2]) -> bool {
        let [first, second] = calls.map(|call| self.tasks.all[self.tasks.calls[call].task].identity.caller);
        first == second
    }
}
