//! Decides whether a task's second effect may be harmless, rather than a duplicate.
//!
//! A *bulk request* such as `{"items": ["book", "lamp"]}` may have one effect for each item. If a second effect may be
//! such an item, the lab does not mark it as a duplicate.
//!
//! The item may even belong to another task. Deliveries that overlap in time form a *batch*. The service's count does
//! not show which delivery of a batch raised it, so the lab has to guess, and may credit an item to the wrong task.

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
    /// But there is a small chance that the service gives even a replay a new id, and that the effect is an item of
    /// another task in the batch.
    fn may_be_item_of_other_task_despite_new_id(&self, task: TaskId) -> bool {
        self.is_small_chance_enough() && self.attribution.batch_has_several_tasks && self.other_tasks_may_be_bulk(task)
    }

    /// Whether even a small chance that an effect is an item keeps the lab from marking it as a duplicate.
    ///
    /// Without `--expect N`, that is safe, because the lab then asks the user for N, the intended number of effects.
    /// With the option, the run can pass on its total, so a wrong excuse could let a duplicate pass.
    const fn is_small_chance_enough(&self) -> bool {
        !self.has_expect_option()
    }

    /// The lab does not record which other task may have caused an effect. So it judges by this task: a client that
    /// sends one bulk request probably sends others too.
    fn other_tasks_may_be_bulk(&self, this_task: TaskId) -> bool {
        self.is_bulk_request(this_task)
    }

    /// Suppose that the repeat overlaps with another task, and the count rises by two. The lab guesses one effect for
    /// each. But if the other task is a bulk request, both effects may be its items.
    fn guessed_effect_may_be_item_of_other_task(&self, task: TaskId) -> bool {
        if self.other_tasks_may_be_bulk(task) || self.any_request_had_several_effects() {
            return true;
        }
        // If the service writes after it responds, there is a small chance that it is still adding the items of an
        // earlier bulk request.
        let may_be_late_item = self.attribution.service_writes_late && self.any_bulk_request_took_effect;
        may_be_late_item && self.is_small_chance_enough()
    }

    /// Two copies of one request ran at once, and the count rose by two. Is there any sign that one copy wrote both the
    /// book and the lamp, while the service deduplicated the other copy?
    fn one_copy_may_have_both_effects(&self, first: &Delivery, second: &Delivery) -> bool {
        // Under `--expect 2`, a second effect is intended if the run has had only one so far.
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
