//! With `retryscope lab --count "GET /orders"`, the lab learns how many orders the service has, but not who made them.
//! This file *credits* each rise of that count to the *delivery* that probably caused it. A delivery is one arrival of
//! a request at the service.
//!
//! For example, a client has ordered a book. Its retry now runs beside a first order for a lamp. Both succeed, and the
//! count rises by one. Such overlapping deliveries are a *batch*. A batch ends when the lab takes a count while no
//! delivery is running.
//!
//! 1. When a delivery finishes, it is credited at once if it is the clear cause of an effect. Otherwise it becomes a
//!    *candidate*. It remains a candidate in later batches, because a service may write after it has responded.
//! 2. When a batch ends, each remaining effect is credited to the candidate with the best [`Claim`]. Roughly, a task
//!    that has no effect yet comes first, then a repeat, then a rejected request, and then a likely read.
//!
//! So the lamp is credited with the effect. Under either rule, that is a guess, because the effect could also be a
//! second book. Each task has an *account* of its effects, and the lamp's account records the guess. Whether a guess
//! matters is decided after the run.

mod candidates;
mod lone_request;

use std::collections::HashSet;

use self::candidates::{Candidates, Claim};
use super::effects::Cause;
use super::{Delivery, DeliveryId, Effect, Ledger};
use crate::evidence::{Doubt, Fingerprint, Outcome, Remark};

/// The most effects taken from one count. A total that jumps further is not counting rows.
const GROWTH_MAX: u64 = 10_000;

#[derive(Debug, Default)]
pub(super) struct Attribution {
    /// The latest count. `None` before the first.
    pub total: Option<u64>,
    /// The effects that have been counted, but not yet credited to a delivery.
    uncredited_effects: u64,
    candidates: Candidates,
    /// The first delivery of the current batch.
    pub batch_start: DeliveryId,
    pub batch_has_several_tasks: bool,
    /// Whether the service has been seen to write after responding.
    pub service_writes_late: bool,
    /// The endpoints, such as `PUT /orders/ID`, that were credited with an effect without any guess. The ledger's
    /// `endpoints_with_credited_effect` includes the guesses as well.
    pub endpoints_with_certain_effect: HashSet<Fingerprint>,
}

impl Attribution {
    /// Whether only one task can have raised the total. The batch must have no other task, and the service must never
    /// have been seen to write late.
    const fn is_task_alone(&self) -> bool {
        !self.batch_has_several_tasks && !self.service_writes_late
    }
}

impl Ledger {
    /// Records the service's total between deliveries. The first one is the baseline. Returns the newly credited
    /// effects.
    pub fn record_count(&mut self, total: u64) -> Vec<Effect> {
        self.update_total(total);
        if self.is_idle() {
            // Growth while no delivery is running is taken for a write that came after its response.
            self.attribution.service_writes_late |= self.attribution.uncredited_effects > 0;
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
            self.attribution.uncredited_effects += total.saturating_sub(before).min(GROWTH_MAX);
        }
    }

    pub(super) fn join_batch(&mut self, id: DeliveryId) {
        self.attribution.batch_has_several_tasks |=
            self.deliveries[self.attribution.batch_start].task != self.deliveries[id].task;
    }

    /// Credits a finished delivery, or makes it a candidate. `total` is `None` if the service was not counted after it.
    pub(super) fn credit_after_delivery(&mut self, id: DeliveryId, total: Option<u64>) {
        // "202 Accepted" says that the write is still to come.
        self.attribution.service_writes_late |= self.deliveries[id].response.outcome == Outcome::Accepted;
        if let Some(total) = total {
            self.update_total(total);
        }

        if self.attribution.uncredited_effects > 0 && self.is_clear_cause(id) {
            self.credit_counted_effect(id);
        } else {
            self.add_candidate(id);
        }

        if self.is_idle() && total.is_some() {
            self.close_batch();
        }
    }

    fn is_clear_cause(&self, id: DeliveryId) -> bool {
        let Delivery { task, response, .. } = self.deliveries[id];
        if response.outcome != Outcome::Success {
            return false;
        }

        if self.claim(id) == Claim::FirstSuccess {
            // This is a success of a task that has no effect yet. But a login that runs beside an order also succeeds
            // while the count rises. So the task must have run alone, or its endpoint must have been credited before.
            self.attribution.is_task_alone() || self.endpoint_has_credited_effect(task)
        } else {
            // Any other success is credited at once only if its task has clearly taken effect again.
            self.is_clear_duplicate(id)
        }
    }

    /// Credits every remaining effect, and starts the next batch.
    fn close_batch(&mut self) {
        while self.attribution.uncredited_effects > 0 {
            // A request for several items may cause several effects, so it comes before the candidates.
            match self.lone_bulk_request().or_else(|| self.take_best_candidate()) {
                Some(cause) => self.credit_counted_effect(cause),
                None => self.credit_without_candidate(),
            }
        }

        self.record_batch_for_verdict();
        self.attribution.batch_start = self.deliveries.len();
        self.attribution.batch_has_several_tasks = false;
    }

    /// There are more effects than candidates, so assume that the latest delivery with an effect had several.
    fn credit_without_candidate(&mut self) {
        let is_batch_empty = self.attribution.batch_start == self.deliveries.len();
        if is_batch_empty {
            // No request has run since the last count, so another client may have written.
            self.remarks.insert(Remark::UnexplainedEffect);
        }
        let latest_with_effect = self.deliveries.iter().rposition(|delivery| delivery.effects > 0);
        // There is a delivery, because growth before the first is ignored.
        let latest = self.deliveries.len() - 1;
        self.credit_counted_effect(latest_with_effect.unwrap_or(latest));
    }

    /// Saves two facts from which the verdict later decides whether a guess may have hidden a lost task.
    fn record_batch_for_verdict(&mut self) {
        for delivery in &mut self.deliveries[self.attribution.batch_start..] {
            // If tasks overlapped, one task may have been credited with the effect of another.
            delivery.overlaps_other_task = self.attribution.batch_has_several_tasks;

            // If a task succeeded and still has no effect, the service may have dropped it.
            let account = &mut self.accounts[delivery.task];
            account.had_success_without_effect |= account.effects == 0 && delivery.response.outcome == Outcome::Success;
        }
    }

    /// Credits one counted effect to a delivery, and records how sure that is.
    fn credit_counted_effect(&mut self, id: DeliveryId) {
        if self.may_be_duplicate_of_other_task(id) {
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
        // A guess is more credible if the credited delivery got a 201 than if it got a 500.
        self.accounts[task].success_confirms_effect |= ran_while_count_rose && response.outcome == Outcome::Success;

        self.attribution.uncredited_effects -= 1;
        self.credit_effect(id, Cause::ThisDelivery);
        // The endpoint has now written, so its other candidates no longer rank as likely reads.
        self.rerank_candidates_of(endpoint);
    }

    /// Whether the effect that is about to be credited to this delivery may well be another task's duplicate.
    fn may_be_duplicate_of_other_task(&self, id: DeliveryId) -> bool {
        // A wrong guess hides a duplicate only if it passes the effect off as the first effect of a task.
        if self.has_effect(self.deliveries[id].task) {
            return false;
        }
        match self.claim(id) {
            // The delivery looks like a login, and another endpoint is known to write.
            Claim::LikelyRead => !self.endpoints_with_credited_effect.is_empty(),
            // The delivery was rejected or got a replay, and another task may have written.
            Claim::DeniedByResponse => !self.attribution.is_task_alone(),
            _ => false,
        }
    }
}
