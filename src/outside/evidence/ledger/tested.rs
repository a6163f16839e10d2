//! Decides whether an injected fault has *tested* a task, by touching one of its attempts.
//!
//! For example, the lab loses the response to an order. If that response was a 201, the order is tested. If it was a
//! 401, the request never reached the code that writes, so the run proves nothing about the order.

use std::collections::HashSet;

use super::Ledger;
use super::judgement::Judge;
use super::links::Link;
use crate::evidence::{Fingerprint, Outcome};

impl Ledger {
    /// Records that a fault touched a call.
    pub fn mark_tested(&mut self, call: usize) {
        // A call that has not been delivered has no entry, and counts as tested.
        let was_turned_away = self.reached_handler.get(&call) == Some(&false);
        if !was_turned_away || self.was_overtaken_by_retry(call) {
            self.tasks.all[self.tasks.calls[call].task].was_faulted = true;
        }
    }

    /// Whether a rejected call arrived after its own retry had taken effect. A service with a unique field rejects
    /// such a late request, so that rejection is the deduplication under test.
    fn was_overtaken_by_retry(&self, call: usize) -> bool {
        let task = self.tasks.calls[call].task;
        let mut deliveries = self.accounts[task].deliveries.iter().copied();
        let Some(late_delivery) = deliveries.find(|id| self.deliveries[*id].call == call) else { return false };

        let response = &self.deliveries[late_delivery].response;
        // A challenge, which asks for credentials or input, shows no deduplication. Nor does a rate limit.
        let is_challenge_or_rate_limit =
            response.outcome == Outcome::Interim || matches!(response.status, Some(401 | 403 | 407 | 429));
        if is_challenge_or_rate_limit {
            return false;
        }

        // A retry with a new time in its payload starts a task of its own, so the next task may be the retry too.
        let next = task + 1;
        let next_is_retry = next < self.tasks.all.len()
            && self.identity(next).rerun_fingerprint() == self.identity(task).rerun_fingerprint();
        let attempts = if next_is_retry { task..=next } else { task..=task };
        attempts.filter_map(|attempt| self.accounts[attempt].first_effect).any(|write| {
            let was_sent_later = self.deliveries[write].call > call;
            let arrived_earlier = write < late_delivery;
            was_sent_later && arrived_earlier
        })
    }

    /// The endpoints, such as `PUT /orders/ID`, that no fault touched, and that may have written after they responded.
    pub(super) fn untested_late_endpoints(&self) -> HashSet<Fingerprint> {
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

impl Judge<'_> {
    /// Whether a fault touched a task, or another attempt at it that was taken for a separate task.
    pub(super) fn is_tested(&self, task: usize) -> bool {
        // A name, such as the order number that `--key` selects, must match too. `SameCallerAndPayload` ignores names.
        let has_name = self.ledger.identity(task).name.is_some();
        let retry_link = if has_name { Link::SameKeyAndPayload } else { Link::SameCallerAndPayload };
        if self.ledger.tasks.all[task].was_faulted || self.links.failed_task_had_fault(task, retry_link) {
            return true;
        }

        // If the intended total is known, a request without an effect is only an attempt. It needs no test of its
        // own, and the next request is its retry.
        self.knows_intended_total() && (!self.ledger.has_effect(task) || self.follows_faulted_attempt(task))
    }

    /// Whether the previous task is the same write, which failed under a fault and had no effect.
    fn follows_faulted_attempt(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let Some(previous) = task.checked_sub(1) else { return false };
        let failed_without_effect = ledger.failed_for_client(previous) && !ledger.has_effect(previous);
        if !failed_without_effect || !ledger.tasks.all[previous].was_faulted || self.was_challenged(previous) {
            return false;
        }

        // A request with other fields, such as a dry run, is another write. But a retry that keeps its key may add a
        // field.
        let has_same_fields = ledger.identity(previous).outline.shape == ledger.identity(task).outline.shape;
        let has_same_key = ledger.identity(previous).has_same_key(ledger.identity(task)) == Some(true);
        ledger.endpoint(previous) == ledger.endpoint(task) && (has_same_fields || has_same_key)
    }

    /// Whether a task that no fault touched may be the real cause of an effect that was credited to another task.
    pub(super) fn may_be_untested_cause(&self, task: usize) -> bool {
        if self.ledger.has_effect(task) || self.ledger.tasks.all[task].was_faulted {
            return false;
        }
        let may_write_late = self.untested_late_endpoints.contains(&self.ledger.endpoint(task));
        self.deliveries(task)
            .any(|delivery| (delivery.overlaps_other_task || may_write_late) && delivery.may_have_uncredited_effect())
    }
}
