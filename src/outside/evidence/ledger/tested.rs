//! `retryscope lab` has injected a fault into a run. The run proves nothing about an operation that the fault missed,
//! so the report lists such tasks as *untested*. This file decides which tasks belong on that list.
//!
//! A task needs no test of its own if it is really another attempt at a task that the fault did hit. The lab recognises
//! two kinds of such an attempt:
//!
//! - A *resend* is nearly the same request, perhaps with another `note` or a new access token.
//! - A *rewording* orders `{"item": "one book"}` after the fault has lost `{"item": "a book"}`. That could also be a
//!   second order, so the lab accepts it only if it can check the total, as with `--expect 1`.

use super::absence::AbsenceReason;
use super::judge::Judge;
use super::links::LinkRule;

impl Judge<'_> {
    pub(super) fn first_calls_of_untested_tasks(&self) -> Vec<usize> {
        let listed = self.ledger.task_indices().filter(|task| self.is_listed_as_untested(*task));
        listed.map(|task| self.ledger.tasks.all[task].first_call).collect()
    }

    fn is_listed_as_untested(&self, task: usize) -> bool {
        if self.ledger.has_effect(task) {
            return !self.counts_as_tested(task);
        }

        // The task has no effect, so the answer depends on why it has none.
        match self.absence_reason(task) {
            // Another task of the same operation took effect, and is listed if necessary.
            AbsenceReason::SameOperationAsTaskWithEffect => false,
            // The task's endpoint never raised the count, so it seems to write nothing, and normally needs no test. But
            // an order's effect may have been credited to a login that ran beside it. `POST /orders` then looks
            // uncounted, and the order must still be listed.
            AbsenceReason::UncountedEndpoint => self.unfaulted_possible_writers.contains(&task),
            // The task is a write that was lost, or may have been.
            AbsenceReason::Missing | AbsenceReason::MistakenForOtherTask | AbsenceReason::Unknown(_) => {
                !self.counts_as_tested(task)
            }
        }
    }

    /// Whether a fault hit this task, or this task seems to be another attempt that needs no test of its own.
    pub(super) fn counts_as_tested(&self, task: usize) -> bool {
        if self.ledger.tasks.all[task].was_faulted || self.resends_faulted_request(task) {
            return true;
        }

        // The remaining cases are guesses. They are allowed only if the lab can check the total number of effects.
        if !self.knows_intended_effect_count() {
            return false;
        }
        if self.ledger.has_effect(task) {
            self.rewords_faulted_request(task)
        } else {
            // A task without an effect is assumed to be a spare attempt at another task. If it is really a lost order,
            // the total is too low, or a duplicate has taken its place. The check of the total looks for both.
            true
        }
    }

    /// Whether this task resends the request of a failed task that a fault hit. The two requests must be *similar*:
    /// equal in route and payload, apart from a remark such as `note` or `memo`.
    fn resends_faulted_request(&self, task: usize) -> bool {
        let rule = if self.ledger.task_identity(task).operation_id.is_some() {
            // This rule compares the operation ID as well as any key. It ignores the caller, because a retry of order 7
            // may have a new access token.
            LinkRule::SimilarRequestWithSameKey
        } else {
            // Without an ID, only the caller's credentials tell a retry from another customer's order.
            LinkRule::SimilarRequestFromSameCaller
        };
        self.retry_links.original_was_faulted(task, rule)
    }

    /// Whether this task seems to retry the previous task, which was hit by a fault and failed without an effect.
    fn rewords_faulted_request(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let Some(previous) = task.checked_sub(1) else { return false };
        // If both tasks took effect, they count as two operations, so this one needs its own test.
        let failed_without_effect = ledger.failed_for_client(previous) && !ledger.has_effect(previous);
        if !failed_without_effect {
            return false;
        }
        // A retry after some other failure does not test the injected fault.
        if !ledger.tasks.all[previous].was_faulted {
            return false;
        }
        // A request that got a 401, say, never reached the code that writes, so its fault tested nothing.
        if self.was_asked_for_credentials_or_input(previous) {
            return false;
        }

        // A reworded retry goes to the same endpoint, and keeps its field names or its idempotency key.
        let original = ledger.task_identity(previous);
        let retry = ledger.task_identity(task);
        let has_same_fields = original.outline.field_names == retry.outline.field_names;
        let has_same_key = original.has_same_key(retry) == Some(true);
        original.endpoint == retry.endpoint && (has_same_fields || has_same_key)
    }
}
