//! Explains why a task of a lab run has no effect. It need not be a lost write. If the lab counts a service's orders:
//!
//! | The request | Explanation |
//! |---|---|
//! | An order gets 401, and then takes effect with credentials | `SameOperationAsTaskWithEffect` |
//! | A login succeeds, but the count lists only orders | `UncountedEndpoint` |
//! | An order gets 500, and nothing follows | `Missing` |
//! | An order reuses the key of a completed order, and gets that order's response | `MistakenForOtherTask` |
//! | An order gets 500, and a different order then takes effect | `Unknown` |
//!
//! The lab groups requests into a task only if they have the same caller, known by its access token, and look alike.
//! So a retry with a new token or new wording can become a task of its own. The task that it retries is its *original*,
//! for which the client received no success. Only one of the two needs an effect. The task without an effect may be
//! either of them, so this file tries it in both roles.
//!
//! A [`LinkRule`] says what the two tasks must have in common. *Similar* requests have the same route and payload,
//! apart from free text such as a `note`.
//!
//! | Rule | The requests | Must also share |
//! |---|---|---|
//! | `SameRouteAndPayload` | Are similar, and have the same free text | |
//! | `SimilarRequestFromSameCaller` | Are similar | The access token |
//! | `SimilarRequestWithSameKey` | Are similar | The idempotency key and the operation ID. One may be absent. |
//! | `SameCallerAndKey` | May have different payloads | The token, the key, the endpoint and any operation ID |
//! | `SameOperationId` | May differ entirely | The operation ID |
//!
//! If the match is uncertain, the doubt is `PossibleRetry` for a request that may have been resent after a failure, and
//! `PossibleRepeat` for one that may have been resent after a success.

mod success;

use super::Delivery;
use super::judge::Judge;
use super::links::LinkRule;
use crate::evidence::{Doubt, Outcome};

/// Why a task has no effect.
pub(super) enum AbsenceReason {
    /// The task is really the original or the retry of a task that took effect.
    SameOperationAsTaskWithEffect,
    /// Its endpoint has succeeded, but never raised the count. The task may be a read such as `POST /login`, or a write
    /// that the count does not cover.
    UncountedEndpoint,
    Missing,
    /// The task is missing, because the service replayed another task's response to it. Such a replay looks like a
    /// success, so only the child module `success` returns this reason.
    MistakenForOtherTask,
    Unknown(Doubt),
}

impl Judge<'_> {
    pub(super) fn absence_reason(&self, task: usize) -> AbsenceReason {
        let ledger = self.ledger;
        // Without a count, a request may have had an effect that its response does not show.
        if ledger.infers_effects_from_responses() && self.deliveries(task).any(Delivery::may_have_uncredited_effect) {
            return AbsenceReason::Unknown(Doubt::Uncounted);
        }
        // After "202 Accepted", the effect may be still to come.
        if self.has_outcome(task, Outcome::Accepted) {
            return AbsenceReason::Unknown(Doubt::Unsettled);
        }

        if let Some(reason) = self.explain_as_deduplicated_retry(task) {
            return reason;
        }
        if !ledger.succeeded_at_service(task) {
            return self.explain_task_without_success(task);
        }

        // The service reported a success, and yet nothing took effect.
        if let Some(reason) = self.explain_as_overtaken_original(task) {
            return reason;
        }
        self.explain_success_without_effect(task)
    }

    /// This task may be a retry. The original took effect, and the service then recognised the idempotency key.
    fn explain_as_deduplicated_retry(&self, retry: usize) -> Option<AbsenceReason> {
        if self.retry_links.has_possible_original_with_effect(retry, LinkRule::SimilarRequestWithSameKey) {
            return Some(self.explain_similar_request_with_same_key(retry));
        }
        // The key is the same, but the payload is not. After "a book", this task may be the retry "one book", or a new
        // order for "a lamp".
        if self.retry_links.has_possible_original_with_effect(retry, LinkRule::SameCallerAndKey) {
            return Some(AbsenceReason::Unknown(Doubt::PossibleRetry));
        }
        None
    }

    /// The reverse case: this task may be an original that was delayed. The client timed out, and its retry took effect
    /// first. When the original arrived at last, the service only replayed the retry's success.
    fn explain_as_overtaken_original(&self, original: usize) -> Option<AbsenceReason> {
        if !self.ledger.failed_for_client(original) {
            return None;
        }
        if self.retry_links.has_possible_retry_with_effect(original, LinkRule::SimilarRequestWithSameKey) {
            return Some(self.explain_similar_request_with_same_key(original));
        }
        // The key is the same, but the payload is not. The later task may be a reworded retry, or a new order.
        if self.retry_links.has_possible_retry_with_effect(original, LinkRule::SameCallerAndKey) {
            return Some(AbsenceReason::Unknown(Doubt::PossibleRetry));
        }
        None
    }

    /// Another task took effect with a similar request, the same key, and the same operation ID if there is one.
    fn explain_similar_request_with_same_key(&self, task: usize) -> AbsenceReason {
        // If both tasks name order 7 in their task field, they are one operation.
        let has_task_field = self.ledger.task_identity(task).has_explicit_operation_id();
        if has_task_field {
            return AbsenceReason::SameOperationAsTaskWithEffect;
        }
        // Without an ID, the two tasks may be one customer who refreshed an access token, or two customers who picked
        // the same key.
        AbsenceReason::Unknown(Doubt::PossibleRetry)
    }

    /// The service never reported a success. The two specific explanations come first, because the loose matches after
    /// them can only raise a doubt, and would also fit many tasks that have a specific explanation.
    fn explain_task_without_success(&self, task: usize) -> AbsenceReason {
        if let Some(reason) = self.explain_as_resent_original(task) {
            return reason;
        }
        // The count does not cover an endpoint such as `POST /login`, so no effect is expected there.
        if self.has_uncounted_endpoint(task) {
            return AbsenceReason::UncountedEndpoint;
        }

        // As the original: "a book" got a 500, and "one book" then took effect. Almost any later task may be the retry.
        let may_be_original = self.retry_links.any_possible_retry_took_effect(task);
        // As the retry: another task for the same `order_id` took effect, but its client saw no success. This task may
        // retry that one, or be a separate operation such as a refund.
        if may_be_original || self.retry_links.has_possible_original_with_effect(task, LinkRule::SameOperationId) {
            return AbsenceReason::Unknown(Doubt::PossibleRetry);
        }
        // A job may have run again, and sent a completed order with a new key or timestamp.
        if self.is_rerun_of_task_with_effect(task) {
            return AbsenceReason::Unknown(Doubt::PossibleRepeat);
        }
        AbsenceReason::Missing
    }

    /// This task may be an original that failed, and whose request then took effect almost unchanged.
    fn explain_as_resent_original(&self, original: usize) -> Option<AbsenceReason> {
        if self.was_resent_with_credentials_or_input(original) {
            return Some(AbsenceReason::SameOperationAsTaskWithEffect);
        }
        if self.retry_links.has_possible_retry_with_effect(original, LinkRule::SimilarRequestWithSameKey) {
            return Some(self.explain_similar_request_with_same_key(original));
        }
        None
    }

    /// Whether the service asked for something, and the request took effect when it was sent again. A 401 or 403 asks
    /// for credentials. An MCP tool can ask for input, such as the user's confirmation of a payment.
    fn was_resent_with_credentials_or_input(&self, original: usize) -> bool {
        if !self.was_asked_for_credentials_or_input(original) {
            return false;
        }
        let rule = if self.ledger.tasks.all[original].client_saw_rejection() {
            // A 401 or 403 is a rejection, and the client that received it may have fetched a new token. Since the
            // token cannot be compared, even the free text must be equal.
            LinkRule::SameRouteAndPayload
        } else {
            // The service asked for input, or its 401 was lost. The client had no reason to change its token.
            LinkRule::SimilarRequestFromSameCaller
        };
        self.retry_links.has_possible_retry_with_effect(original, rule)
    }

    /// The tasks that have no effect, and may have needed one.
    pub(super) fn possibly_lost_writes(&self) -> impl Iterator<Item = usize> {
        let without_effect = self.ledger.task_indices().filter(|task| !self.ledger.has_effect(*task));
        without_effect.filter(|task| match self.absence_reason(*task) {
            AbsenceReason::SameOperationAsTaskWithEffect => false,
            // The count does not cover this endpoint. That is fine for a login, but raises a doubt for a request that
            // looks like a write, such as `POST /backup/orders`.
            AbsenceReason::UncountedEndpoint => self.doubt_about_uncounted_endpoint(*task).is_some(),
            AbsenceReason::Missing | AbsenceReason::MistakenForOtherTask | AbsenceReason::Unknown(_) => true,
        })
    }
}
