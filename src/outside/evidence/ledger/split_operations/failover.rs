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
use crate::evidence::{Fingerprint, Identity};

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
    Key(Fingerprint),
    Route(Fingerprint),
    RouteAfterPrefix(Fingerprint),
}

impl RetryPattern {
    const fn new(request: &Identity, requirement: Requirement) -> Self {
        Self { caller: request.caller, payload: request.payload.stable, requirement }
    }
}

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

    /// Whether B began before A's last call, as in the table.
    ///
    /// Both tasks must have an effect, the same caller and the same payload, and B must have begun while some task
    /// awaited a retry. One of these must hold too:
    ///
    /// | Case | [`Requirement`] that A sets for B |
    /// |---|---|
    /// | A has no key, or did not keep it for its last call | `Nothing` |
    /// | A kept its key, and B has that key | `Key` |
    /// | A went to `/orders`, and B to `/backup/orders` | `RouteAfterPrefix` |
    /// | A went to `/backup/orders`, and B to `/orders` | `Route` |
    ///
    /// The requirements are kept in a map, so that tasks need not be compared in pairs.
    fn has_repeat_between_attempts(&self) -> bool {
        let tasks = &self.ledger.tasks;
        let mut last_call_by_pattern: HashMap<RetryPattern, usize> = HashMap::new();
        for task in self.tasks_with_effect().map(|task| &tasks.all[task]) {
            let request = &task.identity;
            let pattern = |requirement| RetryPattern::new(request, requirement);

            // First try this task as B, against the earlier tasks.
            let mut met = vec![Requirement::Nothing, Requirement::Route(request.route)];
            met.extend(request.key.map(Requirement::Key));
            met.extend(request.route_without_prefix.map(Requirement::RouteAfterPrefix));
            let mut last_calls = met.into_iter().filter_map(|met| last_call_by_pattern.get(&pattern(met)));
            if task.began_while_other_task_awaited_retry && last_calls.any(|last| task.first_call < *last) {
                return true;
            }

            // Then remember this task as a possible A. If A's last call kept the original key, the client would keep
            // that key on a backup route too. So B must then have A's key. Otherwise, B may have any key.
            let kept_its_key = tasks.calls[task.last_call].reuses_first_calls_key;
            let required_key = if kept_its_key { request.key } else { None };
            let mut sufficient = vec![required_key.map_or(Requirement::Nothing, Requirement::Key)];
            // Any key will also do if B's path is A's with a prefix, such as `/backup`, added or removed.
            sufficient.push(Requirement::RouteAfterPrefix(request.route));
            sufficient.extend(request.route_without_prefix.map(Requirement::Route));
            for requirement in sufficient {
                let last_call = last_call_by_pattern.entry(pattern(requirement)).or_default();
                *last_call = task.last_call.max(*last_call);
            }
        }
        false
    }
}
