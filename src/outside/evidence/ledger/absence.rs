//! Explains why a task has no effect. Not every such task is missing. If the lab counts a service's orders:
//!
//! | The request | Explanation |
//! |---|---|
//! | An order gets 401, and then takes effect with credentials | `Retried` |
//! | A login succeeds, but the count lists only orders | `LikelyRead` |
//! | An order gets 500, and nothing follows | `Missing` |
//! | An order reuses the key of a completed order, and gets that order's response | `MistakenForOtherTask` |
//! | An order gets 500, and a different order then takes effect | `Unknown` |
//!
//! A *task* here is a group of requests that look alike, so a retry with other credentials or wording becomes a second
//! task. Most rules therefore look for a similar task that did take effect, and a [`Link`] says how similar. Suppose
//! that task A *fails* (its client receives no success), and its retry becomes task B:
//!
//! - If A took effect, B's lack of an effect is explained by `matches_failed_task_with_effect(B, link)`.
//! - If B took effect, A's lack of an effect is explained by `matches_later_task_with_effect(A, link)`.

mod success;

use super::judge::Judge;
use super::links::Link;
use super::{Counting, Delivery};
use crate::evidence::{Doubt, Outcome};

/// Why a task has no effect.
pub(super) enum Absence {
    /// The task is really an attempt at another task.
    Retried,
    /// Its endpoint, such as `POST /login`, writes nothing that is counted.
    LikelyRead,
    Missing,
    /// The task is missing, because the service replayed another task's response to it.
    MistakenForOtherTask,
    Unknown(Doubt),
}

impl Judge<'_> {
    pub(super) fn explain_absence(&self, task: usize) -> Absence {
        let ledger = self.ledger;
        // Without a count, a request may have had an effect that its response does not show.
        if ledger.counting == Counting::Responses && self.deliveries(task).any(Delivery::may_have_uncredited_effect) {
            return Absence::Unknown(Doubt::Uncounted);
        }
        // After "202 Accepted", the effect may be still to come.
        if self.has_outcome(task, Outcome::Accepted) {
            return Absence::Unknown(Doubt::Unsettled);
        }

        // If a failed task with the same key took effect, this task may be its retry, which the service deduplicated.
        if self.links.matches_failed_task_with_effect(task, Link::SameKeyAndPayload) {
            return self.explain_same_key_and_payload(task);
        }
        if self.links.matches_failed_task_with_effect(task, Link::SameCallerAndKey) {
            return Absence::Unknown(Doubt::PossibleRetry);
        }

        if !ledger.succeeded_at_service(task) {
            return self.explain_task_without_success(task);
        }

        // A delayed request may arrive after its own retry took effect. The service then replays a success to it,
        // although its client saw it fail.
        if ledger.failed_for_client(task) {
            if self.links.matches_later_task_with_effect(task, Link::SameKeyAndPayload) {
                return self.explain_same_key_and_payload(task);
            }
            if self.links.matches_later_task_with_effect(task, Link::SameCallerAndKey) {
                return Absence::Unknown(Doubt::PossibleRetry);
            }
        }
        self.explain_success_without_effect(task)
    }

    /// Two tasks have the same key and payload. They would normally be one task, unless their credentials differ. That
    /// may be a retry with a refreshed token, or another user whose key collides. Only a *name* proves the retry: the
    /// order number under `--key order_id`, say.
    fn explain_same_key_and_payload(&self, task: usize) -> Absence {
        let is_named = self.ledger.identity(task).is_named_by_user();
        if is_named { Absence::Retried } else { Absence::Unknown(Doubt::PossibleRetry) }
    }

    fn explain_task_without_success(&self, task: usize) -> Absence {
        if self.was_resent_with_credentials_or_input(task) {
            Absence::Retried
        } else if self.links.matches_later_task_with_effect(task, Link::SameKeyAndPayload) {
            self.explain_same_key_and_payload(task)
        } else if self.has_uncounted_endpoint(task) {
            Absence::LikelyRead
        } else if self.links.may_have_been_retried(task)
            || self.links.matches_failed_task_with_effect(task, Link::SameName)
        {
            // "a book" got a 500, and "one book" then took effect. Or a failed task with this order number did.
            Absence::Unknown(Doubt::PossibleRetry)
        } else if self.is_rerun_of_task_with_effect(task) {
            // A job may have run again, and sent a completed order with a new key or timestamp.
            Absence::Unknown(Doubt::PossibleRepeat)
        } else {
            Absence::Missing
        }
    }

    /// Whether a later request supplied the credentials or the input that the service asked for, and took effect.
    fn was_resent_with_credentials_or_input(&self, task: usize) -> bool {
        // A client that has received a 401 may resend with a new token, so the caller may differ. If the 401
        // was lost, the client had no reason to change its token, so another token means another user.
        let may_change_credentials = self.ledger.tasks.all[task].client_saw_rejection();
        let link = if may_change_credentials { Link::SameRouteAndWording } else { Link::SameCallerAndPayload };
        self.was_asked_for_credentials_or_input(task) && self.links.matches_later_task_with_effect(task, link)
    }

    /// The tasks without an effect, apart from certain retries and harmless requests such as a login.
    pub(super) fn write_tasks_without_effect(&self) -> impl Iterator<Item = usize> {
        let without_effect = self.ledger.task_indices().filter(|task| !self.ledger.has_effect(*task));
        without_effect.filter(|task| match self.explain_absence(*task) {
            Absence::Retried => false,
            Absence::LikelyRead => self.doubt_about_uncounted_endpoint(*task).is_some(),
            Absence::Missing | Absence::MistakenForOtherTask | Absence::Unknown(_) => true,
        })
    }
}
