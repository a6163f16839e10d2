//! Explains why a task of a lab run has no effect. It need not be a lost write. If the lab counts a service's orders:
//!
//! | The request | Explanation |
//! |---|---|
//! | An order gets 401, and then takes effect with credentials | `SameOperationAsTaskWithEffect` |
//! | A login succeeds, but the count lists only orders | `LikelyRead` |
//! | An order gets 500, and nothing follows | `Missing` |
//! | An order reuses the key of a completed order, and gets that order's response | `MistakenForOtherTask` |
//! | An order gets 500, and a different order then takes effect | `Unknown` |
//!
//! If a retry has a new access token or new wording, the lab lists the original and the retry as two tasks. Only one
//! of the two needs an effect, so this file looks for the other. An *original* is a task whose client received no
//! success. A [`LinkRule`] names what it must have in common with its retry. In those names:
//!
//! - The *caller* is the access token, and the *key* is the idempotency key.
//! - *Similar requests* have the same route and payload, apart from free text such as a `note`.

mod success;

use super::Delivery;
use super::judge::Judge;
use super::links::LinkRule;
use crate::evidence::{Doubt, Outcome};

/// Why a task has no effect.
pub(super) enum AbsenceReason {
    /// The task is really the original or the retry of a task that took effect.
    SameOperationAsTaskWithEffect,
    /// Its endpoint, such as `POST /login`, writes nothing that is counted.
    LikelyRead,
    Missing,
    /// The task is missing, because the service replayed another task's response to it.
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
        if self.retry_links.original_took_effect(retry, LinkRule::SimilarRequestWithSameKey) {
            return Some(self.explain_similar_request_with_same_key(retry));
        }
        // The key is the same, but the payload is not. After "a book", this task may be the retry "one book", or a new
        // order for "a lamp".
        if self.retry_links.original_took_effect(retry, LinkRule::SameCallerAndKey) {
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
        if self.retry_links.retry_took_effect(original, LinkRule::SimilarRequestWithSameKey) {
            return Some(self.explain_similar_request_with_same_key(original));
        }
        // The key is the same, but the payload is not. The later task may be a reworded retry, or a new order.
        if self.retry_links.retry_took_effect(original, LinkRule::SameCallerAndKey) {
            return Some(AbsenceReason::Unknown(Doubt::PossibleRetry));
        }
        None
    }

    /// Another task took effect with a similar request and the same key, but perhaps with another access token.
    fn explain_similar_request_with_same_key(&self, task: usize) -> AbsenceReason {
        // An operation ID is *explicit* if it comes from the task field, such as `order_id`. The link rule also
        // requires equal IDs, so if this task is for order 7, the other task is too.
        let both_have_same_id = self.ledger.task_identity(task).has_explicit_operation_id();
        if both_have_same_id {
            return AbsenceReason::SameOperationAsTaskWithEffect;
        }
        // The client may have refreshed its access token for a retry. Or two customers may have picked the same key.
        AbsenceReason::Unknown(Doubt::PossibleRetry)
    }

    fn explain_task_without_success(&self, task: usize) -> AbsenceReason {
        // The task may be an original whose retry is easy to recognise.
        if self.was_resent_with_credentials_or_input(task) {
            return AbsenceReason::SameOperationAsTaskWithEffect;
        }
        if self.retry_links.retry_took_effect(task, LinkRule::SimilarRequestWithSameKey) {
            return self.explain_similar_request_with_same_key(task);
        }

        // The count does not cover an endpoint such as `POST /login`, so no effect is expected there.
        if self.has_uncounted_endpoint(task) {
            return AbsenceReason::LikelyRead;
        }

        // Almost any later task may be the retry, with or without this task's key. For example, "a book" got a 500, and
        // "one book" then took effect.
        if self.retry_links.any_possible_retry_took_effect(task) {
            return AbsenceReason::Unknown(Doubt::PossibleRetry);
        }
        // This task may itself be the retry of an order that took effect under the same `order_id`. But here the
        // requests need not be similar, so it may also be another operation on that order, such as a refund.
        if self.retry_links.original_took_effect(task, LinkRule::SameOperationId) {
            return AbsenceReason::Unknown(Doubt::PossibleRetry);
        }
        // A job may have run again, and sent a completed order with a new key or timestamp.
        if self.is_rerun_of_task_with_effect(task) {
            return AbsenceReason::Unknown(Doubt::PossibleRepeat);
        }
        AbsenceReason::Missing
    }

    /// Whether the service asked for something, and the request took effect when it was sent again. A 401 asks for
    /// credentials. An MCP tool can ask for input, such as the user's confirmation of a payment.
    fn was_resent_with_credentials_or_input(&self, task: usize) -> bool {
        if !self.was_asked_for_credentials_or_input(task) {
            return false;
        }
        let rule = if self.ledger.tasks.all[task].client_saw_rejection() {
            // After a 401, the client may resend with a new token, and so look like another caller.
            LinkRule::SameRouteAndPayload
        } else {
            // The client was only asked for input, or the 401 never reached it. It had no reason to change its token,
            // so the retry must come from the same caller.
            LinkRule::SimilarRequestFromSameCaller
        };
        self.retry_links.retry_took_effect(task, rule)
    }

    /// The tasks that have no effect, and may have needed one.
    pub(super) fn possibly_lost_writes(&self) -> impl Iterator<Item = usize> {
        let without_effect = self.ledger.task_indices().filter(|task| !self.ledger.has_effect(*task));
        without_effect.filter(|task| match self.absence_reason(*task) {
            AbsenceReason::SameOperationAsTaskWithEffect => false,
            // A login needs no effect. But `POST /backup/orders` resembles the counted orders, so it may be a lost
            // write although the count does not cover it.
            AbsenceReason::LikelyRead => self.doubt_about_uncounted_endpoint(*task).is_some(),
            AbsenceReason::Missing | AbsenceReason::MistakenForOtherTask | AbsenceReason::Unknown(_) => true,
        })
    }
}
