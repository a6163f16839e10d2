//! Checks whether the lab has split one operation into two tasks, and so overlooked a duplicate.
//!
//! The lab groups requests into a task only if they look alike. For example, a client orders "a book", gets no
//! response, and orders "one book". That is two tasks, with one effect each. But if the second request was a retry, it
//! is a duplicate.
//!
//! The first task has *failed*: its client received no success. The second `follows_failure`: it began while a failed
//! task was waiting for a retry. A task may also have a *name*, such as the order number under `--key order_id`. The
//! mock payment API also names tasks, by their customer.

use std::collections::{HashMap, HashSet};

use super::judge::Judge;
use super::links::Link;
use crate::evidence::{Doubt, Outcome};

impl Judge<'_> {
    pub(super) fn doubt_if_two_tasks_are_one(&self) -> Option<Doubt> {
        if self.tasks_with_effect().count() < 2 {
            return None;
        }
        if self.failed_tasks_with_effect().any(|task| self.may_have_other_attempt(task))
            || self.repeats_named_task_after_failure()
            || self.has_rerouted_request_between_attempts()
        {
            return Some(Doubt::PossibleRetry);
        }

        // A job that runs again repeats its request, with at most a new key, time and run id.
        let mut requests = HashSet::new();
        for task in self.tasks_with_effect() {
            let is_new = requests.insert(self.ledger.identity(task).rerun_fingerprint_without_run_ids());
            if !is_new {
                return Some(Doubt::PossibleRepeat);
            }
        }
        None
    }

    /// Whether another task may be an attempt at the same operation as this failed task.
    fn may_have_other_attempt(&self, index: usize) -> bool {
        // The client probably saw a success, so only a closely related request is suspected of being a retry.
        if self.only_looked_like_error(index) {
            return self.links.matches_later_task_with_effect(index, Link::SameRouteAndPayload)
                || self.links.matches_later_task_with_effect(index, Link::SameCallerAndKey);
        }

        // This task may itself be the retry. With a name, it would normally have joined the task of that name.
        let task = &self.ledger.tasks.all[index];
        let may_be_retry = task.follows_failure && task.identity.name.is_none();
        may_be_retry || self.links.may_have_been_retried(index)
    }

    /// Whether a task's only response was a success after all, although its body read like an error. For example,
    /// a 201 returns a new support ticket that mentions a timeout, and the service's count of effects rises by one.
    fn only_looked_like_error(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let [id] = ledger.accounts[task].deliveries[..] else { return false };
        let delivery = &ledger.deliveries[id];
        let status = delivery.response.status;

        let is_ambiguous_2xx = delivery.response.outcome == Outcome::Ambiguous && matches!(status, Some(200..=299));
        // If no response from this route looked any better, its successes may always look like this.
        let may_be_normal_success = status == Some(201) || !self.successful_endpoints.contains(&ledger.endpoint(task));
        // No fault kept the response from the client, and the client reported no failure at the end of the run.
        let client_accepted_it = !ledger.tasks.all[task].was_faulted && !ledger.has_client_failed;
        let count_confirms_it = delivery.effects == 1 && !delivery.overlaps_other_task;
        is_ambiguous_2xx && may_be_normal_success && client_accepted_it && count_confirms_it
    }

    /// Whether a task that began after a failure has the name and payload of an earlier one with an effect.
    /// For example, with `--key order_id`, order 7 times out at `/orders`, and is then sent to `/backup/orders`.
    fn repeats_named_task_after_failure(&self) -> bool {
        let mut requests = HashSet::new();
        for index in self.tasks_with_effect() {
            let task = &self.ledger.tasks.all[index];
            if !task.identity.is_named_by_user() {
                continue;
            }
            let is_new = requests.insert((task.identity.name, task.identity.payload.stable));
            if !is_new && task.follows_failure {
                return true;
            }
        }
        false
    }

    /// Whether a task's payload also took effect on another route, between two attempts at that task:
    ///
    /// | Call | Request | Task | Result |
    /// |---|---|---|---|
    /// | 0 | `POST /orders`, key k1 | A | Takes effect, but times out |
    /// | 1 | `POST /backup/orders`, key k1 | B | Takes effect |
    /// | 2 | `POST /orders`, key k1 | A | Succeeds, so A no longer counts as failed |
    ///
    /// A kept its key between attempts, so B is only suspect if it has that key too. If A had changed its key, or had
    /// none, B would be suspect under any key. The routes are not compared: it is enough that equal payloads became
    /// separate tasks.
    fn has_rerouted_request_between_attempts(&self) -> bool {
        let tasks = &self.ledger.tasks;
        // The last call of each earlier task, by what its retry would look like.
        let mut by_request_and_key = HashMap::new();
        let mut by_request = HashMap::new();
        for index in self.tasks_with_effect() {
            let task = &tasks.all[index];
            let request = (task.identity.caller, task.identity.payload.stable);
            let key = task.identity.key;

            let last_calls = [by_request_and_key.get(&(request, key)), by_request.get(&request)];
            let is_between_attempts = last_calls.into_iter().flatten().any(|last_call| task.first_call < *last_call);
            if task.follows_failure && is_between_attempts {
                return true;
            }

            let kept_its_key = tasks.calls[task.last_call].has_first_calls_key;
            if kept_its_key {
                by_request_and_key.insert((request, key), task.last_call);
            } else {
                by_request.insert(request, task.last_call);
            }
        }
        false
    }
}
