//! A run of `retryscope lab` has several tasks with an effect. Could two of them be one operation, and so a duplicate?
//!
//! The lab groups requests into a task only if they look alike. For example, a client orders "a book", gets no
//! response, and orders "one book". That is two tasks, with one effect each. But if the second request was a retry, it
//! is a duplicate.
//!
//! So the lab looks for a retry of each *failed* task, which is a task whose client received no clear success. It also
//! looks for a *repeat*, which needs no failure: a job that is started twice sends its order twice.

mod failover;

use std::collections::HashSet;

use super::judge::Judge;
use super::links::Link;
use crate::evidence::{Doubt, Outcome};

impl Judge<'_> {
    pub(super) fn reason_two_tasks_may_be_one(&self) -> Option<Doubt> {
        if self.tasks_with_effect().count() < 2 {
            return None;
        }
        let has_possible_rewording = self.failed_tasks_with_effect().any(|task| self.may_have_other_attempt(task));
        // A retry also becomes a second task if it goes to `/backup/orders` instead of `/orders`.
        if has_possible_rewording || self.may_have_retried_on_backup_route() {
            return Some(Doubt::PossibleRetry);
        }
        self.may_have_run_job_twice().then_some(Doubt::PossibleRepeat)
    }

    /// Whether an earlier or a later task may be an attempt at the same operation as this failed task.
    fn may_have_other_attempt(&self, failed_task: usize) -> bool {
        // A client that probably took its response for a success had no reason to retry. A later task is then suspected
        // only if it has the same payload or the same key. A `Link` says what the two tasks must share.
        if self.only_looked_like_error(failed_task) {
            return self.links.possible_retry_took_effect(failed_task, Link::SameRouteAndPayload)
                || self.links.possible_retry_took_effect(failed_task, Link::SameCallerAndKey);
        }
        // After a real failure, the retry may have new words and a new key, so no particular link is required.
        self.may_itself_be_retry(failed_task) || self.links.any_possible_retry_took_effect(failed_task)
    }

    /// Whether this failed task may itself be a retry, because it began while an earlier task was waiting for one.
    fn may_itself_be_retry(&self, failed_task: usize) -> bool {
        let task = &self.ledger.tasks.all[failed_task];
        // The user can tell the lab to group requests by a field such as `order_id`. The value of that field is the
        // task's `name`. A reworded retry keeps its order ID and stays in its task, so a named task is not suspected.
        task.follows_failure && task.identity.name.is_none()
    }

    /// Whether a task's only response was probably a success, although its body read like an error. For example,
    /// a 201 returns a new support ticket that mentions a timeout, and the service's count of effects rises by one.
    fn only_looked_like_error(&self, task: usize) -> bool {
        let ledger = self.ledger;
        // A delivery is one arrival of a request at the service.
        let [only_delivery] = ledger.accounts[task].deliveries[..] else { return false };
        let delivery = &ledger.deliveries[only_delivery];
        let status = delivery.response.status;

        let is_ambiguous_2xx = delivery.response.outcome == Outcome::Ambiguous && matches!(status, Some(200..=299));
        if !is_ambiguous_2xx {
            return false;
        }
        // "201 Created" is a success whatever its body says. For any other 2xx, compare with the endpoint's other
        // responses. If the endpoint reports its successes clearly, a body that reads like an error probably is one.
        if status != Some(201) && self.endpoints_with_clear_success.contains(&ledger.endpoint(task)) {
            return false;
        }

        // The client seems to have accepted the response if no fault interfered, and the client reported no failure.
        let client_accepted_it = !ledger.tasks.all[task].was_faulted && !ledger.has_client_failed;
        // The count confirms the success if it rose by one, and no other task was running that could have raised it.
        let count_confirms_it = delivery.effects == 1 && !delivery.overlaps_other_task;
        client_accepted_it && count_confirms_it
    }

    /// If a billing job is started twice, it sends `{"amount": 20, "run_id": UUID}` again with a new UUID, key and
    /// time. So look for two requests whose hashes are equal without those parts.
    fn may_have_run_job_twice(&self) -> bool {
        let mut seen = HashSet::new();
        let mut requests = self.tasks_with_effect().map(|task| self.ledger.identity(task));
        requests.any(|request| !seen.insert(request.rerun_fingerprint_without_run_ids()))
    }
}
