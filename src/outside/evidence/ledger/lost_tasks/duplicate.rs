//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. Could both be
//! the book?
//!
//! The lab groups requests into a task only if they look alike, so the two books may be in one task or in two.

use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    pub(super) fn may_have_duplicate(&self) -> bool {
        // "A book" took effect, and so did its unchanged retry.
        if self.has_task_that_wrote_twice() {
            return true;
        }
        // "A book" succeeded, and then took effect again with a new key. The lab lists that as two tasks.
        if self.equal_requests_took_effect() {
            return true;
        }

        // Even two different requests may be one order. A job may have run again with a new `run_id`, or a model may
        // have retried "a book" as "one book".
        let two_tasks_may_be_one = self.reason_two_tasks_may_be_one().is_some();
        two_tasks_may_be_one && !self.reworded_retries_were_deduplicated()
    }

    /// Whether the run has failed tasks with an effect, and the service deduplicated the retry of each. A task has
    /// *failed* if its client received no success, whatever happened at the service.
    ///
    /// | Task | The client saw | Effect |
    /// |---|---|---|
    /// | "a book" | A timeout | Yes |
    /// | "one book" | A success | No |
    /// | "a lamp" | A success | Yes |
    ///
    /// The lab does not understand the words, so after the timeout it suspects even "a lamp" of being the book's retry.
    /// The middle row clears that suspicion: the book has already been retried, without a second effect.
    fn reworded_retries_were_deduplicated(&self) -> bool {
        let has_failed_task_with_effect = self.failed_tasks_with_effect().next().is_some();
        has_failed_task_with_effect && self.failed_tasks_with_effect().all(|task| self.has_deduplicated_retry(task))
    }

    /// Whether the task right after a failed task, which is taken for its retry, succeeded without an effect.
    fn has_deduplicated_retry(&self, task: usize) -> bool {
        let ledger = self.ledger;
        // If the lab only guessed that the failed task caused its effect, that effect may really be the retry's.
        if ledger.task_results[task].has_guessed_effect {
            return false;
        }
        let next = task + 1;
        next < ledger.tasks.all.len()
            && ledger.endpoint(next) == ledger.endpoint(task)
            && !ledger.failed_for_client(next)
            && !ledger.has_effect(next)
    }
}
