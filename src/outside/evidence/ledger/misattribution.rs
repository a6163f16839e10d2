//! Checks whether a wrong guess about the cause of an effect could hide a duplicate.
//!
//! For example, the retry of task A overlaps with task B, and the count rises by one. The ledger credits that effect to
//! B, which has none yet. But the service may as well have carried out A again, and lost B.
//!
//! A *delivery* is one arrival of a request at the service. A *batch* is the deliveries between two counts of an idle
//! service. An *operation* here is a route without its ids, so `PUT /orders/1` and `PUT /orders/2` are one.

use std::collections::HashSet;

use super::coverage::creates_object;
use super::judgement::{Absence, Judge};
use super::{Delivery, Ledger, Relation};
use crate::evidence::{Fingerprint, Outcome};

impl Judge<'_> {
    /// Whether an effect that was guessed to be one task's first could be another task's second.
    pub(super) fn may_be_misattributed(&self) -> bool {
        self.has_unprotected_repeat()
            || self.may_credit_replay_to_read()
            || self.has_uncredited_attempt()
            || self.has_contested_guess()
    }

    /// The deliveries that may have written again for a task that has an effect already.
    fn suspect_repeats(&self) -> impl Iterator<Item = &Delivery> {
        self.ledger.deliveries.iter().filter(|delivery| {
            let task_has_effect = self.ledger.accounts[delivery.task].effects > 0;
            task_has_effect && delivery.may_hide_effect() && delivery.relation != Relation::Repeat
        })
    }

    /// Whether a repeat succeeded while another task ran, without a key by which the service could deduplicate it. It
    /// may make up for that task's lost write.
    fn has_unprotected_repeat(&self) -> bool {
        let Ledger { tasks, effective_keys, .. } = self.ledger;
        self.suspect_repeats().any(|repeat| {
            let call = &tasks.calls[repeat.call];
            let has_effective_key = call.key.is_some_and(|key| effective_keys.contains(&(repeat.task, key)));
            let is_protected = call.has_same_key && has_effective_key;
            repeat.overlaps && repeat.response.outcome == Outcome::Success && !is_protected
        })
    }

    /// Whether a request that shows no sign of writing was credited with an effect, while the service sent another
    /// operation's replay. A defective service may write again as it replays.
    fn may_credit_replay_to_read(&self) -> bool {
        let ledger = self.ledger;
        let replays = ledger
            .deliveries
            .iter()
            .filter(|delivery| delivery.response.outcome == Outcome::Replay || delivery.relation == Relation::Repeat);
        let batches: HashSet<_> = replays.filter(|replay| replay.overlaps).map(|replay| replay.batch).collect();
        ledger
            .deliveries
            .iter()
            .any(|delivery| delivery.effects > 0 && batches.contains(&delivery.batch) && self.may_be_read(delivery))
    }

    fn may_be_read(&self, delivery: &Delivery) -> bool {
        let ledger = self.ledger;
        ledger.tasks.all[delivery.task].identity.deduplication_key().is_none()
            && delivery.response.outcome == Outcome::Success
            && !creates_object(delivery)
            && !ledger.attribution.proven_writers.contains(&ledger.operation(delivery.task))
    }

    /// Whether an attempt under other credentials overlapped with another task, and nothing suggests that the service
    /// deduplicated it. Its effect may have been credited to that task.
    fn has_uncredited_attempt(&self) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        (0..accounts.len()).filter(|task| accounts[*task].effects == 0).any(|task| {
            let has_key = tasks.all[task].identity.key.is_some();
            let looks_new = self.deliveries(task).any(|delivery| {
                let has_own_id = delivery.response.identified_body().is_some();
                delivery.overlaps && delivery.claims_own_effect() && (has_own_id || !has_key)
            });
            looks_new && matches!(self.explain_absence(task), Absence::Retried)
        })
    }

    /// Whether a guessed effect has weak evidence, and a *rival*, a task with a suspect repeat, may have caused it.
    fn has_contested_guess(&self) -> bool {
        let ledger = self.ledger;
        let rivals: HashSet<usize> = self.suspect_repeats().map(|repeat| repeat.task).collect();
        let rival_operations: HashSet<Fingerprint> = rivals.iter().map(|task| ledger.operation(*task)).collect();

        for (task, account) in ledger.accounts.iter().enumerate().filter(|(_, account)| account.is_guessed) {
            // Under a shared key, a success confirms nothing, because it may be a replay of another task's response.
            let is_unconfirmed = !account.is_confirmed || ledger.tasks.shares_key(task);
            if is_unconfirmed && rivals.iter().any(|rival| *rival != task) {
                return true;
            }

            let operation = ledger.operation(task);
            let may_be_read = !ledger.attribution.proven_writers.contains(&operation);
            if may_be_read && rival_operations.iter().any(|rival| *rival != operation) {
                return true;
            }
        }
        false
    }
}
