//! A run of `retryscope lab` proves something only if its injected fault hit a write.
//!
//! Suppose that a client sends an order and a login, and the fault hits only the login. When the service's count of
//! effects rises, the lab may have to *guess* which request wrote. It can wrongly credit the login in two cases:
//!
//! - *Overlap*: the order and the login run at the same time.
//! - *Late write*: the order is answered, the login follows, and only then does the count rise.
//!
//! A write then seems to be tested, although none was. This file finds the tasks like that order, which are called
//! *unfaulted possible writers*.

use std::collections::HashSet;

use super::Ledger;
use super::judge::Judge;
use crate::evidence::{Fingerprint, Outcome};

impl Judge<'_> {
    pub(super) fn has_fault_hit_task_with_effect(&self) -> bool {
        // The judge keeps the result of `Ledger::unfaulted_possible_writers`, below. If there is such a task, a guessed
        // effect may really belong to it.
        let can_trust_guesses = self.unfaulted_possible_writers.is_empty();
        self.tasks_with_effect().any(|task| {
            let is_credit_certain = !self.ledger.task_results[task].was_credited_by_guess;
            self.counts_as_tested(task) && (is_credit_certain || can_trust_guesses)
        })
    }
}

impl Ledger {
    /// The tasks that have neither a fault nor a credited effect, but may have written.
    pub(super) fn unfaulted_possible_writers(&self) -> HashSet<usize> {
        let late_endpoints = self.endpoints_suspected_of_late_write();
        let candidates =
            self.task_indices().filter(|task| !self.tasks.all[*task].was_faulted && !self.has_effect(*task));
        let possible_writers = candidates.filter(|&task| {
            let may_write_late = late_endpoints.contains(&self.endpoint(task));
            self.deliveries_of(task).any(|delivery| {
                let other_task_may_have_credit = delivery.overlaps_other_task || may_write_late;
                // A delivery that the service rejected, for example, cannot have written.
                other_task_may_have_credit && delivery.may_have_uncredited_effect()
            })
        });
        possible_writers.collect()
    }

    /// The endpoints, such as `POST /orders`, that no fault touched and that may have made a late write.
    fn endpoints_suspected_of_late_write(&self) -> HashSet<Fingerprint> {
        if !self.attribution.service_writes_late {
            return HashSet::new();
        }
        // "202 Accepted" announces a late write, so the lab knows which request to credit.
        if self.deliveries.iter().any(|delivery| delivery.response.outcome == Outcome::Accepted) {
            return HashSet::new();
        }

        // Any endpoint may have made the late write. But if it was one that the fault touched, a write was tested after
        // all, so only the others matter.
        let mut endpoints: HashSet<_> = self.task_indices().map(|task| self.endpoint(task)).collect();
        for task in self.task_indices().filter(|task| self.tasks.all[*task].was_faulted) {
            endpoints.remove(&self.endpoint(task));
        }
        endpoints
    }
}
