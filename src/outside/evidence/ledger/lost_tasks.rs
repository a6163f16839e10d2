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

mod duplicate;
mod matches;
mod rewordings;
mod weak_signs;

use super::judge::Judge;
use super::links::LinkRule;
use crate::evidence::{Doubt, Outcome};

/// The lab cannot tell a retry from a new operation. This doubt asks the user for an operation ID, such as `order_id`.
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
        // A lost task can even seem to have an effect, if the lab has credited it with another task's duplicate.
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

        if self.duplicate_may_hide_other_callers_loss() {
            return TotalCheck::Doubtful(NEEDS_OPERATION_IDS);
        }

        // No task seems lost, but that may rest on a guess about which request was a retry, or which caused an effect.
        // The total is in doubt if a wrong guess could hide a loss.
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

        // Look for Ann's order, which failed before a similar request took effect. If that request has Ann's token or
        // key, it is her retry, and nothing is lost. Otherwise it may be Bob's.
        // A key identifies her retry only if every order has its own key.
        let each_effect_has_own_key = self.each_effect_has_own_key();
        let mut failed_tasks = self.possibly_lost_writes().filter(|task| self.ledger.failed_for_client(*task));
        failed_tasks.any(|failed_task| {
            let similar_request_took_effect = self.retry_links.retry_took_effect(failed_task, LinkRule::SimilarRequest);
            similar_request_took_effect
                && !self.retry_with_same_token_or_key_took_effect(failed_task, each_effect_has_own_key)
        })
    }

    fn retry_with_same_token_or_key_took_effect(&self, failed_task: usize, each_effect_has_own_key: bool) -> bool {
        if self.retry_links.retry_took_effect(failed_task, LinkRule::SimilarRequestFromSameCaller) {
            return true;
        }
        // If every order has its own idempotency key, the key identifies Ann's retry even with a new access token.
        each_effect_has_own_key && self.retry_links.retry_took_effect(failed_task, LinkRule::SimilarRequestWithSameKey)
    }
}
