//! In a lab run, a task took effect. Could it have had more effects than the lab knows of? For example, its two
//! attempts returned orders 1 and 2, but the service's count rose by only one.
//!
//! The evidence is the responses to its *deliveries*, which are the arrivals of its requests at the service. The
//! task's *account* lists those, and the effects that the lab has credited to it.

use super::judge::Judge;
use super::{Counting, Ledger, ReturnedObject};
use crate::evidence::{Doubt, Outcome, estimate};

impl Judge<'_> {
    pub(super) fn doubt_about_further_effects(&self, task: usize) -> Option<Doubt> {
        let account = &self.ledger.accounts[task];

        // If the lab cannot count the effects, a 504 and then a success may be one or two. The doubt asks for a count.
        if self.ledger.counting == Counting::Responses {
            let possible_effects = estimate(self.deliveries(task).map(|delivery| &delivery.response));
            let may_have_more = possible_effects.max > account.effects || self.has_contradicted_rejection(task);
            return may_have_more.then_some(Doubt::Uncounted);
        }

        // Each object needs a counted effect. If the responses name orders 1 and 2, one effect is too few.
        let first_success = &self.ledger.deliveries[account.first_success?].response;
        let further_objects = self.deliveries(task).filter(|delivery| {
            // `New` counts each object once, but may rest on any number in the body. Here the id, or else the
            // `Location`, must differ too.
            let has_other_id = delivery.response.same_object(first_success) == Some(false);
            delivery.returned_object == ReturnedObject::New && has_other_id
        });
        let named_objects = 1 + further_objects.count();
        if named_objects <= account.effects as usize {
            return None;
        }

        // The ids in responses such as 202 name queued jobs, which the service's worker may deduplicate. So the
        // count is trusted once the worker has had the time of `--settle`.
        if self.has_outcome(task, Outcome::Accepted) {
            return if self.ledger.is_settled { None } else { Some(Doubt::Unsettled) };
        }
        Some(Doubt::CountIncomplete)
    }

    /// Whether the service called a request invalid, and then accepted it unchanged. The request was valid after all,
    /// so the error may have come after a write.
    fn has_contradicted_rejection(&self, task: usize) -> bool {
        let Ledger { tasks, deliveries, accounts, .. } = self.ledger;
        let first = &deliveries[accounts[task].deliveries[0]];
        let Some(success) = accounts[task].first_success.map(|id| &deliveries[id]) else { return false };

        let is_invalid = first.response.outcome == Outcome::Rejected
            && !first.response.claims_key_in_use
            && matches!(first.response.status, Some(400 | 409 | 422));
        let rejected = &tasks.calls[first.call];
        let accepted = &tasks.calls[success.call];
        // A service that requires a key rightly rejects a request without one, and then accepts it with one.
        let has_added_key = rejected.deduplication_key.is_none() && accepted.deduplication_key.is_some();
        let is_unchanged = rejected.has_original_payload && accepted.has_original_payload && !has_added_key;
        is_invalid && first.call != success.call && is_unchanged
    }
}
