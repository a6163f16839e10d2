//! With `retryscope lab --count`, the lab counts the service's rows, and credits each new row to a *delivery*: an
//! arrival of a request at the service. Task A has one row, and is about to be credited with a second. Is that a
//! duplicate?
//!
//! It need not be, because a *bulk request* such as `{"items": ["book", "lamp"]}` may write one row for each item. If
//! the heuristics here say that the row may be an item, the lab reports no duplicate. It reports "unknown", and asks
//! the user to state the intended number of rows with `--expect N`. With that option, it compares the total instead.
//!
//! Deliveries that overlap in time are counted together, and are called a *batch*. If a batch has several tasks, the
//! lab must *guess* which task wrote each row. A task's *account* holds the rows that were credited to it.

use super::{Delivery, DeliveryId, Ledger, ReturnedObject, TaskId};
use crate::evidence::{Expectation, Outcome};

impl Ledger {
    /// Returns true if the new row may be an item of a bulk request, and false if nothing excuses it. `id` is the
    /// delivery of task A that is about to be credited with the row.
    pub(super) fn may_be_further_bulk_item(&self, id: DeliveryId) -> bool {
        if !self.has_count() {
            return false;
        }
        let delivery = &self.deliveries[id];
        let task = delivery.task;
        let Some(first_write) = self.accounts[task].first_delivery_with_effect else { return false };
        let first_write = &self.deliveries[first_write];

        // This delivery has already written a row. The service handled it only once, so the next row is a new item.
        if delivery.effects > 0 {
            return true;
        }

        // From here on, the delivery is a retry or a copy of the request that wrote the first row.
        if delivery.returned_object == ReturnedObject::New {
            // The first response named order 1, and this response names order 2. That is a duplicate, with one
            // exception. If a bulk request ran beside another task, their rows are hard to tell apart. As a precaution,
            // the row is then taken for an item, until the user passes `--expect`.
            let ran_beside_other_task = self.attribution.batch_has_several_tasks;
            return self.is_bulk_request(task) && ran_beside_other_task && !self.has_expect_option();
        }
        if self.may_be_item_of_other_task(task) {
            return true;
        }

        let were_counted_together = first_write.batch_start == delivery.batch_start;
        if were_counted_together {
            return self.one_may_have_written_both_rows(first_write, delivery);
        }

        // The retry came after the first attempt had ended. If that attempt failed after the book, the retry may add
        // the lamp.
        first_write.response.outcome != Outcome::Success && self.has_more_items_than_rows(task)
    }

    /// Suppose that A's retry runs beside task B, and the count rises by two. The lab guesses one row for each. But if
    /// B is a bulk request, both rows may be B's.
    fn may_be_item_of_other_task(&self, task: TaskId) -> bool {
        if !self.accounts[task].has_guessed_effect {
            return false;
        }
        // The lab does not record which task B is, so it looks for signs that this client sends bulk requests at all.
        // Two signs are strong, and apply with or without `--expect`: A's own payload has several items, or some
        // request has already written several rows.
        if self.is_bulk_request(task) || self.has_request_with_several_effects() {
            return true;
        }
        // If the service writes after it responds, the row may be a late item of a bulk request that finished earlier.
        // This sign is weak, so it applies only without `--expect`.
        self.attribution.service_writes_late && self.any_bulk_request_took_effect && !self.has_expect_option()
    }

    /// Two copies of A's request ran at once, and the count rose by two. If each copy wrote a row, that is a duplicate.
    /// But one copy may have written both the book and the lamp, while the service deduplicated the other copy. Any one
    /// of the four signs below is enough to allow for this.
    fn one_may_have_written_both_rows(&self, first: &Delivery, second: &Delivery) -> bool {
        let user_expects_more_rows =
            matches!(self.expectation, Some(Expectation::Stated(rows)) if self.total_effects < rows);
        let got_same_object = second.response.same_object(&first.response) == Some(true);
        self.has_more_items_than_rows(second.task)
            || user_expects_more_rows
            || got_same_object
            || self.has_request_with_several_effects()
    }

    pub(super) fn is_bulk_request(&self, task: TaskId) -> bool {
        self.item_count(task) > 1
    }

    fn has_more_items_than_rows(&self, task: TaskId) -> bool {
        self.item_count(task) > self.accounts[task].effects as usize
    }

    /// The longest JSON array in a request's payload is taken for its items.
    fn item_count(&self, task: TaskId) -> usize {
        self.identity(task).outline.longest_array_len
    }
}
