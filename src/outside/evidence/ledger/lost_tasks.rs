//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. That looks
//! like a pass. But was the book ordered twice, and the lamp lost?
//!
//! The main sign of that is a task without an effect. But the lab lists a reworded retry as a task too, and such a
//! retry needs no effect. Suppose that "a book" takes effect under the key k1, but gets a 500:
//!
//! | Second request | Third request | The task without an effect | Result |
//! |---|---|---|---|
//! | "One book", k1: deduplicated | "A lamp", k2: takes effect | Succeeds right after the failure | `Trusted` |
//! | "A lamp", k1: takes effect | "One book", k1: rejected | Only has the key that all tasks have | `Doubtful` |
//! | "One book", k2: takes effect | "A lamp", k3: rejected | Shows no sign of being a retry | `HidesLostTask` |

mod duplicate;
mod duplicate_evidence;
mod excused_tasks;
mod late_effect;
mod matches;
mod other_caller;
mod rejected_task;
mod rewordings;
mod weak_signs;

#[cfg(test)]
mod tests;

use super::judge::Judge;
use crate::evidence::Doubt;

/// The lab cannot tell a retry from a new operation. This doubt asks the user for an operation ID, such as `order_id`.
/// Its released name does not say that, so this file uses an alias.
const NEEDS_OPERATION_IDS: Doubt = Doubt::IdenticalTasks;

/// Whether a total of effects that equals the intended number can be trusted.
pub(super) enum TotalCheck {
    Trusted,
    /// A duplicate has made up for a task without an effect.
    HidesLostTask,
    Doubtful(Doubt),
}

impl Judge<'_> {
    pub(super) fn check_total_for_lost_task(&self) -> TotalCheck {
        // The lamp was rejected, and only seems to have an effect, because the lab credited it with the second book.
        if self.has_repeat_credited_to_rejected_task() {
            return TotalCheck::HidesLostTask;
        }

        // The main rule: two of the credited effects may be one operation, and another operation had no effect.
        let credits_suggest_duplicate = self.credits_suggest_duplicate();
        if credits_suggest_duplicate {
            // A write that the lab itself blocked, such as an oversized one, is lost. It never became a task.
            if self.ledger.lab_blocked_write() {
                return TotalCheck::HidesLostTask;
            }
            // A task is *excused* if it seems to be another attempt at an operation that took effect. It may match that
            // request apart from, say, its access token. Or it may have other words, but come right after a failure.
            let unmatched = self.unmatched_writes_without_effect();
            let seemingly_lost = self.without_rewordings(unmatched);
            if !seemingly_lost.is_empty() {
                // These are the second and the third row of the table.
                return if self.all_have_weak_sign_of_retry(&seemingly_lost) {
                    TotalCheck::Doubtful(NEEDS_OPERATION_IDS)
                } else {
                    TotalCheck::HidesLostTask
                };
            }
        }

        match self.doubt_about_hidden_loss(credits_suggest_duplicate) {
            Some(doubt) => TotalCheck::Doubtful(doubt),
            None => TotalCheck::Trusted,
        }
    }

    /// No task seems lost, but that may be due to one of three wrong guesses. The credits need not suggest a duplicate
    /// here, because a second book may have been credited to another task.
    fn doubt_about_hidden_loss(&self, credits_suggest_duplicate: bool) -> Option<Doubt> {
        // A loss can only hide behind a duplicate, which takes two effects.
        if self.ledger.total_effects < 2 {
            return None;
        }

        // One customer's second book was taken for the retry of another customer's lost order.
        if self.duplicate_may_hide_other_callers_loss() {
            return Some(NEEDS_OPERATION_IDS);
        }
        // A second book was taken for a late effect of the lamp's order.
        if self.late_effect_may_hide_loss() {
            return Some(Doubt::HiddenLoss);
        }
        // "A lamp" was taken for a rewording of "a book", although no key, operation ID or replay confirms that.
        if self.excused_task_may_be_lost(credits_suggest_duplicate) {
            // If the run already has operation IDs, asking for them would not help.
            return Some(if self.run_has_explicit_operation_ids { Doubt::HiddenLoss } else { NEEDS_OPERATION_IDS });
        }
        None
    }
}
