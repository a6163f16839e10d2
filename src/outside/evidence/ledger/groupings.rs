//! Judges the finest and the coarsest plausible grouping of calls. A run passes only if both agree with the likeliest
//! one.
//!
//! For example, two calls that were taken for one task may be two tasks, one of them lost: that is a *finer* grouping.
//! Two calls that were taken for two tasks may be one task, duplicated: that is a *coarser* one.
//!
//! A task is *effective* if it has an effect, and *acknowledged* if its client received a success. A task's *name* is
//! the value of the field that `--key` selects, such as an order number. Two tasks are the same *step* if they differ
//! only as a rerun of a job would, such as in a key or a timestamp. A failed task's *successor* is a later, related
//! task that took effect.

use std::collections::{HashMap, HashSet};

use super::judgement::Judge;
use super::links::Link;
use crate::evidence::tasks::Bond;
use crate::evidence::{Doubt, Fingerprint, Outcome};

impl Judge<'_> {
    /// Why a task with one effect may be two tasks, one of them lost.
    pub(super) fn doubt_if_finer(&self) -> Option<Doubt> {
        let tasks = &self.ledger.tasks;
        let calls = tasks.calls.iter().filter(|call| self.ledger.accounts[call.task].effects == 1);
        if calls.clone().any(|call| tasks.may_be_other_order(call)) {
            return Some(Doubt::ChangedPayload);
        }

        let shared_keys = self.keys_of_several_tasks();
        for call in calls {
            let may_be_separate_task = match call.bond {
                Bond::Firm => false,
                // A key that the client also gives to other tasks identifies none.
                Bond::Key => {
                    let key = Link::CallerAndKey.of(&tasks.all[call.task].identity);
                    key.is_some_and(|key| shared_keys.contains(&key))
                }
                // Such as the same payload under a new key. A success needs no retry, and if the first call was never
                // served, the one effect may be a second task's.
                Bond::Weak => call.follows_success || !self.first_call_was_served(call.task),
                Bond::Guess => true,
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
                && let Some(key) = Link::CallerAndKey.of(&task.identity)
            {
                let is_new = seen.insert(key);
                if !is_new {
                    shared.insert(key);
                }
            }
        }
        shared
    }

    /// Whether the service handled a task's first call, so that a later one can only have been deduplicated against it.
    fn first_call_was_served(&self, task: usize) -> bool {
        let first_call = self.ledger.tasks.all[task].first_call;
        let mut deliveries = self.deliveries(task).filter(|delivery| delivery.call == first_call);
        self.ledger.effective_calls.contains(&first_call)
            || deliveries.any(|delivery| delivery.response.outcome.looks_successful())
    }

    /// Why two tasks with an effect each may be one task, duplicated.
    pub(super) fn doubt_if_coarser(&self) -> Option<Doubt> {
        if self.effective_tasks().count() < 2 {
            return None;
        }
        if self.effective_tasks().any(|task| self.may_share_effect_with_retry(task))
            || self.has_retry_on_other_route()
            || self.has_request_between_attempts()
        {
            return Some(Doubt::PossibleRetry);
        }

        let mut steps = HashSet::new();
        for task in self.effective_tasks() {
            let is_new = steps.insert(self.ledger.tasks.all[task].identity.step_without_run_ids());
            if !is_new {
                return Some(Doubt::PossibleRepeat);
            }
        }
        None
    }

    /// Whether a task that began after a failure has the name and payload of an earlier one with an effect.
    fn has_retry_on_other_route(&self) -> bool {
        let mut requests = HashSet::new();
        for index in self.effective_tasks() {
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

    /// Whether a request went to another route with the same payload, after one failed attempt at a task and before the
    /// next.
    ///
    /// It may be the retry. The next attempt is then a rerun, and its success only makes the task look acknowledged.
    fn has_request_between_attempts(&self) -> bool {
        let tasks = &self.ledger.tasks;
        // The last call of each earlier task, by its caller and payload, and by its key if it kept one.
        let mut last_calls = HashMap::new();
        for index in self.effective_tasks() {
            let task = &tasks.all[index];
            let identity = &task.identity;
            let request = (identity.caller, identity.payload.stable);

            // `None` finds the earlier tasks that kept no key, whose retry may have any.
            for key in [None, identity.key] {
                let is_between_attempts = last_calls.get(&(request, key)).is_some_and(|last| *last > task.first_call);
                if task.follows_failure && is_between_attempts {
                    return true;
                }
            }

            // A client that keeps a task's key would have used it on the other route too.
            let kept_key = if tasks.calls[task.last_call].has_same_key { identity.key } else { None };
            last_calls.insert((request, kept_key), task.last_call);
        }
        false
    }

    pub(super) fn effective_tasks(&self) -> impl Iterator<Item = usize> {
        (0..self.ledger.accounts.len()).filter(|task| self.ledger.accounts[*task].effects > 0)
    }

    /// Whether two tasks with an effect differ only as two runs of one step would.
    pub(super) fn has_rerun(&self) -> bool {
        self.effective_steps.len() < self.effective_tasks().count()
    }

    /// Why a task that received another's response may be the same task.
    pub(super) fn doubt_about_replay(&self, index: usize) -> Option<Doubt> {
        let task = &self.ledger.tasks.all[index];
        let may_be_retry = if task.identity.name.is_some() {
            self.links.has_unseen_effect(index, Link::Name)
                || (!task.is_acknowledged() && self.links.has_successor(index, Link::Name))
        } else {
            task.follows_failure
                || self.links.has_unseen_effect(index, Link::Any)
                || (!task.is_acknowledged() && self.links.may_have_been_retried(index))
        };
        if may_be_retry {
            return Some(Doubt::PossibleRetry);
        }

        let may_be_repeat = self.effective_steps.contains(&task.identity.step())
            || task.identity.keyed_payload().is_some_and(|payload| self.effective_payloads.contains(&payload));
        may_be_repeat.then_some(Doubt::PossibleRepeat)
    }

    /// Whether the client never learned of a task's effect, and may have had it again as another task.
    fn may_share_effect_with_retry(&self, index: usize) -> bool {
        let task = &self.ledger.tasks.all[index];
        if task.is_acknowledged() {
            false
        } else if self.is_settled_by_count(index) {
            self.links.has_successor(index, Link::Payload) || self.links.has_successor(index, Link::CallerAndKey)
        } else {
            // It may itself be a changed attempt at an earlier task.
            self.links.may_have_been_retried(index) || (task.follows_failure && task.identity.name.is_none())
        }
    }

    /// Whether a 2xx response that only looked like an error was a success: the count rose by one, the client did not
    /// fail, and no response to that operation looked any better.
    fn is_settled_by_count(&self, task: usize) -> bool {
        let mut deliveries = self.deliveries(task);
        let (Some(only), None) = (deliveries.next(), deliveries.next()) else { return false };
        let is_doubtful =
            only.response.outcome == Outcome::Ambiguous && matches!(only.response.status, Some(200..=299));
        let is_usual = only.response.status == Some(201) || !self.successful.contains(&self.ledger.operation(task));
        let has_reached_client = !self.ledger.tasks.all[task].is_tested && !self.ledger.has_client_failed;
        is_doubtful && is_usual && has_reached_client && only.effects == 1 && !only.overlaps
    }
}
