//! Decides which tasks without an effect may only be rewordings of other tasks, and so are not lost.
//!
//! For example, "book" takes effect but *fails*: its client receives no success. The next request has another payload
//! and no effect. It may be the harmless retry "one book", or a lost order for a lamp. The lab does not understand the
//! words, so it uses two heuristics: does this client reword at all, and did the request come when a retry was due?

use std::collections::HashSet;

use crate::evidence::Ledger;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::Link;

impl Judge<'_> {
    pub(super) fn without_rewordings(&self, mut tasks: Vec<usize>) -> Vec<usize> {
        // "book" took effect twice, in the same words. So the repeats in this run are not reworded.
        if self.request_and_rerun_took_effect() || self.has_call_that_wrote_twice() || self.took_effect_on_two_routes()
        {
            return tasks;
        }

        // "book" failed, and took effect again with only a new `note` or UUID. This client does change its retries, but
        // only slightly. So a request that differs by more must also reuse a key to count as a retry.
        let must_reuse_key = self.failed_tasks_with_effect().any(|task| {
            self.links.later_task_took_effect(task, Link::SameCallerAndPayload)
                || self.links.later_task_took_effect(task, Link::SameExceptUuids)
        });

        let has_constant_key = self.has_constant_key();
        tasks.retain(|&task| {
            let key_fits = !must_reuse_key || self.ledger.tasks.reuses_earlier_key(task);
            let is_rewording = key_fits && self.may_be_reworded_attempt(task, has_constant_key);
            !is_rewording
        });
        tasks
    }

    fn may_be_reworded_attempt(&self, index: usize, has_constant_key: bool) -> bool {
        let tasks = &self.ledger.tasks.all;
        // This task may be the first wording, and a later one took effect.
        if self.ledger.failed_for_client(index) && self.links.may_have_been_retried(index) {
            return true;
        }

        // The key of a failed task suggests a retry. But if the client uses one key for everything, that holds only for
        // the request right after the failure.
        let is_linked_by_key = !has_constant_key || tasks[index].follows_failure_under_key;
        if is_linked_by_key && self.links.failed_task_took_effect(index, Link::SameCallerAndKey) {
            return true;
        }

        // Any request that follows a failure or receives a replay may be a retry, unless it has a name, such as an
        // order number, that marks it as an operation of its own.
        let has_previous_task_failed = index > 0 && self.ledger.failed_for_client(index - 1);
        let is_replayed = self.got_other_tasks_response(index)
            || (self.ledger.tasks.reuses_earlier_key(index) && tasks[index].is_acknowledged());
        tasks[index].identity.name.is_none() && (has_previous_task_failed || is_replayed)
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
