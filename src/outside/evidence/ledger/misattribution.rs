//! Checks whether a wrong guess about the cause of an effect could hide a duplicate.
//!
//! For example, the retry of task A overlaps with task B, and the count rises by one. The ledger credits that effect to
//! B, which has none yet. But the service may as well have carried out A again, and lost B.
//!
//! A *delivery* is one arrival of a request at the service. A *batch* is the deliveries between two counts of an idle
//! service. An *endpoint* is a route without its ids, so `PUT /orders/1` and `PUT /orders/2` are one.

use std::collections::HashSet;

use super::absence::Absence;
use super::coverage::creates_object;
use super::judgement::Judge;
use super::{Delivery, Ledger, ReturnedObject};
use crate::evidence::{Fingerprint, Outcome};

impl Judge<'_> {
    /// Whether an effect that was guessed to be one task's first could be another task's second.
    pub(super) fn may_be_misattributed(&self) -> bool {
        self.has_unprotected_repeat()
            || self.has_effect_credited_to_read_during_replay()
            || self.has_overlapping_attempt_without_effect()
            || self.has_contested_guess()
    }

    /// The deliveries that may have written again for a task that has an effect already.
    fn suspect_repeats(&self) -> impl Iterator<Item = &Delivery> {
        self.ledger.deliveries.iter().filter(|delivery| {
            let task_has_effect = self.ledger.has_effect(delivery.task);
            task_has_effect && delivery.may_have_uncredited_effect() && delivery.returned_object != ReturnedObject::Same
        })
    }

    /// Whether a repeat succeeded while another task ran, without a key by which the service could deduplicate it. It
    /// may make up for that task's lost write.
    fn has_unprotected_repeat(&self) -> bool {
        self.suspect_repeats().any(|repeat| {
            let is_protected =
                self.ledger.tasks.calls[repeat.call].has_same_key && self.ledger.key_has_effect(repeat.call);
            repeat.overlaps_other_task && repeat.response.outcome == Outcome::Success && !is_protected
        })
    }

    /// Whether a request that may be a read, such as a login, was credited with an effect while the service sent a
    /// replay. A defective service may write again as it replays, so the effect may be a duplicate.
    fn has_effect_credited_to_read_during_replay(&self) -> bool {
        let ledger = self.ledger;
        let replays = ledger.deliveries.iter().filter(|delivery| {
            delivery.response.outcome == Outcome::Replay || delivery.returned_object == ReturnedObject::Same
        });
        let batches_with_replay: HashSet<_> =
            replays.filter(|replay| replay.overlaps_other_task).map(|replay| replay.batch).collect();
        ledger.deliveries.iter().any(|delivery| {
            delivery.effects > 0 && batches_with_replay.contains(&delivery.batch) && self.may_be_read(delivery)
        })
    }

    fn may_be_read(&self, delivery: &Delivery) -> bool {
        let ledger = self.ledger;
        ledger.identity(delivery.task).deduplication_key().is_none()
            && delivery.response.outcome == Outcome::Success
            && !creates_object(delivery)
            && !ledger.attribution.proven_writing_endpoints.contains(&ledger.endpoint(delivery.task))
    }

    /// Whether an attempt succeeded while another task ran, with no effect and no sign of deduplication. Its effect may
    /// have been credited to that other task.
    ///
    /// This covers the attempts that the ledger lists as separate tasks, such as one before a new login.
    fn has_overlapping_attempt_without_effect(&self) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        (0..accounts.len()).filter(|task| accounts[*task].effects == 0).any(|task| {
            let has_key = tasks.all[task].identity.key.is_some();
            let looks_new = self.deliveries(task).any(|delivery| {
                // Under a key, a success without an id may be a replay that the service did not mark.
                let has_own_id = delivery.response.id_and_body().is_some();
                delivery.overlaps_other_task && delivery.claims_own_effect() && (has_own_id || !has_key)
            });
            looks_new && matches!(self.explain_absence(task), Absence::Retried)
        })
    }

    /// Whether a guessed effect has weak evidence, and a *rival*, a task with a suspect repeat, may have caused it.
    fn has_contested_guess(&self) -> bool {
        let ledger = self.ledger;
        let rivals: HashSet<usize> = self.suspect_repeats().map(|repeat| repeat.task).collect();
        let rival_endpoints: HashSet<Fingerprint> = rivals.iter().map(|task| ledger.endpoint(*task)).collect();

        for (task, account) in ledger.accounts.iter().enumerate().filter(|(_, account)| account.has_guessed_effect) {
            // Under a shared key, a success confirms nothing, because it may be a replay of another task's response.
            let is_unconfirmed = !account.is_confirmed || ledger.tasks.shares_key(task);
            if is_unconfirmed && rivals.iter().any(|rival| *rival != task) {
                return true;
            }

            // If only guesses say that this endpoint writes, the effect may be that of a rival on another endpoint.
            let endpoint = ledger.endpoint(task);
            let may_be_read = !ledger.attribution.proven_writing_endpoints.contains(&endpoint);
            if may_be_read && rival_endpoints.iter().any(|rival| *rival != endpoint) {
                return true;
            }
        }
        false
    }
}
