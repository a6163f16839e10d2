//! Records which tasks an injected fault has touched, leaving out the faults that prove nothing.
//!
//! For example, the lab loses the response to an order. If that response was a 201, a careless retry would order twice,
//! so the fault counts. If it was a 401, the request never reached the code that writes, so the fault does not count.
//!
//! Calls are numbered in the order of sending, and deliveries in the order of arrival.

use super::Ledger;
use crate::evidence::Outcome;

impl Ledger {
    /// Records that a fault has touched a call. Its task then counts as tested, with one exception.
    ///
    /// | The call | Tested? |
    /// |---|---|
    /// | Never arrived | Yes, because the client must cope with the loss |
    /// | May have reached the code that writes | Yes |
    /// | Was rejected as a duplicate of its own retry | Yes |
    /// | Was rejected for another reason, as with a 401 | No |
    pub fn mark_tested(&mut self, call: usize) {
        // A call that never arrived has no entry.
        let was_rejected = self.reached_handler.get(&call) == Some(&false);
        if !was_rejected || self.was_overtaken_by_retry(call) {
            let task = self.task_of(call);
            self.tasks.all[task].was_faulted = true;
        }
    }

    /// Whether a rejected call arrived after its own retry had taken effect. A service with a unique field rejects
    /// such a late request, so that rejection is the deduplication under test.
    fn was_overtaken_by_retry(&self, call: usize) -> bool {
        let task = self.task_of(call);
        let mut deliveries = self.task_results[task].deliveries.iter().copied();
        let Some(late_delivery) = deliveries.find(|id| self.deliveries[*id].call == call) else { return false };

        let response = &self.deliveries[late_delivery].response;
        // A request for credentials or for more input shows no deduplication. Nor does a rate limit.
        let has_unrelated_cause =
            response.outcome == Outcome::Interim || matches!(response.status, Some(401 | 403 | 407 | 429));
        if has_unrelated_cause {
            return false;
        }

        // The retry is normally part of the same task. But if its payload holds the current time, it looks like another
        // request, and the lab has listed it as the next task. `rerun_fingerprint` is a hash that ignores the time.
        let next = task + 1;
        let next_is_retry = next < self.tasks.all.len()
            && self.task_identity(next).rerun_fingerprint() == self.task_identity(task).rerun_fingerprint();
        let tasks = if next_is_retry { task..=next } else { task..=task };
        tasks.filter_map(|task| self.task_results[task].first_delivery_with_effect).any(|delivery_with_effect| {
            let was_sent_later = self.deliveries[delivery_with_effect].call > call;
            let arrived_earlier = delivery_with_effect < late_delivery;
            was_sent_later && arrived_earlier
        })
    }

    /// Records whether a call may have reached the code that writes. If it did not, a fault on that call tested
    /// nothing.
    pub(super) fn record_whether_handler_was_reached(&mut self, call: usize, outcome: Outcome) {
        // `Interim` means that the service needs more input first, as when an MCP tool asks the user a question.
        let has_reached_handler = !matches!(outcome, Outcome::Interim | Outcome::Rejected);
        *self.reached_handler.entry(call).or_default() |= has_reached_handler;
    }
}
