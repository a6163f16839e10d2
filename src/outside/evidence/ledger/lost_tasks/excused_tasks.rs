//! A run of `retryscope lab --expect 2` has two effects, and is about to pass. So each write without an effect has been
//! *excused*: the lab has not reported it as lost. Could one of them be a lost order after all?
//!
//! 1. "A book" takes effect, but times out.
//! 2. Its retry, "one book", also takes effect and times out.
//! 3. "A lamp" is rejected, and the client stops.
//!
//! The lab does not understand words. It has excused "a lamp" as a further retry, only because that task came right
//! after a failure. Nothing confirms that guess, so the verdict becomes unknown.

use std::collections::{HashMap, HashSet};

use crate::evidence::Outcome;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::{CallId, Delivery, TaskId};

impl Judge<'_> {
    /// `credits_suggest_duplicate` says whether two credited effects may be one operation, like the two books above.
    pub(super) fn excused_task_may_be_lost(&self, credits_suggest_duplicate: bool) -> bool {
        // The credits themselves may be wrong:
        //
        // 1. "A book" takes effect, but times out.
        // 2. It is resent without a key while "a pen" is running, and both succeed.
        // 3. The count rises by one. The lab credits the pen, but the effect may be a second book.
        //
        // The lab is then unsure which calls took effect, so every unconfirmed excuse is in doubt.
        if self.may_have_credited_repeat_to_other_task() {
            return self.tasks_with_unconfirmed_excuse().next().is_some();
        }

        // Otherwise, the credits must show both a possible duplicate and a task that stayed undone.
        if !credits_suggest_duplicate {
            return false;
        }
        let Some(&last_call_with_effect) = self.ledger.calls_with_effect.iter().max() else { return false };
        self.tasks_with_unconfirmed_excuse().any(|task| self.stayed_undone(task, last_call_with_effect))
    }

    /// An excuse is confirmed if the task got a replay, or if its key or operation ID took effect in another task.
    fn tasks_with_unconfirmed_excuse(&self) -> impl Iterator<Item = TaskId> {
        let tasks = &self.ledger.tasks.all;
        // Collect the idempotency keys and the operation IDs under which tasks took effect.
        let mut tasks_with_effect_per_key: HashMap<_, usize> = HashMap::new();
        let mut ids_with_effect = HashSet::new();
        for task in self.tasks_with_effect() {
            let identity = &tasks[task].identity;
            if let Some(key) = identity.key {
                *tasks_with_effect_per_key.entry(key).or_default() += 1;
            }
            if identity.has_explicit_operation_id() {
                ids_with_effect.insert(identity.operation_id);
            }
        }

        let excused_tasks = self.possibly_lost_writes();
        excused_tasks.filter(move |&task| {
            let identity = &tasks[task].identity;
            // A key shows a retry only if exactly one task took effect under it. If several did, the client may be
            // using that key for everything.
            let key_took_effect_once = identity.key.is_some_and(|key| tasks_with_effect_per_key.get(&key) == Some(&1));
            let id_took_effect = ids_with_effect.contains(&identity.operation_id);
            let is_replayed = self.has_outcome(task, Outcome::Replay) || self.got_response_of_other_task(task);
            let is_confirmed = key_took_effect_once || id_took_effect || is_replayed;
            !is_confirmed
        })
    }

    /// Whether a task without an effect seems to have stayed undone, because no retry made up for it.
    fn stayed_undone(&self, task: TaskId, last_call_with_effect: CallId) -> bool {
        // After a success, the client believes that the order is placed, and has no reason to retry.
        if self.deliveries(task).any(Delivery::is_success_without_sign_of_replay) {
            return true;
        }

        // After a failure, any later call with an effect may be the task's reworded retry. This can miss a loss: if
        // steps 2 and 3 in the header are swapped, "one book" is taken for the lamp's retry, and the run passes.
        let task = &self.ledger.tasks.all[task];
        let retry_may_have_taken_effect = task.latest_failure_precedes(last_call_with_effect);
        task.awaits_retry() && !retry_may_have_taken_effect
    }
}
