//! Decides which *delivery*, or arrival of a request at the service, caused each rise in the service's total.
//!
//! The lab counts the service's effects around the deliveries. A *batch* of deliveries ends when it counts with none in
//! flight. The batch's effects are assigned in two steps:
//!
//! 1. When a delivery finishes, it gets an effect at once if it is the clear cause. Otherwise it becomes a candidate.
//! 2. When the batch ends, each remaining effect goes to the candidate with the best [`Claim`].
//!
//! For example, task A has an effect already. Its retry runs beside task B's first request, both succeed, and the total
//! rises by one. B gets the effect, because a duplicate is reported only if no other explanation is left.
//!
//! That is marked as a guess, and a guess that could hide a duplicate later makes the verdict unknown. But if the user
//! passes `--expect N`, a total of N effects can pass despite guesses. A wrong guess then does more harm, so
//! `is_clear_cause` and `lone_bulk_write` each have a rule that applies only with that option.

mod candidates;

use std::collections::HashSet;

use self::candidates::{Candidates, Claim};
use super::effects::Cause;
use super::{Delivery, DeliveryId, Effect, Ledger, ReturnedObject};
use crate::evidence::{Doubt, Fingerprint, Outcome, Remark};

/// The most effects taken from one count. A total that jumps further is not counting rows.
const GROWTH_MAX: u64 = 10_000;

#[derive(Debug, Default)]
pub(super) struct Attribution {
    /// The latest count. `None` before the first.
    pub total: Option<u64>,
    /// Counted effects that no delivery has yet.
    unassigned_effects: u64,
    candidates: Candidates,
    /// The first delivery of the current batch.
    pub batch_start: DeliveryId,
    pub batch_has_several_tasks: bool,
    /// Whether the service has been seen to write after responding.
    pub service_writes_late: bool,
    /// The endpoints, such as `PUT /orders/ID`, with an effect that is no guess. Collected here for the verdict.
    pub endpoints_with_certain_effect: HashSet<Fingerprint>,
}

impl Attribution {
    /// Whether only one task can have raised the total: no other is in the batch, and no earlier one may still write.
    const fn is_task_alone(&self) -> bool {
        !self.batch_has_several_tasks && !self.service_writes_late
    }
}

impl Ledger {
    /// Records the service's total between deliveries. The first one is the baseline.
    pub fn record_count(&mut self, total: u64) -> Vec<Effect> {
        self.update_total(total);
        if self.is_idle() {
            // Growth while no delivery is running is taken for a write that came after its response.
            self.attribution.service_writes_late |= self.attribution.unassigned_effects > 0;
            self.close_batch();
        }
        std::mem::take(&mut self.new_effects)
    }

    pub const fn has_baseline(&self) -> bool {
        self.attribution.total.is_some()
    }

    fn update_total(&mut self, total: u64) {
        let before = self.attribution.total.replace(total).unwrap_or(total);
        if total < before {
            self.doubts.insert(Doubt::CountFell);
        }
        // Growth before the first delivery cannot be this run's.
        if !self.deliveries.is_empty() {
            self.attribution.unassigned_effects += total.saturating_sub(before).min(GROWTH_MAX);
        }
    }

    pub(super) fn join_batch(&mut self, id: DeliveryId) {
        self.attribution.batch_has_several_tasks |=
            self.deliveries[self.attribution.batch_start].task != self.deliveries[id].task;
    }

    /// Step 1. `total` is `None` if the service was not counted after this delivery.
    pub(super) fn attribute_after_delivery(&mut self, id: DeliveryId, total: Option<u64>) {
        self.attribution.service_writes_late |= self.deliveries[id].response.outcome == Outcome::Accepted;
        if let Some(total) = total {
            self.update_total(total);
        }

        if self.attribution.unassigned_effects > 0 && self.is_clear_cause(id) {
            self.assign(id);
        } else {
            self.add_candidate(id);
        }

        if self.is_idle() && total.is_some() {
            self.close_batch();
        }
    }

    fn is_clear_cause(&self, id: DeliveryId) -> bool {
        let Delivery { task, call, response, returned_object, .. } = self.deliveries[id];
        if response.outcome != Outcome::Success {
            return false;
        }

        let is_alone = self.attribution.is_task_alone();
        if self.claim(id) == Claim::FirstSuccess {
            // A login also succeeds while another task writes, so an overlapping request must be known to write.
            return is_alone || self.endpoint_has_effect(task);
        }

        // Suppose that task A times out without an effect, and task B then takes effect twice. In step 2, A would get
        // the second effect, and `--expect 2` would wrongly pass. So B's repeat gets it at once, unless its response or
        // its key suggests that the service deduplicated it.
        let may_be_deduplicated = match returned_object {
            ReturnedObject::New => false,
            ReturnedObject::Unknown => self.tasks.calls[call].has_first_calls_key,
            ReturnedObject::Same | ReturnedObject::OfOtherTask => true,
        };
        self.has_expect_option() && is_alone && !may_be_deduplicated
    }

    /// Step 2.
    fn close_batch(&mut self) {
        while self.attribution.unassigned_effects > 0 {
            if let Some(candidate) = self.lone_bulk_write().or_else(|| self.take_best_candidate()) {
                self.assign(candidate);
                continue;
            }

            let is_batch_empty = self.attribution.batch_start == self.deliveries.len();
            if is_batch_empty {
                self.remarks.insert(Remark::UnexplainedEffect);
            }
            // No candidate is left, so assume that the latest request with an effect had several. If none has an
            // effect, take the latest request. One exists, because growth before the first delivery is ignored.
            let last_with_effect = self.deliveries.iter().rposition(|delivery| delivery.effects > 0);
            self.assign(last_with_effect.unwrap_or(self.deliveries.len() - 1));
        }

        // The verdict needs these two facts to judge how plausible the guesses are.
        for delivery in &mut self.deliveries[self.attribution.batch_start..] {
            delivery.overlaps_other_task = self.attribution.batch_has_several_tasks;
            let account = &mut self.accounts[delivery.task];
            account.had_success_without_effect |= account.effects == 0 && delivery.response.outcome == Outcome::Success;
        }
        self.attribution.batch_start = self.deliveries.len();
        self.attribution.batch_has_several_tasks = false;
    }

    /// Suppose that task A is lost, and task B's bulk request then runs alone and adds two rows. As a candidate, A
    /// would get the second row, and `--expect 2` would wrongly pass. So B's delivery is chosen for both rows.
    fn lone_bulk_write(&self) -> Option<DeliveryId> {
        let batch_start = self.attribution.batch_start;
        let [only] = &self.deliveries[batch_start..] else { return None };
        let may_be_bulk_write = only.effects > 0 && self.has_seen_bulk_item();
        (self.has_expect_option() && may_be_bulk_write && !self.attribution.service_writes_late).then_some(batch_start)
    }

    /// Credits one counted effect to a delivery, and records whether that is a guess.
    fn assign(&mut self, id: DeliveryId) {
        let Delivery { task, response, .. } = self.deliveries[id];
        let endpoint = self.endpoint(task);
        let is_alone = self.attribution.is_task_alone();

        // If the claim is weak, what looks like this task's first effect may be another task's second.
        let may_be_other_tasks_duplicate = match self.claim(id) {
            // A login is about to get the effect, although another endpoint is known to write.
            Claim::LikelyRead => !self.endpoints_with_effect.is_empty(),
            // A rejected or replayed request is about to get the effect, although another task may have written.
            Claim::DeniedByResponse => !is_alone,
            _ => false,
        };
        if may_be_other_tasks_duplicate && !self.has_effect(task) {
            self.doubts.insert(Doubt::Attribution);
        }

        let is_in_current_batch = id >= self.attribution.batch_start;
        if is_in_current_batch && is_alone {
            self.attribution.endpoints_with_certain_effect.insert(endpoint);
        } else {
            self.accounts[task].has_guessed_effect = true;
        }

        // A guess is more credible if the delivery succeeded while the total rose.
        self.accounts[task].success_confirms_effect |= is_in_current_batch && response.outcome == Outcome::Success;

        self.attribution.unassigned_effects -= 1;
        self.credit_effect(id, Cause::ThisDelivery);
        self.rerank_candidates_of(endpoint);
    }
}
