//! Infers effects from the service's responses. Without `--count`, the lab has no other evidence.
//!
//! | A request gets | Its retry gets | Effects credited without a count |
//! |---|---|---|
//! | Order 1 | Order 1 | One |
//! | Order 1 | Order 2 | Two, unless the retry kept its key |
//! | 504 | Order 1, marked as a replay | One, which the first request caused |
//!
//! If the responses leave the number open, [`Doubt::Uncounted`] asks the user for a count.
//!
//! With a count, only one rule here applies: a replay can reveal an effect of an earlier run.
//!
//! In this file, a call without an idempotency key has its operation ID as its *key*, if the user has named a task
//! field.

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

    /// A task's first success is normally an effect. But the service may have mistaken this task for another, and only
    /// replayed that task's response. The two signs of that are a shared key and an equal response.
    fn infer_first_effect(&mut self, delivery: DeliveryId) {
        let Delivery { task, response, returned_object, .. } = self.deliveries[delivery];
        let shares_key = self.tasks.any_other_task_has_same_key(task);
        let got_response_of_other_task = returned_object == ReturnedObject::OfOtherTask;

        // Under a shared key, a response without an id, such as `{"ok": true}`, may be meant for either task.
        if shares_key && response.id_and_body().is_none() {
            self.doubts.insert(Doubt::Uncounted);
        }
        // Both tasks got order 1. That is suspect, except from a tool whose every success is taken for an effect.
        if got_response_of_other_task && !response.each_success_is_effect {
            self.doubts.insert(Doubt::Uncounted);
        }

        // Even in doubt, the ledger records its best guess: the task took effect, unless it shows both signs.
        let is_replay_of_other_task = shares_key && got_response_of_other_task;
        if !is_replay_of_other_task {
            self.credit_effect(delivery, EffectCause::ThisDelivery);
        }
    }

    /// A replay shows that an earlier request took effect. This credits that effect, if the ledger does not have it
    /// yet. For example, a request gets 504, which leaves its effect unknown, and its retry gets order 1, marked as a
    /// replay.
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
        // A replay can overtake the original's response, which will credit the effect when it arrives. So the replay
        // counts only if the task has no other delivery, or if no response is still pending.
        let is_only_delivery = self.task_results[task].deliveries.len() <= 1;
        is_only_delivery || self.is_idle()
    }

    /// Whether the replay shows another object under another key. For example, key k1 returns order 1. Key k2 first
    /// gets 504, and then a replay of order 2.
    fn reveals_second_effect(&self, replay: DeliveryId) -> bool {
        let Delivery { call, task, response, .. } = self.deliveries[replay];
        // `first_success` includes replays. If it is this very replay, there is no earlier object to compare with.
        let Some(earlier_success) = self.task_results[task].first_success.filter(|first| *first != replay) else {
            return false;
        };
        let key_has_no_credited_effect =
            self.tasks.calls[call].key_or_operation_id.is_some() && !self.has_effect_under_same_key(call);
        key_has_no_credited_effect && response.names_other_object(&self.deliveries[earlier_success].response)
    }
}
