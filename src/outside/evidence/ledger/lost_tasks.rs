//! Examines a total that matches the intended number: has a duplicate made up for a lost task?
//!
//! For example, a client intends to order a book and a lamp, and the service counts two effects. The book was ordered
//! twice, which is a *surplus*, and the request for the lamp had no effect, so that task is *unserved*.
//!
//! A retry in other words looks like a task of its own, and is unserved if the service deduplicates it. An unserved
//! task is therefore *lost* only if it does not look like an attempt at another task.
//!
//! A *delivery* is one arrival of a request at the service. A task is *effective* if it has an effect, and
//! *acknowledged* if its client received a success. A task's *name* is the value of the field that `--key` selects,
//! such as an order number. Two tasks are the same *step* if they differ only as a rerun of a job would, such as in a
//! key or a timestamp. A failed task's *successor* is a later, related task that took effect.

use std::collections::HashSet;

use super::judgement::{Absence, Judge};
use super::links::Link;
use super::{Ledger, Relation};
use crate::evidence::{Doubt, Outcome};

/// What the calls show about a total that equals the intended number.
pub(super) enum MatchingTotal {
    Trusted,
    /// A duplicate has made up for a task without an effect.
    HidesLostTask,
    Doubtful(Doubt),
}

impl Judge<'_> {
    pub(super) fn examine_matching_total(&self) -> MatchingTotal {
        if self.has_repeat_credited_to_rejected_task() {
            return MatchingTotal::HidesLostTask;
        }

        let may_have_surplus = self.may_have_surplus();
        if may_have_surplus {
            let lost = self.lost_tasks();
            if self.ledger.has_refused_write() || !self.may_all_be_retries(&lost) {
                return MatchingTotal::HidesLostTask;
            }
            if !lost.is_empty() {
                // Either identical tasks and a reworded retry, or a duplicate and a task that was lost to a reused key.
                return MatchingTotal::Doubtful(Doubt::IdenticalTasks);
            }
        }

        if self.may_hide_lost_caller() {
            return MatchingTotal::Doubtful(Doubt::IdenticalTasks);
        }
        // A duplicate takes two effects, so a smaller total cannot hide one.
        if self.ledger.total_effects > 1
            && let Some(doubt) = self.doubt_about_hidden_loss(may_have_surplus)
        {
            return MatchingTotal::Doubtful(doubt);
        }
        MatchingTotal::Trusted
    }

    /// Whether a task that the service always rejected was credited with an effect that another's repeat may have had.
    fn has_repeat_credited_to_rejected_task(&self) -> bool {
        let accounts = &self.ledger.accounts;
        let has_repeat = (0..accounts.len()).any(|task| self.unrejected_deliveries(task) > 1);
        if !has_repeat {
            return false;
        }
        accounts.iter().enumerate().any(|(task, account)| {
            account.is_guessed && self.unrejected_deliveries(task) == 0 && !self.has_similar_request(task)
        })
    }

    fn unrejected_deliveries(&self, task: usize) -> usize {
        self.deliveries(task).filter(|delivery| delivery.response.outcome != Outcome::Rejected).count()
    }

    /// Whether another task has the same route and essential payload.
    fn has_similar_request(&self, task: usize) -> bool {
        let all = &self.ledger.tasks.all;
        all.iter().filter(|other| other.identity.essence() == all[task].identity.essence()).nth(1).is_some()
    }

    /// Whether some task may have taken effect twice.
    fn may_have_surplus(&self) -> bool {
        if self.has_task_served_twice() {
            return true;
        }
        if self.doubt_if_coarser().is_none() {
            return false;
        }

        // Two tasks with an effect may be a request and its retry, unless all retries are accounted for.
        let are_retries_deduplicated = self.tasks_with_unseen_effect().next().is_some()
            && self.tasks_with_unseen_effect().all(|task| self.has_deduplicated_retry(task));
        !are_retries_deduplicated || self.has_rerun()
    }

    /// The tasks that took effect without their client learning of it.
    fn tasks_with_unseen_effect(&self) -> impl Iterator<Item = usize> {
        self.effective_tasks().filter(|task| !self.ledger.tasks.all[*task].is_acknowledged())
    }

    /// Whether the request after a failed task, which is taken for its retry, succeeded without an effect.
    fn has_deduplicated_retry(&self, task: usize) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        let next = task + 1;
        next < accounts.len()
            && tasks.all[next].is_acknowledged()
            && accounts[next].effects == 0
            && self.ledger.operation(task) == self.ledger.operation(next)
            && !accounts[task].is_guessed
    }

    pub(super) fn has_task_served_twice(&self) -> bool {
        let effective_deliveries = |task| self.deliveries(task).filter(|delivery| delivery.effects > 0).count();
        (0..self.ledger.accounts.len()).any(|task| effective_deliveries(task) > 1)
    }

    /// The tasks that may write, but had no effect.
    pub(super) fn unserved_tasks(&self) -> impl Iterator<Item = usize> {
        let without_effect = (0..self.ledger.accounts.len()).filter(|task| self.ledger.accounts[*task].effects == 0);
        without_effect.filter(|task| match self.explain_absence(*task) {
            Absence::Retried => false,
            Absence::Uncounted => self.doubt_about_uncounted(*task).is_some(),
            Absence::Missing | Absence::Swallowed | Absence::Unknown(_) => true,
        })
    }

    /// The tasks that had no effect, and do not look like an attempt at another task.
    fn lost_tasks(&self) -> Vec<usize> {
        // If two requests with an effect are nearly identical, the client does not reword its retries.
        let repeats_verbatim = self.has_rerun() || self.has_copy_with_effect() || self.has_effective_fallback();
        let has_resent_task = self.tasks_with_unseen_effect().any(|task| {
            self.links.has_successor(task, Link::CallerAndPayload)
                || self.links.has_successor(task, Link::CallerAndOutline)
        });
        let has_constant_key = self.has_constant_key();
        let has_shared_object = self.ledger.deliveries.iter().any(|delivery| delivery.relation == Relation::Foreign);

        let mut lost = Vec::new();
        for task in self.unserved_tasks() {
            if self.may_be_miscounted(task) {
                continue;
            }

            // A deduplicated retry would have received the id of the first attempt's object.
            let has_own_object = !has_shared_object && self.succeeded_with_id(task);
            if self.has_similar_attempt(task, has_own_object) {
                continue;
            }

            // If the client has resent another task almost unchanged, only a reused key still suggests a rewording.
            let rules_out_rewording = repeats_verbatim || (has_resent_task && !self.ledger.tasks.reuses_key(task));
            if rules_out_rewording || !self.may_be_reworded_attempt(task, has_constant_key) {
                lost.push(task);
            }
        }
        lost
    }

    /// Whether several tasks of one caller took effect under the same key.
    fn has_constant_key(&self) -> bool {
        let identities = self.effective_tasks().map(|task| &self.ledger.tasks.all[task].identity);
        let mut seen = HashSet::new();
        identities.filter_map(|identity| Link::CallerAndKey.of(identity)).any(|key| !seen.insert(key))
    }

    /// Whether a task's effect may have been credited to another, because it overlapped with one or was queued.
    fn may_be_miscounted(&self, task: usize) -> bool {
        self.deliveries(task).any(|delivery| {
            (delivery.overlaps || delivery.response.outcome == Outcome::Accepted) && delivery.may_hide_effect()
        })
    }

    fn succeeded_with_id(&self, task: usize) -> bool {
        let mut responses = self.deliveries(task).map(|delivery| &delivery.response);
        responses.any(|response| response.outcome == Outcome::Success && response.identified_body().is_some())
    }

    /// Whether two copies of one call took effect, and nothing suggests that a call writes several rows.
    fn has_copy_with_effect(&self) -> bool {
        let ledger = self.ledger;
        let mut calls = HashSet::new();
        let mut effective = ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);
        effective.clone().all(|delivery| delivery.effects == 1 && ledger.items(delivery.task) <= 1)
            && effective.any(|delivery| !calls.insert(delivery.call))
    }

    /// Whether a task took effect unseen, and so did the next request, which had its key and payload but another route.
    fn has_effective_fallback(&self) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        self.tasks_with_unseen_effect().any(|task| {
            let Some(next) = tasks.all.get(task + 1) else { return false };
            let request = tasks.all[task].identity.keyed_payload();
            let is_retry = request.is_some() && request == next.identity.keyed_payload() && next.follows_failure;
            is_retry && accounts[task + 1].effects > 0
        })
    }

    /// Whether a task's step, key, name or payload links it to a task with an effect, as its retry or its first
    /// attempt.
    fn has_similar_attempt(&self, index: usize, has_own_object: bool) -> bool {
        let task = &self.ledger.tasks.all[index];
        let earlier = [Link::Key, Link::KeyOnAnyRoute, Link::Name];
        let later = [Link::Payload, Link::KeyOnAnyRoute];
        self.effective_steps.contains(&task.identity.step())
            || (!task.is_acknowledged() && later.into_iter().any(|link| self.links.has_successor(index, link)))
            || earlier.into_iter().any(|link| self.links.has_unseen_effect(index, link))
            || (!has_own_object && self.links.has_unseen_effect(index, Link::CallerAndPayload))
    }

    /// Whether a task may be an attempt at another one, although their payloads differ.
    fn may_be_reworded_attempt(&self, index: usize, has_constant_key: bool) -> bool {
        let tasks = &self.ledger.tasks.all;
        if !tasks[index].is_acknowledged() && self.links.may_have_been_retried(index) {
            return true;
        }

        // A key under which several requests took effect links a request only to a failure just before it.
        let is_linked_by_key = !has_constant_key || tasks[index].follows_failure_under_key;
        if is_linked_by_key && self.links.has_unseen_effect(index, Link::CallerAndKey) {
            return true;
        }

        let follows_failure = index > 0 && !tasks[index - 1].is_acknowledged();
        let is_replayed =
            self.got_foreign_response(index) || (self.ledger.tasks.reuses_key(index) && tasks[index].is_acknowledged());
        tasks[index].identity.name.is_none() && (follows_failure || is_replayed)
    }

    /// Whether the timing, the key or the response of each task suggests that it is a retry after all.
    fn may_all_be_retries(&self, lost: &[usize]) -> bool {
        let tasks = &self.ledger.tasks;
        let has_key_per_effect = self.has_key_per_effect();
        let first_failure = self.tasks_with_unseen_effect().next();
        let first_concurrent_failure =
            self.tasks_with_unseen_effect().find(|task| self.deliveries(*task).any(|delivery| delivery.overlaps));

        lost.iter().all(|&task| {
            // If tasks run side by side, a retry need not come right after the failure that caused it. Tasks that share
            // a key need not even overlap: the service rejects the retry of one after the success of the other.
            let is_rejected_for_key = tasks.all[task].was_rejected() && tasks.reuses_key(task);
            let failure = if is_rejected_for_key { first_failure } else { first_concurrent_failure };
            let follows_failure = failure.is_some_and(|failed| failed < task);

            // No reused key explains this replay, so the service has recognised the request by its content.
            let is_recognised = self.has_outcome(task, Outcome::Replay) && !tasks.shares_key(task);
            if !self.has_named_task && (follows_failure || is_recognised) {
                return true;
            }

            // The links alone miss a failed task that looks acknowledged, because the next, identical task was taken
            // for its retry.
            let has_key_of_failure =
                tasks.all[task].follows_failure_under_key || self.links.has_unseen_effect(task, Link::CallerAndKey);
            has_key_per_effect && has_key_of_failure
        })
    }

    /// Whether each effect came under a key of its own, so that the client has no constant key.
    fn has_key_per_effect(&self) -> bool {
        let keys: Vec<_> = self.effective_tasks().map(|task| self.ledger.tasks.all[task].identity.key).collect();
        keys.len() > 1 && keys.iter().flatten().collect::<HashSet<_>>().len() == keys.len()
    }

    /// Whether one caller's request took effect twice, while another caller's equal request failed and was not sent
    /// again.
    ///
    /// Either the client logged in again and intends identical tasks, or a duplicate makes up for another user's task.
    fn may_hide_lost_caller(&self) -> bool {
        if !self.has_rerun() {
            return false;
        }

        let has_key_per_effect = self.has_key_per_effect();
        self.unserved_tasks().any(|task| {
            let has_failed = !self.ledger.tasks.all[task].is_acknowledged();
            let was_retried = self.links.has_successor(task, Link::CallerAndPayload)
                || (has_key_per_effect && self.links.has_successor(task, Link::Key));
            has_failed && !was_retried && self.links.has_successor(task, Link::Payload)
        })
    }
}
