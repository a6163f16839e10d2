//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. Could both be
//! the book?
//!
//! The lab groups requests into a task only if they look alike, so the two books may be in one task or in two.

use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    pub(in crate::evidence::ledger) fn credited_effects_suggest_duplicate(&self) -> bool {
        // "A book" took effect, and so did its unchanged retry.
        if self.has_task_that_wrote_twice() {
            return true;
        }
        // "A book" succeeded, and then took effect again with a new key. The lab lists that as two tasks.
        if self.equal_requests_took_effect() {
            return true;
        }
        // A job that ran twice ordered "a book" under two run IDs, or a retry ordered it at `/backup/orders`.
        if self.may_have_run_job_twice() || self.may_have_retried_on_backup_route() {
            return true;
        }

        // What remains are two different requests. They may still be one order, as when "a book" times out and is
        // retried as "one book". Without such a reason for suspicion, they are two orders.
        if self.reason_two_tasks_may_be_one().is_none() {
            return false;
        }

        // An *original* is a task that took effect, although its client saw a failure. The suspicion is dropped if
        // every original has a retry that the service deduplicated. Below, "a lamp" was suspected of being the retry,
        // because the lab does not understand the words. Finding the real retry clears "a lamp".
        //
        //   Task         The client saw   Effect
        //   "a book"     A timeout        Yes      <- the original
        //   "one book"   A success        No       <- its deduplicated retry
        //   "a lamp"     A success        Yes
        self.tasks_with_effect_despite_failure().any(|original| !self.has_deduplicated_retry(original))
    }

    /// Whether the next task, which is taken for the original's retry, succeeded without an effect.
    fn has_deduplicated_retry(&self, original: usize) -> bool {
        let ledger = self.ledger;
        // If the lab only guessed that the original caused its effect, that effect may really be the retry's.
        if ledger.task_results[original].was_credited_by_guess {
            return false;
        }
        let next = original + 1;
        next < ledger.tasks.all.len()
            && ledger.endpoint(next) == ledger.endpoint(original)
            && !ledger.failed_for_client(next)
            && !ledger.has_effect(next)
    }
}
