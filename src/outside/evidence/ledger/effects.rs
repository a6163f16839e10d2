//! Adds an effect to its task's account, and decides whether the effect is a duplicate.
//!
//! A task's second effect is a duplicate, unless it may be a further item of a *bulk request*, which writes several
//! rows. For example, one request with `{"items": ["book", "lamp"]}` may raise the service's count by two.
//!
//! A *call* is one request, and a *delivery* is one arrival of it at the service. A *batch* is the deliveries
//! between two counts of an idle service. A count shows how many rows a batch added, but not which delivery added them.
//!
//! The two readings of a second effect lead to different reports. A duplicate sets the account's `is_duplicated`. A
//! possible bulk item only raises `Doubt::SeveralEffects`, which asks the user for the intended total (`--expect`).

use super::{Counting, Delivery, DeliveryId, Effect, Ledger, ReturnedObject};
use crate::evidence::{Doubt, Expectation, Outcome};

/// What caused an effect that is credited to a delivery.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    ThisDelivery,
    /// The delivery only revealed the effect, by receiving a replay.
    EarlierRequest,
}

impl Ledger {
    /// Records an effect that is known to belong to a call.
    pub fn record_effect(&mut self, call: usize) {
        self.mark_duplicate_if_task_has_effect(call);
        self.add_effect(call);
    }

    /// Credits a delivery with one effect that a count or a response has shown.
    pub(super) fn credit_effect(&mut self, id: DeliveryId, cause: Cause) {
        let Delivery { call, task, .. } = self.deliveries[id];
        let is_bulk_item = self.may_be_further_bulk_item(id);
        if is_bulk_item {
            self.doubts.insert(Doubt::SeveralEffects);
        } else {
            self.mark_duplicate_if_task_has_effect(call);
        }

        // If the payload has a list, a later count may show its other items.
        self.has_bulk_effect |= self.longest_list_len(task) > 1;
        self.deliveries[id].effects += 1;
        self.accounts[task].first_effect.get_or_insert(id);
        self.add_effect(call);
        self.writing_endpoints.insert(self.endpoint(task));
        self.new_effects.push(Effect { delivery: id, is_earlier: cause == Cause::EarlierRequest, is_bulk_item });
    }

    fn mark_duplicate_if_task_has_effect(&mut self, call: usize) {
        let task = self.tasks.calls[call].task;
        if self.has_effect(task) {
            // Two equal orders without a key may both be intended. Two effects of one call, or of one key, cannot be.
            let repeats_call_or_key = self.calls_with_effect.contains(&call) || self.key_has_effect(call);
            self.accounts[task].is_duplicated = true;
            self.accounts[task].has_duplicate_under_one_call_or_key |= repeats_call_or_key;
        }
    }

    fn add_effect(&mut self, call: usize) {
        let task = self.tasks.calls[call].task;
        self.calls_with_effect.insert(call);
        if let Some(key) = self.tasks.calls[call].deduplication_key {
            self.keys_with_effect.insert((task, key));
        }
        self.accounts[task].effects += 1;
        self.total_effects += 1;
    }

    /// Whether a call has a key under which its task has taken effect.
    pub(super) fn key_has_effect(&self, call: usize) -> bool {
        let call = &self.tasks.calls[call];
        call.deduplication_key.is_some_and(|key| self.keys_with_effect.contains(&(call.task, key)))
    }

    /// Whether a delivery's next effect may be a further item of a bulk request, rather than a duplicate.
    fn may_be_further_bulk_item(&self, id: DeliveryId) -> bool {
        // Only a count of the service's rows shows the items of a request one by one.
        if self.counting != Counting::Total {
            return false;
        }
        let delivery = &self.deliveries[id];
        let account = &self.accounts[delivery.task];
        let Some(first_write) = account.first_effect.map(|first| &self.deliveries[first]) else { return false };

        // This delivery has already written a row. The service handled it only once, so the next row is no repeat.
        if delivery.effects > 0 {
            return true;
        }

        // With `["book", "lamp"]` and one effect so far, the list has length 2, and one item is left.
        let list_len = self.longest_list_len(delivery.task);
        let has_list = list_len > 1;
        let has_items_left = (account.effects as usize) < list_len;
        let has_seen_bulk_item = self.doubts.contains(&Doubt::SeveralEffects);
        let has_expected_total = self.has_stated_total();

        // The first attempt got order 1, and this retry got order 2. That is a duplicate, unless the new row may be an
        // item of another task that ran at the same time, and there is no `--expect` to settle the question.
        if delivery.returned_object == ReturnedObject::New {
            return self.attribution.batch_has_several_tasks && has_list && !has_expected_total;
        }

        // The count rose while either task A or B could have written, and the ledger guessed A. If requests in this
        // run may write several rows, A's second effect may really be B's second item.
        let items_may_come_late = self.has_bulk_effect && self.attribution.service_writes_late && !has_expected_total;
        if account.has_guessed_effect && (has_list || has_seen_bulk_item || items_may_come_late) {
            return true;
        }

        // The retry came after the first attempt had ended. It may add the lamp if that attempt failed after the book.
        // If that attempt succeeded, it left nothing to add, so the retry's row is a duplicate.
        let is_in_other_batch = first_write.batch != delivery.batch;
        if is_in_other_batch {
            return has_items_left && first_write.response.outcome != Outcome::Success;
        }

        // Two copies ran at once, and the count rose by two. Either each wrote a row, or one wrote the book and the
        // lamp. Any sign of the latter is enough: the list has a second item, `--expect 2` leaves room for the row,
        // both copies got order 1, or an earlier effect in this run was taken for a bulk item.
        let is_below_expected_total =
            matches!(self.expectation, Some(Expectation::Stated(total)) if self.total_effects < total);
        let got_same_object = delivery.response.same_object(&first_write.response) == Some(true);
        has_items_left || is_below_expected_total || got_same_object || has_seen_bulk_item
    }
}
