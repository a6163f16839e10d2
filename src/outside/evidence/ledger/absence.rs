//! Explains why a task of a lab run has no effect. It need not be a lost write.
//!
//! The lab groups requests into a task only if they have the same access token, and look alike. So a retry with a new
//! token or new wording can become a task of its own, and only one of the two tasks needs an effect.
//!
//! For example, under `lab --key order_id`, a request with `order_id=7` and the idempotency key `k1` takes effect, but
//! its response is lost. The client refreshes its token and retries, and the service recognises `k1`. The retry is a
//! second task, which rightly has no effect. Its reason is `SameOperationAsTaskWithEffect`.
//!
//! The task without an effect can be either the retry or the original. The other task is its *counterpart*. This file
//! first tries the task as a retry under a shared key, and then as an original. Looser matches come last.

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
    /// The write is lost, as when an order gets a 500, and nothing follows.
    Missing,
    /// The write is lost, because the service replayed another task's response. For example, the client has received
    /// its success for a book, and then orders a lamp under the same key. The module `success` finds this case.
    MistakenForOtherTask,
    Unknown(Doubt),
}

/// The two roles, if one operation is listed as two tasks.
#[derive(Clone, Copy)]
enum Role {
    /// The client received no success for this task, and so had a reason to retry.
    Original,
    Retry,
}

impl Judge<'_> {
    pub(super) fn absence_reason(&self, task: usize) -> AbsenceReason {
        let ledger = self.ledger;
        // If the lab counts nothing at all, a request may have had an effect that its response does not show.
        if ledger.infers_effects_from_responses() && self.deliveries(task).any(Delivery::may_have_uncredited_effect) {
            return AbsenceReason::Unknown(Doubt::Uncounted);
        }
        // After "202 Accepted", the effect may be still to come.
        if self.has_outcome(task, Outcome::Accepted) {
            return AbsenceReason::Unknown(Doubt::Unsettled);
        }

        // The task may be a retry whose key the service recognised, as in the example.
        if let Some(reason) = self.explain_by_shared_key(task, Role::Retry) {
            return reason;
        }
        if !ledger.succeeded_at_service(task) {
            return self.explain_task_without_success(task);
        }

        // The service answered with a success. If the client never received it, the task may be a delayed original:
        // the client timed out, the retry took effect first, and the service then answered this task with a replay.
        if ledger.failed_for_client(task)
            && let Some(reason) = self.explain_by_shared_key(task, Role::Original)
        {
            return reason;
        }
        self.explain_success_without_effect(task)
    }

    /// Looks for a counterpart that took effect under the same idempotency key. Returns `None` if there is none.
    fn explain_by_shared_key(&self, task: usize, role: Role) -> Option<AbsenceReason> {
        // The counterpart has the same route and payload, apart from free text such as a `note`. If the tasks have
        // operation IDs, those are equal too.
        if self.counterpart_took_effect(task, role, LinkRule::SimilarRequestWithSameKey) {
            // Both have `order_id=7`, which proves that they are one operation.
            if self.ledger.task_identity(task).has_explicit_operation_id() {
                return Some(AbsenceReason::SameOperationAsTaskWithEffect);
            }
            // Without an ID, this may be one customer who refreshed an access token, or two who picked the same key.
            return Some(AbsenceReason::Unknown(Doubt::PossibleRetry));
        }

        // The counterpart has the same access token, but another payload. "A book" may have been followed by the retry
        // "one book", or by a new order for "a lamp".
        if self.counterpart_took_effect(task, role, LinkRule::SameCallerAndKey) {
            return Some(AbsenceReason::Unknown(Doubt::PossibleRetry));
        }
        None
    }

    /// Supposing that `task` has this role, did a task in the other role take effect? `link` says what they must share.
    fn counterpart_took_effect(&self, task: usize, role: Role, link: LinkRule) -> bool {
        match role {
            Role::Original => self.retry_links.has_possible_retry_with_effect(task, link),
            Role::Retry => self.retry_links.has_possible_original_with_effect(task, link),
        }
    }

    fn explain_task_without_success(&self, task: usize) -> AbsenceReason {
        // An order got a 401, and then took effect with credentials.
        if self.was_resent_with_credentials_or_input(task) {
            return AbsenceReason::SameOperationAsTaskWithEffect;
        }
        // An order got a 500, and then took effect with a new token but the same key.
        if let Some(reason) = self.explain_by_shared_key(task, Role::Original) {
            return reason;
        }
        // The count does not cover an endpoint such as `POST /login`, so no effect is expected there.
        if self.has_uncounted_endpoint(task) {
            return AbsenceReason::UncountedEndpoint;
        }

        // Finally, look for a counterpart without comparing keys. Such a loose match can only raise a doubt.
        if self.may_be_original_or_retry_of_task_with_effect(task) {
            return AbsenceReason::Unknown(Doubt::PossibleRetry);
        }
        // A job may have run again, and sent a completed order with a new key or timestamp.
        if self.is_rerun_of_task_with_effect(task) {
            return AbsenceReason::Unknown(Doubt::PossibleRepeat);
        }
        AbsenceReason::Missing
    }

    /// Whether the service asked for something, and the request took effect when it was sent again. A 401 or 403 asks
    /// for credentials. An MCP tool can ask for input, such as the user's confirmation of a payment.
    fn was_resent_with_credentials_or_input(&self, original: usize) -> bool {
        if !self.was_asked_for_credentials_or_input(original) {
            return false;
        }
        let rule = if self.ledger.tasks.all[original].client_saw_rejection() {
            // The client received the 401 or 403, and may have fetched a new token. So the retry may have any token.
            LinkRule::SameRouteAndPayload
        } else {
            // The service asked for input, or its 401 was lost. The client had no reason to change its token.
            LinkRule::SimilarRequestFromSameCaller
        };
        self.retry_links.has_possible_retry_with_effect(original, rule)
    }

    fn may_be_original_or_retry_of_task_with_effect(&self, task: usize) -> bool {
        // As the original: "a book" got a 500, and "one book" then took effect. Almost any later task may be the retry.
        if self.retry_links.any_possible_retry_took_effect(task) {
            return true;
        }
        // As the retry: another task for the same `order_id` took effect, but its client saw no success. This task may
        // retry that one, or be a separate operation such as a refund.
        self.retry_links.has_possible_original_with_effect(task, LinkRule::SameOperationId)
    }

    /// The tasks without an effect, apart from those that clearly need none, such as a login or a proven retry.
    pub(super) fn writes_without_effect(&self) -> impl Iterator<Item = usize> {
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
