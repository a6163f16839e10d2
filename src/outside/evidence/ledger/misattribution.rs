//! Checks whether a wrong guess about the cause of an effect could hide a duplicate.
//!
//! For example, the retry of task A overlaps with task B, and the count rises by one. The ledger credits that effect to
//! B, which has none yet. But the service may as well have carried out A again, and lost B.
//!
//! The *count* is the service's total of effects. Requests that the lab could only count together are a *batch*.

use std::collections::HashSet;

use super::absence::Absence;
use super::coverage::creates_object;
use super::judge::Judge;
use super::{Delivery, Ledger, ReturnedObject};
use crate::evidence::Outcome;

impl Judge<'_> {
    /// Whether an effect that was guessed to be one task's first could be another task's second.
    pub(super) fn may_have_credited_wrong_task(&self) -> bool {
        self.has_unprotected_repeat()
            || self.has_unconfirmed_guess()
            || self.has_guess_on_unproven_endpoint()
            || self.has_effect_credited_to_read_during_replay()
            || self.has_overlapping_attempt_without_effect()
    }

    /// The requests like A's retry: the task has an effect already, and the response does not rule out a second one.
    fn suspect_repeats(&self) -> impl Iterator<Item = &Delivery> {
        self.ledger.deliveries.iter().filter(|delivery| {
            let task_has_effect = self.ledger.has_effect(delivery.task);
            task_has_effect && delivery.may_have_uncredited_effect() && delivery.returned_object != ReturnedObject::Same
        })
    }

    /// Whether A's retry succeeded beside B, without a key by which the service could have deduplicated it.
    fn has_unprotected_repeat(&self) -> bool {
        self.suspect_repeats().any(|repeat| {
            let is_protected =
                self.ledger.tasks.calls[repeat.call].has_original_key && self.ledger.key_has_effect(repeat.call);
            repeat.overlaps_other_task && repeat.response.outcome == Outcome::Success && !is_protected
        })
    }

    /// Whether B was given the effect without a success to confirm it, as after a 500, and A's retry could explain it.
    fn has_unconfirmed_guess(&self) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        let repeated_tasks: HashSet<usize> = self.suspect_repeats().map(|repeat| repeat.task).collect();
        self.tasks_with_guessed_effect().any(|task| {
            // Under a shared key, a success confirms nothing, because it may be a replay of another task's response.
            let is_confirmed = accounts[task].success_confirms_effect && !tasks.any_other_task_has_same_key(task);
            !is_confirmed && repeated_tasks.iter().any(|repeated| *repeated != task)
        })
    }

    /// Whether B may not write at all. For example, B is `POST /login`, whose only effects are guesses, and A's retry
    /// went to `POST /orders`.
    fn has_guess_on_unproven_endpoint(&self) -> bool {
        let ledger = self.ledger;
        let repeated_endpoints: HashSet<_> =
            self.suspect_repeats().map(|repeat| ledger.endpoint(repeat.task)).collect();
        self.tasks_with_guessed_effect().any(|task| {
            let endpoint = ledger.endpoint(task);
            let is_proven = ledger.attribution.endpoints_with_certain_effect.contains(&endpoint);
            !is_proven && repeated_endpoints.iter().any(|repeated| *repeated != endpoint)
        })
    }

    fn tasks_with_guessed_effect(&self) -> impl Iterator<Item = usize> {
        self.ledger.task_indices().filter(|task| self.ledger.accounts[*task].has_guessed_effect)
    }

    /// Whether B may be a read, and A's retry got a replay in the same batch. A defective service may write again as
    /// it replays.
    fn has_effect_credited_to_read_during_replay(&self) -> bool {
        let ledger = self.ledger;
        let replays = ledger.deliveries.iter().filter(|delivery| {
            delivery.response.outcome == Outcome::Replay || delivery.returned_object == ReturnedObject::Same
        });
        let batches_with_replay: HashSet<_> =
            replays.filter(|replay| replay.overlaps_other_task).map(|replay| replay.batch_start).collect();
        ledger.deliveries.iter().any(|delivery| {
            delivery.effects > 0
                && batches_with_replay.contains(&delivery.batch_start)
                && self.may_be_read_only(delivery)
        })
    }

    fn may_be_read_only(&self, delivery: &Delivery) -> bool {
        let ledger = self.ledger;
        ledger.identity(delivery.task).deduplication_key().is_none()
            && delivery.response.outcome == Outcome::Success
            && !creates_object(delivery)
            && !ledger.attribution.endpoints_with_certain_effect.contains(&ledger.endpoint(delivery.task))
    }

    /// Whether A's retry is listed as a task of its own, as when it carries a refreshed token, and succeeded beside B
    /// with no sign of deduplication. That task has no effect, so `suspect_repeats` misses it.
    fn has_overlapping_attempt_without_effect(&self) -> bool {
        self.ledger.task_indices().filter(|task| !self.ledger.has_effect(*task)).any(|task| {
            let has_key = self.ledger.identity(task).key.is_some();
            let looks_new = self.deliveries(task).any(|delivery| {
                // Under a key, a success without an id may be a replay that the service did not mark.
                let has_own_id = delivery.response.id_and_body().is_some();
                delivery.overlaps_other_task && delivery.is_success_without_sign_of_replay() && (has_own_id || !has_key)
            });
            // `Retried` means that this task is known to be an attempt at another task.
            looks_new && matches!(self.explain_absence(task), Absence::Retried)
        })
    }
}
