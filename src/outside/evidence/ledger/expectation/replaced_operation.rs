//! A run of `retryscope lab --expect 2` has two effects, and both belong to one task that orders a book. Did the client
//! want two books, or has a duplicate taken the place of another operation?
//!
//! If nothing else was ordered, both books are taken as intended. But if an order for a lamp had no effect, the client
//! wanted a book and a lamp, and the second book is a duplicate.

use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    pub(super) fn duplicate_replaced_other_operation(&self) -> bool {
        self.has_credible_duplicate() && self.has_operation_without_effect()
    }

    /// If the count rose while two tasks were running, the lab has guessed which one caused the effect. Such a guess is
    /// accepted here, unless the run has a bulk request. A request for `["pen", "cup"]` has two effects, and the lab
    /// may have mistaken one of them for a second book.
    fn has_credible_duplicate(&self) -> bool {
        let run_has_bulk_request = self.ledger.any_request_had_several_effects();
        self.ledger.task_results.iter().any(|task_result| {
            let may_be_bulk_item = run_has_bulk_request && task_result.was_credited_by_guess;
            task_result.is_duplicated && !may_be_bulk_item
        })
    }

    /// An order counts whether it was lost or rejected. A login does not count, because it needs no effect.
    fn has_operation_without_effect(&self) -> bool {
        // A write that the lab itself blocked, such as an oversized one, has no effect and never became a task.
        if self.ledger.lab_blocked_write() {
            return true;
        }
        // If "a book" is retried as "one book", the lab lists the retry as a new task. That task may have no effect of
        // its own, but it is not a lost operation.
        self.writes_without_effect().any(|task| !self.is_reworded_retry(task))
    }

    /// Whether what the lab lists as a new task is only a retry in other words, under an earlier task's key.
    fn is_reworded_retry(&self, task_index: usize) -> bool {
        let task = &self.ledger.tasks.all[task_index];
        // Requests with the same `order_id` are grouped whatever their words, so a new task is a new operation.
        if task.identity.has_explicit_operation_id() {
            return false;
        }
        // A client retries after a failure, or while its first attempt is still running.
        let could_be_retry = task.began_while_other_task_awaited_retry
            || self.deliveries(task_index).any(|delivery| delivery.overlaps_other_task);
        could_be_retry && self.ledger.tasks.earlier_task_has_same_key(task_index)
    }
}
