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
        if self.has_duplicate_within_one_operation() {
            return true;
        }
        match self.ledger.total_effects.cmp(&intended) {
            // There are too many effects, even if the lab has credited one of them to the wrong task.
            Ordering::Greater => has_duplicated_task || self.is_excess_proven(intended),
            // The total is right, so the evidence must be an operation without an effect, like the lamp.
            Ordering::Equal => self.duplicate_replaced_other_operation(),
            Ordering::Less => false,
        }
    }

    /// Whether two effects share one call, one idempotency key or one operation ID, such as an `order_id`.
    pub(super) fn has_duplicate_within_one_operation(&self) -> bool {
        let Ledger { tasks, task_results, .. } = self.ledger;
        tasks.all.iter().zip(task_results).any(|(task, task_result)| {
            let is_one_operation =
                task_result.has_duplicate_under_one_call_or_key || task.identity.has_explicit_operation_id();
            // If the count rose while two tasks were running, the lab guessed its cause. This rule overrules the
            // user's number with no support from the total, so it accepts no guess.
            task_result.is_duplicated && is_one_operation && !task_result.was_credited_by_guess
        })
    }

    fn is_excess_proven(&self, intended: usize) -> bool {
        let service_reported_total = !self.ledger.infers_effects_from_responses();
        if service_reported_total {
            return true;
        }

        // Two successes that both return order 1 may be one effect, so only distinct objects are proof. The exception
        // is an MCP tool that returns no id, but only "sent", say. Each of its executions is taken for an effect.
        let writes = self.ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);
        let assumed_effects = writes.clone().filter(|delivery| delivery.response.each_success_is_effect).count();
        let needing_proof = writes.filter(|delivery| !delivery.response.each_success_is_effect);
        let objects: HashSet<_> = needing_proof.filter_map(|delivery| delivery.response.object_fingerprint()).collect();
        assumed_effects + objects.len() > intended
    }
}
