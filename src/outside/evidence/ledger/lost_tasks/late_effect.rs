//! A client orders a book and a lamp under `retryscope lab --expect 2`, and each task is credited with an effect. But
//! the lamp's effect came late. Could it really be a second book?
//!
//! For example, the lamp's request succeeds while the count stays at 1. The count later rises to 2, but does not show
//! who raised it. The lab *guesses* that the lamp did, because that task has no effect yet. But the service may have
//! dropped the lamp, and ordered the book again.

use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    pub(super) fn late_effect_may_hide_loss(&self) -> bool {
        // A late effect is normal for a service that is known to write after it responds.
        if self.ledger.attribution.service_writes_late {
            return false;
        }

        // Look for the lamp: a task that succeeded without raising the count, and was later credited by a guess.
        let mut succeeded_before_effect =
            self.ledger.task_results.iter().filter(|task| task.had_success_without_effect);
        let has_late_effect = succeeded_before_effect.any(|task| task.was_credited_by_guess);
        if !has_late_effect {
            return false;
        }

        // A service that has already duplicated an order may have done so again.
        if self.has_task_that_wrote_twice() {
            return true;
        }
        // Otherwise, trust the guess unless there is a sign against it. For example, the book was resent without a key,
        // and succeeded while the lamp's request was running.
        self.may_have_credited_repeat_to_other_task()
    }
}
