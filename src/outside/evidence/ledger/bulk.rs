//! Decides whether a task's second effect may be harmless, rather than a duplicate.
//!
//! A *bulk request* such as `{"items": ["book", "lamp"]}` may have one effect for each item. If a second effect may be
//! such an item, the lab does not mark it as a duplicate.
//!
//! The item may even belong to another task. Deliveries that overlap in time form a *batch*. The service's count does
//! not show which delivery of a batch raised it, so the lab has to guess, and may credit an item to the wrong task.
//! It does not inspect the other tasks for that. If one task is a bulk request, it assumes that the others may be too.
//!
//! There are two signs of a bulk request. `is_bulk_request` looks for a list in one task's payload.
//! `any_request_had_several_effects` is true once this file has taken any effect of the run for a possible item.

use super::{Delivery, DeliveryId, Ledger, ReturnedObject, TaskId};
use crate::evidence::Outcome;

impl Ledger {
    /// Whether the effect that is about to be credited to this delivery may be an item, rather than a duplicate.
    pub(super) fn may_be_further_bulk_item(&self, id: DeliveryId) -> bool {
        // Only a count can show several effects of one request. A response is taken for at most one effect.
        if !self.has_count() {
            return false;
        }
        let delivery = &self.deliveries[id];
        let task = delivery.task;
        // A task's first effect cannot be a further one.
        let Some(first_write) = self.task_results[task].first_delivery_with_effect else { return false };
        let first_write = &self.deliveries[first_write];

        // This delivery already has an effect. The service handles it only once, so a further effect is a further item.
        if delivery.effects > 0 {
            return true;
        }

        // From here on, the delivery is a repeat: another delivery of its task, `first_write`, has taken effect.
        if delivery.returned_object == ReturnedObject::DiffersFromEarlier {
            return self.may_be_item_of_other_task_despite_new_id(task);
        }
        if self.task_results[task].was_credited_by_guess && self.guessed_effect_may_be_item_of_other_task(task) {
            return true;
        }
        let is_same_batch = first_write.batch_id == delivery.batch_id;
        if is_same_batch {
            return self.one_copy_may_have_both_effects(first_write, delivery);
        }

        // The repeat came after the first attempt had ended. If that attempt failed after the book, the repeat may add
        // the lamp.
        first_write.response.outcome != Outcome::Success && self.has_more_items_than_effects(task)
    }

    /// The first response named order 1, and the repeat's response names order 2. That is almost always a duplicate.
    /// But a service may give even a replay a new id. So it is a weak sign of an item if the client sends bulk
    /// requests, and another task was running.
    fn may_be_item_of_other_task_despite_new_id(&self, task: TaskId) -> bool {
        let client_sends_bulk_requests = self.is_bulk_request(task);
        client_sends_bulk_requests && self.attribution.batch_has_several_tasks && self.accepts_weak_signs()
    }

    /// Whether a weak sign is enough to treat an effect as a possible item.
    ///
    /// Without `--expect N`, a possible item makes the verdict unknown, and the lab asks for N, the intended number of
    /// effects. With that option, a duplicate that is mistaken for an item could pass, so weak signs are ignored.
    const fn accepts_weak_signs(&self) -> bool {
        !self.has_expect_option()
    }

    /// Suppose that the repeat overlaps with another task, and the count rises by two. The lab guesses one effect for
    /// each. But if the other task is a bulk request, both effects may be its items.
    fn guessed_effect_may_be_item_of_other_task(&self, task: TaskId) -> bool {
        let client_sends_bulk_requests = self.is_bulk_request(task) || self.any_request_had_several_effects();
        if client_sends_bulk_requests {
            return true;
        }
        // A weak sign: a service that writes after it responds may still be adding the items of an earlier request.
        let may_be_late_item = self.attribution.service_writes_late && self.any_bulk_request_took_effect;
        may_be_late_item && self.accepts_weak_signs()
    }

    /// Two copies of one request ran at once, and the count rose by two. Is there any sign that one copy wrote both the
    /// book and the lamp, while the service deduplicated the other copy?
    fn one_copy_may_have_both_effects(&self, first: &Delivery, second: &Delivery) -> bool {
        // Under `--expect 2`, a second effect is intended if the run has had only one so far.
        let user_expects_more_effects = self.expect_option().is_some_and(|intended| self.total_effects < intended);
        // If both responses name order 1, one of them is probably a replay.
        let got_same_object = second.response.names_same_object(&first.response);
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
