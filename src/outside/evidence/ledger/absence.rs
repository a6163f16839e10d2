//! Explains why a task has no effect. Not every such task is missing. If the lab counts a service's orders:
//!
//! | The request | Explanation |
//! |---|---|
//! | An order gets 401, and then takes effect with credentials | `Retried` |
//! | A login succeeds, but the count lists only orders | `Uncounted` |
//! | An order gets 500, and nothing follows | `Missing` |
//! | An order reuses the key of a completed order, and gets that order's response | `MistakenForOtherTask` |
//! | An order gets 500, and a different order then takes effect | `Unknown` |
//!
//! The lab can mistake a changed retry for a new task, so most rules look for a similar task that did take effect. A
//! [`Link`] says what the two must have in common. Suppose that task A times out, and its retry counts as task B:
//!
//! - If A took effect, B's lack of an effect is explained by `failed_task_took_effect(B, link)`.
//! - If B took effect, A's lack of an effect is explained by `later_task_took_effect(A, link)`.
//!
//! A task has *failed* if its client received no success, even if the service sent one. Its *key* is its idempotency
//! key. Its *name* is the field that the option `--key` selects, such as an order number.
//!
//! [`Counting`] decides how certain the absence is. With `PerCall`, each effect is reported. With `Total`, the lab
//! reads a *count*, which may not cover every endpoint. With `Responses`, effects are only inferred from responses.

use super::judgement::Judge;
use super::links::Link;
use super::{Counting, Delivery};
use crate::evidence::{Doubt, Outcome};

/// Why a task has no effect.
pub(super) enum Absence {
    /// The task is really an attempt at another task.
    Retried,
    /// Its endpoint, such as `POST /login`, writes nothing that is counted.
    Uncounted,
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
        if self.links.failed_task_took_effect(task, Link::SameKeyAndPayload) {
            return self.explain_same_key_and_payload(task);
        }
        if self.links.failed_task_took_effect(task, Link::SameCallerAndKey) {
            return Absence::Unknown(Doubt::PossibleRetry);
        }

        let service_sent_success = ledger.got_success(task);
        if service_sent_success {
            self.explain_success_without_effect(task)
        } else {
            self.explain_task_without_success(task)
        }
    }

    fn explain_task_without_success(&self, task: usize) -> Absence {
        if self.was_resent_after_challenge(task) {
            Absence::Retried
        } else if self.links.later_task_took_effect(task, Link::SameKeyAndPayload) {
            self.explain_same_key_and_payload(task)
        } else if self.has_uncounted_endpoint(task) {
            Absence::Uncounted
        } else if self.links.may_have_been_retried(task) || self.links.failed_task_took_effect(task, Link::SameName) {
            Absence::Unknown(Doubt::PossibleRetry)
        } else if self.is_rerun_of_task_with_effect(task) {
            // A job may have run again, and sent a completed order with a new key or timestamp.
            Absence::Unknown(Doubt::PossibleRepeat)
        } else {
            Absence::Missing
        }
    }

    fn explain_success_without_effect(&self, task: usize) -> Absence {
        // A delayed request may arrive after its own retry took effect. The service then replays a success to it,
        // although its client saw it fail.
        if self.ledger.failed_for_client(task) {
            if self.links.later_task_took_effect(task, Link::SameKeyAndPayload) {
                return self.explain_same_key_and_payload(task);
            }
            if self.links.later_task_took_effect(task, Link::SameCallerAndKey) {
                return Absence::Unknown(Doubt::PossibleRetry);
            }
        }

        // A login succeeds without an effect. But a replay suggests a write that the service has skipped.
        let got_other_tasks_response = self.got_other_tasks_response(task);
        let got_only_replays = self.has_outcome(task, Outcome::Replay) && !self.has_outcome(task, Outcome::Success);
        let looks_deduplicated = got_only_replays || got_other_tasks_response;
        if self.has_uncounted_endpoint(task) && !looks_deduplicated {
            return Absence::Uncounted;
        }

        // If each effect is reported with its call, none can have been overlooked.
        let shares_key = self.ledger.tasks.shares_key(task);
        if self.ledger.counting == Counting::PerCall {
            return if shares_key { Absence::MistakenForOtherTask } else { Absence::Missing };
        }

        // The count has risen for other requests, and the service seems to have taken this task for another one.
        let count_is_known_to_work = !self.ledger.writing_endpoints.is_empty();
        if count_is_known_to_work && (shares_key || got_other_tasks_response) {
            return self.explain_replay_of_other_task(task);
        }

        // A job may have run again, and the service has rightly recognised an order that was already complete.
        if got_only_replays && self.is_rerun_of_task_with_effect(task) {
            return Absence::Unknown(Doubt::PossibleRepeat);
        }
        // A replay repeats an original success under the same key. If this run has none, an earlier run used the key.
        // This task got no original, so that takes another task with its key, and a success that was no replay.
        let original_may_be_from_this_run = shares_key && self.has_original_response;
        if got_only_replays && !original_may_be_from_this_run {
            return Absence::Unknown(Doubt::StaleKey);
        }

        // Nothing else explains the success, so the count may have missed the write.
        Absence::Unknown(Doubt::CountIncomplete)
    }

    /// A task that the service took for another one is lost, unless the two really are one task.
    fn explain_replay_of_other_task(&self, task: usize) -> Absence {
        // Without a name, nothing tells a task from an attempt at any other task.
        let identity = self.ledger.identity(task);
        let link = if identity.name.is_some() { Link::SameName } else { Link::AnyTask };

        // Another task timed out, say, and this task may be its retry.
        let is_unnamed_after_failure = identity.name.is_none() && self.ledger.tasks.all[task].follows_failure;
        if is_unnamed_after_failure || self.links.failed_task_took_effect(task, link) {
            return Absence::Unknown(Doubt::PossibleRetry);
        }
        // Or this task timed out, and a later task may be its retry.
        if self.ledger.failed_for_client(task) && self.links.later_task_took_effect(task, link) {
            return Absence::Unknown(Doubt::PossibleRetry);
        }

        // The client may have sent a completed order again: in a rerun of its job, or under the same key on any route.
        let may_be_repeat = self.is_rerun_of_task_with_effect(task)
            || identity.keyed_payload().is_some_and(|payload| self.keyed_payloads_with_effect.contains(&payload));
        if may_be_repeat { Absence::Unknown(Doubt::PossibleRepeat) } else { Absence::MistakenForOtherTask }
    }

    /// The same key and payload under other credentials may be a retry with a refreshed token, or another user whose
    /// key collides. Only a name from `--key` proves the retry.
    fn explain_same_key_and_payload(&self, task: usize) -> Absence {
        let is_named = self.ledger.identity(task).is_named_by_user();
        if is_named { Absence::Retried } else { Absence::Unknown(Doubt::PossibleRetry) }
    }

    /// Whether a task's endpoint succeeds without changing the count while other requests write, as a login does.
    fn has_uncounted_endpoint(&self, task: usize) -> bool {
        let ledger = self.ledger;
        if ledger.counting != Counting::Total || ledger.endpoint_writes(task) {
            return false;
        }
        // Even if nothing has changed the count, the field of `--key` shows which requests are the writes.
        let only_others_have_names = self.has_named_task && !ledger.identity(task).is_named_by_user();
        let other_requests_write = !ledger.writing_endpoints.is_empty() || only_others_have_names;
        other_requests_write && self.successful_endpoints.contains(&ledger.endpoint(task))
    }

    /// Whether a later request supplied the credentials or the input that the service asked for, and took effect.
    fn was_resent_after_challenge(&self, task: usize) -> bool {
        // A client that has received a 401 may resend with a new token, so `SameRequest` allows any caller. If the 401
        // was lost, the client had no reason to change its token, so another token means another user.
        let may_change_credentials = self.ledger.tasks.all[task].was_rejected();
        let link = if may_change_credentials { Link::SameRequest } else { Link::SameCallerAndPayload };
        self.was_challenged(task) && self.links.later_task_took_effect(task, link)
    }

    /// Whether the service's last response asked for credentials or input.
    pub(super) fn was_challenged(&self, task: usize) -> bool {
        self.deliveries(task).last().is_some_and(|last| {
            last.response.outcome == Outcome::Interim || matches!(last.response.status, Some(401 | 403))
        })
    }

    /// A doubt if an [`Absence::Uncounted`] task may be a write that was lost or repeated.
    pub(super) fn doubt_about_uncounted(&self, task: usize) -> Option<Doubt> {
        // A request that reuses an earlier task's key may have received that task's response.
        let is_doubtful = self.ledger.tasks.reuses_earlier_key(task)
            || self.coverage.may_be_lost_or_repeated_write(self.ledger, task);
        is_doubtful.then_some(Doubt::UncountedWrite)
    }

    /// The tasks without an effect, apart from certain retries and harmless requests such as a login.
    pub(super) fn writes_without_effect(&self) -> impl Iterator<Item = usize> {
        let without_effect = self.ledger.task_indices().filter(|task| !self.ledger.has_effect(*task));
        without_effect.filter(|task| match self.explain_absence(*task) {
            Absence::Retried => false,
            Absence::Uncounted => self.doubt_about_uncounted(*task).is_some(),
            Absence::Missing | Absence::MistakenForOtherTask | Absence::Unknown(_) => true,
        })
    }
}
