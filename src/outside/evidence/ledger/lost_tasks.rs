//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. That looks
//! like a pass. But was the book ordered twice, and the lamp lost?
//!
//! The main sign of that is a task without an effect. But the lab lists a reworded retry as a task too, and such a
//! retry needs no effect. So the result depends on how much the task without an effect looks like a retry:
//!
//! - `Trusted`: "a book" takes effect but gets a 500, and "one book" follows at once with the same key. "One book" has
//!   no effect, but is probably a retry, so the lab *excuses* that task. The second effect is the lamp's.
//! - `HidesLostTask`: both "a book" and "one book" take effect, and "a lamp" is then rejected under a new key. Nothing
//!   suggests that the lamp is a retry.
//! - `Doubtful`: the task shows only a weak sign of being a retry. For example, it reuses a key, but this client uses
//!   that key for everything.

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

/// The doubt that asks the user for an operation ID, such as `order_id`, to tell a retry from a new operation.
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
        let credited_effects_suggest_duplicate = self.credited_effects_suggest_duplicate();
        if credited_effects_suggest_duplicate {
            // A write that the lab itself blocked, such as an oversized one, is lost. It never became a task.
            if self.ledger.lab_blocked_write() {
                return TotalCheck::HidesLostTask;
            }
            let seemingly_lost = self.unexcused_tasks_without_effect();
            if !seemingly_lost.is_empty() {
                return if self.all_have_weak_sign_of_retry(&seemingly_lost) {
                    TotalCheck::Doubtful(NEEDS_OPERATION_IDS)
                } else {
                    TotalCheck::HidesLostTask
                };
            }
        }

        match self.doubt_about_hidden_loss(credited_effects_suggest_duplicate) {
            Some(doubt) => TotalCheck::Doubtful(doubt),
            None => TotalCheck::Trusted,
        }
    }

    /// A task is excused if its key, operation ID or payload ties it to a request that took effect, or if it seems to
    /// reword such a request.
    fn unexcused_tasks_without_effect(&self) -> Vec<usize> {
        self.without_rewordings(self.unmatched_writes_without_effect())
    }

    /// No task seems lost. Checks whether one of three wrong guesses may have hidden a loss.
    fn doubt_about_hidden_loss(&self, credited_effects_suggest_duplicate: bool) -> Option<Doubt> {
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
        if self.excused_task_may_be_lost(credited_effects_suggest_duplicate) {
            // If the run already has operation IDs, asking for them would not help.
            return Some(if self.run_has_explicit_operation_ids { Doubt::HiddenLoss } else { NEEDS_OPERATION_IDS });
        }
        None
    }
}
