//! Compares each response with the earlier ones, and infers the effects that no count shows.
//!
//! A *delivery* is one arrival of a request at the service. Suppose that a delivery of task A has returned order 1:
//!
//! | The next delivery | Returns | Its [`ReturnedObject`] |
//! |---|---|---|
//! | Task A | Order 1 | `Same` |
//! | Task A | Order 2 | `New` |
//! | Task B | Order 1 | `OfOtherTask` |
//!
//! The last row may mean that A and B *share a key*: the service takes B for a retry, and replays its response to A.
//!
//! To *credit* an effect is to add it to a task's *account*, which also lists that task's deliveries. How much must be
//! inferred depends on [`Counting`]:
//!
//! | Counting | Effects are known from | Responses that can add an effect here |
//! |---|---|---|
//! | `PerCall` | `record_effect`, which names the call | Replays |
//! | `Total` | The *count*: the service's total number of effects | Replays of an earlier run's effect |
//! | `Responses` | Nothing but the responses | Successes and replays |
//!
//! If only a count could decide, [`Doubt::Uncounted`] asks the user for one.

use super::effects::Cause;
use super::{Counting, Delivery, DeliveryId, Ledger, ReturnedObject};
use crate::evidence::{Doubt, Outcome, Remark, Response};

impl Ledger {
    /// A "key in use" response, such as 409, is a rejection only if another request may hold the key. Otherwise it
    /// becomes ambiguous, because it may have come after this request's own effect.
    pub(super) fn reclassify_conflict(&self, id: DeliveryId, mut response: Response) -> Response {
        let are_effects_known = self.counting == Counting::PerCall;
        if !response.claims_key_in_use || are_effects_known {
            return response;
        }

        let task = self.deliveries[id].task;
        let mut others = self.accounts[task].deliveries.iter().filter(|other| **other != id);
        let another_may_hold_key = self.tasks.shares_key(task)
            || others.any(|other| self.deliveries[*other].response.outcome != Outcome::Rejected);
        if !another_may_hold_key {
            response.outcome = Outcome::Ambiguous;
        }
        response
    }

    /// Remembers the object that a delivery's response names, and compares it with the earlier ones.
    ///
    /// Between tasks, both the id and the body must be equal. Within a task, the best available sign decides: the id,
    /// else the `Location` header, else the numbers in a text such as "Created order 2".
    pub(super) fn register_response(&mut self, id: DeliveryId) -> ReturnedObject {
        let Delivery { task, response, .. } = self.deliveries[id];
        if !matches!(response.outcome, Outcome::Success | Outcome::Replay | Outcome::Accepted) {
            return ReturnedObject::Unknown;
        }

        let first_recipient = match response.id_and_body() {
            Some(body) => *self.first_recipients.entry(body).or_insert(task),
            None => task,
        };
        // Different endpoints may return equal bodies, so between those only a shared key shows a replay.
        let is_of_other_task = first_recipient != task
            && (self.tasks.shares_key(task) || self.endpoint(first_recipient) == self.endpoint(task));

        // If a task receives orders 1, 2 and 2, the third response differs from the first, but is not new.
        let is_new_to_task =
            response.object_fingerprint().is_some_and(|object| self.returned_objects.insert((task, object)));
        let first_success_id = *self.accounts[task].first_success.get_or_insert(id);
        let first_success = &self.deliveries[first_success_id].response;
        let both_name_an_object = response.same_object(first_success).is_some();

        if is_of_other_task {
            ReturnedObject::OfOtherTask
        } else if response.outcome == Outcome::Replay {
            ReturnedObject::Same
        } else if first_success_id == id {
            // There is no earlier success to compare with.
            ReturnedObject::Unknown
        } else if is_new_to_task && response.is_distinct_from(first_success) {
            ReturnedObject::New
        } else if both_name_an_object {
            ReturnedObject::Same
        } else {
            ReturnedObject::Unknown
        }
    }

    /// Without a count, a success is an effect if it is the first of its task or describes a new object.
    ///
    /// `counts_every_success` marks a tool that answers, say, "sent" each time, so two equal results are two effects.
    pub(super) fn infer_effect(&mut self, id: DeliveryId) {
        let Delivery { call, task, response, returned_object, .. } = self.deliveries[id];
        if response.outcome != Outcome::Success {
            return;
        }

        if self.has_effect(task) {
            // Under a key that has taken effect, even a different response proves no second effect. Few services mark
            // their replays, and some build the response anew.
            let looks_like_new_write = returned_object == ReturnedObject::New || response.counts_every_success;
            if looks_like_new_write && !self.key_has_effect(call) {
                self.credit_effect(id, Cause::ThisDelivery);
            }
        } else {
            self.infer_first_effect(id);
        }
    }

    /// The first success of a task B is an effect, unless the service only replayed its response to another task A.
    fn infer_first_effect(&mut self, id: DeliveryId) {
        let Delivery { task, response, returned_object, .. } = self.deliveries[id];
        let shares_key = self.tasks.shares_key(task);

        // B has A's key, and a response such as `{"ok": true}` does not show whether it is a replay.
        if shares_key && response.id_and_body().is_none() {
            self.doubts.insert(Doubt::Uncounted);
        }

        // B got A's order, so only a count could confirm whether B wrote. Under A's key, assume that it did not.
        // Otherwise the service had no key by which to mistake B for A, so assume that it did.
        if returned_object == ReturnedObject::OfOtherTask {
            // A tool that always gives the same answer is expected to give it to B too.
            if !response.counts_every_success {
                self.doubts.insert(Doubt::Uncounted);
            }
            if shares_key {
                return;
            }
        }
        self.credit_effect(id, Cause::ThisDelivery);
    }

    /// A replay shows that an earlier request took effect. This credits that effect, if the ledger does not have it
    /// yet. For example, a request gets 504, which leaves its effect unknown, and its retry gets order 1, marked as a
    /// replay.
    pub(super) fn infer_earlier_effect(&mut self, id: DeliveryId) {
        let Delivery { task, response, returned_object, .. } = self.deliveries[id];
        let is_replay_of_own_task = response.outcome == Outcome::Replay
            && returned_object != ReturnedObject::OfOtherTask
            && !self.tasks.shares_key(task);
        if !is_replay_of_own_task || !self.replay_reveals_unknown_effect(id) {
            return;
        }

        self.credit_effect(id, Cause::EarlierRequest);
        // If a task's very first delivery gets a replay, the original is from before this run.
        if self.accounts[task].deliveries[0] == id {
            self.remarks.insert(Remark::EarlierEffect);
        }
    }

    fn replay_reveals_unknown_effect(&self, id: DeliveryId) -> bool {
        let Delivery { call, task, response, .. } = self.deliveries[id];
        let account = &self.accounts[task];
        // A count shows all of this run's effects, so only an effect of an earlier run can be unknown.
        if self.counting == Counting::Total {
            return account.effects == 0 && self.took_effect_in_earlier_run(task);
        }

        if account.effects == 0 {
            // A replayed 202 shows that the work was queued, and not that it was done.
            let is_only_queued = response.status == Some(202);
            // A replay can overtake the original's response, which will then show the effect itself.
            let original_may_be_in_flight = !self.is_idle() && account.deliveries.len() > 1;
            return !is_only_queued && !original_may_be_in_flight;
        }

        // The task has an effect already. A replay of another object under another key reveals a second effect.
        // For example, key k1 returns order 1. Key k2 first gets 504, and then a replay of order 2.
        let Some(earlier_success) = account.first_success.filter(|first| *first != id) else { return false };
        let has_key_without_effect = self.tasks.calls[call].deduplication_key.is_some() && !self.key_has_effect(call);
        let names_other_object = response.same_object(&self.deliveries[earlier_success].response) == Some(false);
        has_key_without_effect && names_other_object
    }
}
