//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. But it has
//! seen three different payloads, and lists each as a task. Is the task without an effect lost, or only reworded?
//!
//! A task has *failed* if its client received no success. Suppose that the lab sees these tasks:
//!
//! 1. An order for "a book" takes effect, but fails with a timeout.
//! 2. A request in other words gets an error, and has no effect.
//! 3. A third request takes effect.
//!
//! If task 2 is the book's retry and task 3 is the lamp, all is well. If it is the other way round, the lamp is lost.
//! The lab does not understand the words, so it goes by how closely task 3 resembles task 1:
//!
//! | Task 3 has | Task 2 is taken for |
//! |---|---|
//! | The same words as task 1 | The lost lamp |
//! | The same words, apart from a `note` or a UUID | The lost lamp, unless it reuses an earlier idempotency key |
//! | Other words | A retry, because it comes right after a failure. This is a guess. |
//!
//! A [`Link`] names what two tasks must have in common to be taken for attempts at one operation.

use std::collections::HashSet;

use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::Link;

impl Judge<'_> {
    /// Takes tasks without an effect, and returns those that still seem lost. Called only if the run's total of effects
    /// equals the intended number.
    pub(super) fn without_rewordings(&self, mut tasks: Vec<usize>) -> Vec<usize> {
        // If the same words took effect twice, the duplicate is plain to see. The total is right all the same, so
        // something else must be lost.
        if self.same_words_took_effect_twice() {
            return tasks;
        }

        // If a failed task and a nearly equal later task both took effect, the later task is probably the real retry. A
        // task without an effect then counts as a further retry only if it has an earlier task's idempotency key.
        let must_reuse_key = self.slightly_changed_retry_took_effect();
        let has_constant_key = self.has_constant_key();
        let may_be_rewording = |task| {
            if must_reuse_key && !self.ledger.tasks.earlier_task_has_same_key(task) {
                return false;
            }
            self.may_be_first_wording(task)
                || self.key_suggests_retry(task, has_constant_key)
                || self.position_or_response_suggests_retry(task)
        };
        tasks.retain(|task| !may_be_rewording(*task));
        tasks
    }

    fn same_words_took_effect_twice(&self) -> bool {
        self.equal_requests_took_effect() || self.network_copy_wrote_again() || self.took_effect_on_two_routes()
    }

    /// Whether a failed task took effect, and so did a later one that differs only in a `note` or a UUID, say.
    fn slightly_changed_retry_took_effect(&self) -> bool {
        self.failed_tasks_with_effect().any(|task| {
            self.links.possible_retry_took_effect(task, Link::SameCallerRouteAndPayload)
                || self.links.possible_retry_took_effect(task, Link::SameExceptUuids)
        })
    }

    /// Whether the task may be a first attempt whose reworded retry took effect. For example, "a lamp" fails without an
    /// effect, and "one lamp" then takes effect.
    fn may_be_first_wording(&self, task: usize) -> bool {
        self.ledger.failed_for_client(task) && self.links.any_possible_retry_took_effect(task)
    }

    /// Whether the task has the idempotency key of a failed task that took effect.
    fn key_suggests_retry(&self, task: usize, has_constant_key: bool) -> bool {
        // A client with one key for everything gives that key to new orders too. For such a client, the key suggests a
        // retry only if the previous request with that key failed.
        if has_constant_key && !self.ledger.tasks.all[task].follows_failure_under_key {
            return false;
        }
        self.links.possible_original_took_effect(task, Link::SameCallerAndKey)
    }

    /// Whether the task comes right after a failed task, or got the kind of response that a retry gets.
    fn position_or_response_suggests_retry(&self, task_index: usize) -> bool {
        let task = &self.ledger.tasks.all[task_index];
        // A name is a value that identifies an operation, such as an order number. Requests are grouped by their names,
        // so a named task is taken for an operation of its own.
        if task.identity.name.is_some() {
            return false;
        }
        // Tasks are numbered in order of arrival.
        let has_previous_task_failed = task_index > 0 && self.ledger.failed_for_client(task_index - 1);
        // A success without an effect, under a key that was used before, is what a deduplicated retry gets.
        let looks_deduplicated =
            self.ledger.tasks.earlier_task_has_same_key(task_index) && !self.ledger.failed_for_client(task_index);
        has_previous_task_failed || self.got_response_of_other_task(task_index) || looks_deduplicated
    }

    /// Whether several tasks of one caller took effect under the same key.
    fn has_constant_key(&self) -> bool {
        let identities = self.tasks_with_effect().map(|task| self.ledger.identity(task));
        let mut seen = HashSet::new();
        identities.filter_map(|identity| Link::SameCallerAndKey.fingerprint(identity)).any(|key| !seen.insert(key))
    }

    /// Whether the network delivered one request (a *call*) twice, and both copies took effect.
    fn network_copy_wrote_again(&self) -> bool {
        let ledger = self.ledger;
        let mut calls = HashSet::new();
        let mut writes = ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);
        // A bulk request, such as `["book", "lamp"]`, has an effect for each item. One copy may write both items, while
        // the lab wrongly credits one effect to each copy. So a run with bulk requests proves nothing here.
        let has_no_bulk_request =
            writes.clone().all(|delivery| delivery.effects == 1 && !ledger.is_bulk_request(delivery.task));
        has_no_bulk_request && writes.any(|delivery| !calls.insert(delivery.call))
    }

    /// Whether a failed task took effect, and so did the next request, which had its key and payload but another route.
    fn took_effect_on_two_routes(&self) -> bool {
        let tasks = &self.ledger.tasks;
        self.failed_tasks_with_effect().any(|task| {
            let Some(next) = tasks.all.get(task + 1) else { return false };
            let Some(original) = tasks.all[task].identity.caller_key_and_payload() else { return false };
            let has_same_key_and_payload = next.identity.caller_key_and_payload() == Some(original);
            // A request that was sent before the client had seen any failure is not a retry.
            has_same_key_and_payload && next.follows_failure && self.ledger.has_effect(task + 1)
        })
    }
}
