//! Finds a failed task's retries that the lab has listed as separate tasks. A task has *failed* if its client received
//! no success.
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
/// No rule compares the fields of a payload that change in each attempt, such as `timestamp`.
#[derive(Clone, Copy, Hash)]
pub(super) enum LinkRule {
    /// The retry may have changed everything.
    AnyTask,
    /// The retry has no *name*, so it may belong to any failed task. A name identifies an operation. It comes from a
    /// field that the user has chosen, such as `order_id`, or else from the customer in the mock API.
    AnyUnnamedTask,
    /// The retry may have changed everything but its name.
    SameTaskName,
    /// The retry has the same route and *essential* payload, which leaves out free text such as a reworded `note`.
    SimilarRequest,
    /// The retry has kept even its `note`, but may have a new key or access token.
    SameRouteAndPayload,
    /// A `SimilarRequest` with the same access token, by which the lab knows the caller.
    SimilarRequestFromSameCaller,
    /// The same caller has built its request again, with new UUIDs and the current time.
    SameExceptUuids,
    /// A `SimilarRequest` that has kept its idempotency key and any name, but may have a new access token.
    SimilarRequestWithSameKeyAndName,
    /// The same caller has resent its request, perhaps to a backup URL.
    SameKeyAndPayloadOnAnyRoute,
    /// The retry may have any payload, such as "one book" after "a book".
    SameCallerKeyAndName,
}

impl LinkRule {
    const ALL: [Self; 10] = [
        Self::AnyTask,
        Self::AnyUnnamedTask,
        Self::SameTaskName,
        Self::SimilarRequest,
        Self::SameRouteAndPayload,
        Self::SimilarRequestFromSameCaller,
        Self::SameExceptUuids,
        Self::SimilarRequestWithSameKeyAndName,
        Self::SameKeyAndPayloadOnAnyRoute,
        Self::SameCallerKeyAndName,
    ];

    /// A value that is equal for linked tasks. `None` if the request lacks the key or name that this rule needs.
    pub(super) fn fingerprint(self, identity: &Identity) -> Option<Fingerprint> {
        let Identity { caller, route, endpoint, key, task_name, payload, outline, .. } = *identity;
        let shared = match self {
            Self::AnyTask | Self::AnyUnnamedTask => Fingerprint::of(()),
            Self::SameTaskName => Fingerprint::of(task_name?),
            Self::SimilarRequest => identity.route_and_essential_payload(),
            Self::SameRouteAndPayload => Fingerprint::of((route, payload.stable)),
            Self::SimilarRequestFromSameCaller => Fingerprint::of((caller, identity.route_and_essential_payload())),
            // `without_uuids` is a hash of both the route and the payload.
            Self::SameExceptUuids => Fingerprint::of((caller, outline.without_uuids)),

            // If a request has no key, these two rules use the user's `order_id` in its place.
            Self::SimilarRequestWithSameKeyAndName => {
                // The name is compared too, because orders 1 and 2 are two operations even under one key.
                Fingerprint::of((identity.key_or_task_field()?, task_name, identity.route_and_essential_payload()))
            }
            Self::SameKeyAndPayloadOnAnyRoute => identity.caller_key_and_payload()?,

            // An endpoint is a route without its ids, so `PUT /orders/1` matches `PUT /orders/2`.
            Self::SameCallerKeyAndName => Fingerprint::of((caller, endpoint, task_name, key?)),
        };
        Some(Fingerprint::of((self, shared)))
    }

    /// `None` if this rule does not accept the request as a retry.
    fn fingerprint_as_retry(self, retry: &Identity) -> Option<Fingerprint> {
        match self {
            Self::AnyUnnamedTask if retry.task_name.is_some() => None,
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
    pub(super) fn linked_later_task_took_effect(&self, failed_task: usize, rule: LinkRule) -> bool {
        let Some(fingerprint) = self.fingerprint(failed_task, rule) else { return false };
        self.last_retry_with_effect.get(&fingerprint).is_some_and(|last| *last > failed_task)
    }

    /// Whether a linked task took effect, although its client received no success. That task may be the original
    /// attempt, and `task` its retry. The order in which the two tasks started is not checked.
    pub(super) fn linked_failed_task_took_effect(&self, task: usize, rule: LinkRule) -> bool {
        self.fingerprint(task, rule).is_some_and(|fingerprint| self.failed_with_effect.contains(&fingerprint))
    }

    /// Whether a fault touched a linked task that failed, in which case this operation has been tested.
    pub(super) fn linked_failed_task_was_faulted(&self, task: usize, rule: LinkRule) -> bool {
        self.fingerprint(task, rule).is_some_and(|fingerprint| self.failed_under_fault.contains(&fingerprint))
    }

    /// Whether a later task took effect that could be this failed task's retry, however much that retry has changed.
    pub(super) fn possible_retry_took_effect(&self, task: usize) -> bool {
        // A retry can change its payload, its caller and even its route. So without a name to compare, any later
        // task may be the retry.
        if self.ledger.task_identity(task).task_name.is_none() {
            return self.linked_later_task_took_effect(task, LinkRule::AnyTask);
        }

        // A task with a different name is another operation, unless the client makes up a name for each attempt.
        let rules = [
            LinkRule::SameTaskName,
            LinkRule::AnyUnnamedTask,
            // The client may send a made-up name in a header, and leave the payload unchanged.
            LinkRule::SimilarRequestFromSameCaller,
            // The client may send a made-up name as a UUID in the payload.
            LinkRule::SameExceptUuids,
        ];
        rules.into_iter().any(|rule| self.linked_later_task_took_effect(task, rule))
    }
}
