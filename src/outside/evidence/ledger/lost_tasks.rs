//! A client intends to order a book and a lamp, and `retryscope lab --expect 2` has counted two effects. That looks
//! like a pass. But was the book ordered twice, and the lamp lost?
//!
//! The sign of that is a task without an effect. But such a task is not always lost. The lab groups requests into a
//! task only if they look alike. If "a book" is retried as "one book", the retry becomes a task of its own, and has no
//! effect if the service deduplicates it. Three modules tell such a retry from the lost lamp, by ever weaker evidence:
//!
//! | Module       | A typical sign of a retry                                    | The task is then  |
//! |--------------|--------------------------------------------------------------|-------------------|
//! | `matches`    | The key and payload of a task that took effect               | Not lost          |
//! | `rewordings` | Another payload, but sent right after a failure              | Probably not lost |
//! | `weak_signs` | Sent later, by a client that runs several operations at once | In doubt          |
//!
//! A fourth module, `duplicate`, checks whether the book can have been ordered twice at all.
//!
//! Two rarer cases are decided here. The lamp was rejected, but the lab credited it with the second book. Or two
//! customers each ordered a book, and one received both. Both cases look for a similar request. *Similar* requests have
//! the same route and payload, apart from free text such as a `note`. A [`LinkRule`] can also require the same caller
//! (access token) or the same key.

mod duplicate;
mod matches;
mod rewordings;
mod weak_signs;

use super::judge::Judge;
use super::links::LinkRule;
use crate::evidence::{Doubt, Outcome};

/// The lab cannot tell a retry from a new operation. This doubt asks the user for an operation ID, such as `order_id`.
/// Its released name does not say that, so this file uses an alias.
const NEEDS_OPERATION_IDS: Doubt = Doubt::IdenticalTasks;

/// Whether a total of effects that equals the intended number can be trusted.
pub(super) enum TotalCheck {
    Trusted,
    /// A duplicate has made up for a task without an effect.
    HidesLostTask,
    Doubtful(Doubt),
}

impl Judge<'_> {
    pub(super) fn check_total_for_lost_task(&self) -> TotalCheck {
        // The lamp was rejected, and only seems to have an effect, because the lab credited it with the second book.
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
            // Of the tasks without an effect, leave out the retries that `matches` and `rewordings` recognise.
            let unmatched = self.unmatched_writes_without_effect();
            let seemingly_lost = self.without_rewordings(unmatched);
            if !seemingly_lost.is_empty() {
                // If each of these tasks may still be a retry, the loss is not proven.
                return if self.all_have_weak_sign_of_retry(&seemingly_lost) {
                    TotalCheck::Doubtful(NEEDS_OPERATION_IDS)
                } else {
                    TotalCheck::HidesLostTask
                };
            }
        }

        // Two customers ordered the same book. One may have received both, and the other none.
        if self.duplicate_may_hide_other_callers_loss() {
            return TotalCheck::Doubtful(NEEDS_OPERATION_IDS);
        }

        // No task seems lost, but the lab may have guessed wrongly. For example, it may have taken "a lamp" for a
        // rewording of "a book". The sibling module `hidden_loss` reviews such guesses.
        match self.doubt_about_hidden_loss(may_have_duplicate) {
            Some(doubt) => TotalCheck::Doubtful(doubt),
            None => TotalCheck::Trusted,
        }
    }

    /// Whether a task that the service rejected was credited with an effect that is probably another task's duplicate.
    ///
    /// For example, the book's order arrived twice, and the lamp's order was rejected. The requests overlapped, so
    /// the lab had to guess their effects, and gave one to the lamp. That effect is more likely a second book.
    fn has_repeat_credited_to_rejected_task(&self) -> bool {
        let ledger = self.ledger;
        let has_repeat = ledger.task_indices().any(|task| self.count_unrejected_deliveries(task) > 1);
        if !has_repeat {
            return false;
        }
        let mut always_rejected = ledger.task_indices().filter(|task| self.count_unrejected_deliveries(*task) == 0);
        // A similar request could be the rejected task's retry, and then the task is not lost.
        always_rejected.any(|task| ledger.task_results[task].was_credited_by_guess && !self.has_similar_request(task))
    }

    fn count_unrejected_deliveries(&self, task: usize) -> usize {
        self.deliveries(task).filter(|delivery| delivery.response.outcome != Outcome::Rejected).count()
    }

    /// Whether another task has the same route and payload, apart from fields such as `timestamp` and `note`.
    fn has_similar_request(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let request = ledger.task_identity(task).route_and_essential_payload();
        ledger
            .task_indices()
            .any(|other| other != task && ledger.task_identity(other).route_and_essential_payload() == request)
    }

    /// Whether one caller's order may be lost, while another caller's equal order took effect twice.
    ///
    /// For example, Ann and Bob each order one book, with their own access tokens. Ann's order is lost, and Bob's is
    /// duplicated. The main rule misses this, because it takes Bob's similar request for Ann's retry. The loss is only
    /// a suspicion, since the second token could also be Ann's after a refresh.
    fn duplicate_may_hide_other_callers_loss(&self) -> bool {
        // Look for Bob's two books.
        if !self.equal_requests_took_effect() {
            return false;
        }

        // Look for Ann's order. It failed, and a similar request then took effect that is not recognisably hers.
        let each_effect_has_own_key = self.each_effect_has_own_key();
        let mut failed_tasks = self.possibly_lost_writes().filter(|task| self.ledger.failed_for_client(*task));
        failed_tasks.any(|failed_task| {
            let later_request_took_effect = |rule| self.retry_links.has_possible_retry_with_effect(failed_task, rule);
            if !later_request_took_effect(LinkRule::SimilarRequest) {
                return false;
            }

            let has_her_token = later_request_took_effect(LinkRule::SimilarRequestFromSameCaller);
            // An idempotency key identifies Ann only if every order has its own key.
            let is_her_retry = has_her_token
                || (each_effect_has_own_key && later_request_took_effect(LinkRule::SimilarRequestWithSameKey));
            !is_her_retry
        })
    }
}
