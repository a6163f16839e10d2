//! Decides whether a task's second effect may be harmless, rather than a duplicate.
//!
//! A *bulk request* such as `{"items": ["book", "lamp"]}` may have one effect for each item. If a second effect may be
//! such an item, the lab does not mark it as a duplicate. It leaves the verdict to `--expect N`, by which the user
//! states the intended number of effects. If that option is missing, the lab asks for it.
//!
//! With `--count`, the lab counts the service's effects, and credits each new effect to a *delivery*: an arrival of a
//! request at the service. Deliveries that overlap in time form a *batch*. The count does not show which delivery of a
//! batch raised it, so the lab has to guess.

use super::{Delivery, DeliveryId, Ledger, ReturnedObject, TaskId};
use crate::evidence::Outcome;

impl Ledger {
    /// Whether the effect that is about to be credited to this delivery may be an item, rather than a duplicate.
    pub(super) fn may_be_further_bulk_item(&self, id: DeliveryId) -> bool {
        if !self.has_count() {
            return false;
        }
        let delivery = &self.deliveries[id];
        let task = delivery.task;
        let Some(first_write) = self.task_results[task].first_delivery_with_effect else { return false };
        let first_write = &self.deliveries[first_write];

        // The service handles a delivery only once, so two effects of one delivery are two items.
        if delivery.effects > 0 {
            return true;
        }

        // From here on, the delivery is a repeat of `first_write`.
        if self.may_be_item_of_other_task(delivery) {
            return true;
        }
        // The first response named order 1, and the repeat's response names order 2. That is a duplicate.
        if delivery.returned_object == ReturnedObject::DiffersFromEarlier {
            return false;
        }
        let is_same_batch = first_write.batch_start == delivery.batch_start;
        if is_same_batch {
            return self.one_copy_may_have_both_effects(first_write, delivery);
        }

        // The repeat came after the first attempt had ended. If that attempt failed after the book, the repeat may add
        // the lamp.
        first_write.response.outcome != Outcome::Success && self.has_more_items_than_effects(task)
    }

    /// Whether the repeat's effect may really be an item of another task's bulk request.
    ///
    /// Suppose that the repeat overlaps with another task, and the count rises by two. The lab guesses one effect for
    /// each. But if the other task is a bulk request, both effects may be its items.
    fn may_be_item_of_other_task(&self, repeat: &Delivery) -> bool {
        // The lab does not record which the other task was. It assumes that a client's requests are alike, and looks at
        // the repeat's own payload instead.
        let client_sends_bulk_requests = self.is_bulk_request(repeat.task);
        // Two of the cases below are unlikely. They apply only without `--expect`, when they merely make the lab ask
        // for that option. With `--expect`, they could let a duplicate pass.
        let allows_unlikely_explanation = !self.has_expect_option();

        // Unlikely: the repeat got a new order id, and yet wrote nothing. A few services give even a replay a new id.
        if repeat.returned_object == ReturnedObject::DiffersFromEarlier {
            return allows_unlikely_explanation
                && self.attribution.batch_has_several_tasks
                && client_sends_bulk_requests;
        }
        // The lab is sure that this task caused all of its effects, including the new effect.
        if !self.task_results[repeat.task].was_credited_by_guess {
            return false;
        }
        // The ordinary case: the lab had to guess, and this run shows signs of bulk requests.
        if client_sends_bulk_requests || self.any_request_had_several_effects() {
            return true;
        }
        // Unlikely: the item comes from a bulk request that has ended, because the service writes after it responds.
        allows_unlikely_explanation && self.attribution.service_writes_late && self.any_bulk_request_took_effect
    }

    /// Two copies of one request ran at once, and the count rose by two. Is there any sign that one copy wrote both the
    /// book and the lamp, while the service deduplicated the other copy?
    fn one_copy_may_have_both_effects(&self, first: &Delivery, second: &Delivery) -> bool {
        let user_expects_more_effects =
            self.stated_effect_count().is_some_and(|intended| self.total_effects < intended);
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
        self.item_count(task) > self.task_results[task].effects as usize
    }

    /// The longest JSON array in a request's payload is taken for its items.
    fn item_count(&self, task: TaskId) -> usize {
        self.task_identity(task).outline.longest_array_len
    }
}
