//! The service's count has risen, and the lab credits the new effect to a delivery. This file records how far the
//! verdict can trust that credit.
//!
//! Two things can hide who wrote. Deliveries that overlap in time form a *batch*, whose effects the lab can only count
//! together. And a service may make *late writes*, which come after their response, as with "202 Accepted".
//!
//! - A credit is *certain* if its task has just run alone, and the service has made no late writes.
//! - Any other credit is a *guess*. The verdict checks the guesses at the end of the run. It gives more trust to a
//!   guess that the service has *confirmed*, by answering that task with a success.
//! - A guess is *implausible* if its delivery seems to have written nothing, like an order that got a 400. That raises
//!   a doubt at once.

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
            // This proves that the endpoint, such as `POST /orders`, writes. That helps to check the guesses later.
            self.attribution.endpoints_with_certain_effect.insert(self.endpoint(task));
        } else {
            self.task_results[task].was_credited_by_guess = true;
        }

        // A success that came just before the credit confirms it. A fresh 202 does not, as its outcome is `Accepted`.
        if is_in_current_batch && response.outcome == Outcome::Success {
            self.task_results[task].success_confirms_effect = true;
        }
    }

    /// A success or a replay that comes after the credit confirms it too. For example, an order is credited despite its
    /// 500, and its retry then gets a replay. Call this for every response.
    pub(in crate::evidence::ledger) fn record_whether_response_confirms_credit(&mut self, id: DeliveryId) {
        let Delivery { task, response, .. } = self.deliveries[id];
        let task_result = &mut self.task_results[task];
        // A replayed 202 has the outcome `Replay`, but only shows that the work was queued.
        let is_done = matches!(response.outcome, Outcome::Success | Outcome::Replay) && response.status != Some(202);
        task_result.success_confirms_effect |= is_done && task_result.effects > 0;
    }

    /// Whether a task's first effect is about to go to a delivery that seems to have written nothing.
    ///
    /// For example, task A writes twice while task B gets a 400. If the lab credits one effect to each, both tasks look
    /// fine, although A is duplicated and B is lost.
    fn is_implausible_first_effect(&self, id: DeliveryId) -> bool {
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
