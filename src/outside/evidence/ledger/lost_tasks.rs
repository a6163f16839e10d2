//! Examines a total that matches the intended number: has a duplicate made up for a lost task?
//!
//! For example, a client intends to order a book and a lamp, and the service counts two effects. But the book was
//! ordered twice, and the request for the lamp had no effect.
//!
//! A write without an effect is not always lost. A reworded retry looks like a task of its own, and has no effect if
//! the service deduplicates it. So there are three questions:
//!
//! 1. May any task have taken effect twice?
//! 2. If so, which writes had no effect, and do not look like an attempt at another task? These seem lost.
//! 3. Does weaker evidence suggest that all of those are retries? If so, the verdict is unknown instead of missing.
//!
//! A *delivery* is one arrival of a request at the service. A task has *failed* if its client never received a success,
//! and is otherwise *acknowledged*. A task's *name* is the value of the field that `--key` selects, such as an order
//! number. A *rerun* is a request that differs from another only as it would if a job ran again, such as in its key or
//! a timestamp.

use std::collections::HashSet;

use super::judgement::Judge;
use super::links::Link;
use super::{Ledger, ReturnedObject};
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

        let may_have_duplicate = self.may_have_duplicate();
        if may_have_duplicate {
            let lost = self.seemingly_lost_tasks();
            if self.ledger.has_refused_write() || !self.may_all_be_retries(&lost) {
                return MatchingTotal::HidesLostTask;
            }
            if !lost.is_empty() {
                // The client may have sent identical tasks and a reworded retry. Or it may have duplicated one task,
                // and lost another by reusing a key.
                return MatchingTotal::Doubtful(Doubt::IdenticalTasks);
            }
        }

        if self.may_hide_other_callers_loss() {
            return MatchingTotal::Doubtful(Doubt::IdenticalTasks);
        }
        // A duplicate takes two effects, so a smaller total cannot hide one.
        if self.ledger.total_effects > 1
            && let Some(doubt) = self.doubt_about_hidden_loss(may_have_duplicate)
        {
            return MatchingTotal::Doubtful(doubt);
        }
        MatchingTotal::Trusted
    }

    /// Whether the ledger guessed that a task took effect although the service always rejected it, while another task
    /// got through twice. The effect is then more likely that other task's duplicate.
    fn has_repeat_credited_to_rejected_task(&self) -> bool {
        let accounts = &self.ledger.accounts;
        let has_repeat = (0..accounts.len()).any(|task| self.count_unrejected_deliveries(task) > 1);
        if !has_repeat {
            return false;
        }
        accounts.iter().enumerate().any(|(task, account)| {
            account.has_guessed_effect && self.count_unrejected_deliveries(task) == 0 && !self.has_similar_request(task)
        })
    }

    fn count_unrejected_deliveries(&self, task: usize) -> usize {
        self.deliveries(task).filter(|delivery| delivery.response.outcome != Outcome::Rejected).count()
    }

    /// Whether another task has the same route and payload, apart from fields such as `timestamp` and `note`.
    fn has_similar_request(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let request = ledger.identity(task).route_and_essential_payload();
        ledger
            .task_indices()
            .any(|other| other != task && ledger.identity(other).route_and_essential_payload() == request)
    }

    fn may_have_duplicate(&self) -> bool {
        if self.has_task_that_wrote_twice() {
            return true;
        }
        if self.doubt_if_two_tasks_are_one().is_none() {
            return false;
        }

        // Two tasks with an effect may be a request and its retry, unless all retries are accounted for.
        let are_retries_deduplicated = self.failed_tasks_with_effect().next().is_some()
            && self.failed_tasks_with_effect().all(|task| self.has_deduplicated_retry(task));
        !are_retries_deduplicated || self.has_rerun_with_effect()
    }

    fn failed_tasks_with_effect(&self) -> impl Iterator<Item = usize> {
        self.tasks_with_effect().filter(|task| self.ledger.failed_for_client(*task))
    }

    /// Whether the request after a failed task, which is taken for its retry, succeeded without an effect.
    fn has_deduplicated_retry(&self, task: usize) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        let next = task + 1;
        next < accounts.len()
            && tasks.all[next].is_acknowledged()
            && accounts[next].effects == 0
            && self.ledger.endpoint(task) == self.ledger.endpoint(next)
            && !accounts[task].has_guessed_effect
    }

    /// Whether two deliveries of one task each had an effect.
    pub(super) fn has_task_that_wrote_twice(&self) -> bool {
        let deliveries_with_effect = |task| self.deliveries(task).filter(|delivery| delivery.effects > 0).count();
        self.ledger.task_indices().any(|task| deliveries_with_effect(task) > 1)
    }

    /// The tasks that had no effect, and do not look like an attempt at another task.
    fn seemingly_lost_tasks(&self) -> Vec<usize> {
        // If two requests with an effect are nearly identical, the client does not reword its retries.
        let repeats_verbatim =
            self.has_rerun_with_effect() || self.has_call_that_wrote_twice() || self.took_effect_on_two_routes();
        let has_resent_task = self.failed_tasks_with_effect().any(|task| {
            self.links.later_task_took_effect(task, Link::SameCallerAndPayload)
                || self.links.later_task_took_effect(task, Link::SameExceptUuids)
        });
        let has_constant_key = self.has_constant_key();
        let has_replay_across_tasks =
            self.ledger.deliveries.iter().any(|delivery| delivery.returned_object == ReturnedObject::OfOtherTask);

        let mut lost = Vec::new();
        for task in self.writes_without_effect() {
            if self.effect_may_be_credited_elsewhere(task) || self.looks_like_attempt_at_other_task(task) {
                continue;
            }

            // The payload of a failed task suggests a retry. But a deduplicated retry would have received the id of the
            // first attempt's object, and not an id of its own.
            let has_own_object = !has_replay_across_tasks && self.succeeded_with_id(task);
            if !has_own_object && self.links.failed_task_took_effect(task, Link::SameCallerAndPayload) {
                continue;
            }

            // If the client has resent another task almost unchanged, only a reused key still suggests a rewording.
            let rules_out_rewording =
                repeats_verbatim || (has_resent_task && !self.ledger.tasks.reuses_earlier_key(task));
            if rules_out_rewording || !self.may_be_reworded_attempt(task, has_constant_key) {
                lost.push(task);
            }
        }
        lost
    }

    /// Whether several tasks of one caller took effect under the same key.
    fn has_constant_key(&self) -> bool {
        let identities = self.tasks_with_effect().map(|task| self.ledger.identity(task));
        let mut seen = HashSet::new();
        identities.filter_map(|identity| Link::SameCallerAndKey.fingerprint(identity)).any(|key| !seen.insert(key))
    }

    /// Whether a task's effect may have been credited to another, because it overlapped with one or was queued.
    fn effect_may_be_credited_elsewhere(&self, task: usize) -> bool {
        self.deliveries(task).any(|delivery| {
            (delivery.overlaps_other_task || delivery.response.outcome == Outcome::Accepted)
                && delivery.may_have_uncredited_effect()
        })
    }

    fn succeeded_with_id(&self, task: usize) -> bool {
        let mut responses = self.deliveries(task).map(|delivery| &delivery.response);
        responses.any(|response| response.outcome == Outcome::Success && response.id_and_body().is_some())
    }

    /// Whether two copies of one call took effect, and nothing suggests that a call writes several rows.
    fn has_call_that_wrote_twice(&self) -> bool {
        let ledger = self.ledger;
        let mut calls = HashSet::new();
        let mut writes = ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);
        let are_single_rows =
            writes.clone().all(|delivery| delivery.effects == 1 && ledger.longest_list_len(delivery.task) <= 1);
        are_single_rows && writes.any(|delivery| !calls.insert(delivery.call))
    }

    /// Whether a failed task took effect, and so did the next request, which had its key and payload but another route.
    fn took_effect_on_two_routes(&self) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        self.failed_tasks_with_effect().any(|task| {
            let Some(next) = tasks.all.get(task + 1) else { return false };
            let request = tasks.all[task].identity.keyed_payload();
            let is_retry = request.is_some() && request == next.identity.keyed_payload() && next.follows_failure;
            is_retry && accounts[task + 1].effects > 0
        })
    }

    /// Whether a task's key, name or payload suggests that it is an attempt at a task that took effect.
    fn looks_like_attempt_at_other_task(&self, task: usize) -> bool {
        if self.is_rerun_of_task_with_effect(task) {
            return true;
        }

        // The task may be a first attempt, whose retry took effect.
        if self.ledger.failed_for_client(task)
            && (self.links.later_task_took_effect(task, Link::SamePayload)
                || self.links.later_task_took_effect(task, Link::SameExceptRoute))
        {
            return true;
        }

        // Or it may be a retry, whose first attempt took effect.
        [Link::SameKeyAndPayload, Link::SameExceptRoute, Link::SameName]
            .into_iter()
            .any(|link| self.links.failed_task_took_effect(task, link))
    }

    /// Whether a task may be an attempt at another one, although their payloads differ.
    fn may_be_reworded_attempt(&self, index: usize, has_constant_key: bool) -> bool {
        let tasks = &self.ledger.tasks.all;
        if self.ledger.failed_for_client(index) && self.links.may_have_been_retried(index) {
            return true;
        }

        // The key of a failed task suggests a retry. But if the client uses one key for everything, that holds only for
        // the request right after the failure.
        let is_linked_by_key = !has_constant_key || tasks[index].follows_failure_under_key;
        if is_linked_by_key && self.links.failed_task_took_effect(index, Link::SameCallerAndKey) {
            return true;
        }

        // Without a name, any request that follows a failure or receives a replay may be a retry.
        let follows_failure = index > 0 && self.ledger.failed_for_client(index - 1);
        let is_replayed = self.got_other_tasks_response(index)
            || (self.ledger.tasks.reuses_earlier_key(index) && tasks[index].is_acknowledged());
        tasks[index].identity.name.is_none() && (follows_failure || is_replayed)
    }

    /// Whether the timing, the key or the response of each task suggests that it is a retry after all.
    fn may_all_be_retries(&self, lost: &[usize]) -> bool {
        let tasks = &self.ledger.tasks;
        let has_key_per_effect = self.has_key_per_effect();
        let first_failure = self.failed_tasks_with_effect().next();
        let first_concurrent_failure = self
            .failed_tasks_with_effect()
            .find(|task| self.deliveries(*task).any(|delivery| delivery.overlaps_other_task));

        lost.iter().all(|&task| {
            // If tasks run side by side, a retry need not come right after the failure that caused it. Tasks that share
            // a key need not even overlap: the service rejects the retry of one after the success of the other.
            let is_rejected_for_key = tasks.all[task].was_rejected() && tasks.reuses_earlier_key(task);
            let first_retryable_task = if is_rejected_for_key { first_failure } else { first_concurrent_failure };
            let follows_failure = first_retryable_task.is_some_and(|failed| failed < task);

            // A replay without a shared key means that the service has recognised the request by its content.
            let is_recognised = self.has_outcome(task, Outcome::Replay) && !tasks.shares_key(task);
            if !self.has_named_task && (follows_failure || is_recognised) {
                return true;
            }

            // If the client gives each task its own key, the key of a failed call marks a retry. The links miss that
            // failure if the next, identical task was taken for the retry, because the task then looks acknowledged.
            let has_key_of_failure = tasks.all[task].follows_failure_under_key
                || self.links.failed_task_took_effect(task, Link::SameCallerAndKey);
            has_key_per_effect && has_key_of_failure
        })
    }

    /// Whether each effect came under a key of its own, so that the client has no constant key.
    fn has_key_per_effect(&self) -> bool {
        let keys: Vec<_> = self.tasks_with_effect().map(|task| self.ledger.identity(task).key).collect();
        if keys.len() < 2 {
            return false;
        }
        let distinct_keys: HashSet<_> = keys.iter().flatten().collect();
        distinct_keys.len() == keys.len()
    }

    /// Whether one caller's request took effect twice, while another caller's equal request failed and was not sent
    /// again.
    ///
    /// Either the client logged in again and intends identical tasks, or a duplicate makes up for another user's task.
    fn may_hide_other_callers_loss(&self) -> bool {
        if !self.has_rerun_with_effect() {
            return false;
        }

        let has_key_per_effect = self.has_key_per_effect();
        self.writes_without_effect().any(|task| {
            let has_failed = self.ledger.failed_for_client(task);
            let was_retried = self.links.later_task_took_effect(task, Link::SameCallerAndPayload)
                || (has_key_per_effect && self.links.later_task_took_effect(task, Link::SameKeyAndPayload));
            has_failed && !was_retried && self.links.later_task_took_effect(task, Link::SamePayload)
        })
    }
}
