//! The lab has forwarded a request, and the service has responded with an object, such as order 1. Has the lab seen
//! that object before? A second order suggests a duplicate, and the same order again suggests a replay.
//!
//! A *delivery* is one arrival of a request at the service. Suppose that a delivery of task A has returned order 1:
//!
//! | The next delivery | Returns | Its [`ReturnedObject`] |
//! |---|---|---|
//! | Task A | Order 1 | `Same` |
//! | Task A | Order 2 | `New` |
//! | Task A | `{"ok": true}` | `Unknown` |
//! | Task B | Order 1 | `OfOtherTask` |

use super::{Delivery, DeliveryId, Ledger, ReturnedObject, TaskId};
use crate::evidence::{Outcome, Response};

impl Ledger {
    /// Compares a delivery's response with the earlier ones, and then remembers it.
    pub(super) fn register_response(&mut self, delivery: DeliveryId) -> ReturnedObject {
        let Delivery { task, response, .. } = self.deliveries[delivery];
        if !matches!(response.outcome, Outcome::Success | Outcome::Replay | Outcome::Accepted) {
            return ReturnedObject::Unknown;
        }

        let returned_object = if self.was_returned_to_other_task(task, &response) {
            ReturnedObject::OfOtherTask
        } else if response.outcome == Outcome::Replay {
            ReturnedObject::Same
        } else {
            self.compare_within_task(delivery)
        };

        // Across tasks, a match needs an id and an equal body.
        if let Some(body) = response.id_and_body() {
            self.first_recipients.entry(body).or_insert(task);
        }
        // Within a task, the id is enough, or else the `Location`, or else the numbers in the body.
        if let Some(object) = response.object_fingerprint() {
            self.returned_objects.insert((task, object));
        }
        self.accounts[task].first_success.get_or_insert(delivery);
        returned_object
    }

    fn was_returned_to_other_task(&self, task: TaskId, response: &Response) -> bool {
        let Some(body) = response.id_and_body() else { return false };
        let Some(&recipient) = self.first_recipients.get(&body) else { return false };
        // `POST /orders` and `POST /emails` may both return `{"id": 1}` by chance. So across endpoints, an equal body
        // counts only if this task shares its idempotency key with another.
        recipient != task
            && (self.tasks.any_other_task_has_same_key(task) || self.endpoint(recipient) == self.endpoint(task))
    }

    fn compare_within_task(&self, delivery: DeliveryId) -> ReturnedObject {
        let Delivery { task, response, .. } = self.deliveries[delivery];
        // A delivery can be registered twice if the client resumes its stream. It must not be compared with itself.
        let Some(first) = self.accounts[task].first_success.filter(|first| *first != delivery) else {
            return ReturnedObject::Unknown;
        };
        let first_response = &self.deliveries[first].response;

        // If a task receives orders 1, 2 and 2, the third response differs from the first, but is not new.
        let is_unseen =
            response.object_fingerprint().is_some_and(|object| !self.returned_objects.contains(&(task, object)));
        if is_unseen && response.is_distinct_from(first_response) {
            return ReturnedObject::New;
        }

        // The response shows no new object. With an id or a `Location` to go by, it therefore repeats one that the task
        // has received. Without either, as in `{"ok": true}`, a second order would look just like the first.
        let have_comparable_ids = response.same_object(first_response).is_some();
        if have_comparable_ids { ReturnedObject::Same } else { ReturnedObject::Unknown }
    }
}
