//! Tells a reworded attempt, which needs no effect of its own, from a lost order.
//!
//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. The lab does
//! not understand the words of a request, so it lists each wording as a task:
//!
//! 1. "A book" takes effect, but its response is lost. A task whose client receives no success is called *failed*.
//! 2. The retry "one book" has no effect, because the service deduplicates it.
//! 3. "A lamp" takes effect.
//!
//! Task 2 has no effect, and yet nothing is lost. The lab guesses that from signs such as the task's idempotency key,
//! or its position right after a failure.

use std::collections::HashSet;

use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::Link;

impl Judge<'_> {
    /// Takes tasks without an effect, and returns those that still seem lost.
    pub(super) fn without_rewordings(&self, mut tasks: Vec<usize>) -> Vec<usize> {
        // Suppose instead that both effects came from "a book". That leaves no effect for the lamp, so no task is
        // excused as a rewording.
        if self.same_words_took_effect_twice() {
            return tasks;
        }

        // If both effects came from nearly the same words, the lamp is probably lost. A task then needs more evidence
        // to pass for a rewording: it must also have the idempotency key of an earlier task.
        let must_reuse_key = self.nearly_same_words_took_effect_twice();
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

    /// Whether a failed task took effect, and so did a later task that differs only in a `note` or a UUID.
    fn nearly_same_words_took_effect_twice(&self) -> bool {
        self.failed_tasks_with_effect().any(|task| {
            // A `Link` says what the two tasks must share. The first link compares payloads without their free text,
            // and so allows for a changed `note`.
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
        // A name is a value that identifies an operation, such as an order number. A retry would have kept its name,
        // and joined the earlier task instead of starting this one.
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

    /// Whether a client seems to use one key for everything: several of its tasks took effect under the same key.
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
