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
//! | Sign | It counts only if | It counts in a run with operation IDs |
//! |---|---|---|
//! | The task has the key of a failed request | Each task with an effect has its own key | Yes |
//! | An original ran beside another task | The task comes after that original | No |
//! | The task was rejected under a used key | The task comes after an original | No |
//! | The task got a replay | No other task has its key | No |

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
            // An equal key would prove nothing if the client used one key for everything.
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

    fn has_key_of_failed_request(&self, task: usize) -> bool {
        // This finds "book" however many calls have used its key since, but only if "book" never succeeds.
        let has_key_of_original = self.retry_links.has_possible_original_with_effect(task, LinkRule::SameCallerAndKey);
        // This finds "book" even if it is later resent and succeeds, but looks only at the latest call with the key.
        let follows_failure_with_key = self.ledger.tasks.all[task].previous_call_with_key_failed;
        has_key_of_original || follows_failure_with_key
    }

    /// A harmless retry can be rejected if the client uses one key for everything, and the service stores a key only
    /// with a success. In the example, the key then belongs to "lamp", so "one book" is rejected for its other payload.
    fn was_rejected_under_used_key(&self, task: usize) -> bool {
        let tasks = &self.ledger.tasks;
        tasks.all[task].client_saw_rejection() && tasks.earlier_task_has_same_key(task)
    }

    /// Whether the task got a replay, although no other task has its key. The service has then probably recognised the
    /// retry by its content. Under a shared key, it might only have mistaken a new order for a repeat.
    fn got_replay_without_shared_key(&self, task: usize) -> bool {
        self.has_outcome(task, Outcome::Replay) && !self.ledger.tasks.any_other_task_has_same_key(task)
    }
}
