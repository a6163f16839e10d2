//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. That looks
//! like a pass. But was the book ordered twice, and the lamp lost?
//!
//! The sign of that is a task without an effect. But such a task is not always lost. The lab groups requests into a
//! task only if they look alike. If "a book" is retried as "one book", the retry becomes a task of its own, and has no
//! effect if the service deduplicates it. Three modules tell such a retry from the lost lamp, by ever weaker evidence:
//! `matches`, `rewordings` and `weak_signs`.

mod duplicate;
mod matches;
mod rewordings;
mod weak_signs;

use super::judge::Judge;
use super::links::Link;
use crate::evidence::{Doubt, Outcome};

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

        // The main rule: one operation may have taken effect twice, and another had no effect.
        let may_have_duplicate = self.may_have_duplicate();
        if may_have_duplicate {
            // A write that the lab itself refused, as for its size, is lost although it never became a task.
            if self.ledger.lab_refused_write() {
                return MatchingTotal::HidesLostTask;
            }
            let seemingly_lost = self.without_rewordings(self.unmatched_writes_without_effect());
            if !seemingly_lost.is_empty() {
                return if self.all_have_weak_sign_of_retry(&seemingly_lost) {
                    // This doubt asks the user for a field that tells the operations apart.
                    MatchingTotal::Doubtful(Doubt::IdenticalTasks)
                } else {
                    MatchingTotal::HidesLostTask
                };
            }
        }

        // No task seems lost, but what passed for a retry may have been another user's order.
        if self.has_order_retried_only_by_other_caller() {
            return MatchingTotal::Doubtful(Doubt::IdenticalTasks);
        }
        // Or the lab may have mistaken the lost lamp for a retry, or credited it with a second book that came late.
        match self.doubt_about_hidden_loss(may_have_duplicate) {
            Some(doubt) => MatchingTotal::Doubtful(doubt),
            None => MatchingTotal::Trusted,
        }
    }

    /// For example, the book was delivered to the service twice, and the lamp was rejected. The requests overlapped, so
    /// the lab had to guess their effects, and gave one to the lamp. That effect is more likely a second book.
    fn has_repeat_credited_to_rejected_task(&self) -> bool {
        let ledger = self.ledger;
        let has_repeat = ledger.task_indices().any(|task| self.count_unrejected_deliveries(task) > 1);
        if !has_repeat {
            return false;
        }
        let mut always_rejected = ledger.task_indices().filter(|task| self.count_unrejected_deliveries(*task) == 0);
        // A similar request may be the lamp's retry, and the lamp would then not be lost.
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
        // Bob's two orders.
        if !self.equal_requests_took_effect() {
            return false;
        }

        let each_order_has_own_key = self.has_key_per_effect();
        let mut failed_orders = self.possibly_lost_writes().filter(|task| self.ledger.failed_for_client(*task));
        failed_orders.any(|order| {
            let took_effect_later_with = |link| self.links.possible_retry_took_effect(order, link);
            let anyone_resent_it = took_effect_later_with(Link::SameRouteAndPayload);
            let same_caller_resent_it = took_effect_later_with(Link::SameCallerAndPayload);
            // Ann's idempotency key identifies her retry even after a new login.
            let key_proves_retry = each_order_has_own_key && took_effect_later_with(Link::SameKeyAndPayload);
            anyone_resent_it && !same_caller_resent_it && !key_proves_retry
        })
    }
}
