//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. Could both be
//! the book?
//!
//! The lab cannot tell that two wordings mean the same, so it lists each wording as a task of its own. Suppose that
//! "a book" takes effect but *fails*: its client receives no success. Any later task with an effect may then be its
//! reworded retry, so even the lamp is suspected. The suspicion is cleared if the real retry can be seen, and had no
//! effect:
//!
//! | Task | Request | The client saw | Effect |
//! |---|---|---|---|
//! | 0 | "a book" | A timeout | Yes |
//! | 1 | "one book" | A success | No: the service deduplicated it |
//! | 2 | "a lamp" | A success | Yes |

use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    pub(super) fn may_have_duplicate(&self) -> bool {
        // The same words may have taken effect twice. Equal requests are normally one task. But under `--expect 2`, a
        // request that is sent again with a new key after a success starts a second task.
        if self.has_task_that_wrote_twice() || self.equal_requests_took_effect() {
            return true;
        }

        // Two tasks with an effect are suspected if the first failed, as "a book" did. They are also suspected if they
        // differ only in their route, or in a field such as `run_id`.
        let two_tasks_may_be_one = self.doubt_if_two_tasks_are_one().is_some();
        two_tasks_may_be_one && !self.retries_clear_suspicion()
    }

    fn retries_clear_suspicion(&self) -> bool {
        // If no failed task took effect, the suspicion comes from the route or the `run_id`. No retry can clear that.
        if self.failed_tasks_with_effect().next().is_none() {
            return false;
        }
        self.failed_tasks_with_effect().all(|task| self.has_deduplicated_retry(task))
    }

    /// Whether the task right after a failed task, which is taken for its retry, succeeded without an effect.
    fn has_deduplicated_retry(&self, task: usize) -> bool {
        let ledger = self.ledger;
        // If the lab only guessed that the failed task caused its effect, that effect may really be the retry's.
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
