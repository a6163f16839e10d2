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
            // An endpoint that never raised the count, like `POST /login`, needs no test. But an order looks the same
            // if it ran beside a faulted login, and the lab credited its effect to that login.
            AbsenceReason::UncountedEndpoint => self.unfaulted_possible_writers.contains(&task),
            AbsenceReason::Missing | AbsenceReason::MistakenForOtherTask | AbsenceReason::Unknown(_) => {
                !self.counts_as_tested(task)
            }
        }
    }

    pub(super) fn counts_as_tested(&self, task: usize) -> bool {
        if self.ledger.tasks.all[task].was_faulted || self.resends_faulted_request(task) {
            return true;
        }

        // The rest is guesswork, which the lab allows only if it can check the total against the intended number.
        if !self.knows_intended_effect_count() {
            return false;
        }
        if self.ledger.has_effect(task) {
            self.rewords_faulted_request(task)
        } else {
            // The task is taken for a spare attempt at another task's operation. If it is really a lost order, the
            // check of the total is responsible for reporting it.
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
        let original = ledger.task_identity(previous);
        let retry = ledger.task_identity(task);
        let has_same_fields = original.outline.field_names == retry.outline.field_names;
        let has_same_key = original.has_same_key(retry) == Some(true);
        original.endpoint == retry.endpoint && (has_same_fields || has_same_key)
    }
}
