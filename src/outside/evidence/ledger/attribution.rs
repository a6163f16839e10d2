//! With `retryscope lab --count "GET /orders"`, the lab learns how many orders the service has, but not who made them.
//! This file credits each rise of that count to the delivery that probably caused it.
//!
//! Deliveries that overlap in time form a *batch*. The batch ends when the lab takes a count while no delivery is
//! running. An effect is credited at one of two moments:
//!
//! - When a delivery finishes, if that delivery is the likely cause. Otherwise, the delivery becomes a *candidate*.
//! - When the batch ends. Each effect that is left goes to the candidate with the best [`CandidateRank`].
//!
//! The best rank is `FirstSuccess`: the delivery succeeded, and its task has no effect yet. Ambiguous errors and most
//! repeats come next. Two of the worst ranks are `ResponseDeniesEffect` (a 400) and `LikelyRead` (a login).
//!
//! For example, `POST /orders` has ordered a book, and its retry now runs beside a first `POST /orders` for a lamp:
//!
//! 1. The lamp's order succeeds, and the count has risen by one. The lamp has no effect yet, and `POST /orders` has
//!    had one before, so the lamp is credited at once. That is a *guess*: the effect could be a second book.
//! 2. The book's retry succeeds, and the count has risen again. The book already has its effect, so the retry only
//!    becomes a candidate.
//! 3. The batch ends, and the remaining effect goes to the book's retry.
//!
//! A candidate that gets no effect is kept for later batches, because a service may write after it has responded.

mod candidates;
mod lone_request;

use std::collections::HashSet;

use self::candidates::{CandidateRank, Candidates};
use super::effects::EffectCause;
use super::{Delivery, DeliveryId, Effect, Ledger};
use crate::evidence::{Doubt, Fingerprint, Outcome, Remark};

/// The most effects taken from one count. A number that jumps further is not counting rows.
const GROWTH_MAX: u64 = 10_000;

#[derive(Debug, Default)]
pub(super) struct Attribution {
    pub latest_count: Option<u64>,
    /// The effects that have been counted, but not yet credited to a delivery.
    uncredited_effects: u64,
    candidates: Candidates,
    /// The first delivery of the current batch.
    pub batch_start: DeliveryId,
    pub batch_has_several_tasks: bool,
    /// Whether the service has been seen to write after responding.
    pub service_writes_late: bool,
    /// The endpoints, such as `PUT /orders/ID`, that were credited with an effect without any guess. This file only
    /// fills this set, for later checks. It decides by `endpoints_with_credited_effect`, which has guesses too.
    pub endpoints_with_certain_effect: HashSet<Fingerprint>,
}

impl Attribution {
    /// Whether only one task can have raised the count: no other task is in the batch, and no earlier task's write
    /// is expected to arrive late.
    const fn has_one_possible_writer(&self) -> bool {
        !self.batch_has_several_tasks && !self.service_writes_late
    }
}

impl Ledger {
    /// Records the service's count between deliveries. The first one is the baseline. Returns the newly credited
    /// effects.
    pub fn record_count(&mut self, total: u64) -> Vec<Effect> {
        self.update_count(total);
        if self.is_idle() {
            // Growth while no delivery is running is taken for a write that came after its response.
            self.attribution.service_writes_late |= self.attribution.uncredited_effects > 0;
            self.close_batch();
        }
        std::mem::take(&mut self.new_effects)
    }

    pub const fn has_baseline(&self) -> bool {
        self.attribution.latest_count.is_some()
    }

    fn update_count(&mut self, count: u64) {
        let before = self.attribution.latest_count.replace(count).unwrap_or(count);
        if count < before {
            self.doubts.insert(Doubt::CountFell);
        }
        // Growth before the first delivery cannot be this run's.
        if !self.deliveries.is_empty() {
            self.attribution.uncredited_effects += count.saturating_sub(before).min(GROWTH_MAX);
        }
    }

    pub(super) fn note_task_in_batch(&mut self, id: DeliveryId) {
        self.attribution.batch_has_several_tasks |=
            self.deliveries[self.attribution.batch_start].task != self.deliveries[id].task;
    }

    /// Credits a finished delivery, or makes it a candidate. `count` is `None` if the service was not counted after it.
    pub(super) fn credit_after_delivery(&mut self, id: DeliveryId, count: Option<u64>) {
        // "202 Accepted" says that the write is still to come.
        self.attribution.service_writes_late |= self.deliveries[id].response.outcome == Outcome::Accepted;
        if let Some(count) = count {
            self.update_count(count);
        }

        if self.attribution.uncredited_effects > 0 && self.is_likely_cause(id) {
            self.credit_counted_effect(id);
        } else {
            self.add_candidate(id);
        }

        if self.is_idle() && count.is_some() {
            self.close_batch();
        }
    }

    fn is_likely_cause(&self, id: DeliveryId) -> bool {
        let Delivery { task, response, .. } = self.deliveries[id];
        if response.outcome != Outcome::Success {
            return false;
        }

        // Any success but its task's first is treated as a repeat, like the book's retry. A repeat is credited at once
        // only under `--expect`, if no other task can have written, and the repeat looks like a second write, as when
        // its response names a second order.
        let is_first_success = self.candidate_rank(id) == CandidateRank::FirstSuccess;
        if !is_first_success {
            return self.is_clear_duplicate(id);
        }
        if self.attribution.has_one_possible_writer() {
            return true;
        }
        // Another task may have raised the count, and not every success writes: `POST /login` adds no order. So this
        // delivery's endpoint must have had an effect before.
        self.endpoint_has_credited_effect(task)
    }

    /// Credits every remaining effect, and starts the next batch.
    fn close_batch(&mut self) {
        while self.attribution.uncredited_effects > 0 {
            // If the whole batch is one bulk request, such as an order for three books, it may have all three effects.
            // Otherwise, each effect goes to the best candidate that is left.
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

    /// Saves two facts about the batch. The verdict uses them to check whether a wrong guess has hidden a lost write.
    fn record_batch_for_verdict(&mut self) {
        for delivery in &mut self.deliveries[self.attribution.batch_start..] {
            // If tasks overlapped, one task may have been credited with the effect of another.
            delivery.overlaps_other_task = self.attribution.batch_has_several_tasks;

            // If a task succeeded and still has no effect, the service may have dropped it.
            let task_result = &mut self.task_results[delivery.task];
            task_result.had_success_without_effect |=
                task_result.effects == 0 && delivery.response.outcome == Outcome::Success;
        }
    }

    fn credit_counted_effect(&mut self, id: DeliveryId) {
        if self.is_implausible_first_effect(id) {
            self.doubts.insert(Doubt::Attribution);
        }
        self.record_certainty_or_guess(id);

        self.attribution.uncredited_effects -= 1;
        self.credit_effect(id, EffectCause::ThisDelivery);
        // This endpoint has now had an effect, so other requests to it no longer look like reads.
        self.rerank_candidates_of(self.endpoint(self.deliveries[id].task));
    }

    /// A credit is certain if the count rose during the delivery's batch, and no other task can have written. Any other
    /// credit is a guess, which the module `misattribution` reviews after the run.
    fn record_certainty_or_guess(&mut self, id: DeliveryId) {
        let Delivery { task, response, .. } = self.deliveries[id];
        let is_in_current_batch = id >= self.attribution.batch_start;
        if is_in_current_batch && self.attribution.has_one_possible_writer() {
            self.attribution.endpoints_with_certain_effect.insert(self.endpoint(task));
        } else {
            self.task_results[task].was_credited_by_guess = true;
        }

        // The review trusts a guess more if the delivery has just got a 201 than if it got a 500.
        if is_in_current_batch && response.outcome == Outcome::Success {
            self.task_results[task].success_confirms_effect = true;
        }
    }

    /// Whether a task's first effect is about to go to a delivery that seems to have written nothing. The effect may
    /// then really be another task's duplicate.
    fn is_implausible_first_effect(&self, id: DeliveryId) -> bool {
        if self.has_effect(self.deliveries[id].task) {
            return false;
        }
        let any_endpoint_has_effect = !self.endpoints_with_credited_effect.is_empty();
        match self.candidate_rank(id) {
            // The delivery's endpoint, say `POST /login`, has never raised the count, while another endpoint has.
            CandidateRank::LikelyRead => any_endpoint_has_effect,
            // The delivery was rejected or got a replay, and another task may have written.
            CandidateRank::ResponseDeniesEffect => !self.attribution.has_one_possible_writer(),
            _ => false,
        }
    }
}
