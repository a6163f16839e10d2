//! Compares each response with the earlier ones, and infers the effects that no count shows.

use super::{Counting, Delivery, DeliveryId, Ledger, Relation};
use crate::evidence::{Doubt, Outcome, Remark, Response};

impl Ledger {
    /// A conflict with no other request to explain it may have come after the request's own effect.
    pub(super) fn check_conflict(&self, id: DeliveryId, mut response: Response) -> Response {
        let task = self.deliveries[id].task;
        let may_hold_key =
            |other: &DeliveryId| *other != id && self.deliveries[*other].response.outcome != Outcome::Rejected;
        let is_explained = || self.tasks.shares_key(task) || self.accounts[task].deliveries.iter().any(may_hold_key);
        if response.is_conflict && self.counting != Counting::PerCall && !is_explained() {
            response.outcome = Outcome::Ambiguous;
        }
        response
    }

    pub(super) fn relate(&mut self, id: DeliveryId) -> Relation {
        let Delivery { task, response, .. } = self.deliveries[id];
        if !matches!(response.outcome, Outcome::Success | Outcome::Replay | Outcome::Accepted) {
            return Relation::Unknown;
        }
        let scope = if self.tasks.shares_key(task) { None } else { Some(self.operation(task)) };
        let recipient = response.identified_body().map(|body| *self.recipients.entry(body).or_insert(task));
        let is_foreign =
            recipient.is_some_and(|other| other != task && scope.is_none_or(|own| own == self.operation(other)));
        let is_unseen = response.object().is_some_and(|object| self.objects.insert((task, object)));
        let first_id = *self.accounts[task].first_success.get_or_insert(id);
        let first = &self.deliveries[first_id].response;
        if is_foreign {
            Relation::Foreign
        } else if response.outcome == Outcome::Replay {
            Relation::Repeat
        } else if first_id == id {
            Relation::Unknown
        } else if is_unseen && response.is_distinct_from(first) {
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
            let may_be_foreign = self.tasks.shares_key(task) && response.identified_body().is_none();
            if may_be_foreign || (relation == Relation::Foreign && !response.is_execution) {
                self.doubts.insert(Doubt::Uncounted);
            }
            if relation != Relation::Foreign || !self.tasks.shares_key(task) {
                self.commit(id, false);
            }
            return;
        }
        // Few services mark their replays, and some build the response anew, so a known key proves nothing either way.
        let has_known_key = self.tasks.calls[call].key.is_some_and(|key| self.effective_keys.contains(&(task, key)));
        if !has_known_key && (relation == Relation::NewObject || response.is_execution) {
            self.commit(id, false);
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
            account.effects == 0 && self.took_effect_earlier(task)
        } else if let Some(first) = account.first_success.filter(|first| *first != id && account.effects > 0) {
            let is_new_key = self.tasks.calls[call].key.is_some_and(|key| !self.effective_keys.contains(&(task, key)));
            is_new_key && response.same_object(&self.deliveries[first].response) == Some(false)
        } else {
            // With another delivery in flight, the original response may still arrive.
            account.effects == 0 && response.status != Some(202) && (self.is_idle() || account.deliveries.len() == 1)
        };
        if reveals_effect {
            self.commit(id, true);
            if is_first {
                self.remarks.insert(Remark::EarlierEffect);
            }
        }
    }
}
