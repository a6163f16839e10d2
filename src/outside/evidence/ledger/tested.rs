//! Decides whether an injected fault has *tested* a task. A run proves nothing about the other tasks.
//!
//! It is not enough to ask which task the fault touched, because the lab can be wrong in two ways:
//!
//! - It groups requests into tasks by their looks. If a fault hits "book", the retry "one book" becomes a second task,
//!   which no fault touched. The operation was tested all the same.
//! - It may credit an effect to the wrong task. If a fault hits a login while an order runs beside it, the login may
//!   get the order's effect. A write then seems to be tested, although none was.

use std::collections::HashSet;

use super::Ledger;
use super::judge::Judge;
use super::links::Link;
use crate::evidence::{Fingerprint, Outcome};

impl Judge<'_> {
    /// Whether a fault touched a task, or another task that seems to be the same operation.
    pub(super) fn is_tested(&self, task: usize) -> bool {
        if self.ledger.tasks.all[task].was_faulted || self.resembles_faulted_task(task) {
            return true;
        }

        // If the intended number of effects is known, as from `--expect 1`, the total will show a lost operation. So
        // "book", which had no effect, is taken for a mere attempt that needs no test, and "one book" for its retry.
        self.knows_intended_number() && (!self.ledger.has_effect(task) || self.follows_faulted_attempt(task))
    }

    fn resembles_faulted_task(&self, task: usize) -> bool {
        // Equal payloads with different names, such as order numbers in a header, are different operations. Of these
        // two comparisons, only `SameKeyAndPayload` includes the name.
        let has_name = self.ledger.identity(task).name.is_some();
        let link = if has_name { Link::SameKeyAndPayload } else { Link::SameCallerAndPayload };
        self.links.linked_task_failed_under_fault(task, link)
    }

    /// Whether the previous task is the same write, which failed under a fault and had no effect.
    fn follows_faulted_attempt(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let Some(previous) = task.checked_sub(1) else { return false };
        let failed_without_effect = ledger.failed_for_client(previous) && !ledger.has_effect(previous);
        if !failed_without_effect || !ledger.tasks.all[previous].was_faulted {
            return false;
        }
        // A request that got a 401, say, never reached the code that writes, so its fault tested nothing.
        if self.was_asked_for_credentials_or_input(previous) {
            return false;
        }

        // A request with other fields, such as a dry run, is another write. But a retry that keeps its key may add a
        // field.
        let has_same_fields = ledger.identity(previous).outline.shape == ledger.identity(task).outline.shape;
        let has_same_key = ledger.identity(previous).has_same_key(ledger.identity(task)) == Some(true);
        ledger.endpoint(previous) == ledger.endpoint(task) && (has_same_fields || has_same_key)
    }
}

impl Ledger {
    /// The tasks like the order beside the login: they have neither a fault nor an effect, but may have written.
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
        // A response such as 202 shows which request writes late, so no other is suspected.
        let is_late_writer_known =
            self.deliveries.iter().any(|delivery| delivery.response.outcome == Outcome::Accepted);
        if !self.attribution.service_writes_late || is_late_writer_known {
            return HashSet::new();
        }

        let mut endpoints: HashSet<_> = self.task_indices().map(|task| self.endpoint(task)).collect();
        for task in self.task_indices().filter(|task| self.tasks.all[*task].was_faulted) {
            endpoints.remove(&self.endpoint(task));
        }
        endpoints
    }
}
