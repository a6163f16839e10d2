//! Compares each response with the earlier ones, and infers the effects that no count shows.
//!
//! A *delivery* is one arrival of a request at the service. If task A gets order 1, another delivery of A that gets
//! order 1 is a `Repeat`, and one that gets order 2 is a `NewObject`. If task B gets A's response, that is `Foreign`.
//! To *commit* is to credit a delivery with an effect.

use super::{Counting, Delivery, DeliveryId, Ledger, Relation};
use crate::evidence::{Doubt, Outcome, Remark, Response};

impl Ledger {
    /// A "key in use" response, such as 409, is a rejection only if another request may hold the key. Otherwise it
    /// becomes ambiguous, because it may have come after this request's own effect.
    pub(super) fn check_conflict(&self, id: DeliveryId, mut response: Response) -> Response {
        if !response.is_conflict || self.counting == Counting::PerCall {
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

    /// Remembers a response, and returns how it relates to the earlier ones.
    pub(super) fn relate(&mut self, id: DeliveryId) -> Relation {
        let Delivery { task, response, .. } = self.deliveries[id];
        if !matches!(response.outcome, Outcome::Success | Outcome::Replay | Outcome::Accepted) {
            return Relation::Unknown;
        }

        let first_recipient = match response.identified_body() {
            Some(body) => *self.recipients.entry(body).or_insert(task),
            None => task,
        };
        // Different operations may return equal bodies, so only a shared key makes that a replay.
        let is_foreign = first_recipient != task
            && (self.tasks.shares_key(task) || self.operation(first_recipient) == self.operation(task));

        let is_first_mention = response.object().is_some_and(|object| self.objects.insert((task, object)));
        let first_id = *self.accounts[task].first_success.get_or_insert(id);
        let first = &self.deliveries[first_id].response;

        if is_foreign {
            Relation::Foreign
        } else if response.outcome == Outcome::Replay {
            Relation::Repeat
        } else if first_id == id {
            Relation::Unknown
        } else if is_first_mention && response.is_distinct_from(first) {
            Relation::NewObject
        } else if response.same_object(first).is_some() {
            Relation::Repeat
        } else {
            Relation::Unknown
        }
    }

    /// Without a count, a success is an effect if it is the first of its task or describes a new object.
    pub(super) fn infer_effect(&mut self, id: DeliveryId) {
        let Delivery { call, task, response, relation, .. } = self.deliveries[id];
        if response.outcome != Outcome::Success {
            return;
        }

        if self.accounts[task].effects == 0 {
            // Under a shared key, a success without an id may be a replay of the other task's response.
            let may_be_foreign = self.tasks.shares_key(task) && response.identified_body().is_none();
            if may_be_foreign || (relation == Relation::Foreign && !response.is_execution) {
                self.doubts.insert(Doubt::Uncounted);
            }
            // Another task's response under that task's key is a replay, and so no effect.
            if relation != Relation::Foreign || !self.tasks.shares_key(task) {
                let is_earlier = false;
                self.commit(id, is_earlier);
            }
            return;
        }

        // Few services mark their replays, and some build the response anew, so a known key proves nothing either way.
        let has_known_key = self.tasks.calls[call].key.is_some_and(|key| self.effective_keys.contains(&(task, key)));
        if !has_known_key && (relation == Relation::NewObject || response.is_execution) {
            let is_earlier = false;
            self.commit(id, is_earlier);
        }
    }

    /// A replay under a key that has no effect yet reveals one that nobody saw.
    pub(super) fn infer_earlier_effect(&mut self, id: DeliveryId) {
        let Delivery { call, task, response, relation, .. } = self.deliveries[id];
        if response.outcome != Outcome::Replay || relation == Relation::Foreign || self.tasks.shares_key(task) {
            return;
        }

        let account = &self.accounts[task];
        let is_first = account.deliveries[0] == id;
        let reveals_effect = if self.counting == Counting::Total {
            // The count shows this run's effects, so only one from an earlier run can be unseen.
            account.effects == 0 && self.took_effect_earlier(task)
        } else if let Some(first) = account.first_success
            && first != id
            && account.effects > 0
        {
            // The task has an effect already. A replay of another object under another key reveals a second.
            let is_new_key = self.tasks.calls[call].key.is_some_and(|key| !self.effective_keys.contains(&(task, key)));
            is_new_key && response.same_object(&self.deliveries[first].response) == Some(false)
        } else {
            // With another delivery in flight, the original response may still arrive.
            // A replayed 202 only shows that the work was queued.
            account.effects == 0 && response.status != Some(202) && (self.is_idle() || account.deliveries.len() == 1)
        };

        if reveals_effect {
            let is_earlier = true;
            self.commit(id, is_earlier);
            if is_first {
                self.remarks.insert(Remark::EarlierEffect);
            }
        }
    }
}
