//! A lab run has the intended number of effects, but one task has none. That task is not lost if it matches another
//! task that did take effect.
//!
//! For example, an order takes effect but *fails for its client*, which sees no success. The client resends it with a
//! refreshed token, and the service deduplicates it. The lab lists that retry as a second task, without an effect. But
//! its key and payload match the first task's. A [`LinkRule`] says which parts must match. Two requests are *similar*
//! if they have the same route and payload, apart from free text such as a `note`.

use crate::evidence::Outcome;
use crate::evidence::ledger::ReturnedObject;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::LinkRule;

impl Judge<'_> {
    /// The tasks that should have written, but have neither an effect nor a match.
    ///
    /// One kind of match is a *rerun*: a job runs again, and sends the same request with a new key and the new time.
    pub(super) fn unmatched_writes_without_effect(&self) -> Vec<usize> {
        // This is computed once, because it reads every delivery (every arrival of a request at the service).
        let no_tasks_share_an_id = self.no_tasks_share_an_object();
        let is_accounted_for = |task| {
            self.effect_may_be_credited_elsewhere(task)
                || self.is_rerun_of_task_with_effect(task)
                || self.its_retry_took_effect(task)
                || self.its_first_attempt_took_effect(task, no_tasks_share_an_id)
        };
        self.possibly_lost_writes().filter(|task| !is_accounted_for(*task)).collect()
    }

    /// The lab may have credited a request's effect to the wrong task if two tasks ran at the same time, or if the
    /// service only queued the request (`Accepted`).
    fn effect_may_be_credited_elsewhere(&self, task: usize) -> bool {
        self.deliveries(task).any(|delivery| {
            (delivery.overlaps_other_task || delivery.response.outcome == Outcome::Accepted)
                && delivery.may_have_uncredited_effect()
        })
    }

    /// Whether this task failed, and a later task took effect that has a similar request, or the same key and payload.
    fn its_retry_took_effect(&self, task: usize) -> bool {
        self.ledger.failed_for_client(task)
            && (self.retry_links.later_match_took_effect(task, LinkRule::SimilarRequest)
                || self.retry_links.later_match_took_effect(task, LinkRule::SameKeyAndPayloadOnAnyRoute))
    }

    /// Whether this task is a deduplicated retry: it matches a task that failed for its client, but took effect.
    fn its_first_attempt_took_effect(&self, task: usize, no_tasks_share_an_id: bool) -> bool {
        // These links compare the idempotency key, or a name such as the order number. Either identifies an operation.
        let strong_links =
            [LinkRule::SimilarRequestWithSameKeyAndName, LinkRule::SameKeyAndPayloadOnAnyRoute, LinkRule::SameTaskName];
        if strong_links.into_iter().any(|link| self.retry_links.linked_failed_task_took_effect(task, link)) {
            return true;
        }

        // Only the caller and the payload are left to compare, and a second order could have those too. The response
        // tells the two cases apart: a retry gets the first order's id again, and a second order gets a new id. If no
        // tasks in the run share an id, any id that this task received is new.
        let received_new_id = no_tasks_share_an_id && self.succeeded_with_id(task);
        if received_new_id {
            return false;
        }
        self.retry_links.linked_failed_task_took_effect(task, LinkRule::SimilarRequestFromSameCaller)
    }

    /// Whether the service never returned the same object, such as order 1, to two tasks.
    fn no_tasks_share_an_object(&self) -> bool {
        self.ledger.deliveries.iter().all(|delivery| delivery.returned_object != ReturnedObject::OfOtherTask)
    }

    fn succeeded_with_id(&self, task: usize) -> bool {
        let mut responses = self.deliveries(task).map(|delivery| &delivery.response);
        responses.any(|response| response.outcome == Outcome::Success && response.id_and_body().is_some())
    }
}
