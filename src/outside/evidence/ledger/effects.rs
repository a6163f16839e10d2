//! Adds an effect to its task's [`TaskResult`], and marks a second effect as a duplicate.
//!
//! The exception is a bulk request: `{"items": ["book", "lamp"]}` may rightly raise the service's count by two. If a
//! second effect may be such an item, the ledger raises a doubt instead, which asks the user how many are intended.

use super::{Delivery, DeliveryId, Effect, Ledger};
use crate::evidence::Doubt;

/// The deliveries and effects of one task.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct TaskResult {
    pub effects: u32,
    pub first_delivery_with_effect: Option<DeliveryId>,
    /// Whether the task took effect again, other than for a further item of a bulk request.
    pub is_duplicated: bool,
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
            self.task_results[task].is_duplicated = true;
            self.task_results[task].has_duplicate_under_one_call_or_key |= repeats_call_or_key;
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
}
