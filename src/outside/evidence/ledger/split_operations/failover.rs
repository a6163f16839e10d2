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
    /// `None` if any key will do.
    required_key: Option<Fingerprint>,
}

impl RetryPattern {
    const fn under_any_key(request: &Identity) -> Self {
        Self { caller: request.caller, payload: request.payload.stable, required_key: None }
    }

    const fn under_same_key(request: &Identity) -> Self {
        Self { required_key: request.key, ..Self::under_any_key(request) }
    }
}

impl Judge<'_> {
    pub(in crate::evidence::ledger) fn may_have_retried_on_backup_route(&self) -> bool {
        self.has_repeat_with_same_name() || self.has_repeat_between_attempts()
    }

    /// Whether B also has A's *name*: the field that the user says identifies an operation, as with `--key order_id`.
    fn has_repeat_with_same_name(&self) -> bool {
        let mut seen = HashSet::new();
        let tasks = self.tasks_with_effect().map(|task| &self.ledger.tasks.all[task]);
        for task in tasks.filter(|task| task.identity.has_task_field()) {
            let is_repeat = !seen.insert((task.identity.task_name, task.identity.payload.stable));
            if is_repeat && task.began_after_unresolved_failure {
                return true;
            }
        }
        false
    }

    /// Whether B began before A's last call, as in the table.
    fn has_repeat_between_attempts(&self) -> bool {
        let tasks = &self.ledger.tasks;
        let mut last_call_by_pattern: HashMap<RetryPattern, usize> = HashMap::new();
        for task in self.tasks_with_effect().map(|task| &tasks.all[task]) {
            let same_key = RetryPattern::under_same_key(&task.identity);
            let any_key = RetryPattern::under_any_key(&task.identity);

            // First try this task as B, against the earlier tasks.
            let began_before_last_call_of =
                |pattern: &RetryPattern| last_call_by_pattern.get(pattern).is_some_and(|last| task.first_call < *last);
            if task.began_after_unresolved_failure
                && (began_before_last_call_of(&same_key) || began_before_last_call_of(&any_key))
            {
                return true;
            }

            // Then remember this task as a possible A. If A's last call kept the original key, the client would keep
            // that key on a backup route too. So B must then have A's key. Otherwise, B may have any key.
            let kept_its_key = tasks.calls[task.last_call].reuses_first_calls_key;
            last_call_by_pattern.insert(if kept_its_key { same_key } else { any_key }, task.last_call);
        }
        false
    }
}
