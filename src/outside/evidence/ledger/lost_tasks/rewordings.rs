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
//! or its position right after a failure. A [`LinkRule`] says what a task must have in common with its other attempt.

use std::collections::HashSet;

use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::LinkRule;

impl Judge<'_> {
    /// Takes tasks without an effect, and returns those that still seem lost.
    pub(super) fn without_rewordings(&self, mut tasks: Vec<usize>) -> Vec<usize> {
        // In a bad run, "a book" takes effect twice, and "a lamp" has no effect. With such a clear duplicate, no task
        // is excused as a rewording.
        if self.same_words_took_effect_twice() {
            return tasks;
        }

        // If two orders took effect that differ only in a `note` or a UUID, a duplicate is still likely. A task is then
        // excused only if it also reuses an earlier task's key.
        let requires_reused_key = self.nearly_same_words_took_effect_twice();
        let has_constant_key = self.has_constant_key();
        tasks.retain(|&task| {
            let lacks_required_key = requires_reused_key && !self.ledger.tasks.earlier_task_has_same_key(task);
            lacks_required_key || !self.may_be_rewording(task, has_constant_key)
        });
        tasks
    }

    fn may_be_rewording(&self, task: usize, has_constant_key: bool) -> bool {
        let ledger = self.ledger;
        // The task may be the first wording: "a lamp" fails without an effect, and "one lamp" then takes effect.
        if ledger.failed_for_client(task) && self.retry_links.any_possible_retry_took_effect(task) {
            return true;
        }

        // In the remaining cases, the task is the retry "one book". Any one sign of that is enough.
        if self.key_points_to_failed_original(task, has_constant_key) {
            return true;
        }

        // Requests with an operation ID, such as an order number, are grouped by that ID whatever their words. So a
        // separate task with an ID is a separate operation.
        if ledger.task_identity(task).operation_id.is_some() {
            return false;
        }
        // "One book" comes right after the failed "a book". Tasks are numbered in order of arrival.
        if task > 0 && ledger.failed_for_client(task - 1) {
            return true;
        }
        // "One book" receives the order that "a book" created.
        if self.got_response_of_other_task(task) {
            return true;
        }
        // "One book" succeeds with a key that an earlier task used, as a deduplicated retry does. A known limit is that
        // this also excuses a lamp that the service mistook for a repeat.
        ledger.tasks.earlier_task_has_same_key(task) && !ledger.failed_for_client(task)
    }

    /// Whether the key alone shows that the task retries "a book", even if the service rejected that retry.
    fn key_points_to_failed_original(&self, task: usize, has_constant_key: bool) -> bool {
        if !self.retry_links.original_took_effect(task, LinkRule::SameCallerAndKey) {
            return false;
        }
        if !has_constant_key {
            return true;
        }
        // This client uses one key for everything, so only the key's latest use counts. If "a book" fails, "a pen"
        // succeeds, and "a lamp" has no effect, the lamp follows a success, and is not taken for a retry.
        self.ledger.tasks.all[task].reuses_key_of_failed_call
    }

    fn same_words_took_effect_twice(&self) -> bool {
        self.equal_requests_took_effect() || self.network_copy_wrote_again() || self.took_effect_on_two_routes()
    }

    /// Whether a failed task took effect, and so did a later task that differs only in a `note` or a UUID.
    fn nearly_same_words_took_effect_twice(&self) -> bool {
        self.tasks_with_effect_despite_failure().any(|task| {
            self.retry_links.retry_took_effect(task, LinkRule::SimilarRequestFromSameCaller)
                || self.retry_links.retry_took_effect(task, LinkRule::SameExceptUuids)
        })
    }

    /// Whether a client seems to use one key for everything: several of its tasks took effect under the same key.
    fn has_constant_key(&self) -> bool {
        let identities = self.tasks_with_effect().map(|task| self.ledger.task_identity(task));
        let mut seen = HashSet::new();
        identities.filter_map(|identity| LinkRule::SameCallerAndKey.fingerprint(identity)).any(|key| !seen.insert(key))
    }

    /// Whether the network delivered one call twice, and both copies took effect.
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
        self.tasks_with_effect_despite_failure().any(|task| {
            let Some(next) = tasks.all.get(task + 1) else { return false };
            let Some(original) = tasks.all[task].identity.caller_key_and_payload() else { return false };
            let has_same_key_and_payload = next.identity.caller_key_and_payload() == Some(original);
            // A request that was sent before the client had seen any failure is not a retry.
            has_same_key_and_payload && next.began_while_other_task_awaited_retry && self.ledger.has_effect(task + 1)
        })
    }
}
