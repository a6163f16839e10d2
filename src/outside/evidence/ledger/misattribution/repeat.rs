//! An order for a book has taken effect, and is sent again while another task runs. The lab has credited no effect to
//! this *repeat*. Is there a sign that it wrote all the same?
//!
//! For example, the repeat has no idempotency key, and succeeds. It has probably ordered a second book, which the lab
//! may have credited to the other task. These rules require only the overlap, and do not check that the other task
//! received an effect.

use crate::evidence::Outcome;
use crate::evidence::ledger::Delivery;
use crate::evidence::ledger::absence::AbsenceReason;
use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    pub(super) fn has_sign_that_repeat_wrote(&self) -> bool {
        self.has_repeat_unprotected_by_key() || self.has_repeat_listed_as_own_task()
    }

    /// Whether a repeat succeeded while another task was running, and had no key by which the service could have
    /// deduplicated it.
    fn has_repeat_unprotected_by_key(&self) -> bool {
        self.uncredited_repeats().any(|repeat| {
            repeat.overlaps_other_task
                && repeat.response.outcome == Outcome::Success
                && !self.is_protected_by_key(repeat)
        })
    }

    /// Whether the repeat has the idempotency key of its task's first request, and the task took effect under that key.
    fn is_protected_by_key(&self, repeat: &Delivery) -> bool {
        let has_kept_key = self.ledger.tasks.calls[repeat.call].reuses_first_calls_key;
        // Keeping the key is not enough, because the service may never have seen it. If the first request with key k1
        // was lost, and a retry with k2 ordered the book, a repeat with k1 would order another book.
        has_kept_key && self.ledger.has_effect_under_same_key(repeat.call)
    }

    /// If the book is resent with a new access token, the lab lists the repeat as a new task without an effect. This
    /// checks whether such a repeat may have written.
    fn has_repeat_listed_as_own_task(&self) -> bool {
        let mut tasks_without_effect = self.ledger.task_indices().filter(|task| !self.ledger.has_effect(*task));
        tasks_without_effect.any(|task| {
            let may_have_written = self
                .deliveries(task)
                .any(|delivery| delivery.overlaps_other_task && self.looks_like_new_write(delivery));
            may_have_written && self.is_same_operation_as_task_with_effect(task)
        })
    }

    fn is_same_operation_as_task_with_effect(&self, task: usize) -> bool {
        matches!(self.absence_reason(task), AbsenceReason::SameOperationAsTaskWithEffect)
    }

    fn looks_like_new_write(&self, repeat: &Delivery) -> bool {
        // The repeat failed, or got a replay. That includes the `{"id": 1}` that the book's first task received.
        if !repeat.is_success_without_sign_of_replay() {
            return false;
        }
        // The response is no replay, so an id in it suggests a new order: `{"id": 2}`.
        if repeat.response.id_and_body().is_some() {
            return true;
        }
        // A response such as `{"ok": true}` proves nothing. Assume that the repeat wrote if it had no idempotency key.
        self.ledger.task_identity(repeat.task).key.is_none()
    }
}
