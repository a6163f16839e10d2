//! Finds the retries that look like new tasks, because they have a new order ID or other changes.
//!
//! These are guesses. They explain a verdict, and never decide one.

use std::collections::{BTreeMap, HashMap};

use super::Ledger;
use crate::evidence::Fingerprint;
use crate::evidence::tasks::Task;

#[derive(Debug, Default)]
pub(super) struct ChangedRetries {
    /// The latest task with each key, with each content apart from UUIDs, and of each operation.
    by_key: HashMap<Fingerprint, usize>,
    by_content: HashMap<Fingerprint, usize>,
    by_operation: HashMap<Fingerprint, usize>,
    /// The likeliest retry of each task that had not succeeded for its client.
    retry_by_task: BTreeMap<usize, usize>,
}

impl ChangedRetries {
    /// Takes a task that has just begun. A request that resembles a failed one outranks one that only followed it.
    pub(super) fn add(&mut self, index: usize, tasks: &[Task]) {
        let identity = &tasks[index].identity;
        let with_same_key = identity.deduplication_key().and_then(|key| self.by_key.insert(key, index));
        let with_same_content = self.by_content.insert(identity.outline.without_uuids, index);
        let previous = self.by_operation.insert(identity.operation, index);

        let mut similar = with_same_key.into_iter().chain(with_same_content);
        if let Some(first) = similar.find(|task| !tasks[*task].is_acknowledged()) {
            self.retry_by_task.insert(first, index);
        } else if let Some(first) = previous.filter(|task| tasks[*task].awaits_retry()) {
            self.retry_by_task.entry(first).or_insert(index);
        }
    }
}

/// A call and its likely retry, which are numbered from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ChangedRetry {
    pub first_call: usize,
    pub retry_call: usize,
    pub have_both_taken_effect: bool,
}

/// The values of the field that the user named, in two calls without an idempotency key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Names {
    Same,
    Different,
}

impl Ledger {
    pub(crate) fn changed_retries(&self) -> impl Iterator<Item = ChangedRetry> {
        self.changed_retries.retry_by_task.iter().filter_map(|(first, retry)| self.changed_retry(*first, *retry))
    }

    /// Whether a changed retry has probably repeated an effect before the latest call.
    pub(crate) fn has_earlier_repeat(&self) -> bool {
        let Some((first, retry)) = self.changed_retries.retry_by_task.last_key_value() else { return false };
        self.changed_retry(*first, *retry).is_some_and(|retry| retry.have_both_taken_effect)
    }

    /// `None` if the first task has succeeded after all.
    fn changed_retry(&self, first: usize, retry: usize) -> Option<ChangedRetry> {
        if self.tasks.all[first].is_acknowledged() {
            return None;
        }
        Some(ChangedRetry {
            first_call: self.tasks.all[first].first_call,
            retry_call: self.tasks.all[retry].first_call,
            have_both_taken_effect: self.accounts[first].effects > 0 && self.accounts[retry].effects > 0,
        })
    }

    /// Whether more tasks took effect than the client is known to have, so that some of them are repeats.
    pub(crate) fn has_surplus_task(&self) -> bool {
        let effective = self.accounts.iter().filter(|account| account.effects > 0).count();
        self.expectation.is_some_and(|expectation| effective > expectation.effects())
    }

    /// `None` if either call lacks that field, or has an idempotency key.
    pub(crate) fn compare_names(&self, calls: [usize; 2]) -> Option<Names> {
        let [first, second] = calls.map(|call| self.name_in_place_of_key(call));
        Some(if first? == second? { Names::Same } else { Names::Different })
    }

    fn name_in_place_of_key(&self, call: usize) -> Option<Fingerprint> {
        let call = &self.tasks.calls[call];
        let identity = &self.tasks.all[call.task].identity;
        let has_key = identity.key.is_some() || call.key != identity.deduplication_key();
        if has_key { None } else { call.key }
    }

    pub(crate) fn have_same_caller(&self, calls: [usize; 2]) -> bool {
        let [first, second] = calls.map(|call| self.tasks.all[self.tasks.calls[call].task].identity.caller);
        first == second
    }
}
