//! `retryscope lab` has injected a fault into a run. The run proves nothing about an operation that the fault missed,
//! so the report lists such tasks as *untested*. This file decides which tasks belong on that list.
//!
//! A task needs no test of its own if it is really another attempt at a task that the fault did hit. The lab recognises
//! two kinds of such an attempt:
//!
//! - A *resend* is nearly the same request, perhaps with another `note` or a new access token.
//! - A *rewording* orders `{"item": "one book"}` after the fault has lost `{"item": "a book"}`. That could also be a
//!   second order, so the lab accepts it only if it can check the total, as with `--expect 1`.

#[cfg(test)]
mod tests;

use std::collections::HashSet;

use super::absence::AbsenceReason;
use super::judge::Judge;
use super::links::LinkRule;
use super::{Ledger, ReturnedObject};
use crate::evidence::{Fingerprint, Outcome};

impl Judge<'_> {
    pub(super) fn first_calls_of_untested_tasks(&self) -> Vec<usize> {
        let listed = self.ledger.task_indices().filter(|task| self.is_listed_as_untested(*task));
        listed.map(|task| self.ledger.tasks.all[task].first_call).collect()
    }

    fn is_listed_as_untested(&self, task: usize) -> bool {
        if self.ledger.has_effect(task) {
            return !self.counts_as_tested(task);
        }

        // The task has no effect, so the answer depends on why it has none.
        match self.absence_reason(task) {
            // Another task of the same operation took effect, and is listed if necessary.
            AbsenceReason::SameOperationAsTaskWithEffect => false,
            // The task's endpoint never raised the count, so it seems to write nothing, and normally needs no test. But
            // an order's effect may have been credited to a login that ran beside it. `POST /orders` then looks
            // uncounted, and the order must still be listed.
            AbsenceReason::UncountedEndpoint => self.unfaulted_possible_writers.contains(&task),
            // The task is a write that was lost, or may have been.
            AbsenceReason::Missing | AbsenceReason::MistakenForOtherTask | AbsenceReason::Unknown(_) => {
                !self.counts_as_tested(task)
            }
        }
    }

    /// Whether a fault hit this task, or this task seems to be another attempt that needs no test of its own.
    fn counts_as_tested(&self, task: usize) -> bool {
        if self.ledger.tasks.all[task].was_faulted || self.resends_faulted_request(task) {
            return true;
        }

        // The remaining cases are guesses. They are allowed only if the lab can check the total number of effects.
        if !self.knows_intended_effect_count() {
            return false;
        }
        if self.ledger.has_effect(task) {
            // A retry with a refreshed token looks like another caller's request, but keeps its key.
            self.retry_links.original_was_faulted(task, LinkRule::SimilarRequestWithSameKey)
                || self.rewords_faulted_request(task)
                || self.is_surplus_repeat_of_faulted_task(task)
        } else {
            // A task without an effect is assumed to be a spare attempt at another task. If it is really a lost order,
            // the total is too low, or a duplicate has taken its place. The check of the total looks for both.
            true
        }
    }

    /// Whether this task resends the request of a failed task that a fault hit. The two requests must be
    /// [similar](super::links::LinkRule).
    fn resends_faulted_request(&self, task: usize) -> bool {
        let rule = if self.ledger.task_identity(task).operation_id.is_some() {
            // This rule compares the operation ID as well as any key. It ignores the caller, because a retry of order 7
            // may have a new access token.
            LinkRule::SimilarRequestWithSameKey
        } else {
            // Without an ID, only the caller's credentials tell a retry from another customer's order.
            LinkRule::SimilarRequestFromSameCaller
        };
        self.retry_links.original_was_faulted(task, rule)
    }

    /// Whether the run has too many effects, and this task seems to repeat one that a fault hit.
    fn is_surplus_repeat_of_faulted_task(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let has_surplus = ledger.expectation.is_some_and(|expectation| ledger.total_effects > expectation.effects());
        has_surplus && self.possibly_repeated_task(task).is_some_and(|first| ledger.tasks.all[first].was_faulted)
    }

    /// Whether this task seems to retry the previous task, which was hit by a fault and failed without an effect.
    fn rewords_faulted_request(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let Some(previous) = task.checked_sub(1) else { return false };
        // If both tasks took effect, they count as two operations, so this one needs its own test.
        let failed_without_effect = ledger.failed_for_client(previous) && !ledger.has_effect(previous);
        if !failed_without_effect {
            return false;
        }
        // A retry after some other failure does not test the injected fault.
        if !ledger.tasks.all[previous].was_faulted {
            return false;
        }
        // A request that got a 401, say, never reached the code that writes, so its fault tested nothing.
        if self.was_asked_for_credentials_or_input(previous) {
            return false;
        }

        // A reworded retry goes to the same endpoint, and keeps its field names or its idempotency key.
        let original = ledger.task_identity(previous);
        let retry = ledger.task_identity(task);
        let has_same_fields = original.outline.field_names == retry.outline.field_names;
        let has_same_key = original.has_same_key(retry) == Some(true);
        original.endpoint == retry.endpoint && (has_same_fields || has_same_key)
    }

    pub(super) fn has_fault_hit_task_with_effect(&self) -> bool {
        // The judge keeps the result of `Ledger::unfaulted_possible_writers`, below. If there is such a task, a guessed
        // effect may really belong to it. The exception is a retry that the service only replayed.
        let can_trust_guesses = self.unfaulted_possible_writers.iter().all(|task| self.is_replayed_retry(*task));
        self.tasks_with_effect().any(|task| {
            let is_credit_certain = !self.ledger.task_results[task].was_credited_by_guess;
            self.counts_as_tested(task) && (is_credit_certain || can_trust_guesses)
        })
    }

    /// Whether this task resends a faulted request under its key, perhaps with a new access token, and the service
    /// replayed an earlier response. A response without an id, such as `{"ok": true}`, does not show a replay.
    fn is_replayed_retry(&self, task: usize) -> bool {
        // Two callers may share a key, so the key alone is enough only if the lab can check the total.
        let can_trust_key =
            self.ledger.task_identity(task).operation_id.is_some() || self.knows_intended_effect_count();
        let mut possible_writes = self.deliveries(task).filter(|delivery| delivery.may_have_uncredited_effect());
        can_trust_key
            && possible_writes.all(|delivery| delivery.returned_object == ReturnedObject::OfOtherTask)
            && self.retry_links.original_was_faulted(task, LinkRule::SimilarRequestWithSameKey)
    }
}

impl Ledger {
    /// Records that a fault has touched a call. Its task then counts as tested, with one exception.
    ///
    /// | The call | Tested? |
    /// |---|---|
    /// | Never arrived | Yes, because the client must cope with the loss |
    /// | May have reached the code that writes | Yes |
    /// | Was rejected as a duplicate of its own retry | Yes |
    /// | Was rejected for another reason, as with a 401 | No |
    ///
    /// For example, the lab loses the response to an order. If that response was a 201, a careless retry would order
    /// twice, so the fault counts. If it was a 401, the request never reached the code that writes, so the fault does
    /// not count.
    ///
    /// Calls are numbered in the order of sending, and deliveries in the order of arrival.
    pub fn mark_tested(&mut self, call: usize) {
        // A call that never arrived has no entry.
        let was_rejected = self.reached_handler.get(&call) == Some(&false);
        if !was_rejected || self.was_overtaken_by_retry(call) {
            let task = self.task_of(call);
            self.tasks.all[task].was_faulted = true;
        }
    }

    /// Whether a rejected call arrived after its own retry had taken effect. A service with a unique field rejects
    /// such a late request, so that rejection is the deduplication under test.
    fn was_overtaken_by_retry(&self, call: usize) -> bool {
        let task = self.task_of(call);
        let mut deliveries = self.task_results[task].deliveries.iter().copied();
        let Some(late_delivery) = deliveries.find(|id| self.deliveries[*id].call == call) else { return false };

        let response = &self.deliveries[late_delivery].response;
        // A request for credentials or for more input shows no deduplication. Nor does a rate limit.
        let has_unrelated_cause =
            response.outcome == Outcome::Interim || matches!(response.status, Some(401 | 403 | 407 | 429));
        if has_unrelated_cause {
            return false;
        }

        // The retry is normally part of the same task. But if its payload holds the current time, it looks like another
        // request, and the lab has listed it as the next task. `rerun_fingerprint` is a hash that ignores the time.
        let next = task + 1;
        let next_is_retry = next < self.tasks.all.len()
            && self.task_identity(next).rerun_fingerprint() == self.task_identity(task).rerun_fingerprint();
        let tasks = if next_is_retry { task..=next } else { task..=task };
        tasks.filter_map(|task| self.task_results[task].first_delivery_with_effect).any(|delivery_with_effect| {
            let was_sent_later = self.deliveries[delivery_with_effect].call > call;
            let arrived_earlier = delivery_with_effect < late_delivery;
            was_sent_later && arrived_earlier
        })
    }

    /// The status with which the service refused a call's credentials, if the call went to an endpoint that writes.
    pub(crate) fn status_of_unauthorized_write(&self, call: usize) -> Option<u16> {
        let task = self.task_of(call);
        let status = self.deliveries_of(task).find(|delivery| delivery.call == call)?.response.status?;
        (matches!(status, 401 | 403 | 407) && self.endpoint_has_credited_effect(task)).then_some(status)
    }

    /// Whether a later call reached the service before this one.
    pub(crate) fn was_overtaken(&self, call: usize) -> bool {
        self.deliveries.iter().take_while(|delivery| delivery.call != call).any(|delivery| delivery.call > call)
    }

    /// Records whether a call may have reached the code that writes. If it did not, a fault on that call tested
    /// nothing.
    pub(super) fn record_whether_handler_was_reached(&mut self, call: usize, outcome: Outcome) {
        // `Interim` means that the service needs more input first, as when an MCP tool asks the user a question.
        let has_reached_handler = !matches!(outcome, Outcome::Interim | Outcome::Rejected);
        *self.reached_handler.entry(call).or_default() |= has_reached_handler;
    }

    /// The tasks that have neither a fault nor a credited effect, but may have written.
    ///
    /// Suppose that a client sends an order and a login, and the fault hits only the login. When the service's count of
    /// effects rises, the lab may have to *guess* which request wrote. It can wrongly credit the login in three cases:
    ///
    /// - *Overlap*: the order and the login run at the same time.
    /// - *Late write*: the order is answered, the login follows, and only then does the count rise.
    /// - *Queued request*: the login gets "202 Accepted", so the order is only its [rival](super::guessed_route).
    ///
    /// A write then seems to be tested, although none was. This finds the tasks like that order, which are called
    /// *unfaulted possible writers*.
    pub(super) fn unfaulted_possible_writers(&self, rivals: &HashSet<usize>) -> HashSet<usize> {
        let late_endpoints = self.endpoints_suspected_of_late_write();
        let candidates = self
            .task_indices()
            .filter(|task| !self.tasks.all[*task].was_faulted && !self.has_effect(*task) && !self.is_known_read(*task));
        let possible_writers = candidates.filter(|&task| {
            let may_write_late = late_endpoints.contains(&self.endpoint(task));
            self.deliveries_of(task).any(|delivery| {
                let other_task_may_have_credit = delivery.overlaps_other_task || may_write_late;
                // A delivery that the service rejected, for example, cannot have written.
                other_task_may_have_credit && delivery.may_have_uncredited_effect()
            })
        });

        let faulted_endpoints = self.faulted_endpoints();
        let unfaulted_rivals = rivals.iter().copied().filter(|task| !faulted_endpoints.contains(&self.endpoint(*task)));
        possible_writers.chain(unfaulted_rivals).collect()
    }

    fn faulted_endpoints(&self) -> HashSet<Fingerprint> {
        self.tasks.all.iter().filter(|task| task.was_faulted).map(|task| task.identity.endpoint).collect()
    }

    /// The endpoints, such as `POST /orders`, that no fault touched and that may have made a late write.
    fn endpoints_suspected_of_late_write(&self) -> HashSet<Fingerprint> {
        if !self.attribution.service_writes_late {
            return HashSet::new();
        }
        // "202 Accepted" announces a late write, so only the rivals of that request are suspected.
        if self.deliveries.iter().any(|delivery| delivery.response.outcome == Outcome::Accepted) {
            return HashSet::new();
        }

        // Any endpoint may have made the late write. But if it was one that the fault touched, a write was tested after
        // all, so only the others matter.
        let endpoints: HashSet<_> = self.task_indices().map(|task| self.endpoint(task)).collect();
        &endpoints - &self.faulted_endpoints()
    }
}
