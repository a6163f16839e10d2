//! `retryscope lab` has injected a fault into a run. The run proves nothing about an operation that the fault missed,
//! so the report lists such tasks as *untested*. This file decides which tasks belong on that list.
//!
//! It is not enough to ask which task the fault touched, because the lab groups requests into tasks by their looks. If
//! a fault hits "a book", the retry "one book" becomes a second task, which no fault touched. The operation was tested
//! all the same.

use super::judge::Judge;
use super::links::Link;

impl Judge<'_> {
    pub(super) fn is_untested(&self, task: usize) -> bool {
        if self.ledger.tasks.all[task].was_faulted || self.resends_faulted_request(task) {
            return false;
        }

        // No fault touched this task, which may be a reworded retry or a second order. To tell those apart, the lab
        // must know how many effects the client intends, as from `--expect 1`. Without that number, list the task.
        if !self.knows_intended_effect_count() {
            return true;
        }

        // A task without an effect may be a failed attempt, which needs no test of its own. It may also be a lost
        // order, but the lab catches that when it compares the total of effects with the intended number.
        if !self.ledger.has_effect(task) {
            return false;
        }

        // A task with an effect is untested, unless it looks like the retry of the attempt that the fault hit.
        !self.follows_faulted_attempt(task)
    }

    /// Whether this task resends the request of a task that was hit by a fault, and failed. The two requests must be
    /// *similar*: equal in route and payload, apart from free text such as a `note`.
    fn resends_faulted_request(&self, task: usize) -> bool {
        let link = if self.ledger.identity(task).name.is_some() {
            // The request names its operation, say order 7. A retry keeps that name and any idempotency key, even if
            // a refreshed access token makes it look like another caller.
            Link::SimilarRequestWithSameKeyAndName
        } else {
            // Without a name, only the caller's credentials tell a retry from another customer's order.
            Link::SimilarRequestFromSameCaller
        };
        self.links.matches_failed_task_with_fault(task, link)
    }

    /// Whether this task seems to retry the previous task, which was hit by a fault and failed without an effect.
    fn follows_faulted_attempt(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let Some(previous) = task.checked_sub(1) else { return false };
        let failed_without_effect = ledger.failed_for_client(previous) && !ledger.has_effect(previous);
        if !failed_without_effect || !ledger.tasks.all[previous].was_faulted {
            return false;
        }
        // A request that got a 401, say, never reached the code that writes, so its fault tested nothing.
        if self.was_asked_for_credentials_or_input(previous) {
            return false;
        }

        // A retry normally has the same field names as its first attempt, whereas a dry run, say, has an extra field.
        // If the idempotency key is the same, the request counts as a retry even with other fields.
        let has_same_fields =
            ledger.identity(previous).outline.field_names == ledger.identity(task).outline.field_names;
        let has_same_key = ledger.identity(previous).has_same_key(ledger.identity(task)) == Some(true);
        ledger.endpoint(previous) == ledger.endpoint(task) && (has_same_fields || has_same_key)
    }
}
