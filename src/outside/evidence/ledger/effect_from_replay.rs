//! A response that is marked as a replay shows that an earlier request took effect. This file credits that effect, if
//! the ledger does not have it yet.
//!
//! The mark is a header such as `Idempotent-Replayed: true`. If the lab counts the service's effects, a replay can only
//! reveal an effect of an earlier run. Without a count, it can reveal:
//!
//! - A task's first effect. An order gets a 504, which leaves its effect unknown. Its retry then gets a replay.
//! - A second effect. An order with key A gets id 1. Its retry with key B gets a 504. Key B is sent again, and the
//!   service replays id 2.

use super::effects::EffectCause;
use super::{Delivery, DeliveryId, Ledger, ReturnedObject};
use crate::evidence::{Outcome, Remark};

impl Ledger {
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
