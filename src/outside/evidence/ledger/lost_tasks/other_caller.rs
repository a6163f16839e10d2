//! Checks whether one caller's order may be lost, while another caller's equal order took effect twice.
//!
//! For example, Ann and Bob each order one book, with their own access tokens. Ann's order is lost, and Bob's is
//! duplicated, so the total is right. Their requests are *similar*: equal in route and payload, apart from free text
//! such as a `note`. Without this check, the lab would take Bob's request for Ann's retry, and her order as done.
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

        // Look for Ann's order. She saw no success, and somebody else's similar request then took effect.
        let each_effect_has_own_key = self.each_effect_has_own_key();
        self.writes_without_effect().any(|task| {
            self.ledger.failed_for_client(task)
                && self.retry_links.has_possible_retry_with_effect(task, LinkRule::SimilarRequest)
                && !self.same_callers_retry_took_effect(task, each_effect_has_own_key)
        })
    }

    /// Ann's own retry is recognised by her access token, or else by her idempotency key.
    fn same_callers_retry_took_effect(&self, task: usize, each_effect_has_own_key: bool) -> bool {
        if self.retry_links.has_possible_retry_with_effect(task, LinkRule::SimilarRequestFromSameCaller) {
            return true;
        }
        // Ann and Bob may share a key that is hashed from the payload. So a key counts only if each order has its own.
        each_effect_has_own_key
            && self.retry_links.has_possible_retry_with_effect(task, LinkRule::SimilarRequestWithSameKey)
    }
}
