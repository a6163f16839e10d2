//! If the user runs `retryscope lab` without `--count`, the lab cannot ask the service how many effects it has. This
//! file infers them from the responses. A *call* is a request as the client sent it, and a *delivery* is one arrival of
//! that call at the service.
//!
//! | A request gets | Its retry gets | Effects credited to the task's *account* |
//! |---|---|---|
//! | Order 1 | Order 1 | One |
//! | Order 1 | Order 2 | Two, unless the retry kept its key |
//! | 504 | Order 1, marked as a replay | One, which the first request caused |
//!
//! If the responses leave the number open, [`Doubt::Uncounted`] asks the user for a count. Replays are examined even
//! with a count, because they can reveal an effect from before the count began.

use super::effects::Cause;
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

        if self.has_effect(task) {
            // An MCP tool that only ever answers "sent" has no objects to compare, so each of its successes counts.
            let looks_like_new_write = returned_object == ReturnedObject::New || response.each_success_is_effect;
            // Few services mark their replays, and some build the response anew. So under a key that has taken effect,
            // even a different response proves no second effect.
            if looks_like_new_write && !self.has_effect_under_same_key(call) {
                self.credit_effect(delivery, Cause::ThisDelivery);
            }
        } else {
            self.infer_first_effect(delivery);
        }
    }

    /// The first success of a task B is an effect, unless the service only replayed its response to another task A.
    ///
    /// This decides two things separately: whether to record a doubt, and whether to credit the effect.
    fn infer_first_effect(&mut self, delivery: DeliveryId) {
        let Delivery { task, response, returned_object, .. } = self.deliveries[delivery];
        let shares_key = self.tasks.any_other_task_has_same_key(task);

        // B has A's key, and a response such as `{"ok": true}` does not show whether it is a replay.
        if shares_key && response.id_and_body().is_none() {
            self.doubts.insert(Doubt::Uncounted);
        }

        // B got A's order, so only a count could show whether B wrote. A tool that always gives the same answer is
        // exempt.
        let got_other_tasks_object = returned_object == ReturnedObject::OfOtherTask;
        if got_other_tasks_object && !response.each_success_is_effect {
            self.doubts.insert(Doubt::Uncounted);
        }

        // With both A's order and A's key, B got a replay. In every other case, assume that B wrote.
        if got_other_tasks_object && shares_key {
            return;
        }
        self.credit_effect(delivery, Cause::ThisDelivery);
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

        self.credit_effect(delivery, Cause::EarlierRequest);
        // If a task's very first delivery gets a replay, the original is from before this run.
        if self.accounts[task].deliveries[0] == delivery {
            self.remarks.insert(Remark::EarlierEffect);
        }
    }

    fn replay_reveals_unknown_effect(&self, delivery: DeliveryId) -> bool {
        let Delivery { call, task, response, .. } = self.deliveries[delivery];
        let account = &self.accounts[task];
        // A count shows all of this run's effects, so only an effect of an earlier run can be unknown.
        if self.has_count() {
            return account.effects == 0 && self.took_effect_in_earlier_run(task);
        }

        if account.effects == 0 {
            // A replayed 202 shows that the work was queued, and not that it was done.
            let is_only_queued = response.status == Some(202);
            // A replay can overtake the original's response, which will then show the effect itself.
            let task_has_other_delivery = account.deliveries.len() > 1;
            let original_may_be_in_flight = task_has_other_delivery && self.in_flight > 0;
            return !is_only_queued && !original_may_be_in_flight;
        }

        // The task has an effect already. A replay of another object under another key reveals a second effect.
        // For example, key k1 returns order 1. Key k2 first gets 504, and then a replay of order 2.
        // `first_success` includes replays, so it may be this very delivery.
        let Some(earlier_success) = account.first_success.filter(|first| *first != delivery) else { return false };
        let has_key_without_effect =
            self.tasks.calls[call].deduplication_key.is_some() && !self.has_effect_under_same_key(call);
        let names_other_object = response.same_object(&self.deliveries[earlier_success].response) == Some(false);
        has_key_without_effect && names_other_object
    }
}
