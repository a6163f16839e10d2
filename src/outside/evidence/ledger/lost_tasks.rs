//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. That looks
//! like a pass. But was the book ordered twice, and the lamp lost?
//!
//! The sign of that is a task without an effect. But such a task is not always lost. The lab groups requests into a
//! task only if they look alike. If "a book" is retried as "one book", the retry becomes a task of its own, and has no
//! effect if the service deduplicates it. Three modules tell such a retry from the lost lamp, by ever weaker evidence:
//!
//! - `matches`: the task has the key and payload of a task that took effect, for example.
//! - `rewordings`: its payload differs, but it comes right after a failure.
//! - `weak_signs`: it comes some time after a failure, in a client that runs several operations at once.

mod duplicate;
mod matches;
mod rewordings;
mod weak_signs;

use super::judge::Judge;
use super::links::Link;
use crate::evidence::{Doubt, Outcome};

/// Whether a total of effects that equals the intended number can be trusted.
pub(super) enum TotalCheck {
    Trusted,
    /// A duplicate has made up for a task without an effect.
    HidesLostTask,
    Doubtful(Doubt),
}

impl Judge<'_> {
    pub(super) fn check_total_for_lost_task(&self) -> TotalCheck {
        if self.has_repeat_credited_to_rejected_task() {
            return TotalCheck::HidesLostTask;
        }

        // The main rule: one operation may have taken effect twice, and another had no effect.
        let may_have_duplicate = self.may_have_duplicate();
        if may_have_duplicate {
            // A write that the lab itself blocked, such as an oversized one, is lost. It never became a task.
            if self.ledger.lab_blocked_write() {
                return TotalCheck::HidesLostTask;
            }
            let unmatched = self.unmatched_writes_without_effect();
            let seemingly_lost = self.without_rewordings(unmatched);
            if !seemingly_lost.is_empty() {
                // If each of these tasks may still be a retry, the loss is not proven.
                return if self.all_have_weak_sign_of_retry(&seemingly_lost) {
                    // This doubt asks the user for a field that tells the operations apart.
                    TotalCheck::Doubtful(Doubt::IdenticalTasks)
                } else {
                    TotalCheck::HidesLostTask
                };
            }
        }

        // No task seems lost so far. But a request that was taken for a retry may have been another user's order.
        if self.has_order_retried_only_by_other_caller() {
            return TotalCheck::Doubtful(Doubt::IdenticalTasks);
        }

        // A loss can hide in two more ways. The lamp's request may have been mistaken for a retry of the book. Or a
        // late duplicate of the book may have been counted as the lamp's effect.
        match self.doubt_about_hidden_loss(may_have_duplicate) {
            Some(doubt) => TotalCheck::Doubtful(doubt),
            None => TotalCheck::Trusted,
        }
    }

    /// Whether a task that the service rejected was credited with an effect that is probably another task's duplicate.
    ///
    /// For example, the book was delivered to the service twice, and the lamp was rejected. The requests overlapped, so
    /// the lab had to guess their effects, and gave one to the lamp. That effect is more likely a second book.
    fn has_repeat_credited_to_rejected_task(&self) -> bool {
        let ledger = self.ledger;
        let has_repeat = ledger.task_indices().any(|task| self.count_unrejected_deliveries(task) > 1);
        if !has_repeat {
            return false;
        }
        let mut always_rejected = ledger.task_indices().filter(|task| self.count_unrejected_deliveries(*task) == 0);
        // The rejected task counts as lost only if the run has no similar request, which could be its retry.
        always_rejected.any(|task| ledger.accounts[task].has_guessed_effect && !self.has_similar_request(task))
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

    /// The lab tells *callers* apart by their credentials. Suppose that Ann's order for a book fails without an effect,
    /// and Bob then orders a book twice. Either Bob's duplicate makes up for Ann's loss, or "Bob" is Ann after a new
    /// login, and she intends two books.
    fn has_order_retried_only_by_other_caller(&self) -> bool {
        // Unless two equal orders took effect, there is no duplicate like Bob's to make up for Ann's loss.
        if !self.equal_requests_took_effect() {
            return false;
        }

        let each_effect_has_own_key = self.each_effect_has_own_key();
        let mut failed_orders = self.possibly_lost_writes().filter(|task| self.ledger.failed_for_client(*task));
        failed_orders.any(|order| {
            let took_effect_later_with = |link| self.links.possible_retry_took_effect(order, link);
            let anyone_resent_it = took_effect_later_with(Link::SameRouteAndPayload);
            let same_caller_resent_it = took_effect_later_with(Link::SameCallerRouteAndPayload);
            // Ann's idempotency key identifies her retry even after a new login. But an equal key proves nothing if
            // the client uses one key for several orders.
            let key_proves_retry = each_effect_has_own_key && took_effect_later_with(Link::SameKeyRouteAndPayload);
            anyone_resent_it && !same_caller_resent_it && !key_proves_retry
        })
    }
}
