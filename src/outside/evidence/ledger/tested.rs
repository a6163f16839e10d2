//! `retryscope lab` has injected a fault into a run. The run proves nothing about an operation that the fault missed,
//! so the report lists such tasks as *untested*. This file decides which tasks belong on that list.
//!
//! For example, the fault loses `{"item": "a book"}`, and the client then orders `{"item": "one book"}`. The lab sees
//! two tasks, and the second is untested. But with `--expect 1`, the lab takes the second task for the retry of the
//! first, so it needs no test of its own.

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
        match self.absence_reason(task) {
            // The task that took effect represents this operation.
            AbsenceReason::SameOperationAsTaskWithEffect => false,
            // An endpoint that never raised the count, like `POST /login`, normally needs no test. It is listed only if
            // the task had no fault and may have written after all. For example, an order overlaps with a login, and
            // the lab credits the order's effect to the login.
            AbsenceReason::UncountedEndpoint => self.unfaulted_possible_writers.contains(&task),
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

        // The task may still be a reworded attempt. The lab assumes that only if it knows how many effects the client
        // intended, as from `--expect`, so that it can check the total.
        if !self.knows_intended_effect_count() {
            return false;
        }
        if self.ledger.has_effect(task) {
            self.rewords_faulted_request(task)
        } else {
            // A task without an effect is taken for another attempt at some other task's operation. If it is really a
            // lost order, the check of the total has to report it.
            true
        }
    }

    /// Whether this task resends the request of a task that was hit by a fault, and failed. The two requests must be
    /// *similar*: equal in route and payload, apart from fields that are named like a remark, such as `note` or `memo`.
    /// A request with a reworded `item` is therefore not similar.
    fn resends_faulted_request(&self, task: usize) -> bool {
        let rule = if self.ledger.task_identity(task).operation_id.is_some() {
            // The request has an operation ID, say order 7. A retry keeps that ID and any idempotency key, even if
            // a refreshed access token makes it look like another caller.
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
        // This task has an effect. If the previous task had one too, the total would count them as two operations.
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
