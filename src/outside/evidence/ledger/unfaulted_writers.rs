//! A run of `retryscope lab` proves something only if its injected fault hit a write. Suppose that the fault hits a
//! login while an order runs beside it, and the service's count of effects rises by one. The lab may credit that effect
//! to the login. A write then seems to be tested, although none was.
//!
//! This file finds the tasks like that order. If there are any, an effect whose cause the lab had to guess does not
//! count as tested.

use std::collections::HashSet;

use super::Ledger;
use super::judge::Judge;
use crate::evidence::{Fingerprint, Outcome};

impl Judge<'_> {
    pub(super) fn has_fault_hit_task_with_effect(&self) -> bool {
        let unfaulted_task_may_have_written = !self.unfaulted_possible_writers.is_empty();
        let mut tested_tasks = self.tasks_with_effect().filter(|task| self.counts_as_tested(*task));
        tested_tasks.any(|task| {
            let effect_may_belong_to_unfaulted_task =
                unfaulted_task_may_have_written && self.ledger.task_results[task].was_credited_by_guess;
            !effect_may_belong_to_unfaulted_task
        })
    }
}

impl Ledger {
    /// The tasks that have neither a fault nor a credited effect, but may have written.
    pub(super) fn unfaulted_possible_writers(&self) -> HashSet<usize> {
        let late_endpoints = self.unfaulted_late_endpoints();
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

    /// The endpoints, such as `PUT /orders/ID`, that no fault touched, and that may have written after they responded.
    fn unfaulted_late_endpoints(&self) -> HashSet<Fingerprint> {
        if !self.attribution.service_writes_late {
            return HashSet::new();
        }
        // A response such as 202 shows which request writes late, so no other is suspected. Nor is that request itself:
        // while its task has no effect, it is among the first to be credited when the count rises.
        if self.deliveries.iter().any(|delivery| delivery.response.outcome == Outcome::Accepted) {
            return HashSet::new();
        }

        // One faulted task clears its whole endpoint. If that endpoint is the one that writes, a fault did hit a write.
        let mut endpoints: HashSet<_> = self.task_indices().map(|task| self.endpoint(task)).collect();
        for task in self.task_indices().filter(|task| self.tasks.all[*task].was_faulted) {
            endpoints.remove(&self.endpoint(task));
        }
        endpoints
    }
}
