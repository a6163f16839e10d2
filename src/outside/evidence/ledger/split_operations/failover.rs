//! A client under `retryscope lab` may retry on a backup route. The lab then lists two tasks with one effect each, and
//! would overlook the duplicate:
//!
//! | Call | Request | Task | Result |
//! |---|---|---|---|
//! | 0 | `POST /orders`, key k1 | A | Takes effect, but times out |
//! | 1 | `POST /backup/orders`, key k1 | B | Takes effect |
//! | 2 | `POST /orders`, key k1 | A | Succeeds, so A ends like any healthy task |
//!
//! Each of the three rules here looks for such a pair: A and a later B both took effect, with the same payload apart
//! from fields such as `timestamp`. B must also have begun while a task awaited a retry. The lab does not record which
//! task that was, so the rules assume that it was A.
//!
//! | Rule | What else ties B to A | Must B have A's caller, and begin before A's last call? |
//! |---|---|---|
//! | Operation ID | The same `order_id` | No, because the ID is evidence enough |
//! | Key or route prefix | The same key, an A that kept no key, or `/eu/orders` beside `/orders` | Yes |
//! | Route variant | `/v2/orders` beside `/v1/orders` | Yes |

use std::collections::{HashMap, HashSet};

use crate::evidence::ledger::judge::Judge;
use crate::evidence::tasks::{GroupedCall, Task};
use crate::evidence::{Fingerprint, Identity};

/// A fact about A's key or route, by which B can find A in a hash table. In the example, A is stored under
/// `KeptKey(k1)`. B looks that fact up, because its own key is k1.
#[derive(PartialEq, Eq, Hash)]
enum TaskFact {
    /// Its first and its last call both had this key.
    KeptKey(Fingerprint),
    KeyMissingOrChanged,
    Route(Fingerprint),
    /// The *prefix* is the first segment of the path, whatever its name: `/eu` in `/eu/orders`.
    RouteWithoutPrefix(Fingerprint),
}

impl TaskFact {
    /// The facts that B, the `retry`, looks up. A match on any one of them is enough.
    fn of_possible_originals(retry: &Identity) -> impl Iterator<Item = Self> {
        let facts = [
            // A kept its key, and B has that key too. The routes do not matter.
            retry.key.map(Self::KeptKey),
            // A had no key or changed it, so its retry may have any key. Again, the routes do not matter.
            Some(Self::KeyMissingOrChanged),
            // A went to `/orders`, and B goes to `/eu/orders` with any key.
            retry.route_without_prefix.map(Self::Route),
            // A went to `/eu/orders`, and B goes to `/orders` with any key.
            Some(Self::RouteWithoutPrefix(retry.route)),
        ];
        facts.into_iter().flatten()
    }

    /// The facts under which A is stored.
    fn of(first_call: &Identity, last_call: &GroupedCall) -> impl Iterator<Item = Self> {
        let key = match first_call.key {
            Some(key) if last_call.reuses_first_calls_key => Self::KeptKey(key),
            _ => Self::KeyMissingOrChanged,
        };
        let without_prefix = first_call.route_without_prefix.map(Self::RouteWithoutPrefix);
        [key, Self::Route(first_call.route)].into_iter().chain(without_prefix)
    }
}

impl Judge<'_> {
    pub(in crate::evidence::ledger) fn may_have_retried_on_backup_route(&self) -> bool {
        self.has_repeat_with_same_operation_id()
            || self.has_repeat_by_key_or_route_prefix()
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

    /// Whether the same caller began B before A's last call, and B's key or route fits a retry of A. In the example, B
    /// begins at call 1, and A's last call is 2.
    fn has_repeat_by_key_or_route_prefix(&self) -> bool {
        let tasks = &self.ledger.tasks;
        let mut last_call_by_fact: HashMap<_, usize> = HashMap::new();
        for task in self.tasks_with_effect().map(|task| &tasks.all[task]) {
            let caller_and_payload = (task.identity.caller, task.identity.payload.stable);

            // Try this task as B.
            let is_possible_retry = task.began_while_other_task_awaited_retry
                && TaskFact::of_possible_originals(&task.identity)
                    .filter_map(|fact| last_call_by_fact.get(&(caller_and_payload, fact)))
                    .any(|last_call_of_original| task.first_call < *last_call_of_original);
            if is_possible_retry {
                return true;
            }

            // Remember it as a possible A. If several tasks share a fact, keep the latest call.
            for fact in TaskFact::of(&task.identity, &tasks.calls[task.last_call]) {
                let last_call = last_call_by_fact.entry((caller_and_payload, fact)).or_default();
                *last_call = task.last_call.max(*last_call);
            }
        }
        false
    }

    /// Whether the same caller began B before A's last call, with any key, on a *variant* of A's route. Variants differ
    /// in their version (`/v1/orders` and `/v2/orders`) or failover role (`/primary/orders` and `/standby/orders`).
    fn has_repeat_on_route_variant(&self) -> bool {
        let mut last_to_end: HashMap<_, &Task> = HashMap::new();
        for task in self.tasks_with_effect().map(|task| &self.ledger.tasks.all[task]) {
            let request = &task.identity;
            // Of the earlier tasks with this request on any variant, the one that ends last is tried as A.
            let on_any_variant = (request.caller, request.payload.stable, request.route_without_variant);
            let Some(earlier) = last_to_end.get_mut(&on_any_variant) else {
                last_to_end.insert(on_any_variant, task);
                continue;
            };

            let is_between_attempts = task.began_while_other_task_awaited_retry && task.first_call < earlier.last_call;
            // An equal route has the same hash as its variants, but is no backup route.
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
