//! If the user runs `retryscope lab` without `--count`, the lab cannot ask the service how many effects it has. This
//! file infers them from the responses. A *call* is a request as the client sent it, and a *delivery* is one arrival of
//! that call at the service.
//!
//! | A request gets | Its retry gets | Effects credited to the task |
//! |---|---|---|
//! | Order 1 | Order 1 | One |
//! | Order 1 | Order 2 | Two, unless the retry kept its key |
//! | 504 | Order 1, marked as a replay | One, which the first request caused |
//!
//! If the responses leave the number open, [`Doubt::Uncounted`] asks the user for a count.

use super::effects::EffectCause;
use super::{Delivery, DeliveryId, Ledger, ReturnedObject};
use crate::evidence::{Doubt, Outcome, Remark};

impl Ledger {
    /// Called only if the lab has no count. A success is an effect if it is its task's first, or looks like a new
    /// write.
    pub(super) fn infer_effect_from_success(&mut self, delivery: DeliveryId) {
        let Delivery { call, task, response, returned_object, .. } = self.deliveries[delivery];
        if response.outcome != Outcome::Success {
            return;
        }

        if !self.has_effect(task) {
            self.infer_first_effect(delivery);
            return;
        }

        // Few services mark their replays, and some build the response anew. So under a key that has taken effect,
        // even a different response proves no second effect.
        if self.has_effect_under_same_key(call) {
            return;
        }
        // Order 2 after order 1 is a new write. Some MCP tools only answer "sent", which leaves nothing to compare.
        // For those, the lab assumes that each success is an effect.
        if returned_object == ReturnedObject::DiffersFromEarlier || response.each_success_is_effect {
            self.credit_effect(delivery, EffectCause::ThisDelivery);
        }
    }

    /// A task's first success is normally an effect. But the service may confuse a lamp's order with an earlier
    /// book's order, and only replay the book's response.
    fn infer_first_effect(&mut self, delivery: DeliveryId) {
        if self.may_be_replay_of_other_task(delivery) {
            self.doubts.insert(Doubt::Uncounted);
        }

        // Even in doubt, the ledger records its best guess. It assumes that the lamp was ordered, unless the lamp has
        // both the book's response and the book's key.
        let Delivery { task, returned_object, .. } = self.deliveries[delivery];
        if returned_object == ReturnedObject::OfOtherTask && self.tasks.any_other_task_has_same_key(task) {
            return;
        }
        self.credit_effect(delivery, EffectCause::ThisDelivery);
    }

    fn may_be_replay_of_other_task(&self, delivery: DeliveryId) -> bool {
        let Delivery { task, response, returned_object, .. } = self.deliveries[delivery];
        // The lamp has the book's key, and a response such as `{"ok": true}` does not say which order it is for.
        let response_has_id = response.id_and_body().is_some();
        if self.tasks.any_other_task_has_same_key(task) && !response_has_id {
            return true;
        }
        // The book got order 1, and the lamp got order 1 as well. An equal response is no sign of a replay, though, if
        // each success of the tool is assumed to be an effect.
        returned_object == ReturnedObject::OfOtherTask && !response.each_success_is_effect
    }

    /// A replay shows that an earlier request took effect. This credits that effect, if the ledger does not have it
    /// yet. For example, a request gets 504, which leaves its effect unknown, and its retry gets order 1, marked as a
    /// replay.
    ///
    /// Called even if the lab has a count, because the effect may be from before the count began.
    pub(super) fn infer_effect_from_replay(&mut self, delivery: DeliveryId) {
        let Delivery { task, response, returned_object, .. } = self.deliveries[delivery];
        let is_replay_of_own_task = response.outcome == Outcome::Replay
            && returned_object != ReturnedObject::OfOtherTask
            && !self.tasks.any_other_task_has_same_key(task);
        if !is_replay_of_own_task || !self.replay_reveals_unknown_effect(delivery) {
            return;
        }

        self.credit_effect(delivery, EffectCause::EarlierRequest);
        // If a task's very first delivery gets a replay, the original is from before this run.
        if self.task_results[task].deliveries[0] == delivery {
            self.remarks.insert(Remark::EarlierEffect);
        }
    }

    fn replay_reveals_unknown_effect(&self, replay: DeliveryId) -> bool {
        let task = self.deliveries[replay].task;
        // A count shows all of this run's effects, so only an effect of an earlier run can be unknown.
        if self.has_count() {
            return !self.has_effect(task) && self.took_effect_in_earlier_run(task);
        }
        if self.has_effect(task) { self.reveals_second_effect(replay) } else { self.reveals_first_effect(replay) }
    }

    fn reveals_first_effect(&self, replay: DeliveryId) -> bool {
        let Delivery { task, response, .. } = self.deliveries[replay];
        // A replayed 202 shows that the work was queued, and not that it was done.
        if response.status == Some(202) {
            return false;
        }
        // A replay can overtake the original's response. The effect will then be credited when that response arrives.
        let task_has_other_delivery = self.task_results[task].deliveries.len() > 1;
        let any_response_is_pending = !self.is_idle();
        let original_may_still_respond = task_has_other_delivery && any_response_is_pending;
        !original_may_still_respond
    }

    /// Whether the replay shows another object under another key. For example, key k1 returns order 1. Key k2 first
    /// gets 504, and then a replay of order 2.
    fn reveals_second_effect(&self, replay: DeliveryId) -> bool {
        let Delivery { call, task, response, .. } = self.deliveries[replay];
        // `first_success` includes replays. If it is this very replay, there is no earlier object to compare with.
        let Some(earlier_success) = self.task_results[task].first_success.filter(|first| *first != replay) else {
            return false;
        };
        let has_key_without_effect =
            self.tasks.calls[call].key_or_task_field.is_some() && !self.has_effect_under_same_key(call);
        let names_other_object = response.same_object(&self.deliveries[earlier_success].response) == Some(false);
        has_key_without_effect && names_other_object
    }
}
