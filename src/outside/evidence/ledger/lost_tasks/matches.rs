//! A lab run has the intended number of effects, but one task has none. That task is not lost if it matches another
//! task that did take effect.
//!
//! For example, an order takes effect but *fails*: its client receives no success. The client resends it with a
//! refreshed token, and the service deduplicates it. The lab lists that retry as a second task, without an effect. But
//! its key and payload match the first task's. A [`Link`] says which parts must match.

use crate::evidence::Outcome;
use crate::evidence::ledger::ReturnedObject;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::Link;

impl Judge<'_> {
    /// The tasks that should have written, but have neither an effect nor a match.
    pub(super) fn unmatched_writes_without_effect(&self) -> Vec<usize> {
        let trusts_ids = self.do_ids_separate_orders();
        let is_accounted_for = |task| {
            self.effect_may_be_credited_elsewhere(task)
                // A rerun needs no failure: a job runs again, and sends its request with a new key and time.
                || self.is_rerun_of_task_with_effect(task)
                || self.its_retry_took_effect(task)
                || self.its_first_attempt_took_effect(task, trusts_ids)
        };
        self.possibly_lost_writes().filter(|task| !is_accounted_for(*task)).collect()
    }

    /// If a request ran beside another task's, or was queued, the lab may have credited its effect to the wrong task.
    fn effect_may_be_credited_elsewhere(&self, task: usize) -> bool {
        self.deliveries(task).any(|delivery| {
            (delivery.overlaps_other_task || delivery.response.outcome == Outcome::Accepted)
                && delivery.may_have_uncredited_effect()
        })
    }

    /// This task failed, and its payload later took effect on the same route, or under the same key on another route.
    fn its_retry_took_effect(&self, task: usize) -> bool {
        self.ledger.failed_for_client(task)
            && (self.links.possible_retry_took_effect(task, Link::SameRouteAndPayload)
                || self.links.possible_retry_took_effect(task, Link::SameKeyAndPayloadOnAnyRoute))
    }

    /// This task is the retry in the example at the top.
    fn its_first_attempt_took_effect(&self, task: usize, trusts_ids: bool) -> bool {
        // Each of these includes the key, or a name such as the order number.
        let strong_links = [Link::SameKeyAndPayload, Link::SameKeyAndPayloadOnAnyRoute, Link::SameName];
        if strong_links.into_iter().any(|link| self.links.possible_original_took_effect(task, link)) {
            return true;
        }

        // An equal payload alone may also be a second order. If the failed task created order 1, a deduplicated retry
        // would get order 1 too. So a task that got an id of its own is not a retry.
        let has_own_id = trusts_ids && self.succeeded_with_id(task);
        !has_own_id && self.links.possible_original_took_effect(task, Link::SameCallerAndPayload)
    }

    /// Normally, each task that got an id got a different one. If any task received another task's object, that no
    /// longer holds. As a heuristic, no id in the run then proves a separate order.
    fn do_ids_separate_orders(&self) -> bool {
        self.ledger.deliveries.iter().all(|delivery| delivery.returned_object != ReturnedObject::OfOtherTask)
    }

    fn succeeded_with_id(&self, task: usize) -> bool {
        let mut responses = self.deliveries(task).map(|delivery| &delivery.response);
        responses.any(|response| response.outcome == Outcome::Success && response.id_and_body().is_some())
    }
}
