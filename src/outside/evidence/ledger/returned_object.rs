//! The lab has forwarded a request, and the service has responded with an object, such as order 1. Has the lab seen
//! that object before? A second order suggests a duplicate, and the same order again suggests a replay.
//!
//! Suppose that a delivery of task A has returned order 1:
//!
//! | The next delivery | Returns | Its [`ReturnedObject`] |
//! |---|---|---|
//! | Task A | Order 1 | `SameAsEarlier` |
//! | Task A | Order 2 | `DiffersFromEarlier` |
//! | Task A | `{"ok": true}` | `NothingToCompare` |
//! | Task B | Order 1 | `OfOtherTask` |
//!
//! That first delivery of task A is itself `NothingToCompare`, because there was no earlier response to compare with.
//!
//! A response identifies its object by an id in the body, or else by a `Location` header. If it has neither, the lab
//! goes by the numbers in the body, such as the 1 in "Created order 1". `object_fingerprint` is a hash of that value.

use super::{Delivery, DeliveryId, Ledger, ReturnedObject, TaskId};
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

        // A new object must pass two tests. First, the task must not have received its fingerprint before.
        let is_unseen =
            response.object_fingerprint().is_some_and(|object| !self.returned_objects.contains(&(task, object)));
        // Second, the response must clearly describe another object than the first success did. After "Created order
        // 1", "Created order 2" does so. "Already done 5 s ago" does not, although its number is unseen too.
        if is_unseen && response.is_distinct_from(first_response) {
            return ReturnedObject::DiffersFromEarlier;
        }

        // Two comments may share an `authorId` and differ in their `commentId`. The lab cannot tell which id matters.
        if response.differs_only_in_further_id(first_response) {
            return ReturnedObject::NothingToCompare;
        }
        // The response shows no new object. If there are ids to compare, the object is therefore an earlier one.
        if response.has_comparable_id(first_response) {
            return ReturnedObject::SameAsEarlier;
        }
        // Without ids, as in `{"ok": true}`, a second order would look just like the first.
        ReturnedObject::NothingToCompare
    }
}
