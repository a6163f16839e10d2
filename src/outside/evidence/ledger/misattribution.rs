//! Checks whether a wrong guess about the cause of an effect could hide a duplicate.
//!
//! For example, an order for a book has taken effect, and is sent again. This *repeat* runs at the same time as an
//! order for a lamp, and the service's count of effects rises by one. The lab credits that effect to the lamp, which
//! has none yet. But the service may equally have ordered a second book, and lost the lamp.
//!
//! The book's order is the *repeated task*, and the lamp's is the *credited task*. The lab trusts its guess, unless it
//! finds a sign that the repeat wrote, or a sign that the credited task did not. Any one sign is enough.

use std::collections::HashSet;

use super::absence::AbsenceReason;
use super::coverage::creates_object;
use super::judge::Judge;
use super::{Delivery, Ledger, ReturnedObject};
use crate::evidence::Outcome;

impl Judge<'_> {
    /// Whether an effect that was guessed to be one task's first could be another task's second.
    pub(super) fn may_have_credited_repeat_to_other_task(&self) -> bool {
        // Signs that the repeat wrote.
        if self.has_unprotected_repeat() || self.has_repeat_listed_as_own_task() {
            return true;
        }
        // Signs that the credited task did not write.
        self.has_unconfirmed_guess()
            || self.has_guess_on_unproven_endpoint()
            || self.was_read_only_request_credited_during_replay()
    }

    /// The repeats that may have written again. These are the deliveries that were credited with no effect, in a task
    /// that has one. A delivery is left out if its response rules out a write, as a rejection or a replay does.
    fn suspect_repeats(&self) -> impl Iterator<Item = &Delivery> {
        self.ledger.deliveries.iter().filter(|delivery| {
            let task_has_effect = self.ledger.has_effect(delivery.task);
            task_has_effect
                && delivery.may_have_uncredited_effect()
                && delivery.returned_object != ReturnedObject::SameAsEarlier
        })
    }

    /// Whether a repeat succeeded while another task was running, and had no key by which the service could have
    /// deduplicated it.
    fn has_unprotected_repeat(&self) -> bool {
        self.suspect_repeats().any(|repeat| {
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
        // The repeat failed, or got a replay, such as the book's `{"id": 1}` again.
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

    /// Whether the credited task has no success to confirm its effect, and a repeat of another task could have caused
    /// that effect. For example, the order for the lamp only got a 500.
    fn has_unconfirmed_guess(&self) -> bool {
        let Ledger { tasks, task_results, .. } = self.ledger;
        let repeated_tasks: HashSet<usize> = self.suspect_repeats().map(|repeat| repeat.task).collect();
        self.tasks_with_guessed_effect().any(|credited_task| {
            // Under a shared key, a success confirms nothing, because it may be a replay of another task's response.
            let is_confirmed = task_results[credited_task].success_confirms_effect
                && !tasks.any_other_task_has_same_key(credited_task);
            !is_confirmed && repeated_tasks.iter().any(|repeated_task| *repeated_task != credited_task)
        })
    }

    /// Whether the credited task's endpoint is not known to write, and a repeat went to another endpoint. For example,
    /// the lab guessed that `POST /login` caused an effect, and the repeat went to `POST /orders`.
    fn has_guess_on_unproven_endpoint(&self) -> bool {
        let ledger = self.ledger;
        let repeated_endpoints: HashSet<_> =
            self.suspect_repeats().map(|repeat| ledger.endpoint(repeat.task)).collect();
        self.tasks_with_guessed_effect().any(|credited_task| {
            let endpoint = ledger.endpoint(credited_task);
            let is_known_to_write = ledger.attribution.endpoints_with_certain_effect.contains(&endpoint);
            !is_known_to_write && repeated_endpoints.iter().any(|repeated| *repeated != endpoint)
        })
    }

    fn tasks_with_guessed_effect(&self) -> impl Iterator<Item = usize> {
        self.ledger.task_indices().filter(|task| self.ledger.task_results[*task].was_credited_by_guess)
    }

    /// Whether an effect was credited to a request that may only read, while a replay ran beside it.
    ///
    /// For example, a search (`POST /search`) overlaps with the book's repeat, and the count rises. The repeat got a
    /// replay, so the lab credits the search. But a search writes nothing, so a defective service may have ordered the
    /// book again as it replayed.
    fn was_read_only_request_credited_during_replay(&self) -> bool {
        let ledger = self.ledger;
        let replays = ledger.deliveries.iter().filter(|delivery| {
            delivery.response.outcome == Outcome::Replay || delivery.returned_object == ReturnedObject::SameAsEarlier
        });
        // Deliveries that overlap in time form a *batch*, and have the same `batch_id`.
        let batches_with_replay: HashSet<_> =
            replays.filter(|replay| replay.overlaps_other_task).map(|replay| replay.batch_id).collect();
        ledger.deliveries.iter().any(|delivery| {
            delivery.effects > 0 && batches_with_replay.contains(&delivery.batch_id) && self.may_be_read_only(delivery)
        })
    }

    /// Whether a request succeeded without any sign of being a write.
    fn may_be_read_only(&self, delivery: &Delivery) -> bool {
        let ledger = self.ledger;
        // Only a write needs a value by which the service can deduplicate it.
        let has_key_or_operation_id = ledger.task_identity(delivery.task).key_or_operation_id().is_some();
        !has_key_or_operation_id
            && delivery.response.outcome == Outcome::Success
            && !creates_object(delivery)
            && !ledger.attribution.endpoints_with_certain_effect.contains(&ledger.endpoint(delivery.task))
    }
}
