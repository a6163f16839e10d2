//! The lab suspects that one operation took effect twice. This file says how strong the evidence is.
//!
//! The lab cannot tell that orders for "a book" and "one book" mean the same, so it goes by how alike the two requests
//! are. A task has *failed* if its client received no success, even if it took effect.

use std::collections::HashSet;

use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::LinkRule;

pub(super) enum DuplicateEvidence {
    /// "A book" took effect twice, in the same words.
    Clear,
    /// "A book" failed but took effect, and then took effect again with another `note` or UUID.
    Likely,
    /// Any other suspicion, as when both "a book" and "one book" took effect.
    Weak,
}

impl Judge<'_> {
    pub(super) fn duplicate_evidence(&self) -> DuplicateEvidence {
        if self.equal_requests_took_effect() || self.network_copy_wrote_again() || self.took_effect_on_two_routes() {
            DuplicateEvidence::Clear
        } else if self.nearly_equal_requests_took_effect() {
            DuplicateEvidence::Likely
        } else {
            DuplicateEvidence::Weak
        }
    }

    /// Whether the network delivered one call twice, and both copies took effect.
    fn network_copy_wrote_again(&self) -> bool {
        let ledger = self.ledger;
        let mut writes = ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);

        // A bulk request is recognised by a list such as `["book", "lamp"]`, or by several effects of one delivery.
        let has_bulk_request =
            writes.clone().any(|delivery| delivery.effects > 1 || ledger.is_bulk_request(delivery.task));
        if has_bulk_request {
            // What looks like the effect of a second copy may be only the second item.
            return false;
        }

        let mut calls_that_wrote = HashSet::new();
        writes.any(|delivery| !calls_that_wrote.insert(delivery.call))
    }

    /// Whether a failed task took effect, and so did the next request, which had its key and payload but another route.
    fn took_effect_on_two_routes(&self) -> bool {
        let tasks = &self.ledger.tasks;
        self.tasks_with_effect_despite_failure().any(|task| {
            let Some(next) = tasks.all.get(task + 1) else { return false };
            let Some(original) = tasks.all[task].identity.caller_key_and_payload() else { return false };
            // Two tasks with the same caller, key and payload normally differ in their route, as `/v1/orders` and
            // `/v2/orders` do. Otherwise, they would be one task.
            let has_same_key_and_payload = next.identity.caller_key_and_payload() == Some(original);
            // A request that was sent before the client had seen any failure is not a retry.
            has_same_key_and_payload && next.began_while_other_task_awaited_retry && self.ledger.has_effect(task + 1)
        })
    }

    /// Whether a failed task took effect, and so did a later task that differs only in a `note` or a UUID.
    fn nearly_equal_requests_took_effect(&self) -> bool {
        self.tasks_with_effect_despite_failure().any(|task| {
            self.retry_links.has_possible_retry_with_effect(task, LinkRule::SimilarRequestFromSameCaller)
                || self.retry_links.has_possible_retry_with_effect(task, LinkRule::SameExceptUuids)
        })
    }
}
