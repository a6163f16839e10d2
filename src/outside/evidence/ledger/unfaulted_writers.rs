//! A run of `retryscope lab` proves something only if its injected fault hit a write. Suppose that the fault hits a
//! login while an order runs beside it, and the service's count of effects rises by one. The lab may credit that effect
//! to the login. A write then seems to be tested, although none was.
//!
//! This file finds the tasks like that order, which are called *unfaulted possible writers*. If there are any, only an
//! effect that was credited without a guess shows that the fault hit a write.

use std::collections::HashSet;

use super::Ledger;
use super::judge::Judge;
use crate::evidence::{Fingerprint, Outcome};

impl Judge<'_> {
    pub(super) fn has_fault_hit_task_with_effect(&self) -> bool {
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
            // An effect can go to another task if their requests overlap, or if it comes after its own response.
            let may_write_late = late_endpoints.contains(&self.endpoint(task));
            self.deliveries_of(task).any(|delivery| {
                (delivery.overlaps_other_task || may_write_late) && delivery.may_have_uncredited_effect()
            })
        });
        possible_writers.collect()
    }

    /// If the count rose after a response, and no request announced that with "202 Accepted", any endpoint may have
    /// written. Returns those endpoints, such as `PUT /orders/ID`, that no fault touched.
    fn endpoints_suspected_of_late_write(&self) -> HashSet<Fingerprint> {
        if !self.attribution.service_writes_late {
            return HashSet::new();
        }
        // After a 202, the lab knows which request to credit with a late effect, so it suspects no endpoint.
        if self.deliveries.iter().any(|delivery| delivery.response.outcome == Outcome::Accepted) {
            return HashSet::new();
        }

        // Leave out each endpoint that has a faulted task. If that endpoint writes, the fault did hit a write.
        let mut endpoints: HashSet<_> = self.task_indices().map(|task| self.endpoint(task)).collect();
        for task in self.task_indices().filter(|task| self.tasks.all[*task].was_faulted) {
            endpoints.remove(&self.endpoint(task));
        }
        endpoints
    }
}
