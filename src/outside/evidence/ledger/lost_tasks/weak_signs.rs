//! The lab is about to report a task as lost: it has no effect, and no clear sign of being a retry, such as coming
//! right after a failure. This file looks for weaker signs, which turn "missing" into "unknown".
//!
//! For example, a client sends "book", "lamp" and "one book", which the lab lists as three tasks. "book" takes
//! effect but *fails*: the client receives no success. Its retry "one book" has no effect, and seems lost because it
//! does not come right after the failure.

use std::collections::HashSet;

use crate::evidence::Outcome;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::Link;

impl Judge<'_> {
    /// Whether each of the tasks shows at least one of these signs:
    ///
    /// - It has the idempotency key of a failed request.
    /// - It follows a failure in a client that runs several operations at the same time.
    /// - It follows a failure, and was rejected under a key that had been used before.
    /// - It got a replay, although no other task has its key.
    pub(super) fn all_have_weak_sign_of_retry(&self, seemingly_lost: &[usize]) -> bool {
        let each_effect_has_own_key = self.each_effect_has_own_key();
        let first_failure = self.failed_tasks_with_effect().next();
        let first_concurrent_failure = self
            .failed_tasks_with_effect()
            .find(|task| self.deliveries(*task).any(|delivery| delivery.overlaps_other_task));

        seemingly_lost.iter().all(|&task| {
            // An equal key is a sign only if the client gives each operation its own key.
            if each_effect_has_own_key && self.has_key_of_failed_request(task) {
                return true;
            }

            // The user can choose a field that names each task, such as `order_id`. A reworded retry then joins the
            // task of the same name, and does not become a task of its own. So the signs below do not apply.
            if self.run_has_named_task {
                return false;
            }

            // If the client runs several operations at the same time, "lamp" can come between a failure and its retry.
            let follows_concurrent_failure = first_concurrent_failure.is_some_and(|failed| failed < task);
            let follows_failure = first_failure.is_some_and(|failed| failed < task);
            follows_concurrent_failure
                || (follows_failure && self.was_rejected_under_used_key(task))
                || self.got_replay_without_shared_key(task)
        })
    }

    fn has_key_of_failed_request(&self, task: usize) -> bool {
        let has_key_of_failed_task = self.links.possible_original_took_effect(task, Link::SameCallerAndKey);
        // A single request can fail although its task succeeds through another request. Its key counts as well.
        let previous_request_with_key_failed = self.ledger.tasks.all[task].follows_failure_under_key;
        has_key_of_failed_task || previous_request_with_key_failed
    }

    /// A retry can be rejected for its key. Suppose that a client uses one key for everything, and that the service
    /// stores a key only when it reports a success:
    ///
    /// 1. "book" takes effect, but gets an error. The service does not store the key.
    /// 2. "lamp" succeeds. The service stores the key with the lamp's payload.
    /// 3. The retry "one book" is rejected, because the key now belongs to another payload.
    fn was_rejected_under_used_key(&self, task: usize) -> bool {
        let tasks = &self.ledger.tasks;
        tasks.all[task].client_saw_rejection() && tasks.earlier_task_has_same_key(task)
    }

    /// If two tasks share a key, a replay may only mean that the service confused them. Without a shared key, a replay
    /// suggests that the service recognised the request's content.
    fn got_replay_without_shared_key(&self, task: usize) -> bool {
        self.has_outcome(task, Outcome::Replay) && !self.ledger.tasks.any_other_task_has_same_key(task)
    }

    /// Whether every task with an effect has an idempotency key, and all of those keys differ.
    pub(super) fn each_effect_has_own_key(&self) -> bool {
        let keys: Vec<_> = self.tasks_with_effect().map(|task| self.ledger.identity(task).key).collect();
        // One task alone cannot show whether the key changes.
        if keys.len() < 2 {
            return false;
        }
        let distinct_keys: HashSet<_> = keys.iter().flatten().collect();
        distinct_keys.len() == keys.len()
    }
}
