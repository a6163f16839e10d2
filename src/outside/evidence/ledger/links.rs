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
/// The *caller* is known by its access token. An operation ID is a value such as an order number. *Similar* payloads
/// differ at most in free text, such as a `note`. No rule compares fields such as `timestamp`.
///
/// | Rule                          | Caller | Route         | Key  | Operation ID | Payload                   |
/// |-------------------------------|--------|---------------|------|--------------|---------------------------|
/// | `AnyTask`                     |        |               |      |              |                           |
/// | `AnyTaskWithoutOperationId`   |        |               |      | Not in retry |                           |
/// | `SameOperationId`             |        |               |      | Same         |                           |
/// | `SimilarRequest`              |        | Same          |      |              | Similar                   |
/// | `SameRouteAndPayload`         |        | Same          |      |              | Same                      |
/// | `SimilarRequestFromSameCaller`| Same   | Same          |      |              | Similar                   |
/// | `SameExceptUuids`             | Same   | Same          |      |              | Same but for UUIDs, times |
/// | `SimilarRequestWithSameKey`   |        | Same          | Same | Same, if any | Similar                   |
/// | `SameKeyAndPayloadOnAnyRoute` | Same   |               | Same |              | Same                      |
/// | `SameCallerAndKey`            | Same   | Same endpoint | Same | Same, if any |                           |
///
/// An *endpoint* is a route without its ids, so `PUT /orders/1` and `PUT /orders/2` have the same endpoint.
#[derive(Clone, Copy, Hash)]
pub(super) enum LinkRule {
    AnyTask,
    AnyTaskWithoutOperationId,
    SameOperationId,
    SimilarRequest,
    SameRouteAndPayload,
    SimilarRequestFromSameCaller,
    SameExceptUuids,
    SimilarRequestWithSameKey,
    SameKeyAndPayloadOnAnyRoute,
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
            // Similar payloads have the same *essential* payload.
            Self::SimilarRequest => identity.route_and_essential_payload(),
            Self::SameRouteAndPayload => Fingerprint::of((route, payload.stable)),
            Self::SimilarRequestFromSameCaller => Fingerprint::of((caller, identity.route_and_essential_payload())),
            // `without_uuids` is a hash of both the route and the payload.
            Self::SameExceptUuids => Fingerprint::of((caller, outline.without_uuids)),

            // In the next two rules, an operation ID from the user stands in for a missing key.
            Self::SimilarRequestWithSameKey => {
                // Orders 1 and 2 are two operations even under one key, so the ID is always compared.
                Fingerprint::of((identity.key_or_operation_id()?, operation_id, identity.route_and_essential_payload()))
            }
            Self::SameKeyAndPayloadOnAnyRoute => identity.caller_key_and_payload()?,

            Self::SameCallerAndKey => Fingerprint::of((caller, endpoint, operation_id, key?)),
        };
        // The fingerprints of all rules share one index, so the rule is part of the hash.
        Some(Fingerprint::of((self, shared)))
    }

    /// `None` if this rule does not accept the request as a retry.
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
///
/// For example, tasks 0, 1 and 2 share a fingerprint. Tasks 0 and 2 failed, and only task 1 took effect, so
/// `last_retry_with_effect` holds 1. Task 1 may be the retry of task 0, but not of task 2, which started after it.
pub(super) struct RetryLinks<'a> {
    ledger: &'a Ledger,
    /// The fingerprints of all failed tasks.
    failed: HashSet<Fingerprint>,
    /// Maps a failed task's fingerprint to its last possible retry: a later task with that fingerprint and an effect.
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
    pub(super) fn retry_took_effect(&self, failed_task: usize, rule: LinkRule) -> bool {
        let Some(fingerprint) = self.fingerprint(failed_task, rule) else { return false };
        self.last_retry_with_effect.get(&fingerprint).is_some_and(|last| *last > failed_task)
    }

    /// Takes `task` for a retry, and returns whether its original took effect. Any linked task that failed counts as
    /// the original, whichever of the two started first.
    pub(super) fn original_took_effect(&self, task: usize, rule: LinkRule) -> bool {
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
            return self.retry_took_effect(task, LinkRule::AnyTask);
        }

        // The retry normally has the same operation ID, or none.
        let rules = [
            LinkRule::SameOperationId,
            LinkRule::AnyTaskWithoutOperationId,
            // But a faulty client draws a random `order_id` for each attempt. If it sends that in a header, the payload
            // stays the same.
            LinkRule::SimilarRequestFromSameCaller,
            // If it sends that in the payload, the payloads differ only in a UUID.
            LinkRule::SameExceptUuids,
        ];
        rules.into_iter().any(|rule| self.retry_took_effect(task, rule))
    }
}
