//! A run of `retryscope lab` has ended, and the lab knows how many effects the client intended. The user has passed
//! that number as `--expect`, or the lab has measured it in a run without a fault. Does this run have a duplicate?
//!
//! The lab can group two equal orders for a book into one task, which is then marked as duplicated. But with
//! `--expect`, the user may really want two books, so it takes more evidence:
//!
//! | Option | Effects | Duplicate? |
//! |---|---|---|
//! | No `--expect` | Two books in one task | Yes |
//! | `--expect 1` | Two books | Yes: there are too many |
//! | `--expect 1`, and no count | Two tasks succeeded, but both got order 1 | No: the second effect is not proven |
//! | `--expect 2` | Two books under one idempotency key | Yes: one key is one operation |
//! | `--expect 2` | Two books, and an order for a lamp had no effect | Yes: a book has taken the lamp's place |
//! | `--expect 2` | A book and its retry, and a lamp's order was replayed from an earlier run | Yes, likewise |
//! | `--expect 2` | Two books without a key, and nothing else was ordered | No |
//! | `--expect 3` | Two books without a key | No: the run is reported for the effect that it lacks |

use std::cmp::Ordering;
use std::collections::HashSet;

use crate::evidence::Ledger;
use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    pub(super) fn has_unintended_duplicate(&self, intended: usize) -> bool {
        let has_duplicated_task = self.ledger.has_duplicated_task();
        // Without `--expect`, nobody has said that equal orders may be intended, so no more evidence is required.
        if has_duplicated_task && !self.ledger.has_expect_option() {
            return true;
        }
        // One operation must never take effect twice, whatever the total is.
        if self.has_duplicate_within_one_operation() {
            return true;
        }
        match self.ledger.total_effects.cmp(&intended) {
            // A high total alone is not enough, because it may only be inferred from responses.
            Ordering::Greater => has_duplicated_task || self.is_excess_proven(intended),
            // The total is right, so the evidence must be an operation without an effect, like the lamp.
            Ordering::Equal => self.duplicate_replaced_other_operation(),
            // The equal orders may all be intended, as in the last row of the table.
            Ordering::Less => false,
        }
    }

    /// Whether two effects share one call, one idempotency key or one operation ID, such as an `order_id`.
    pub(super) fn has_duplicate_within_one_operation(&self) -> bool {
        let Ledger { tasks, task_results, .. } = self.ledger;
        tasks.all.iter().zip(task_results).any(|(task, task_result)| {
            let is_one_operation =
                task_result.has_duplicate_under_one_call_or_key || task.identity.has_explicit_operation_id();
            // This rule reports a duplicate even if the total matches `--expect`. So the lab must be sure that both
            // effects are this task's, and must not have guessed between tasks.
            task_result.is_duplicated && is_one_operation && !task_result.was_credited_by_guess
        })
    }

    /// Whether the service's count or its responses prove that there are more effects than intended.
    fn is_excess_proven(&self, intended: usize) -> bool {
        let service_reported_total = !self.ledger.infers_effects_from_responses();
        if service_reported_total {
            return true;
        }

        let writes = self.ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);
        // An MCP tool may return only "sent". If it is assumed to execute every call, each success is an effect.
        let assumed_effects = writes.clone().filter(|delivery| delivery.response.each_success_is_effect).count();
        // Other successes count once for each object, because two that both return order 1 may be one effect.
        let needing_proof = writes.filter(|delivery| !delivery.response.each_success_is_effect);
        let objects: HashSet<_> = needing_proof.filter_map(|delivery| delivery.response.object_fingerprint()).collect();
        assumed_effects + objects.len() > intended
    }

    /// A run of `retryscope lab --expect 2` has two effects, and both belong to one task that orders a book. Did the
    /// client want two books, or has a duplicate taken the place of another operation?
    ///
    /// If nothing else was ordered, both books are taken as intended. But if an order for a lamp had no effect, the
    /// client wanted a book and a lamp, and the second book is a duplicate.
    fn duplicate_replaced_other_operation(&self) -> bool {
        if !self.has_credible_duplicate() {
            return false;
        }
        let has_replayed_operation = self.ledger.task_indices().any(|task| self.may_be_replayed_from_earlier_run(task));
        self.has_operation_without_effect() || (has_replayed_operation && self.has_task_that_wrote_twice())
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
