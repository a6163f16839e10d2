//! Finds a failed task's retries that the lab has listed as separate tasks, in constant time per question.
//!
//! For example, an order *fails*: its client receives no success. The client resends it under the same key with a
//! refreshed token. The caller looks different, so the lab lists the retry as a second task. But both tasks have the
//! same fingerprint (a hash) for `Link::SameNameKeyRouteAndPayload`, so one lookup shows whether the retry took effect.
//!
//! In this file, a *key* is always an idempotency key. A task may also have a *name*: a value that identifies its
//! operation, such as an order number.

use std::collections::{HashMap, HashSet};

use super::Ledger;
use crate::evidence::{Fingerprint, Identity};

/// What two tasks must have in common to be linked. Anything that a variant does not mention may differ.
///
/// Payloads are always compared without fields that change in each attempt, such as `timestamp`. *Free text* is a field
/// that a model may reword, such as `note`.
#[derive(Clone, Copy, Hash)]
pub(super) enum Link {
    /// Nothing has to match. This catches a retry that changed everything.
    AnyTask,
    /// Nothing has to match, but the later task must have no name.
    AnyUnnamedTask,
    /// The same name. This catches any retry that kept its order number.
    SameName,
    /// The same route and payload, apart from free text. This catches a retry with a new token and a new key.
    SameRouteAndPayload,
    /// The same route and payload, including free text.
    SameRouteAndPayloadWithFreeText,
    /// The same caller, route and payload, apart from free text. This catches a retry with a reworded `note`.
    SameCallerRouteAndPayload,
    /// The same caller, route and payload, apart from UUIDs and the current time. This catches a retry with a new ID.
    SameExceptUuids,
    /// The same name, key, route and payload, apart from free text. This catches a retry with a refreshed token.
    ///
    /// Two tasks without a name also match. Tasks that the user has named need no key.
    SameNameKeyRouteAndPayload,
    /// The same caller, key and payload, including free text. This catches a retry to a backup URL.
    ///
    /// If a task has no key, the name that the user gave it is compared instead.
    SameKeyAndPayloadOnAnyRoute,
    /// The same caller and key, on routes that differ at most in an id. This catches "a book" retried as "one book".
    ///
    /// If the tasks have names, the names must be equal too.
    SameCallerAndKey,
}

impl Link {
    const ALL: [Self; 10] = [
        Self::AnyTask,
        Self::AnyUnnamedTask,
        Self::SameName,
        Self::SameRouteAndPayload,
        Self::SameRouteAndPayloadWithFreeText,
        Self::SameCallerRouteAndPayload,
        Self::SameExceptUuids,
        Self::SameNameKeyRouteAndPayload,
        Self::SameKeyAndPayloadOnAnyRoute,
        Self::SameCallerAndKey,
    ];

    /// A value that is equal for linked tasks. `None` if the request lacks the key or name that this link needs.
    pub(super) fn fingerprint(self, identity: &Identity) -> Option<Fingerprint> {
        let shared = match self {
            Self::AnyTask | Self::AnyUnnamedTask => Fingerprint::of(()),
            Self::SameName => Fingerprint::of(identity.name?),
            Self::SameRouteAndPayload => identity.route_and_essential_payload(),
            Self::SameRouteAndPayloadWithFreeText => Fingerprint::of((identity.route, identity.payload.stable)),
            Self::SameCallerRouteAndPayload => {
                Fingerprint::of((identity.caller, identity.route_and_essential_payload()))
            }
            // `without_uuids` is a hash of both the route and the payload.
            Self::SameExceptUuids => Fingerprint::of((identity.caller, identity.outline.without_uuids)),
            Self::SameNameKeyRouteAndPayload => {
                let key_or_name = identity.deduplication_key()?;
                Fingerprint::of((key_or_name, identity.name, identity.route_and_essential_payload()))
            }
            Self::SameKeyAndPayloadOnAnyRoute => identity.caller_key_and_payload()?,
            Self::SameCallerAndKey => {
                Fingerprint::of((identity.caller, identity.endpoint, identity.name, identity.key?))
            }
        };
        Some(Fingerprint::of((self, shared)))
    }

    fn all_fingerprints(identity: &Identity) -> impl Iterator<Item = Fingerprint> {
        Self::ALL.into_iter().filter_map(|link| link.fingerprint(identity))
    }
}

/// An index of the failed tasks, by the fingerprints of all their links.
///
/// For example, tasks 0, 1 and 2 share a fingerprint. Tasks 0 and 2 failed, and only task 1 took effect, so
/// `last_task_with_effect` holds 1. Task 1 may be the retry of task 0, but not of task 2, which started after it.
pub(super) struct Links<'a> {
    ledger: &'a Ledger,
    /// The fingerprints of all failed tasks.
    failed: HashSet<Fingerprint>,
    /// Maps a failed task's fingerprint to its last possible retry: a later task with that fingerprint and an effect.
    last_task_with_effect: HashMap<Fingerprint, usize>,
    /// The fingerprints of the failed tasks that took effect.
    failed_with_effect: HashSet<Fingerprint>,
    /// The fingerprints of the failed tasks that a fault touched.
    failed_under_fault: HashSet<Fingerprint>,
}

impl<'a> Links<'a> {
    pub(super) fn new(ledger: &'a Ledger) -> Self {
        let mut links = Self {
            ledger,
            failed: HashSet::new(),
            last_task_with_effect: HashMap::new(),
            failed_with_effect: HashSet::new(),
            failed_under_fault: HashSet::new(),
        };
        for (task_index, (task, account)) in ledger.tasks.all.iter().zip(&ledger.accounts).enumerate() {
            let has_effect = account.effects > 0;
            if has_effect {
                links.record_effect_after_failures(task_index, &task.identity);
            }
            if !ledger.failed_for_client(task_index) {
                continue;
            }

            for fingerprint in Link::all_fingerprints(&task.identity) {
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

    /// Records a task with an effect under each link that it shares with an earlier failed task.
    fn record_effect_after_failures(&mut self, task: usize, identity: &Identity) {
        // Until a task has failed, there is no need to compute any link.
        if self.failed.is_empty() {
            return;
        }

        for link in Link::ALL {
            // `AnyUnnamedTask` requires the later task to have no name. Its fingerprint is the same for every task, so
            // the name has to be checked here.
            if matches!(link, Link::AnyUnnamedTask) && identity.name.is_some() {
                continue;
            }
            if let Some(fingerprint) = link.fingerprint(identity)
                && self.failed.contains(&fingerprint)
            {
                self.last_task_with_effect.insert(fingerprint, task);
            }
        }
    }

    fn fingerprint(&self, task: usize, link: Link) -> Option<Fingerprint> {
        link.fingerprint(self.ledger.identity(task))
    }

    /// Whether a later task that is linked to this failed task took effect.
    pub(super) fn possible_retry_took_effect(&self, failed_task: usize, link: Link) -> bool {
        let Some(fingerprint) = self.fingerprint(failed_task, link) else { return false };
        self.last_task_with_effect.get(&fingerprint).is_some_and(|last| *last > failed_task)
    }

    /// Whether a linked task took effect, although its client received no success. That task may be the original
    /// attempt, and `task` its retry. The order in which the two tasks started is not checked.
    pub(super) fn matches_failed_task_with_effect(&self, task: usize, link: Link) -> bool {
        self.fingerprint(task, link).is_some_and(|fingerprint| self.failed_with_effect.contains(&fingerprint))
    }

    /// Whether a fault touched a linked task that failed, in which case this operation has been tested.
    pub(super) fn matches_failed_task_with_fault(&self, task: usize, link: Link) -> bool {
        self.fingerprint(task, link).is_some_and(|fingerprint| self.failed_under_fault.contains(&fingerprint))
    }

    /// Whether a later task with an effect may be this failed task's retry.
    pub(super) fn may_have_been_retried(&self, task: usize) -> bool {
        // A retry can change its payload, its credentials and even its route. So without a name to compare, any later
        // task may be the retry.
        if self.ledger.identity(task).name.is_none() {
            return self.possible_retry_took_effect(task, Link::AnyTask);
        }

        // A task with a different name is another operation, unless the client makes up a name for each attempt.
        let possible_retries = [
            Link::SameName,
            Link::AnyUnnamedTask,
            // The client may send a made-up name in a header, and leave the payload unchanged.
            Link::SameCallerRouteAndPayload,
            // The client may send a made-up name as a UUID in the payload.
            Link::SameExceptUuids,
        ];
        possible_retries.into_iter().any(|link| self.possible_retry_took_effect(task, link))
    }
}
