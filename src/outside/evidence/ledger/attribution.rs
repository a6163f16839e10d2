//! With `retryscope lab --count "GET /orders"`, the lab learns how many orders the service has, but not who made them.
//! This file decides which *delivery*, or arrival of a request at the service, caused each rise of that count.
//!
//! For example, a client has ordered a book. Its retry now runs beside a first order for a lamp. Both succeed, and the
//! count rises by one. Such overlapping deliveries are a *batch*, which ends when the lab counts with none in flight.
//!
//! 1. A delivery that finishes gets an effect at once if it is the clear cause. Otherwise it becomes a *candidate*. It
//!    stays one in later batches, because a service may write after it has responded.
//! 2. When a batch ends, each remaining effect goes to the candidate with the best [`Claim`]. Roughly, a task without
//!    an effect comes first, then a repeat, then a rejected request, and then one that seems to write nothing.
//!
//! So the lamp gets the effect. It could also be a second book, so it is marked as a guess. `misattribution` later
//! makes the verdict unknown if a guess could hide a duplicate.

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
    /// The endpoints, such as `PUT /orders/ID`, with an effect that is no guess. They are proven to write.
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
        // "202 Accepted" says that the write is still to come.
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
            // A login that runs beside an order also succeeds while the count rises. So unless the request ran alone,
            // its endpoint must have written before.
            return is_alone || self.endpoint_has_effect(task);
        }

        // The lamp timed out in an earlier batch without an effect, and now the book's retry raises the count to 2.
        // Step 2 would give that effect to the lamp. Under `--expect 2`, a total of 2 can pass despite a guess, so the
        // duplicate would go unnoticed. With that option, the retry therefore gets the effect at once, unless its
        // response or its key suggests that the service deduplicated it.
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

        // Once the run is over, `misattribution` asks which deliveries overlapped, and `hidden_loss` asks which tasks
        // succeeded without raising the count.
        for delivery in &mut self.deliveries[self.attribution.batch_start..] {
            delivery.overlaps_other_task = self.attribution.batch_has_several_tasks;
            let account = &mut self.accounts[delivery.task];
            account.had_success_without_effect |= account.effects == 0 && delivery.response.outcome == Outcome::Success;
        }
        self.attribution.batch_start = self.deliveries.len();
        self.attribution.batch_has_several_tasks = false;
    }

    /// The lamp was lost in an earlier batch, and now one request for two books runs alone and adds two rows. The lamp
    /// is still a candidate, so it would get the second row, and `--expect 2` would wrongly pass. With that option, the
    /// lone request therefore gets both rows, if the run has already shown a request that seems to write several.
    fn lone_bulk_write(&self) -> Option<DeliveryId> {
        let batch_start = self.attribution.batch_start;
        let [only] = &self.deliveries[batch_start..] else { return None };
        let may_be_bulk_write = only.effects > 0 && self.has_request_with_several_effects();
        (self.has_expect_option() && may_be_bulk_write && !self.attribution.service_writes_late).then_some(batch_start)
    }

    /// Credits one counted effect to a delivery, and records how sure that is.
    fn assign(&mut self, id: DeliveryId) {
        if self.is_implausible_first_effect(id) {
            self.doubts.insert(Doubt::Attribution);
        }

        let Delivery { task, response, .. } = self.deliveries[id];
        let endpoint = self.endpoint(task);
        let ran_while_count_rose = id >= self.attribution.batch_start;
        if ran_while_count_rose && self.attribution.is_task_alone() {
            self.attribution.endpoints_with_certain_effect.insert(endpoint);
        } else {
            self.accounts[task].has_guessed_effect = true;
        }
        // `misattribution` trusts the guess about the lamp more if the lamp got a 201 than if it got a 500.
        self.accounts[task].success_confirms_effect |= ran_while_count_rose && response.outcome == Outcome::Success;

        self.attribution.unassigned_effects -= 1;
        self.credit_effect(id, Cause::ThisDelivery);
        self.rerank_candidates_of(endpoint);
    }

    /// Whether a task is about to get its first effect on so weak a claim that it may well be another task's second.
    fn is_implausible_first_effect(&self, id: DeliveryId) -> bool {
        if self.has_effect(self.deliveries[id].task) {
            return false;
        }
        match self.claim(id) {
            // It looks like a login, and another endpoint is known to write.
            Claim::LikelyRead => !self.endpoints_with_effect.is_empty(),
            // It was rejected or got a replay, and another task may have written.
            Claim::DeniedByResponse => !self.attribution.is_task_alone(),
            _ => false,
        }
    }
}
