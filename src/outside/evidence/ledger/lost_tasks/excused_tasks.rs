//! A client orders a book and a lamp under `retryscope lab --expect 2`, and the service counts two orders. A further
//! task has no effect, but the lab has so far *excused* it, perhaps only because it came right after a failure. Before
//! the run passes, this file asks whether such a task may be a lost order after all.
//!
//! For example, "a book" takes effect but times out. The client then sends "one book" and "a lamp", and only one of
//! them takes effect. If that is the lamp, all is well. Otherwise, there are two books and no lamp. The lab does not
//! understand words, so it cannot tell which happened.

use std::collections::{HashMap, HashSet};

use crate::evidence::Outcome;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::{CallId, Delivery, TaskId};

impl Judge<'_> {
    /// `may_have_duplicate` says whether two credited effects may be one operation, as in the example.
    pub(super) fn excused_task_may_be_lost(&self, may_have_duplicate: bool) -> bool {
        // The run has a sign of a wrong credit, such as a keyless repeat that succeeded beside another task. The lab is
        // then unsure which calls took effect, so only a clear retry stays excused.
        if self.may_have_credited_repeat_to_other_task() {
            return self.excused_without_clear_sign_of_retry().next().is_some();
        }

        // Otherwise, the lab trusts its credits. They must show both a possible second book and a task that no retry
        // has made up for.
        if !may_have_duplicate {
            return false;
        }
        let Some(&last_call_with_effect) = self.ledger.calls_with_effect.iter().max() else { return false };
        self.excused_without_clear_sign_of_retry().any(|task| self.stayed_undone(task, last_call_with_effect))
    }

    /// A task is clearly a retry if it got a replay, or if its key or operation ID took effect in another task.
    fn excused_without_clear_sign_of_retry(&self) -> impl Iterator<Item = TaskId> {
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

        // Start from the tasks that have no effect and may have needed one, unlike a login.
        self.possibly_lost_writes().filter(move |&task| {
            let identity = &tasks[task].identity;
            // A key shows a retry only if exactly one task took effect under it. If several did, the client may be
            // using that key for everything.
            let key_took_effect_once = identity.key.is_some_and(|key| tasks_with_effect_per_key.get(&key) == Some(&1));
            let id_took_effect = ids_with_effect.contains(&identity.operation_id);
            let is_replayed = self.has_outcome(task, Outcome::Replay) || self.got_response_of_other_task(task);
            let is_clearly_retry = key_took_effect_once || id_took_effect || is_replayed;
            !is_clearly_retry
        })
    }

    /// Whether a task without an effect seems to have stayed undone, because no retry made up for it.
    fn stayed_undone(&self, task: TaskId, last_call_with_effect: CallId) -> bool {
        // After a success, the client believes that the order is placed, and has no reason to retry.
        if self.deliveries(task).any(Delivery::is_success_without_sign_of_replay) {
            return true;
        }

        // Otherwise, the client must have seen the task fail. Any call that it sent afterwards may be a reworded retry,
        // so none of those may have taken effect.
        let task = &self.ledger.tasks.all[task];
        task.awaits_retry() && !task.latest_failure_precedes(last_call_with_effect)
    }
}
