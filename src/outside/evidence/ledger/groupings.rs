//! Checks whether grouping the calls into other tasks would change the verdict.
//!
//! The ledger uses the likeliest grouping, which can be wrong in two ways:
//!
//! - One task may really be two. A client orders a book twice under different keys, and one order is counted. If the
//!   client wanted two books, one is lost.
//! - Two tasks may really be one. A client orders "a book", gets no response, and orders "one book". If the second
//!   request was a retry and both took effect, that is a duplicate.
//!
//! A task is *acknowledged* if its client received a success, and has otherwise *failed*. Its *name* is a value
//! that identifies it, such as the order number under `--key order_id`. Two flags say what the client knew at the time:
//!
//! | The client sends | It receives | Flag |
//! |---|---|---|
//! | Order A | No response | |
//! | Order B | A success | Task B `follows_failure`: A was waiting for a retry, which B may be. |
//! | Order B again | A success | This call `follows_success`: B needed no retry, so it may be a second order. |

use std::collections::{HashMap, HashSet};

use super::judgement::Judge;
use super::links::Link;
use crate::evidence::tasks::Bond;
use crate::evidence::{Doubt, Fingerprint, Outcome};

impl Judge<'_> {
    /// Why a task with one effect may be two tasks, one of them lost.
    pub(super) fn doubt_if_one_task_is_two(&self) -> Option<Doubt> {
        let tasks = &self.ledger.tasks;
        let calls_of_tasks_with_one_effect =
            tasks.calls.iter().filter(|call| self.ledger.accounts[call.task].effects == 1);
        if calls_of_tasks_with_one_effect.clone().any(|call| tasks.may_be_other_task(call)) {
            return Some(Doubt::ChangedPayload);
        }

        let shared_keys = self.keys_of_several_tasks();
        for call in calls_of_tasks_with_one_effect {
            // The bond is the reason why the call was grouped with the first call of its task.
            let may_be_separate_task = match call.bond {
                // The requests are identical, or have the same name.
                Bond::Firm => false,
                // Only the key ties the calls together, which proves nothing if several tasks use that key.
                Bond::SameKey => {
                    let key = Link::SameCallerAndKey.fingerprint(&tasks.all[call.task].identity);
                    key.is_some_and(|key| shared_keys.contains(&key))
                }
                // The call has, for example, the same payload under a new key. It may be a new task if it follows a
                // success, which needs no retry, or if the service never handled the first call.
                Bond::Weak => call.follows_success || !self.service_handled_first_call(call.task),
                // Only their customer in the mock payment API ties the calls together.
                Bond::SameCustomer => true,
            };
            if may_be_separate_task {
                return Some(if call.follows_success { Doubt::PossibleRepeat } else { Doubt::PossibleRetry });
            }
        }
        None
    }

    /// The keys that one caller has given to more than one task.
    fn keys_of_several_tasks(&self) -> HashSet<Fingerprint> {
        let mut seen = HashSet::new();
        let mut shared = HashSet::new();
        for (index, task) in self.ledger.tasks.all.iter().enumerate() {
            if self.ledger.tasks.shares_key(index)
                && let Some(key) = Link::SameCallerAndKey.fingerprint(&task.identity)
            {
                let is_new = seen.insert(key);
                if !is_new {
                    shared.insert(key);
                }
            }
        }
        shared
    }

    /// Whether the service handled a task's first call. If it did, a single effect shows that the service itself took
    /// the later call for a retry. If the first call was lost, two separate orders would also leave a single effect.
    fn service_handled_first_call(&self, task: usize) -> bool {
        let first_call = self.ledger.tasks.all[task].first_call;
        let mut deliveries = self.deliveries(task).filter(|delivery| delivery.call == first_call);
        self.ledger.calls_with_effect.contains(&first_call)
            || deliveries.any(|delivery| delivery.response.outcome.looks_successful())
    }

    /// Why two tasks with an effect each may be one task, duplicated.
    pub(super) fn doubt_if_two_tasks_are_one(&self) -> Option<Doubt> {
        if self.tasks_with_effect().count() < 2 {
            return None;
        }
        if self.tasks_with_effect().any(|task| self.may_be_duplicated_by_other_task(task))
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

    /// Whether a task's payload also took effect on another route, between two attempts at that task.
    ///
    /// For example, `POST /orders` times out, `POST /backup/orders` takes effect, and `POST /orders` then succeeds. The
    /// second request may be the real retry, although the third makes the first task look acknowledged.
    fn has_rerouted_request_between_attempts(&self) -> bool {
        let tasks = &self.ledger.tasks;
        // Calls are numbered in order. In the example, the first task has calls 0 and 2, and the second has call 1.
        let mut last_call_by_request_and_kept_key = HashMap::new();
        for index in self.tasks_with_effect() {
            let task = &tasks.all[index];
            let identity = &task.identity;
            let request = (identity.caller, identity.payload.stable);

            // A client that keeps its key between attempts would send it on the other route too. So the earlier task
            // must have kept either no key or this task's key.
            for kept_key in [None, identity.key] {
                let earlier_last_call = last_call_by_request_and_kept_key.get(&(request, kept_key));
                let is_between_attempts = earlier_last_call.is_some_and(|last_call| task.first_call < *last_call);
                if task.follows_failure && is_between_attempts {
                    return true;
                }
            }

            let last_call_has_first_key = tasks.calls[task.last_call].has_same_key;
            let kept_key = if last_call_has_first_key { identity.key } else { None };
            last_call_by_request_and_kept_key.insert((request, kept_key), task.last_call);
        }
        false
    }

    /// Whether a task with an effect failed for its client, and another task may be an attempt at the same write.
    fn may_be_duplicated_by_other_task(&self, index: usize) -> bool {
        let task = &self.ledger.tasks.all[index];
        if task.is_acknowledged() {
            return false;
        }

        // The client probably saw a success, so only a closely related request is suspected of being a retry.
        if self.only_looked_like_error(index) {
            return self.links.later_task_took_effect(index, Link::SamePayload)
                || self.links.later_task_took_effect(index, Link::SameCallerAndKey);
        }

        // The other attempt may come after this task, or before it.
        let may_be_retry_of_earlier_task = task.follows_failure && task.identity.name.is_none();
        self.links.may_have_been_retried(index) || may_be_retry_of_earlier_task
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
        let was_touched_by_fault = ledger.tasks.all[task].was_faulted;
        let client_accepted_it = !was_touched_by_fault && !ledger.has_client_failed;
        let count_confirms_it = delivery.effects == 1 && !delivery.overlaps_other_task;
        is_ambiguous_2xx && may_be_normal_success && client_accepted_it && count_confirms_it
    }
}
