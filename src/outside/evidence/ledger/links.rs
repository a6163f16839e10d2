//! Finds retries that the lab has listed as separate tasks. A task has *failed* if its client received no success, even
//! if it took effect. Such a task may be the *original* that another task retries.
//!
//! Two tasks are *linked* if certain parts of their requests are equal. Those parts are hashed into a *fingerprint*, so
//! that a linked task can be found in constant time.
//!
//! For example, an order fails, and the client resends it to a backup URL. The route differs, so the lab lists the
//! retry as a second task. But both tasks have the same fingerprint for `LinkRule::SameKeyAndPayloadOnAnyRoute`.

use std::collections::{HashMap, HashSet};

use super::Ledger;
use crate::evidence::{Fingerprint, Identity};

/// Which parts of two requests must be equal for their tasks to be linked. Each rule catches another kind of retry.
///
/// The *caller* is known by its access token. *Similar requests* have the same route and payload, apart from free text
/// such as a `note`. No rule compares fields such as `timestamp`.
#[derive(Clone, Copy, Hash)]
pub(super) enum LinkRule {
    /// Catches a retry that has changed beyond recognition. Nothing has to be equal.
    AnyTask,
    /// Like `AnyTask`, but the retry must have no operation ID, since another ID would suggest another operation.
    AnyTaskWithoutOperationId,
    /// Catches a retry that keeps only its `order_id`.
    SameOperationId,
    /// The requests are similar. Catches a retry with a new token, a new key and a reworded `note`.
    SimilarRequest,
    /// Even the free text is equal. Catches an unchanged request that is resent with a new token after a 401.
    SameRouteAndPayload,
    /// Catches a retry with a new key and a reworded `note`, but not another customer's equal order.
    SimilarRequestFromSameCaller,
    /// Catches a retry from the same caller that has drawn a new UUID for a field, or has a new time in it.
    SameExceptUuids,
    /// Catches a retry that has a refreshed token, but has kept its key.
    SimilarRequestWithSameKey,
    /// The caller, the key and the payload are equal. Catches a retry that goes to a backup URL.
    SameKeyAndPayloadOnAnyRoute,
    /// Catches a retry that keeps its key, but rewords its payload from "a book" to "one book".
    SameCallerAndKey,
}

impl LinkRule {
    const ALL: [Self; 10] = [
        Self::AnyTask,
        Self::AnyTaskWithoutOperationId,
        Self::SameOperationId,
        Self::SimilarRequest,
        Self::SameRouteAndPayload,
        Self::SimilarRequestFromSameCaller,
        Self::SameExceptUuids,
        Self::SimilarRequestWithSameKey,
        Self::SameKeyAndPayloadOnAnyRoute,
        Self::SameCallerAndKey,
    ];

    /// A value that is equal for linked tasks. `None` if the request lacks the key or ID that this rule needs.
    pub(super) fn fingerprint(self, identity: &Identity) -> Option<Fingerprint> {
        let Identity { caller, route, endpoint, key, operation_id, payload, outline, .. } = *identity;
        let shared = match self {
            // These two compare nothing. `fingerprint_as_retry` checks that the retry has no ID.
            Self::AnyTask | Self::AnyTaskWithoutOperationId => Fingerprint::of(()),
            Self::SameOperationId => Fingerprint::of(operation_id?),
            // The *essential* payload is the payload without its free text.
            Self::SimilarRequest => identity.route_and_essential_payload(),
            // `stable` leaves out fields such as `timestamp`.
            Self::SameRouteAndPayload => Fingerprint::of((route, payload.stable)),
            Self::SimilarRequestFromSameCaller => Fingerprint::of((caller, identity.route_and_essential_payload())),
            // `outline.without_uuids` is a hash of the route and the payload that ignores their UUIDs.
            Self::SameExceptUuids => Fingerprint::of((caller, outline.without_uuids)),
            Self::SimilarRequestWithSameKey => {
                // If a request has no key, the service may deduplicate it by its operation ID.
                let deduplication_key = identity.key_or_operation_id()?;
                // If it has both, both must be equal: orders 1 and 2 are two operations even under one key.
                Fingerprint::of((deduplication_key, operation_id, identity.route_and_essential_payload()))
            }
            // This rule also accepts an operation ID if there is no key.
            Self::SameKeyAndPayloadOnAnyRoute => identity.caller_key_and_payload()?,
            // An equal key does not link an order with an email, or order 1 with order 2. So the operation ID and the
            // *endpoint* must be equal too. That is the route without its ids, such as `PUT /orders/ID`.
            Self::SameCallerAndKey => Fingerprint::of((caller, endpoint, operation_id, key?)),
        };
        // The fingerprints of all rules share one index, so the rule is part of the hash.
        Some(Fingerprint::of((self, shared)))
    }

    /// Like `fingerprint`, for the later of two tasks. Only `AnyTaskWithoutOperationId` treats that task differently.
    fn fingerprint_as_retry(self, retry: &Identity) -> Option<Fingerprint> {
        match self {
            Self::AnyTaskWithoutOperationId if retry.operation_id.is_some() => None,
            _ => self.fingerprint(retry),
        }
    }

    fn all_fingerprints(identity: &Identity) -> impl Iterator<Item = Fingerprint> {
        Self::ALL.into_iter().filter_map(|rule| rule.fingerprint(identity))
    }
}

/// An index of the failed tasks, by their fingerprints under every rule.
pub(super) struct RetryLinks<'a> {
    ledger: &'a Ledger,
    /// The fingerprints of all failed tasks.
    failed: HashSet<Fingerprint>,
    /// For each fingerprint, the latest task that took effect and comes after a linked task that failed.
    last_retry_with_effect: HashMap<Fingerprint, usize>,
    /// The fingerprints of the failed tasks that took effect.
    failed_with_effect: HashSet<Fingerprint>,
    /// The fingerprints of the failed tasks that a fault touched.
    failed_under_fault: HashSet<Fingerprint>,
}

impl<'a> RetryLinks<'a> {
    pub(super) fn new(ledger: &'a Ledger) -> Self {
        let mut links = Self {
            ledger,
            failed: HashSet::new(),
            last_retry_with_effect: HashMap::new(),
            failed_with_effect: HashSet::new(),
            failed_under_fault: HashSet::new(),
        };
        for (task_index, (task, task_result)) in ledger.tasks.all.iter().zip(&ledger.task_results).enumerate() {
            let has_effect = task_result.effects > 0;
            if has_effect {
                links.record_effect_after_failures(task_index, &task.identity);
            }
            if !ledger.failed_for_client(task_index) {
                continue;
            }

            for fingerprint in LinkRule::all_fingerprints(&task.identity) {
                links.failed.insert(fingerprint);
                if task.was_faulted {
                    links.failed_under_fault.insert(fingerprint);
                }
                if has_effect {
                    links.failed_with_effect.insert(fingerprint);
                }
            }
        }
        links
    }

    /// Records a task with an effect under each fingerprint that it shares with an earlier failed task.
    fn record_effect_after_failures(&mut self, task: usize, identity: &Identity) {
        // Until a task has failed, there is no need to compute any fingerprint.
        if self.failed.is_empty() {
            return;
        }

        for rule in LinkRule::ALL {
            if let Some(fingerprint) = rule.fingerprint_as_retry(identity)
                && self.failed.contains(&fingerprint)
            {
                self.last_retry_with_effect.insert(fingerprint, task);
            }
        }
    }

    fn fingerprint(&self, task: usize, rule: LinkRule) -> Option<Fingerprint> {
        rule.fingerprint(self.ledger.task_identity(task))
    }

    /// Whether a later task that is linked to this failed task took effect.
    pub(super) fn has_possible_retry_with_effect(&self, failed_task: usize, rule: LinkRule) -> bool {
        let Some(fingerprint) = self.fingerprint(failed_task, rule) else { return false };
        // Tasks are numbered in order of arrival. If any linked task came after this one, then the last one did.
        self.last_retry_with_effect.get(&fingerprint).is_some_and(|last| *last > failed_task)
    }

    /// Whether a task that is linked to this one took effect although it failed, so that this task may be its retry.
    ///
    /// The order of the two is not checked. If they are one operation, it has its effect whichever came first.
    pub(super) fn has_possible_original_with_effect(&self, task: usize, rule: LinkRule) -> bool {
        self.fingerprint(task, rule).is_some_and(|fingerprint| self.failed_with_effect.contains(&fingerprint))
    }

    /// Whether a fault touched a linked task that failed, in which case this operation has been tested.
    pub(super) fn original_was_faulted(&self, task: usize, rule: LinkRule) -> bool {
        self.fingerprint(task, rule).is_some_and(|fingerprint| self.failed_under_fault.contains(&fingerprint))
    }

    /// Whether a later task took effect that could be this failed task's retry, however much that retry has changed.
    pub(super) fn any_possible_retry_took_effect(&self, task: usize) -> bool {
        // A retry can change its payload, its caller and even its route. So without an operation ID to compare, any
        // later task may be the retry.
        if self.ledger.task_identity(task).operation_id.is_none() {
            return self.has_possible_retry_with_effect(task, LinkRule::AnyTask);
        }

        // The retry normally has the same operation ID, or none.
        let rules = [
            LinkRule::SameOperationId,
            LinkRule::AnyTaskWithoutOperationId,
            // But a faulty client draws a random `order_id` for each attempt. If that ID is in a header, the requests
            // are still similar.
            LinkRule::SimilarRequestFromSameCaller,
            // If that ID is in the payload, the payloads differ only in a UUID.
            LinkRule::SameExceptUuids,
        ];
        rules.into_iter().any(|rule| self.has_possible_retry_with_effect(task, rule))
    }
}
