//! The lab has forwarded a request, and the service has responded with an object, such as order 1. Has the lab seen
//! that object before? A second order suggests a duplicate, and the same order again suggests a replay.
//!
//! Suppose that a delivery of task A has returned `{"id": 1}`:
//!
//! | The next delivery | Returns | Its [`ReturnedObject`] |
//! |---|---|---|
//! | Task A | `{"id": 1}` | `SameAsEarlier` |
//! | Task A | `{"id": 2}` | `DiffersFromEarlier` |
//! | Task A | `{"ok": true}` | `NothingToCompare` |
//! | Task B | `{"id": 1}` | `OfOtherTask` |
//!
//! That first delivery of task A is itself `NothingToCompare`, because there was no earlier response to compare with.

use super::{Delivery, DeliveryId, Ledger, ReturnedObject, TaskId};
use crate::evidence::response::IdChange;
use crate::evidence::{Outcome, Response};

impl Ledger {
    /// Compares a delivery's response with the earlier ones, and then remembers it.
    pub(super) fn compare_and_remember_response(&mut self, delivery: DeliveryId) -> ReturnedObject {
        let Delivery { task, response, .. } = self.deliveries[delivery];
        if !matches!(response.outcome, Outcome::Success | Outcome::Replay | Outcome::Accepted) {
            return ReturnedObject::NothingToCompare;
        }

        let returned_object = if self.was_returned_to_other_task(task, &response) {
            ReturnedObject::OfOtherTask
        } else if response.outcome == Outcome::Replay {
            ReturnedObject::SameAsEarlier
        } else {
            self.compare_within_task(delivery)
        };

        // Remember the response for comparisons with other tasks, which require both an equal id and an equal body.
        if let Some(id_and_body) = response.id_and_body() {
            self.first_recipients.entry(id_and_body).or_insert(task);
        }
        // Remember the object for comparisons with this task's later responses.
        if let Some(object) = response.object_fingerprint() {
            self.returned_objects.insert((task, object));
        }
        self.task_results[task].first_success.get_or_insert(delivery);
        returned_object
    }

    fn was_returned_to_other_task(&self, task: TaskId, response: &Response) -> bool {
        let Some(id_and_body) = response.id_and_body() else { return false };
        let Some(&recipient) = self.first_recipients.get(&id_and_body) else { return false };
        // `POST /orders` and `POST /emails` may both return `{"id": 1}` by chance. So across endpoints, an equal body
        // counts only if this task shares its idempotency key with another.
        recipient != task
            && (self.tasks.any_other_task_has_same_key(task) || self.endpoint(recipient) == self.endpoint(task))
    }

    fn compare_within_task(&self, delivery: DeliveryId) -> ReturnedObject {
        let Delivery { task, response, .. } = self.deliveries[delivery];
        // Never compare a delivery with itself. It is registered again if its client resumes a broken stream.
        let Some(first) = self.task_results[task].first_success.filter(|first| *first != delivery) else {
            return ReturnedObject::NothingToCompare;
        };
        let first_response = &self.deliveries[first].response;

        match response.id_change(first_response) {
            IdChange::Unchanged => ReturnedObject::SameAsEarlier,
            // The object's own `id` has changed. Of the orders 1, 2 and 2, only the first 2 is new to the task.
            IdChange::Primary => {
                if self.is_new_to_task(task, &response) {
                    ReturnedObject::DiffersFromEarlier
                } else {
                    ReturnedObject::SameAsEarlier
                }
            }
            // The lab took `authorId` for the object's id, and that is equal. But a `commentId` (secondary) or a
            // `reqId` (tracing) has changed, and may be the real id.
            IdChange::Secondary | IdChange::Tracing => ReturnedObject::NothingToCompare,
            // Without ids, a text is distinct if it has the same words with other numbers. After "Created order 1",
            // that is true of "Created order 2", but not of "Already done 5 s ago". Equal text proves nothing.
            IdChange::NotComparable => {
                let is_new_object = self.is_new_to_task(task, &response) && response.is_distinct_from(first_response);
                if is_new_object { ReturnedObject::DiffersFromEarlier } else { ReturnedObject::NothingToCompare }
            }
        }
    }

    /// Recognises an object by its id, or else by its `Location` header, or else by the numbers in the body.
    fn is_new_to_task(&self, task: TaskId, response: &Response) -> bool {
        response.object_fingerprint().is_some_and(|object| !self.returned_objects.contains(&(task, object)))
    }
}
