//! The service's count has risen, and the lab has guessed which task caused the effect. Is there a sign that this
//! *credited task* wrote nothing?
//!
//! For example, an order for a book takes effect, and is then delivered again. Beside that *repeat* runs an order for a
//! lamp, which gets only a 500. The count rises, and the lamp is credited because it has no effect yet. But the new
//! effect may really be a second book.
//!
//! An *endpoint* is a route without its ids, such as `PUT /orders/ID`. It is known to write once it has been credited
//! with an effect that needed no guess.

use std::collections::HashSet;

use super::looks_like_replay;
use crate::evidence::Outcome;
use crate::evidence::ledger::coverage::creates_object;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::{Delivery, Ledger};

impl Judge<'_> {
    pub(super) fn has_sign_that_credited_task_did_not_write(&self) -> bool {
        self.has_unconfirmed_guess()
            || self.has_guess_on_unproven_endpoint()
            || self.was_read_only_request_credited_during_replay()
    }

    /// Whether the credited task has no success to confirm its effect, and a repeat of another task could have caused
    /// that effect, as in the example. Any uncredited repeat counts, whether or not the two overlapped.
    fn has_unconfirmed_guess(&self) -> bool {
        let Ledger { tasks, task_results, .. } = self.ledger;
        let repeated_tasks: HashSet<usize> = self.uncredited_repeats().map(|repeat| repeat.task).collect();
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
            self.uncredited_repeats().map(|repeat| ledger.endpoint(repeat.task)).collect();
        self.tasks_with_guessed_effect().any(|credited_task| {
            let endpoint = ledger.endpoint(credited_task);
            !self.is_endpoint_known_to_write(credited_task)
                && repeated_endpoints.iter().any(|repeated| *repeated != endpoint)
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
        let replays = ledger.deliveries.iter().filter(|delivery| looks_like_replay(delivery));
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
            && !self.is_endpoint_known_to_write(delivery.task)
    }

    fn is_endpoint_known_to_write(&self, task: usize) -> bool {
        self.ledger.attribution.endpoints_with_certain_effect.contains(&self.ledger.endpoint(task))
    }
}
