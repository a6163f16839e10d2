//! With `retryscope lab --count`, the lab counts the service's effects, and credits each new effect to a *delivery*: an
//! arrival of a request at the service. A task has one effect, and is about to be credited with a second. Is that a
//! duplicate?
//!
//! It need not be, because a *bulk request* such as `{"items": ["book", "lamp"]}` may have one effect for each item.
//! If the new effect may be such an item, the lab reports no duplicate. Instead, it asks the user to state the intended
//! number of effects with `--expect N`.
//!
//! Deliveries that overlap in time form a *batch*. The count does not show which delivery of a batch raised it, so the
//! lab has to guess. The new effect may therefore even be an item of another task.

use super::{Delivery, DeliveryId, Ledger, ReturnedObject, TaskId};
use crate::evidence::{Expectation, Outcome};

impl Ledger {
    /// Whether the effect that is about to be credited to this delivery may be an item, rather than a duplicate.
    pub(super) fn may_be_further_bulk_item(&self, id: DeliveryId) -> bool {
        if !self.has_count() {
            return false;
        }
        let delivery = &self.deliveries[id];
        let task = delivery.task;
        // A task's account holds the effects that were credited to it.
        let Some(first_write) = self.accounts[task].first_delivery_with_effect else { return false };
        let first_write = &self.deliveries[first_write];

        // This delivery has written the book. The service handled it only once, so its next effect is the lamp.
        if delivery.effects > 0 {
            return true;
        }

        // From here on, the delivery is a repeat of `first_write`.
        if delivery.returned_object == ReturnedObject::New {
            return self.may_be_item_despite_new_id(task);
        }
        if self.may_be_item_of_other_task(task) {
            return true;
        }
        let is_same_batch = first_write.batch_start == delivery.batch_start;
        if is_same_batch {
            return self.one_copy_may_have_both_effects(first_write, delivery);
        }

        // The repeat came after the first attempt had ended. If that attempt failed after the book, the repeat may add
        // the lamp.
        first_write.response.outcome != Outcome::Success && self.has_more_items_than_effects(task)
    }

    /// The first response named order 1, and the repeat's response names order 2. That normally shows a duplicate.
    fn may_be_item_despite_new_id(&self, task: TaskId) -> bool {
        // The exception below rests on weak evidence. It applies only while the user has stated no number of effects.
        if self.has_expect_option() {
            return false;
        }
        // Some services give every response a new id, even if they write nothing. The effect could then be an item of
        // another task in the batch. If this task is a bulk request, the client's other tasks may be bulk requests too.
        self.attribution.batch_has_several_tasks && self.is_bulk_request(task)
    }

    /// Suppose that the repeat runs beside another task, and the count rises by two. The lab guesses one effect for
    /// each. But if the other task is a bulk request, both effects may be its items.
    fn may_be_item_of_other_task(&self, task: TaskId) -> bool {
        if !self.accounts[task].has_guessed_effect {
            return false;
        }
        // The lab does not record which other task it was, so any sign that the client sends bulk requests is enough.
        if self.is_bulk_request(task) || self.any_request_had_several_effects() {
            return true;
        }
        // If the service writes after it responds, the effect may be a late item of an earlier bulk request. This
        // evidence is weak too, so it counts only without `--expect`.
        let may_be_late_item = self.attribution.service_writes_late && self.any_bulk_request_took_effect;
        may_be_late_item && !self.has_expect_option()
    }

    /// Two copies of one request ran at once, and the count rose by two. Is there any sign that one copy wrote both the
    /// book and the lamp, while the service deduplicated the other copy?
    fn one_copy_may_have_both_effects(&self, first: &Delivery, second: &Delivery) -> bool {
        let user_expects_more_effects =
            matches!(self.expectation, Some(Expectation::Stated(effects)) if self.total_effects < effects);
        let got_same_object = second.response.same_object(&first.response) == Some(true);
        self.has_more_items_than_effects(second.task)
            || user_expects_more_effects
            || got_same_object
            || self.any_request_had_several_effects()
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
