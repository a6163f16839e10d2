//! Examines a total that matches the intended number: has a duplicate made up for a lost task?
//!
//! For example, a client intends to order a book and a lamp, and the service counts two effects. But the book was
//! ordered twice, and the request for the lamp had no effect.
//!
//! A write without an effect is not always lost. Suppose that "book" *fails*: its client never receives a success.
//! The retry "one book" looks like a task of its own, and has no effect if the service deduplicates it. Most rules
//! here tell such a retry from the lost lamp, by what it shares with a failed task (a [`Link`]).
//!
//! Tasks are numbered in order. A task's *name* is the value that `--key` selects, such as an order number, and its
//! *deliveries* are its arrivals at the service. A *rerun* is the same request with, say, a new key or timestamp.
//!
//! The ledger credits each effect to one task's *account*. The effect is *guessed* if it could have been another
//! task's, as when the count rises while the requests for the book and the lamp are both in progress.
//!
//! If some task may have taken effect twice, each write without an effect goes through three steps:
//!
//! | Step | Sign that the write is only another attempt | With that sign, the write |
//! |---|---|---|
//! | `unmatched_writes_without_effect` | It has the name of a failed task with an effect, say | Is not lost |
//! | `seemingly_lost_tasks` | It may be a rewording, as "one book" right after "book" failed | Is not lost |
//! | `may_all_be_retries` | A weak one: it comes some time after a concurrent failure, say | Makes the total doubtful |
//!
//! A write with none of these signs is a lost task.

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

        // The main rule: one task may have taken effect twice, and another write had no effect.
        let may_have_duplicate = self.may_have_duplicate();
        if may_have_duplicate {
            let lost = self.seemingly_lost_tasks();
            // A write that the lab itself refused had no effect either, so it counts as lost.
            if self.ledger.has_refused_write() || !self.may_all_be_retries(&lost) {
                return MatchingTotal::HidesLostTask;
            }
            if !lost.is_empty() {
                // The client may have meant to order two books, and the write without an effect may be a retry.
                return MatchingTotal::Doubtful(Doubt::IdenticalTasks);
            }
        }

        // No task seems lost. Weaker signs of a loss can only make the total doubtful.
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

    /// For example, the book got through twice and the lamp was always rejected, but the ledger has guessed that one
    /// effect is the lamp's. That effect is more likely a second book.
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

    /// Whether two effects may belong to one task, even if the ledger has them under two, as "book" and "one book".
    fn may_have_duplicate(&self) -> bool {
        if self.has_task_that_wrote_twice() {
            return true;
        }
        let may_two_tasks_be_one = self.doubt_if_two_tasks_are_one().is_some();
        if !may_two_tasks_be_one {
            return false;
        }

        // Two tasks with an effect may be a request and its retry, unless the service deduplicated every retry.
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

    /// The writes without an effect that seem to be neither a repeat nor a rewording of another task.
    fn seemingly_lost_tasks(&self) -> Vec<usize> {
        let mut lost = self.unmatched_writes_without_effect();

        // Suppose that "book" took effect twice, from nearly identical requests. This client repeats a request without
        // rewording it, so a write with another payload, such as "lamp", cannot be excused as a rewording.
        if self.has_rerun_with_effect() || self.has_call_that_wrote_twice() || self.took_effect_on_two_routes() {
            return lost;
        }

        // If the client has resent a failed task almost unchanged, only a reused key still suggests a rewording.
        let resends_almost_unchanged = self.failed_tasks_with_effect().any(|task| {
            self.links.later_task_took_effect(task, Link::SameCallerAndPayload)
                || self.links.later_task_took_effect(task, Link::SameExceptUuids)
        });
        let has_constant_key = self.has_constant_key();
        lost.retain(|&task| {
            let rules_out_rewording = resends_almost_unchanged && !self.ledger.tasks.reuses_earlier_key(task);
            rules_out_rewording || !self.may_be_reworded_attempt(task, has_constant_key)
        });
        lost
    }

    /// The writes without an effect that cannot be matched with the effect of another task.
    fn unmatched_writes_without_effect(&self) -> Vec<usize> {
        let has_replay_across_tasks =
            self.ledger.deliveries.iter().any(|delivery| delivery.returned_object == ReturnedObject::OfOtherTask);

        let unmatched = self.writes_without_effect().filter(|&task| {
            if self.effect_may_be_credited_elsewhere(task) || self.looks_like_attempt_at_other_task(task) {
                return false;
            }
            // A write with the payload of a failed task is taken for its retry, unless it got an id of its own. If the
            // failed task created order 1, a deduplicated retry would get order 1, and not order 2.
            // But once any task has received another task's object, an id no longer counts as the write's own.
            let has_own_id = !has_replay_across_tasks && self.succeeded_with_id(task);
            has_own_id || !self.links.failed_task_took_effect(task, Link::SameCallerAndPayload)
        });
        unmatched.collect()
    }

    /// Whether a task's effect may have been credited to another, because it overlapped with one or was queued.
    fn effect_may_be_credited_elsewhere(&self, task: usize) -> bool {
        self.deliveries(task).any(|delivery| {
            (delivery.overlaps_other_task || delivery.response.outcome == Outcome::Accepted)
                && delivery.may_have_uncredited_effect()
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
            let keyed_payload = tasks.all[task].identity.keyed_payload();
            let is_retry =
                keyed_payload.is_some() && keyed_payload == next.identity.keyed_payload() && next.follows_failure;
            is_retry && accounts[task + 1].effects > 0
        })
    }

    /// Whether several tasks of one caller took effect under the same key.
    fn has_constant_key(&self) -> bool {
        let identities = self.tasks_with_effect().map(|task| self.ledger.identity(task));
        let mut seen = HashSet::new();
        identities.filter_map(|identity| Link::SameCallerAndKey.fingerprint(identity)).any(|key| !seen.insert(key))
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
        let has_previous_task_failed = index > 0 && self.ledger.failed_for_client(index - 1);
        let is_replayed = self.got_other_tasks_response(index)
            || (self.ledger.tasks.reuses_earlier_key(index) && tasks[index].is_acknowledged());
        tasks[index].identity.name.is_none() && (has_previous_task_failed || is_replayed)
    }

    /// Whether each seemingly lost task shows a weak sign of being a retry after all. True if `lost` is empty.
    fn may_all_be_retries(&self, lost: &[usize]) -> bool {
        let tasks = &self.ledger.tasks;
        let has_key_per_effect = self.has_key_per_effect();
        let first_failure = self.failed_tasks_with_effect().next();
        let first_concurrent_failure = self
            .failed_tasks_with_effect()
            .find(|task| self.deliveries(*task).any(|delivery| delivery.overlaps_other_task));

        lost.iter().all(|&task| {
            // A retry need not come right after its failure. If tasks run side by side, "lamp" may come between "book"
            // and "one book". If they share a key, the service may reject "one book" after the success of "lamp".
            let is_rejected_for_key = tasks.all[task].was_rejected() && tasks.reuses_earlier_key(task);
            let possible_original = if is_rejected_for_key { first_failure } else { first_concurrent_failure };
            let may_be_late_retry = possible_original.is_some_and(|original| original < task);

            // A replay without a shared key means that the service has recognised the request by its content.
            let is_recognised = self.has_outcome(task, Outcome::Replay) && !tasks.shares_key(task);
            // Neither sign counts if the run has names, because those tell the tasks apart.
            if !self.has_named_task && (may_be_late_retry || is_recognised) {
                return true;
            }

            // If the client gives each task its own key, the key of a failed call marks a retry.
            // `links` alone can miss the failure: if one book fails and a second succeeds, they may look like one task.
            let has_key_of_failure = tasks.all[task].follows_failure_under_key
                || self.links.failed_task_took_effect(task, Link::SameCallerAndKey);
            has_key_per_effect && has_key_of_failure
        })
    }

    /// Whether each effect came under a key of its own, so that the client has no constant key.
    fn has_key_per_effect(&self) -> bool {
        let keys: Vec<_> = self.tasks_with_effect().map(|task| self.ledger.identity(task).key).collect();
        // One task alone cannot show whether the key changes.
        if keys.len() < 2 {
            return false;
        }
        let distinct_keys: HashSet<_> = keys.iter().flatten().collect();
        distinct_keys.len() == keys.len()
    }

    /// For example, Ann's order fails and is not resent, and then Bob's equal order takes effect twice. Either Bob's
    /// duplicate makes up for Ann's loss, or "Bob" is Ann after a new login, and she intends two orders.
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
