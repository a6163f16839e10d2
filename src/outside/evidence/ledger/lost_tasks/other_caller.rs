//! Checks whether one caller's order may be lost, while another caller's equal order took effect twice.
//!
//! For example, Ann and Bob each order one book, with their own access tokens. Ann's order is lost, and Bob's is
//! duplicated, so the total is right. Bob's request looks like Ann's retry, because it is *similar*: it has the same
//! route and payload, apart from free text such as a `note`.
//!
//! The loss is only a suspicion, since the second token could also be Ann's after a refresh.

use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::LinkRule;

impl Judge<'_> {
    pub(super) fn duplicate_may_hide_other_callers_loss(&self) -> bool {
        // Look for Bob's two books.
        if !self.equal_requests_took_effect() {
            return false;
        }

        // Look for Ann's order. It failed without an effect, and a similar request then took effect that is not
        // recognisably hers.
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
