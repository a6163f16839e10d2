//! The lab is about to report a task as lost, because it has no effect. Could the task be a harmless retry instead?
//!
//! 1. A client orders "book". The order takes effect, but the client never sees a success for it. Such a task is an
//!    *original*.
//! 2. The client orders "lamp", which takes effect.
//! 3. The client retries its first order in other words, as "one book". The retry has no effect.
//!
//! The lab lists the three wordings as three tasks. It would take "one book" for a retry if that task came right after
//! the failure, but "lamp" is in between. This file looks for weaker signs of a retry, which make the verdict unknown:
//!
//! - The task has the idempotency key of a failed request.
//! - The client runs several operations at the same time.
//! - The service rejected the task, whose key had been used before.
//! - The service answered the task with a replay.

use std::collections::HashSet;

use crate::evidence::Outcome;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::LinkRule;

impl Judge<'_> {
    pub(super) fn all_have_weak_sign_of_retry(&self, seemingly_lost: &[usize]) -> bool {
        // These three facts about the run are the same for every task, so they are computed once.
        let each_effect_has_own_key = self.each_effect_has_own_key();
        // A retry must come after some original. Tasks are numbered in order of arrival, so it is enough to compare
        // a task's number with that of the earliest original.
        let first_original = self.tasks_with_effect_despite_failure().next();
        let first_concurrent_original = self
            .tasks_with_effect_despite_failure()
            .find(|task| self.deliveries(*task).any(|delivery| delivery.overlaps_other_task));

        seemingly_lost.iter().all(|&task| {
            // An equal key alone is a sign only if the client gives each operation its own key.
            if each_effect_has_own_key && self.has_key_of_failed_request(task) {
                return true;
            }

            // With an operation ID, such as `order_id`, a reworded retry joins its original's task, and does not become
            // a task of its own. So the signs below do not apply.
            if self.run_has_explicit_operation_ids {
                return false;
            }

            // A sequential client normally retries before it moves on. But if an original ran beside another task, the
            // client is concurrent, and any later task may be the retry.
            if first_concurrent_original.is_some_and(|original| original < task) {
                return true;
            }

            let follows_original = first_original.is_some_and(|original| original < task);
            if follows_original && self.was_rejected_under_used_key(task) {
                return true;
            }
            self.got_replay_without_shared_key(task)
        })
    }

    /// Whether the task reuses the key of a request for which the client saw a failure.
    fn has_key_of_failed_request(&self, task: usize) -> bool {
        // "book" is an original, and "one book" has its key. Other calls may have used that key in between.
        if self.retry_links.has_possible_original_with_effect(task, LinkRule::SameCallerAndKey) {
            return true;
        }
        // The test above misses a failed request that succeeds in the end, because that is not an original:
        //
        // 1. "book" times out.
        // 2. This task, "one book", is sent with the same key.
        // 3. "book" is resent, and succeeds.
        self.ledger.tasks.all[task].previous_call_with_key_failed
    }

    /// Whether the task was rejected, and an earlier task had used its key.
    ///
    /// A harmless retry can end that way. Suppose that a client uses one key for everything, and that the service
    /// stores a key only when it reports a success:
    ///
    /// 1. "book" takes effect, but gets an error. The service does not store the key.
    /// 2. "lamp" succeeds. The service stores the key with the lamp's payload.
    /// 3. The retry "one book" is rejected, because the key now belongs to another payload.
    fn was_rejected_under_used_key(&self, task: usize) -> bool {
        let tasks = &self.ledger.tasks;
        tasks.all[task].client_saw_rejection() && tasks.earlier_task_has_same_key(task)
    }

    /// Whether the task got a replay, although no other task has its key. The service has then probably recognised the
    /// retry by its content. Under a shared key, it might only have mistaken a new order for a repeat.
    fn got_replay_without_shared_key(&self, task: usize) -> bool {
        self.has_outcome(task, Outcome::Replay) && !self.ledger.tasks.any_other_task_has_same_key(task)
    }

    /// Whether every task with an effect has an idempotency key, and all of those keys differ.
    pub(super) fn each_effect_has_own_key(&self) -> bool {
        let keys: Vec<_> = self.tasks_with_effect().map(|task| self.ledger.task_identity(task).key).collect();
        // One task alone cannot show whether the key changes.
        if keys.len() < 2 {
            return false;
        }
        // The set is smaller than the list if a key is repeated, or if a task has none.
        let distinct_keys: HashSet<_> = keys.iter().flatten().collect();
        distinct_keys.len() == keys.len()
    }
}
