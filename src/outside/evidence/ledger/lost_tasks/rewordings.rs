//! Tells a reworded attempt, which needs no effect of its own, from a lost order.
//!
//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. The lab does
//! not understand the words of a request, so it lists each wording as a task:
//!
//! 1. "A book" takes effect, but its response is lost. A task whose client receives no success is called *failed*.
//! 2. The retry "one book" has no effect, because the service deduplicates it.
//! 3. "A lamp" takes effect.
//!
//! "One book" has no effect, and yet nothing is lost, so the lab *excuses* that task. Any of these signs shows a retry:
//!
//! - It has the idempotency key of a failed task that took effect. Its own response does not matter.
//! - It comes right after a failed task.
//! - It receives another task's response.
//! - It succeeds under the key of an earlier task. Here, that earlier task need not have failed.
//!
//! The first wording is excused too, if "a lamp" fails without an effect and "one lamp" then takes effect.
//!
//! The second half of this file looks for the opposite evidence: that the book took effect twice. The total then leaves
//! no effect for the lamp, so fewer tasks are excused, or none.
//!
//! A [`LinkRule`] says what a task must share with its other attempt. All three rules here require the same *caller*,
//! known by its access token. `SameCallerAndKey` allows any payload, `SimilarRequestFromSameCaller` allows other free
//! text such as a `note`, and `SameExceptUuids` allows new UUIDs and times.

use std::collections::HashSet;

use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::LinkRule;

impl Judge<'_> {
    /// Takes tasks without an effect, and returns those that still seem lost.
    pub(super) fn without_rewordings(&self, mut tasks: Vec<usize>) -> Vec<usize> {
        // If "a book" clearly took effect twice, both of the two counted effects are books. Some other order must then
        // be lost, so no task is excused.
        if self.same_words_took_effect_twice() {
            return tasks;
        }

        let is_duplicate_likely = self.nearly_same_words_took_effect_twice();
        let uses_one_key_for_everything = self.uses_one_key_for_everything();
        tasks.retain(|&task| {
            // If a duplicate is likely, so is a loss. Only a task that reuses a key can then be excused.
            let can_be_excused = !is_duplicate_likely || self.ledger.tasks.earlier_task_has_same_key(task);
            let is_excused = can_be_excused && self.may_be_rewording(task, uses_one_key_for_everything);
            !is_excused
        });
        tasks
    }

    fn may_be_rewording(&self, task: usize, uses_one_key_for_everything: bool) -> bool {
        let ledger = self.ledger;
        // The task may be the first wording: "a lamp" fails without an effect, and "one lamp" then takes effect.
        if ledger.failed_for_client(task) && self.retry_links.any_possible_retry_took_effect(task) {
            return true;
        }

        // In the remaining cases, the task is the retry "one book".
        // The strongest sign is that "one book" has the key of the failed "a book".
        if self.key_points_to_failed_original(task, uses_one_key_for_everything) {
            return true;
        }

        // The weaker signs below do not apply to a task with an operation ID, such as an order number. Requests are
        // grouped by that ID whatever their words, so a rewording would not have become a separate task.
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
        // "One book" succeeds with a key that any earlier task used, as a deduplicated retry does. A known limit is
        // that this also excuses a new order that the service mistook for a repeat.
        ledger.tasks.all[task].client_saw_success() && ledger.tasks.earlier_task_has_same_key(task)
    }

    /// Whether the task has the key of a failed task that took effect.
    fn key_points_to_failed_original(&self, task: usize, uses_one_key_for_everything: bool) -> bool {
        let has_key_of_original = self.retry_links.has_possible_original_with_effect(task, LinkRule::SameCallerAndKey);
        if uses_one_key_for_everything {
            // A key that every task has proves little. So also require that the previous call with that key failed.
            // If "a book" fails and "a pen" then succeeds, the key does not excuse a later "a lamp".
            has_key_of_original && self.ledger.tasks.all[task].previous_call_with_key_failed
        } else {
            has_key_of_original
        }
    }

    fn same_words_took_effect_twice(&self) -> bool {
        self.equal_requests_took_effect() || self.network_copy_wrote_again() || self.took_effect_on_two_routes()
    }

    /// Whether a failed task took effect, and so did a later task that differs only in a `note` or a UUID.
    fn nearly_same_words_took_effect_twice(&self) -> bool {
        self.tasks_with_effect_despite_failure().any(|task| {
            self.retry_links.has_possible_retry_with_effect(task, LinkRule::SimilarRequestFromSameCaller)
                || self.retry_links.has_possible_retry_with_effect(task, LinkRule::SameExceptUuids)
        })
    }

    /// Whether a client seems to use one key for everything: several of its tasks took effect under the same key.
    fn uses_one_key_for_everything(&self) -> bool {
        let identities = self.tasks_with_effect().map(|task| self.ledger.task_identity(task));
        let mut seen = HashSet::new();
        identities.filter_map(|identity| LinkRule::SameCallerAndKey.fingerprint(identity)).any(|key| !seen.insert(key))
    }

    /// Whether the network delivered one call twice, and both copies took effect.
    fn network_copy_wrote_again(&self) -> bool {
        let ledger = self.ledger;
        let mut writes = ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);

        // A bulk request is recognised by a list such as `["book", "lamp"]`, or by several effects of one delivery.
        let has_bulk_request =
            writes.clone().any(|delivery| delivery.effects > 1 || ledger.is_bulk_request(delivery.task));
        if has_bulk_request {
            // What looks like the effect of a second copy may be only the second item.
            return false;
        }

        let mut calls_that_wrote = HashSet::new();
        writes.any(|delivery| !calls_that_wrote.insert(delivery.call))
    }

    /// Whether a failed task took effect, and so did the next request, which had its key and payload but another route.
    fn took_effect_on_two_routes(&self) -> bool {
        let tasks = &self.ledger.tasks;
        self.tasks_with_effect_despite_failure().any(|task| {
            let Some(next) = tasks.all.get(task + 1) else { return false };
            let Some(original) = tasks.all[task].identity.caller_key_and_payload() else { return false };
            // The routes are not compared. With the same route as well, the two requests would normally be one task.
            let has_same_key_and_payload = next.identity.caller_key_and_payload() == Some(original);
            // A request that was sent before the client had seen any failure is not a retry.
            has_same_key_and_payload && next.began_while_other_task_awaited_retry && self.ledger.has_effect(task + 1)
        })
    }
}
