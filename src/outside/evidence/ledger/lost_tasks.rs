//! Examines a total of effects that matches the intended number: has a duplicate made up for a lost task?
//!
//! For example, a client intends to order a book and a lamp, and the service counts two effects. But the book was
//! ordered twice, and the request for the lamp had no effect.
//!
//! A task without an effect is not always lost. The lab groups requests into a task only if they look alike, so the
//! retry "one book" becomes a task of its own, and has no effect if the service deduplicates it. Three modules tell
//! such a retry from the lost lamp, by ever weaker evidence: `matches`, `rewordings` and `weak_signs`.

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

        // No task seems lost, so the remaining checks can only raise a doubt.
        if self.may_hide_other_callers_loss() {
            return MatchingTotal::Doubtful(Doubt::IdenticalTasks);
        }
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

    /// For example, Ann's order fails and is not resent, and then Bob's equal order takes effect twice. Either Bob's
    /// duplicate makes up for Ann's loss, or "Bob" is Ann after a new login, and she intends two orders.
    fn may_hide_other_callers_loss(&self) -> bool {
        let equal_orders_took_effect = self.request_and_rerun_took_effect();
        if !equal_orders_took_effect {
            return false;
        }

        let has_key_per_effect = self.has_key_per_effect();
        self.write_tasks_without_effect().any(|task| {
            let has_failed = self.ledger.failed_for_client(task);
            // If each order has a key of its own, the key identifies Ann's retry even after a new login.
            let was_retried = self.links.matches_later_task_with_effect(task, Link::SameCallerAndPayload)
                || (has_key_per_effect && self.links.matches_later_task_with_effect(task, Link::SameKeyAndPayload));
            has_failed && !was_retried && self.links.matches_later_task_with_effect(task, Link::SameRouteAndPayload)
        })
    }
}
