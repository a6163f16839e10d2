//! A run of `retryscope lab --expect 2` has two effects, but they may be a duplicate, and one task has no effect. Is
//! that task lost, or is it only another task's retry in other words?
//!
//! | Task | Payload | Effect | The client saw |
//! |---|---|---|---|
//! | 0 | `{"item": "a book"}` | Yes | A timeout, so this is a *failed* task |
//! | 1 | Something else | No | A success |
//!
//! Task 1 may be the retry "one book", which the service deduplicated, or a lost order for a lamp. The lab does not
//! understand the words, so these rules are heuristics. They first ask how much the run's other repeats have changed,
//! and then whether task 1 came when a retry was due.
//!
//! A [`Link`] names what two tasks must have in common to be taken for attempts at one operation.

use std::collections::HashSet;

use crate::evidence::Ledger;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::Link;

impl Judge<'_> {
    /// Takes tasks without an effect, and returns those that still seem lost.
    pub(super) fn without_rewordings(&self, mut tasks: Vec<usize>) -> Vec<usize> {
        // If the same words took effect twice, the duplicate is plain to see. The total is right all the same, so
        // something else must be lost, and no task gets the benefit of the doubt.
        if self.same_words_took_effect_twice() {
            return tasks;
        }

        // If the client's retries change only slightly, a request that differs by more is probably another order. It
        // then also needs an earlier task's key to count as a retry.
        let must_reuse_key = self.slightly_changed_retry_took_effect();
        let has_constant_key = self.has_constant_key();
        tasks.retain(|&task| {
            if must_reuse_key && !self.ledger.tasks.reuses_earlier_key(task) {
                return true;
            }
            let may_be_rewording = self.may_be_first_wording(task)
                || self.key_suggests_retry(task, has_constant_key)
                || self.order_or_response_suggests_retry(task);
            !may_be_rewording
        });
        tasks
    }

    /// A job ran again, the network copied a request, or the client resent a request to a backup route.
    fn same_words_took_effect_twice(&self) -> bool {
        self.request_and_rerun_took_effect() || self.has_call_that_wrote_twice() || self.took_effect_on_two_routes()
    }

    /// Whether a failed task took effect, and so did a later one that differs only in a `note` or a UUID, say.
    fn slightly_changed_retry_took_effect(&self) -> bool {
        self.failed_tasks_with_effect().any(|task| {
            self.links.matches_later_task_with_effect(task, Link::SameCallerAndPayload)
                || self.links.matches_later_task_with_effect(task, Link::SameExceptUuids)
        })
    }

    /// The example in reverse: "a book" timed out without an effect, and "one book" then took effect.
    fn may_be_first_wording(&self, task: usize) -> bool {
        self.ledger.failed_for_client(task) && self.links.may_have_been_retried(task)
    }

    /// Task 1 has the key of task 0. But a client with one key for everything would give that key to the lamp too. For
    /// such a client, the key counts only if its latest use had failed.
    fn key_suggests_retry(&self, task: usize, has_constant_key: bool) -> bool {
        let key_counts = !has_constant_key || self.ledger.tasks.all[task].follows_failure_under_key;
        key_counts && self.links.matches_failed_task_with_effect(task, Link::SameCallerAndKey)
    }

    fn order_or_response_suggests_retry(&self, index: usize) -> bool {
        let task = &self.ledger.tasks.all[index];
        // A name, such as the order number under `--key order_id`, marks the task as an operation of its own.
        if task.identity.name.is_some() {
            return false;
        }
        let has_previous_task_failed = index > 0 && self.ledger.failed_for_client(index - 1);
        // A success without an effect, under a key that was used before, is what a deduplicated retry gets.
        let looks_deduplicated = self.ledger.tasks.reuses_earlier_key(index) && task.is_acknowledged();
        has_previous_task_failed || self.got_other_tasks_response(index) || looks_deduplicated
    }

    /// Whether several tasks of one caller took effect under the same key.
    fn has_constant_key(&self) -> bool {
        let identities = self.tasks_with_effect().map(|task| self.ledger.identity(task));
        let mut seen = HashSet::new();
        identities.filter_map(|identity| Link::SameCallerAndKey.fingerprint(identity)).any(|key| !seen.insert(key))
    }

    /// Whether the network delivered one request (a *call*) twice, and both copies took effect.
    fn has_call_that_wrote_twice(&self) -> bool {
        let ledger = self.ledger;
        let mut calls = HashSet::new();
        let mut writes = ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);
        // If a request can write several rows, both effects may have come from one copy.
        let are_single_rows =
            writes.clone().all(|delivery| delivery.effects == 1 && ledger.longest_list_len(delivery.task) <= 1);
        are_single_rows && writes.any(|delivery| !calls.insert(delivery.call))
    }

    /// Whether a failed task took effect, and so did the next request, which had its key and payload but another route.
    fn took_effect_on_two_routes(&self) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        self.failed_tasks_with_effect().any(|task| {
            let Some(next) = tasks.all.get(task + 1) else { return false };
            let keyed_payload = tasks.all[task].identity.keyed_payload();
            let is_retry =
                keyed_payload.is_some() && keyed_payload == next.identity.keyed_payload() && next.follows_failure;
            is_retry && accounts[task + 1].effects > 0
        })
    }
}
