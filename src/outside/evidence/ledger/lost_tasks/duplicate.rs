//! A lab run has the intended number of effects. Could two of them belong to one operation?
//!
//! The lab may have listed them under two tasks. For example, "book" takes effect but *fails*: its client receives no
//! success. The retry "one book" looks like a new task, and takes effect too.

use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    pub(super) fn may_have_duplicate(&self) -> bool {
        if self.has_task_that_wrote_twice() {
            return true;
        }
        if self.doubt_if_two_tasks_are_one().is_none() {
            return false;
        }
        // A job ran again, and its request took effect both times. That takes no failure and no retry.
        if self.request_and_rerun_took_effect() {
            return true;
        }

        // After "book" has failed, even "lamp" is suspected of being its retry. That suspicion is cleared if the real
        // retry can be seen, and had no effect.
        let has_failed_task = self.failed_tasks_with_effect().next().is_some();
        let is_cleared =
            has_failed_task && self.failed_tasks_with_effect().all(|task| self.has_deduplicated_retry(task));
        !is_cleared
    }

    /// Whether the task right after a failed task, which is taken for its retry, succeeded without an effect.
    fn has_deduplicated_retry(&self, task: usize) -> bool {
        let ledger = self.ledger;
        // If the lab had to guess which request caused the effect, it cannot be sure that the retry had none.
        if ledger.accounts[task].has_guessed_effect {
            return false;
        }
        let next = task + 1;
        next < ledger.tasks.all.len()
            && ledger.endpoint(next) == ledger.endpoint(task)
            && !ledger.failed_for_client(next)
            && !ledger.has_effect(next)
    }
}
