//! Decides whether a task without an effect was lost. It is not lost if it matches another task that did take effect.
//!
//! For example, an order takes effect but *fails for its client*, which sees no success. The client resends it with a
//! refreshed token, and the service deduplicates it. Another token looks like another caller, so the lab lists the
//! retry as a second task, without an effect. But its key and payload match the first task's.
//!
//! A [`LinkRule`] says which parts must match. *Similar* requests have the same route and payload, apart from free text
//! such as a `note`.
//!
//! A task is also not called lost if it may have written while another task ran, and the lab may have credited its
//! effect to that task.

use crate::evidence::Outcome;
use crate::evidence::ledger::ReturnedObject;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::LinkRule;

impl Judge<'_> {
    /// The tasks that should have written, but have neither an effect nor a match.
    ///
    /// One kind of match is a *rerun*: a job ran twice, and its two requests differ only in their keys and times.
    pub(super) fn unmatched_writes_without_effect(&self) -> Vec<usize> {
        // This is the same for all tasks, and reads every delivery, so it is computed once.
        let no_tasks_share_an_id = self.no_tasks_share_an_id();
        let is_accounted_for = |task| {
            self.effect_may_be_credited_elsewhere(task)
                || self.is_rerun_of_task_with_effect(task)
                || self.its_retry_took_effect(task)
                || self.its_original_took_effect(task, no_tasks_share_an_id)
        };
        self.possibly_lost_writes().filter(|task| !is_accounted_for(*task)).collect()
    }

    /// Whether the task may have had an effect, which the lab then credited to another task.
    fn effect_may_be_credited_elsewhere(&self, task: usize) -> bool {
        self.deliveries(task).any(|delivery| {
            // The count does not show who raised it if two tasks ran at once, or if the work was done later.
            let was_queued = delivery.response.outcome == Outcome::Accepted;
            let is_writer_unclear = delivery.overlaps_other_task || was_queued;
            is_writer_unclear && delivery.may_have_uncredited_effect()
        })
    }

    /// Whether this task failed, and a later task took effect that has a similar request, or the same key and payload.
    fn its_retry_took_effect(&self, task: usize) -> bool {
        self.ledger.failed_for_client(task)
            && (self.retry_links.has_possible_retry_with_effect(task, LinkRule::SimilarRequest)
                || self.retry_links.has_possible_retry_with_effect(task, LinkRule::SameKeyAndPayloadOnAnyRoute))
    }

    /// Whether this task is a deduplicated retry: it matches a task that failed for its client, but took effect.
    fn its_original_took_effect(&self, task: usize, no_tasks_share_an_id: bool) -> bool {
        // These rules compare the idempotency key or the operation ID. Either is strong evidence of a retry.
        let strong_rules =
            [LinkRule::SimilarRequestWithSameKey, LinkRule::SameKeyAndPayloadOnAnyRoute, LinkRule::SameOperationId];
        if strong_rules.into_iter().any(|rule| self.retry_links.has_possible_original_with_effect(task, rule)) {
            return true;
        }

        // A deduplicated retry and its original get the same id in their responses. So if no tasks share an id, a task
        // that got one is a second order. The whole run is checked, because the ledger marks only the later of two
        // equal responses, and that may be the original's.
        let is_second_order = no_tasks_share_an_id && self.succeeded_with_id(task);
        if is_second_order {
            return false;
        }
        // Otherwise, a similar request from the same caller is taken for a retry.
        self.retry_links.has_possible_original_with_effect(task, LinkRule::SimilarRequestFromSameCaller)
    }

    /// Whether each id in the responses, such as `{"id": 1}`, was returned to only one task.
    fn no_tasks_share_an_id(&self) -> bool {
        self.ledger.deliveries.iter().all(|delivery| delivery.returned_object != ReturnedObject::OfOtherTask)
    }

    fn succeeded_with_id(&self, task: usize) -> bool {
        let mut responses = self.deliveries(task).map(|delivery| &delivery.response);
        responses.any(|response| response.outcome == Outcome::Success && response.id_and_body().is_some())
    }
}
