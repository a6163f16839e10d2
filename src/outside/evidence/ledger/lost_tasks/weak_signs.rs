//! The lab is about to report a task as lost: it has no effect, and no clear sign of being a retry, such as coming
//! right after a failure. This file looks for weaker signs, which turn "missing" into "unknown".
//!
//! For example, a client sends "book", "lamp" and "one book", which the lab lists as tasks 0, 1 and 2. "book" takes
//! effect but *fails*: the client receives no success. Its retry "one book" has no effect, and seems lost because it
//! does not come right after the failure.

use std::collections::HashSet;

use crate::evidence::Outcome;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::Link;

impl Judge<'_> {
    pub(super) fn all_have_weak_sign_of_retry(&self, seemingly_lost: &[usize]) -> bool {
        let tasks = &self.ledger.tasks;
        let has_key_per_effect = self.has_key_per_effect();
        let first_failure = self.failed_tasks_with_effect().next();
        let first_concurrent_failure = self
            .failed_tasks_with_effect()
            .find(|task| self.deliveries(*task).any(|delivery| delivery.overlaps_other_task));

        seemingly_lost.iter().all(|&task| {
            // The client gives each operation its own key, and "one book" has the key of "book".
            if has_key_per_effect && self.has_key_of_failed_request(task) {
                return true;
            }
            // If the user has chosen a field that names each task, such as `order_id`, it outweighs the other signs.
            if self.run_has_named_task {
                return false;
            }

            // The client runs its operations side by side, so "lamp" can come between a failure and its retry.
            let follows_concurrent_failure = first_concurrent_failure.is_some_and(|failed| failed < task);
            // The client uses one key for everything, and the service stores a key only on success. It answered "book"
            // with an error, so it stored the key for "lamp", and now rejects "one book" as another payload.
            let is_rejected_for_key = first_failure.is_some_and(|failed| failed < task)
                && tasks.all[task].client_saw_rejection()
                && tasks.earlier_task_has_same_key(task);
            // No other task, earlier or later, has this key. A replay then means that the service knew the content.
            let is_recognised = self.has_outcome(task, Outcome::Replay) && !tasks.any_other_task_has_same_key(task);
            follows_concurrent_failure || is_rejected_for_key || is_recognised
        })
    }

    fn has_key_of_failed_request(&self, task: usize) -> bool {
        let has_key_of_failed_task = self.links.possible_original_took_effect(task, Link::SameCallerAndKey);
        // A request can also fail within a task that succeeds. "book" fails under k1, and an equal "book" succeeds
        // under k2, so the lab groups them into one task. "one book" under k1 still follows a failure under its key.
        has_key_of_failed_task || self.ledger.tasks.all[task].follows_failure_under_key
    }

    /// Whether each effect came under a key of its own, so that the client has no constant key.
    pub(super) fn has_key_per_effect(&self) -> bool {
        let keys: Vec<_> = self.tasks_with_effect().map(|task| self.ledger.identity(task).key).collect();
        // One task alone cannot show whether the key changes.
        if keys.len() < 2 {
            return false;
        }
        let distinct_keys: HashSet<_> = keys.iter().flatten().collect();
        distinct_keys.len() == keys.len()
    }
}
