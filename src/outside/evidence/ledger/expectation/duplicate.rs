//! Decides whether a run has a duplicate, given how many effects the client intended.
//!
//! The lab can group two equal orders for a book into one task, which then looks duplicated. But if the user passed
//! `--expect 2`, both books may be intended, so a duplicate needs further evidence.
//!
//! Each task's effects are in its *account*. An effect is *guessed* if the service's count rose while another task
//! could have written too. That is weaker evidence: the other task's request may have had two effects.

use std::cmp::Ordering;
use std::collections::HashSet;

use crate::evidence::ledger::judge::Judge;
use crate::evidence::{Counting, Ledger};

impl Judge<'_> {
    pub(super) fn shows_duplicate(&self, intended: usize) -> bool {
        let looks_duplicated = self.ledger.has_duplicated_task();
        // The number is from a run without a fault, so nobody has said that equal orders are intended.
        if looks_duplicated && !self.ledger.has_expect_option() {
            return true;
        }
        if self.has_certain_duplicate() {
            return true;
        }
        match self.ledger.total_effects.cmp(&intended) {
            Ordering::Less => false,
            // Two books fit `--expect 2`, but not if the client also tried to order a lamp.
            Ordering::Equal => self.has_likely_duplicate() && self.has_operation_without_effect(),
            Ordering::Greater => looks_duplicated || self.total_certainly_exceeds(intended),
        }
    }

    /// Whether one request, one idempotency key or one *name* took effect twice. A name is the value that the user has
    /// chosen to identify an operation, such as the order number under `--key order_id`.
    pub(super) fn has_certain_duplicate(&self) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        tasks.all.iter().zip(accounts).any(|(task, account)| {
            let is_one_operation = account.has_duplicate_under_one_call_or_key || task.identity.is_named_by_user();
            account.is_duplicated && is_one_operation && !account.has_guessed_effect
        })
    }

    fn has_likely_duplicate(&self) -> bool {
        // A guess is good enough here, until some request has been seen to have several effects.
        let trusts_guesses = !self.ledger.has_seen_bulk_item();
        let mut duplicated = self.ledger.accounts.iter().filter(|account| account.is_duplicated);
        duplicated.any(|account| trusts_guesses || !account.has_guessed_effect)
    }

    fn has_operation_without_effect(&self) -> bool {
        self.ledger.lab_refused_write() || self.writes_without_effect().any(|task| !self.is_reworded_retry(task))
    }

    /// Whether what the lab lists as a new task is only a retry in other words, under an earlier task's key.
    fn is_reworded_retry(&self, index: usize) -> bool {
        let task = &self.ledger.tasks.all[index];
        // A retry with a name would have joined the task of that name.
        if task.identity.is_named_by_user() {
            return false;
        }
        // A client retries after a failure, or while its first attempt is still running.
        let is_retry_due = task.follows_failure || self.deliveries(index).any(|delivery| delivery.overlaps_other_task);
        is_retry_due && self.ledger.tasks.reuses_earlier_key(index)
    }

    /// Whether a total above `intended` is certain. Without a count, the responses must show that many objects.
    fn total_certainly_exceeds(&self, intended: usize) -> bool {
        if self.ledger.counting != Counting::Responses {
            return true;
        }

        // If the executions of a tool are counted, each success is an effect. Other responses must name distinct
        // objects.
        let writes = self.ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);
        let executions = writes.clone().filter(|delivery| delivery.response.counts_every_success).count();
        let others = writes.filter(|delivery| !delivery.response.counts_every_success);
        let objects: HashSet<_> = others.filter_map(|delivery| delivery.response.object_fingerprint()).collect();
        executions + objects.len() > intended
    }
}
