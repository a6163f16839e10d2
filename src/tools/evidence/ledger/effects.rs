//! Credits the effects that a count or a response has shown. It adds each to its task's [`TaskResult`], and marks a
//! second effect as a duplicate.
//!
//! The exception is a bulk request: `{"items": ["book", "lamp"]}` may rightly raise the service's count by two. If a
//! second effect may be such an item, the ledger raises a doubt instead, which asks the user how many are intended.

use super::{Delivery, DeliveryId, Effect, Ledger, ReturnedObject};
use crate::evidence::{Doubt, Outcome, Remark};

/// The deliveries and effects of one task.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct TaskResult {
    pub effects: u32,
    pub first_delivery_with_effect: Option<DeliveryId>,
    /// Whether the task took effect again, other than for a further item of a bulk request.
    pub is_duplicated: bool,
    /// Whether it did so before any of its credits was a guess.
    pub is_duplicated_without_guess: bool,
    /// Whether one call or key took effect twice. That cannot be explained as two intended orders with equal payloads.
    pub has_duplicate_under_one_call_or_key: bool,
    pub deliveries: Vec<DeliveryId>,
    /// The first delivery that succeeded or was accepted.
    pub first_success: Option<DeliveryId>,
    /// Whether one of its effects could have been another task's, as when the count rose while both were running.
    pub was_credited_by_guess: bool,
    /// Whether the service reported a success for this task when its effect was counted, or afterwards. A guessed
    /// effect is then probably the task's own.
    pub success_confirms_effect: bool,
    /// Whether the service reported success, and the next count showed no effect of this task.
    pub had_success_without_effect: bool,
}

/// What caused an effect that is credited to a delivery.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum EffectCause {
    ThisDelivery,
    /// For example, a request got a 504, and this delivery, its retry, revealed the effect by receiving a replay.
    EarlierRequest,
}

impl Ledger {
    /// Records an effect that is known to belong to a call, as when the lab's mock service reports it.
    pub fn record_effect(&mut self, call: usize) {
        self.mark_duplicate_if_task_has_effect(call);
        self.update_effect_totals(call);
    }

    /// Credits a delivery with one effect that a count or a response has shown. This may be a guess.
    /// The effect is also queued for [`Self::take_newly_credited_effects`].
    pub(super) fn credit_effect(&mut self, id: DeliveryId, cause: EffectCause) {
        let Delivery { call, task, .. } = self.deliveries[id];
        let may_be_bulk_item = self.may_be_further_bulk_item(id);
        if may_be_bulk_item {
            self.doubts.insert(Doubt::SeveralEffects);
        } else {
            self.mark_duplicate_if_task_has_effect(call);
        }

        self.any_bulk_request_took_effect |= self.is_bulk_request(task);
        if self.deliveries[id].effects == 0 && !self.task_results[task].was_credited_by_guess {
            self.deliveries_with_certain_effect += 1;
        }
        self.deliveries[id].effects += 1;
        self.task_results[task].first_delivery_with_effect.get_or_insert(id);
        self.update_effect_totals(call);
        self.endpoints_with_credited_effect.insert(self.endpoint(task));
        self.new_effects.push(Effect {
            delivery: id,
            is_earlier: cause == EffectCause::EarlierRequest,
            may_be_bulk_item,
        });
    }

    pub(super) fn take_newly_credited_effects(&mut self) -> Vec<Effect> {
        std::mem::take(&mut self.new_effects)
    }

    fn mark_duplicate_if_task_has_effect(&mut self, call: usize) {
        let task = self.task_of(call);
        if self.has_effect(task) {
            let repeats_call_or_key = self.calls_with_effect.contains(&call) || self.has_effect_under_same_key(call);
            let task_result = &mut self.task_results[task];
            task_result.is_duplicated = true;
            task_result.is_duplicated_without_guess |= !task_result.was_credited_by_guess;
            task_result.has_duplicate_under_one_call_or_key |= repeats_call_or_key;
        }
    }

    fn update_effect_totals(&mut self, call: usize) {
        let task = self.task_of(call);
        self.calls_with_effect.insert(call);
        if let Some(key) = self.tasks.calls[call].key_or_operation_id {
            self.keys_with_effect.insert((task, key));
        }
        self.task_results[task].effects += 1;
        self.total_effects += 1;
    }

    /// Whether a call has a key under which its task has taken effect.
    pub(super) fn has_effect_under_same_key(&self, call: usize) -> bool {
        let call = &self.tasks.calls[call];
        call.key_or_operation_id.is_some_and(|key| self.keys_with_effect.contains(&(call.task, key)))
    }

    /// Whether a bulk request in this run seems to have had several effects, one for each item.
    pub(super) fn any_request_had_several_effects(&self) -> bool {
        self.doubts.contains(&Doubt::SeveralEffects)
    }

    /// Without a count, credits an effect if a success shows a new one.
    ///
    /// A task's first success normally does. Suppose that it returned order 1, and that a retry now succeeds too:
    ///
    /// | The retry has | It gets | A second effect? |
    /// |---|---|---|
    /// | The same key | Anything | No |
    /// | A new key, or none | Order 1, or only `{"ok": true}` | No |
    /// | A new key, or none | Order 2 | Yes |
    ///
    /// "No" only means that nothing is credited. Whether the retry may still have written is asked at the end of the
    /// run.
    ///
    /// Some MCP tools are assumed to execute every call. For those, the middle row is "Yes" too.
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

    /// Credits an earlier request's effect that a marked replay shows, if the ledger does not have it yet.
    ///
    /// The mark is a header such as `Idempotent-Replayed: true`. If the lab counts the service's effects, a replay can
    /// only reveal an effect of an earlier run. Without a count, it can reveal:
    ///
    /// - A task's first effect. An order gets a 504, which leaves its effect unknown. Its retry then gets a replay.
    /// - A second effect. An order with key A gets id 1. Its retry with key B gets a 504. Key B is sent again, and the
    ///   service replays id 2.
    pub(super) fn credit_effect_shown_by_replay(&mut self, delivery: DeliveryId) {
        let Delivery { task, response, returned_object, .. } = self.deliveries[delivery];
        if response.outcome != Outcome::Replay {
            return;
        }
        // A replay of another task's response says nothing about this task.
        let may_replay_other_task =
            returned_object == ReturnedObject::OfOtherTask || self.tasks.any_other_task_has_same_key(task);
        if may_replay_other_task {
            return;
        }
        // Most replays repeat an effect that is already credited. Crediting it again would invent a duplicate.
        if !self.replay_reveals_unknown_effect(delivery) {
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
        // If the replay is the task's only delivery, the original is from an earlier run, and is not running now.
        if self.task_results[task].deliveries.len() == 1 {
            return true;
        }
        // If the original is still running, its own response will credit the effect. The ledger cannot tell which
        // deliveries are running, so it requires that none is.
        self.is_idle()
    }

    /// Whether the replay shows a second object, like id 2 under key B in the example above.
    fn reveals_second_effect(&self, replay: DeliveryId) -> bool {
        let Delivery { call, task, response, .. } = self.deliveries[replay];
        // A replay counts as a success, so it may itself be `first_success`. There is then no earlier id to compare.
        let Some(earlier_success) = self.task_results[task].first_success.filter(|first| *first != replay) else {
            return false;
        };
        // A second effect is credited only once for each key, or for each operation ID if there is no key. With
        // neither, every further replay of id 2 would be credited again.
        if self.tasks.calls[call].key_or_operation_id.is_none() || self.has_effect_under_same_key(call) {
            return false;
        }
        response.has_other_primary_id_or_location(&self.deliveries[earlier_success].response)
    }
}
