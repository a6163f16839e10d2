//! Without `--count`, the lab must infer effects from the service's responses. Does a success show a new effect?
//!
//! A task's first success normally does. Suppose that it returned order 1, and that a retry now succeeds too:
//!
//! | The retry has | It gets | A second effect? |
//! |---|---|---|
//! | The same key | Anything | No |
//! | A new key, or none | Order 1, or only `{"ok": true}` | No |
//! | A new key, or none | Order 2 | Yes |
//!
//! "No" only means that nothing is credited. Whether the retry may still have written is asked at the end of the run.
//!
//! Some MCP tools are assumed to execute every call. For those, the middle row is "Yes" too.

use super::effects::EffectCause;
use super::{Delivery, DeliveryId, Ledger, ReturnedObject};
use crate::evidence::{Doubt, Outcome};

impl Ledger {
    pub(super) fn credit_effect_shown_by_success(&mut self, delivery: DeliveryId) {
        let Delivery { task, response, .. } = self.deliveries[delivery];
        if response.outcome != Outcome::Success {
            return;
        }

        if !self.has_effect(task) {
            self.infer_first_effect(delivery);
        } else if self.success_shows_further_effect(delivery) {
            self.credit_effect(delivery, EffectCause::ThisDelivery);
        }
    }

    fn success_shows_further_effect(&self, delivery: DeliveryId) -> bool {
        let Delivery { call, response, returned_object, .. } = self.deliveries[delivery];
        // Few services mark their replays, and some build the response anew. So under a key that has taken effect,
        // even a different response proves no second effect. If a call has no key, its operation ID serves as one.
        if self.has_effect_under_same_key(call) {
            return false;
        }
        // Order 2 after order 1 is a new write. Some MCP tools only answer "sent", which leaves nothing to compare.
        // For those, the lab assumes that each success is an effect.
        returned_object == ReturnedObject::DiffersFromEarlier || response.each_success_is_effect
    }

    /// A task's first success is normally an effect. But the service may have mistaken this task for another, and only
    /// replayed that task's response. The two signs of that are a shared key and an equal response.
    fn infer_first_effect(&mut self, delivery: DeliveryId) {
        let Delivery { task, response, returned_object, .. } = self.deliveries[delivery];
        let shares_key = self.tasks.any_other_task_has_same_key(task);
        let got_response_of_other_task = returned_object == ReturnedObject::OfOtherTask;

        // Under a shared key, a response without an id, such as `{"ok": true}`, cannot show whether the service wrote
        // or replayed the other task's response. `Doubt::Uncounted` asks the user for a count.
        let names_object = response.id_and_body().is_some();
        if shares_key && !names_object {
            self.doubts.insert(Doubt::Uncounted);
        }
        // If both tasks got order 1, the service may have created only one order. That doubt does not arise for an MCP
        // tool that is assumed to execute every call.
        if got_response_of_other_task && !response.each_success_is_effect {
            self.doubts.insert(Doubt::Uncounted);
        }

        // Even in doubt, the ledger records its best guess: the task took effect, unless it shows both signs.
        let is_replay_of_other_task = shares_key && got_response_of_other_task;
        if !is_replay_of_other_task {
            self.credit_effect(delivery, EffectCause::ThisDelivery);
        }
    }
}
