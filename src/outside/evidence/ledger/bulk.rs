//! With `retryscope lab --count`, the lab counts the service's effects, and credits each new effect to a *delivery*: an
//! arrival of a request at the service. Task A has one effect, and is about to be credited with a second. Is that a
//! duplicate?
//!
//! It need not be, because a *bulk request* such as `{"items": ["book", "lamp"]}` may have one effect for each item.
//! The new effect may be A's second item. It may even be an item of a task B that ran at the same time, because the
//! count does not show which task raised it.
//!
//! If the effect may be an item, task A is not marked as duplicated. The lab then needs `--expect N`, by which the user
//! states the intended number of effects. The rules here still run with that option, but two weak excuses are dropped.

use super::{Delivery, DeliveryId, Ledger, ReturnedObject, TaskId};
use crate::evidence::{Expectation, Outcome};

impl Ledger {
    /// Returns true if the new effect may be an item of a bulk request, and false if nothing excuses it. `id` is the
    /// delivery of task A that is about to be credited with the effect.
    pub(super) fn may_be_further_bulk_item(&self, id: DeliveryId) -> bool {
        if !self.has_count() {
            return false;
        }
        let delivery = &self.deliveries[id];
        let task = delivery.task;
        // A task's account holds the effects that were credited to it.
        let Some(first_write) = self.accounts[task].first_delivery_with_effect else { return false };
        let first_write = &self.deliveries[first_write];

        // This delivery already has an effect. The service handled it only once, so the next effect is a new item.
        if delivery.effects > 0 {
            return true;
        }

        // From here on, the delivery is a retry or a copy of the request that caused the first effect.
        if delivery.returned_object == ReturnedObject::New {
            // The first response named order 1, and this response names order 2. That is normally a duplicate.
            //
            // But some services give every response a new id, even if they write nothing. So the count must confirm the
            // duplicate, and the count is unclear if a bulk request ran beside another task. This excuse is weak.
            let ran_beside_other_task = self.attribution.batch_has_several_tasks;
            return self.is_bulk_request(task) && ran_beside_other_task && !self.has_expect_option();
        }
        if self.may_be_item_of_other_task(task) {
            return true;
        }

        // Deliveries that overlap in time form a *batch*, whose effects are counted together.
        let were_counted_together = first_write.batch_start == delivery.batch_start;
        if were_counted_together {
            return self.one_copy_may_have_both_effects(first_write, delivery);
        }

        // The retry came after the first attempt had ended. If that attempt failed after the book, the retry may add
        // the lamp.
        first_write.response.outcome != Outcome::Success && self.has_more_items_than_effects(task)
    }

    /// Suppose that A's retry runs beside task B, and the count rises by two. The lab guesses one effect for each. But
    /// if B is a bulk request, both effects may be B's.
    fn may_be_item_of_other_task(&self, task: TaskId) -> bool {
        if !self.accounts[task].has_guessed_effect {
            return false;
        }
        // The lab does not record which task B is, so it asks whether this client sends bulk requests at all.
        if self.client_sends_bulk_requests(task) {
            return true;
        }
        // If the service writes after it responds, the effect may be a late item of a bulk request that finished
        // earlier. This excuse is weak.
        self.attribution.service_writes_late && self.any_bulk_request_took_effect && !self.has_expect_option()
    }

    fn client_sends_bulk_requests(&self, current_task: TaskId) -> bool {
        self.is_bulk_request(current_task) || self.has_request_with_several_effects()
    }

    /// Two copies of A's request ran at once, and the count rose by two. If each copy took effect, that is a duplicate.
    /// But one copy may have written both the book and the lamp, while the service deduplicated the other copy. Any one
    /// of the four signs below is enough to allow for this.
    fn one_copy_may_have_both_effects(&self, first: &Delivery, second: &Delivery) -> bool {
        let user_expects_more_effects =
            matches!(self.expectation, Some(Expectation::Stated(effects)) if self.total_effects < effects);
        let got_same_object = second.response.same_object(&first.response) == Some(true);
        self.has_more_items_than_effects(second.task)
            || user_expects_more_effects
            || got_same_object
            || self.has_request_with_several_effects()
    }

    pub(super) fn is_bulk_request(&self, task: TaskId) -> bool {
        self.item_count(task) > 1
    }

    fn has_more_items_than_effects(&self, task: TaskId) -> bool {
        self.item_count(task) > self.accounts[task].effects as usize
    }

    /// The longest JSON array in a request's payload is taken for its items.
    fn item_count(&self, task: TaskId) -> usize {
        self.identity(task).outline.longest_array_len
    }
}
