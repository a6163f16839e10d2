//! In a lab run, a task has no effect, and the service never reported a success for it. This file decides whether a
//! write is missing. It may not be, because the lab lists a retry with a new token or new wording as another task.
//!
//! | The task | What follows | Explanation |
//! |---|---|---|
//! | An order gets 401 | The same order takes effect with credentials | `SameOperationAsTaskWithEffect` |
//! | An order gets 500 | A different order takes effect | `Unknown` |
//! | An order gets 500 | Nothing | `Missing` |

use super::{AbsenceReason, Role};
use crate::evidence::Doubt;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::LinkRule;

impl Judge<'_> {
    pub(super) fn explain_task_without_success(&self, task: usize) -> AbsenceReason {
        // The request may have taken effect when it was resent almost unchanged.
        if self.was_resent_with_credentials_or_input(task) {
            return AbsenceReason::SameOperationAsTaskWithEffect;
        }
        if let Some(reason) = self.explain_by_similar_request_with_same_key(task, Role::Original) {
            return reason;
        }
        // The count does not cover an endpoint such as `POST /login`, so no effect is expected there.
        if self.has_uncounted_endpoint(task) {
            return AbsenceReason::UncountedEndpoint;
        }

        // The loose matches come last, because they can only raise a doubt, and would also fit many of the tasks above.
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
            // A 401 or 403 is a rejection, and the client that received it may have fetched a new token. Since the
            // token cannot be compared, even free text such as a `note` must be equal.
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
}
