//! A client under `retryscope lab` may retry on a backup route. The lab then lists two tasks with one effect each, and
//! would overlook the duplicate:
//!
//! | Call | Request | Task | Result |
//! |---|---|---|---|
//! | 0 | `POST /orders`, key k1 | A | Takes effect, but times out |
//! | 1 | `POST /backup/orders`, key k1 | B | Takes effect |
//! | 2 | `POST /orders`, key k1 | A | Succeeds, so A ends like any healthy task |
//!
//! This file looks for a task like B, which follows a failure and has an earlier task's payload. Another route is the
//! usual reason why those became two tasks, but the rules do not require one.
//!
//! Payloads are compared by `payload.stable`, a hash that ignores fields such as `timestamp`.

use std::collections::{HashMap, HashSet};

use crate::evidence::ledger::judge::Judge;
use crate::evidence::tasks::GroupedCall;
use crate::evidence::{Fingerprint, Identity};

impl Judge<'_> {
    pub(in crate::evidence::ledger) fn may_have_retried_on_backup_route(&self) -> bool {
        self.has_repeat_with_same_operation_id()
            || self.has_repeat_between_attempts()
            || self.has_repeat_on_route_variant()
    }

    /// Whether B also has A's operation ID, from a field that the user has chosen, as with `--key order_id`.
    fn has_repeat_with_same_operation_id(&self) -> bool {
        let mut seen = HashSet::new();
        let tasks = self.tasks_with_effect().map(|task| &self.ledger.tasks.all[task]);
        for task in tasks.filter(|task| task.identity.has_explicit_operation_id()) {
            let is_repeat = !seen.insert((task.identity.operation_id, task.identity.payload.stable));
            if is_repeat && task.began_while_other_task_awaited_retry {
                return true;
            }
        }
        false
    }

    /// Whether B began after a failure and before A's last call, as in the table, and fits a [`RetryPattern`] of A.
    fn has_repeat_between_attempts(&self) -> bool {
        let tasks = &self.ledger.tasks;
        // The earlier tasks are kept in a map, so that tasks need not be compared in pairs.
        let mut last_call_by_pattern: HashMap<RetryPattern, usize> = HashMap::new();
        for task in self.tasks_with_effect().map(|task| &tasks.all[task]) {
            let is_possible_retry = task.began_while_other_task_awaited_retry
                && RetryPattern::met_by(&task.identity)
                    .filter_map(|pattern| last_call_by_pattern.get(&pattern))
                    .any(|last_call_of_original| task.first_call < *last_call_of_original);
            if is_possible_retry {
                return true;
            }

            // This task may still be the original of a later task.
            for pattern in RetryPattern::set_by(&task.identity, &tasks.calls[task.last_call]) {
                let last_call = last_call_by_pattern.entry(pattern).or_default();
                *last_call = task.last_call.max(*last_call);
            }
        }
        false
    }

    /// Whether B went to `/v2/orders` or `/backup/orders`, with any key, between two of A's calls to `/v1/orders`.
    fn has_repeat_on_route_variant(&self) -> bool {
        let mut last_to_end = HashMap::new();
        for task in self.tasks_with_effect().map(|task| &self.ledger.tasks.all[task]) {
            let request = &task.identity;
            // Of the earlier tasks with this request on any variant, the one that ends last is tried as A.
            let on_any_variant = (request.caller, request.payload.stable, request.route_without_variant);
            let earlier = last_to_end.entry(on_any_variant).or_insert(task);

            let is_between_attempts = task.began_while_other_task_awaited_retry && task.first_call < earlier.last_call;
            if is_between_attempts && request.route != earlier.identity.route {
                return true;
            }
            if task.last_call > earlier.last_call {
                *earlier = task;
            }
        }
        false
    }
}

/// What a request must have to be suspected of retrying a task.
#[derive(PartialEq, Eq, Hash)]
struct RetryPattern {
    caller: Option<Fingerprint>,
    payload: Fingerprint,
    requirement: Requirement,
}

/// What a request must have besides the task's caller and payload.
#[derive(PartialEq, Eq, Hash)]
enum Requirement {
    Nothing,
    KeyIs(Fingerprint),
    RouteIs(Fingerprint),
    RouteWithoutPrefixIs(Fingerprint),
}

impl RetryPattern {
    /// The patterns that A sets for B. Meeting any one of them is enough.
    fn set_by(original: &Identity, last_call: &GroupedCall) -> impl Iterator<Item = Self> {
        // A client that kept its key for A's last call would keep it on a backup route too.
        let by_key = match original.key {
            Some(key) if last_call.reuses_first_calls_key => Requirement::KeyIs(key),
            _ => Requirement::Nothing,
        };
        // A went to `/orders`, and B goes to `/backup/orders` with any key.
        let prefix_added = Requirement::RouteWithoutPrefixIs(original.route);
        // A went to `/backup/orders`, and B goes to `/orders` with any key.
        let prefix_removed = original.route_without_prefix.map(Requirement::RouteIs);

        [by_key, prefix_added].into_iter().chain(prefix_removed).map(|requirement| Self::new(original, requirement))
    }

    /// Every pattern that is true of a request.
    fn met_by(request: &Identity) -> impl Iterator<Item = Self> {
        [Requirement::Nothing, Requirement::RouteIs(request.route)]
            .into_iter()
            .chain(request.key.map(Requirement::KeyIs))
            .chain(request.route_without_prefix.map(Requirement::RouteWithoutPrefixIs))
            .map(|requirement| Self::new(request, requirement))
    }

    const fn new(request: &Identity, requirement: Requirement) -> Self {
        Self { caller: request.caller, payload: request.payload.stable, requirement }
    }
}
