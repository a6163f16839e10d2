//! A response that is marked as a replay shows that an earlier request took effect. This file credits that effect, if
//! the ledger does not have it yet.
//!
//! For example, an order gets a response with the header `Idempotent-Replayed: true`:
//!
//! | The lab has | Before the replay | The replay reveals |
//! |---|---|---|
//! | A count | The order took effect in an earlier run, and not in this one | That run's effect |
//! | No count | The order got 504, which left its effect unknown | Its first effect |
//! | No count | The order got id 1, and its retry with a new key got 504 | A second effect, if the replay has id 2 |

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
        // If the replay is the task's only delivery, no other response in this run has shown the effect.
        if self.task_results[task].deliveries.len() == 1 {
            return true;
        }
        // If the original is still running, its own response will credit the effect. The ledger cannot tell which
        // deliveries are running, so it requires that none is.
        self.is_idle()
    }

    /// Whether the replay shows a second object, under a key that has no effect yet. This is the last row of the table.
    fn reveals_second_effect(&self, replay: DeliveryId) -> bool {
        let Delivery { call, task, response, .. } = self.deliveries[replay];
        // The task needs a success before this replay, so that there are two objects to compare.
        let Some(earlier_success) = self.task_results[task].first_success.filter(|first| *first != replay) else {
            return false;
        };
        // If a call has no key, the service may deduplicate it by its operation ID, which then serves as its key.
        let key_has_no_credited_effect =
            self.tasks.calls[call].key_or_operation_id.is_some() && !self.has_effect_under_same_key(call);
        key_has_no_credited_effect
            && response.has_other_primary_id_or_location(&self.deliveries[earlier_success].response)
    }
}
