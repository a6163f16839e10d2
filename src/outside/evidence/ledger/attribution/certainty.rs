//! The service's count has risen, and the lab credits the new effect to a delivery. This file records how far the
//! verdict can trust that credit.
//!
//! | The effect goes to | The credit is | The verdict |
//! |---|---|---|
//! | An order that has just run alone | Certain | Relies on it |
//! | The same, but the service has made *late writes* | A guess | Relies on it, unless the run has a sign against it |
//! | An order that succeeded beside another order | A guess | Relies on it, unless the run has a sign against it |
//! | An order that got a 400 beside another order | An implausible guess | Gets `Doubt::Attribution` |
//! | An earlier login, although only orders have raised the count | An implausible guess | Gets `Doubt::Attribution` |
//!
//! Deliveries that overlap in time form a *batch*, whose effects the lab can only count together. A late write
//! comes after its response, as with "202 Accepted". If a service makes those, a new effect may be an older request's.
//!
//! One sign against a guess is that another task's retry succeeded at the same time, without a key. That retry may have
//! caused the effect instead. The module `misattribution` looks for such signs.

use super::candidates::CandidateRank;
use crate::evidence::ledger::{Delivery, DeliveryId, Ledger};
use crate::evidence::{Doubt, Outcome};

impl Ledger {
    /// Call this just before the delivery is credited.
    pub(super) fn record_certainty_of_credit(&mut self, id: DeliveryId) {
        if self.is_implausible_first_effect(id) {
            self.doubts.insert(Doubt::Attribution);
        }

        let Delivery { task, response, .. } = self.deliveries[id];
        // A delivery of an earlier batch can only have written late, which is always a guess.
        let is_in_current_batch = id >= self.attribution.batch_start;
        let is_certain = is_in_current_batch && self.attribution.batch_has_one_task_and_no_late_writes();
        if is_certain {
            self.attribution.endpoints_with_certain_effect.insert(self.endpoint(task));
        } else {
            self.task_results[task].was_credited_by_guess = true;
        }

        // A success that came just before the credit confirms it: a guess deserves more trust after a 201 than a 500.
        if is_in_current_batch && response.outcome == Outcome::Success {
            self.task_results[task].success_confirms_effect = true;
        }
    }

    /// A success or a replay that comes after the credit confirms it too. For example, an order is credited despite its
    /// 500, and its retry then gets a replay. Call this for every response.
    pub(in crate::evidence::ledger) fn record_whether_response_confirms_credit(&mut self, id: DeliveryId) {
        let Delivery { task, response, .. } = self.deliveries[id];
        let task_result = &mut self.task_results[task];
        // A replayed 202 only shows that the work was queued.
        let is_done = matches!(response.outcome, Outcome::Success | Outcome::Replay) && response.status != Some(202);
        task_result.success_confirms_effect |= is_done && task_result.effects > 0;
    }

    /// Whether a task's first effect is about to go to a delivery that seems to have written nothing. The effect may
    /// then really be another task's duplicate.
    fn is_implausible_first_effect(&self, id: DeliveryId) -> bool {
        // Only a first effect can make a lost task look complete.
        if self.has_effect(self.deliveries[id].task) {
            return false;
        }
        let any_endpoint_has_effect = !self.endpoints_with_credited_effect.is_empty();
        match self.candidate_rank(id) {
            // The delivery's endpoint, say `POST /login`, has never raised the count, while another endpoint has.
            CandidateRank::LikelyRead => any_endpoint_has_effect,
            // The delivery was rejected or got a replay, and another task may have written.
            CandidateRank::ResponseDeniesEffect => !self.attribution.batch_has_one_task_and_no_late_writes(),
            _ => false,
        }
    }

    /// Saves two facts about the batch. The verdict uses them to check whether a wrong guess has hidden a lost write.
    pub(super) fn record_batch_for_verdict(&mut self) {
        for delivery in &mut self.deliveries[self.attribution.batch_start..] {
            // If tasks overlapped, one task may have been credited with the effect of another.
            delivery.overlaps_other_task = self.attribution.batch_has_several_tasks;

            // If a task succeeded and still has no effect, the service may have dropped it.
            let task_result = &mut self.task_results[delivery.task];
            task_result.had_success_without_effect |=
                task_result.effects == 0 && delivery.response.outcome == Outcome::Success;
        }
    }
}
