//! Tells a further item of a bulk request from a duplicate.
//!
//! A task has one row in the service's count, and is about to be credited with another. That is usually a duplicate.
//! But one request with `{"items": ["book", "lamp"]}` may write two rows, and a count does not say which *delivery*
//! (arrival of a request at the service) wrote which. The rules here are heuristics.
//!
//! If the row may be an item, the lab asks the user for the intended number of rows, `--expect N`. Each `has_weak_sign`
//! below only serves to ask that question, so it is ignored once the user has answered.
//!
//! A *batch* is no bulk request, but a group of overlapping deliveries that the lab could only count together.

use super::{Counting, Delivery, DeliveryId, Ledger, ReturnedObject};
use crate::evidence::{Expectation, Outcome};

impl Ledger {
    /// Whether the next row that is credited to a delivery may be a further item, rather than a duplicate.
    pub(super) fn may_be_further_bulk_item(&self, id: DeliveryId) -> bool {
        // Only a count of the service's rows shows the items of a request one by one.
        if self.counting != Counting::Total {
            return false;
        }
        let delivery = &self.deliveries[id];
        let task = delivery.task;
        let Some(first_write) = self.accounts[task].first_effect else { return false };
        let first_write = &self.deliveries[first_write];

        // This delivery has already written a row. The service handled it only once, so the next row is no repeat.
        if delivery.effects > 0 {
            return true;
        }

        // The first attempt got order 1, and this retry got order 2, which points to a duplicate. But if this task has
        // a list, a concurrent task may have one too, and the row may be an item of that list.
        if delivery.returned_object == ReturnedObject::New {
            let has_weak_sign = self.has_list(task) && self.attribution.batch_has_several_tasks;
            return has_weak_sign && !self.has_expect_option();
        }

        // The count rose while another task could have written, and the ledger only guessed that the row is this
        // task's. It may really be the other task's second item.
        if self.accounts[task].has_guessed_effect && self.client_may_send_bulk_requests(task) {
            return true;
        }

        let were_counted_together = first_write.batch_start == delivery.batch_start;
        if were_counted_together {
            return self.one_may_have_written_both_rows(first_write, delivery);
        }

        // The retry came after the first attempt had ended. If that attempt failed after the book, the retry may add
        // the lamp.
        first_write.response.outcome != Outcome::Success && self.has_items_left(task)
    }

    fn client_may_send_bulk_requests(&self, task: usize) -> bool {
        if self.has_list(task) || self.has_request_with_several_effects() {
            return true;
        }
        // A service that writes after it responds may still be adding the items of an earlier request's list.
        let has_weak_sign = self.attribution.service_writes_late && self.list_took_effect;
        has_weak_sign && !self.has_expect_option()
    }

    /// Two copies of a request ran at once, and the count rose by two. Either each wrote a row, or one wrote both the
    /// book and the lamp. Any sign of the latter is enough.
    fn one_may_have_written_both_rows(&self, first: &Delivery, second: &Delivery) -> bool {
        let user_expects_more_rows =
            matches!(self.expectation, Some(Expectation::Stated(rows)) if self.total_effects < rows);
        let got_same_object = second.response.same_object(&first.response) == Some(true);
        self.has_items_left(second.task)
            || user_expects_more_rows
            || got_same_object
            || self.has_request_with_several_effects()
    }

    fn has_list(&self, task: usize) -> bool {
        self.longest_list_len(task) > 1
    }

    fn has_items_left(&self, task: usize) -> bool {
        (self.accounts[task].effects as usize) < self.longest_list_len(task)
    }
}
