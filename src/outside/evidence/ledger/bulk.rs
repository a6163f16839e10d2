//! Decides whether a task's second effect may be harmless, rather than a duplicate.
//!
//! A *bulk request* such as `{"items": ["book", "lamp"]}` may have one effect for each item. If a second effect may be
//! such an item, the lab does not mark it as a duplicate. What happens then depends on `--expect N`, by which the user
//! states the intended number of effects:
//!
//! - Without the option, the lab asks for it. Even an unlikely explanation is reason enough to ask.
//! - With the option, the run can pass if its total is right. So only likely explanations count.
//!
//! Deliveries that overlap in time form a *batch*. The service's count does not show which delivery of a batch raised
//! it, so the lab credits their effects by guess. A task's second effect may therefore be an item of another task. The
//! lab does not record which task that was, and assumes that a client with one bulk request sends others too.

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
        if delivery.returned_object == ReturnedObject::DiffersFromEarlier {
            return self.may_be_item_of_other_task_despite_new_id(task);
        }
        if self.task_results[task].was_credited_by_guess && self.guessed_effect_may_be_item_of_other_task(task) {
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

    /// The first response named order 1, and the repeat's response names order 2. That is almost always a duplicate.
    /// The unlikely explanation is that the service gives even a replay a new id, and another task caused the effect.
    fn may_be_item_of_other_task_despite_new_id(&self, task: TaskId) -> bool {
        let client_sends_bulk_requests = self.is_bulk_request(task);
        self.accepts_unlikely_explanations() && self.attribution.batch_has_several_tasks && client_sends_bulk_requests
    }

    /// Suppose that the repeat overlaps with another task, and the count rises by two. The lab guesses one effect for
    /// each. But if this client sends bulk requests, both effects may be items of the other task.
    fn guessed_effect_may_be_item_of_other_task(&self, task: TaskId) -> bool {
        let client_sends_bulk_requests = self.is_bulk_request(task) || self.any_request_had_several_effects();
        if client_sends_bulk_requests {
            return true;
        }
        // A service that writes after it responds may still be adding the items of an earlier bulk request.
        let may_be_late_item = self.attribution.service_writes_late && self.any_bulk_request_took_effect;
        may_be_late_item && self.accepts_unlikely_explanations()
    }

    const fn accepts_unlikely_explanations(&self) -> bool {
        !self.has_expect_option()
    }

    /// Two copies of one request ran at once, and the count rose by two. Is there any sign that one copy wrote both the
    /// book and the lamp, while the service deduplicated the other copy?
    fn one_copy_may_have_both_effects(&self, first: &Delivery, second: &Delivery) -> bool {
        let user_expects_more_effects = self.expect_option().is_some_and(|intended| self.total_effects < intended);
        // If both responses name order 1, one of them is probably a replay.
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
