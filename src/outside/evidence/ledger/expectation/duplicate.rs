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
}
