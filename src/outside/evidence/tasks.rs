//! Groups calls into tasks, with a constant number of hash lookups per call.
//!
//! A call is one attempt at a task. Its *route* is its method and path, such as `PUT /orders/7`, and its *endpoint* is
//! the route without ids: `PUT /orders/ID`. Its payload is compared in three forms:
//!
//! | Form | Leaves out | Example |
//! |---|---|---|
//! | *Exact* | | `{"amount": 20, "note": "March", "timestamp": 17}` |
//! | *Stable* | Volatile fields, which change with each attempt | `{"amount": 20, "note": "March"}` |
//! | *Essential* | Free text as well | `{"amount": 20}` |
//!
//! A call joins an earlier task of the same caller by the first rule that applies:
//!
//! 1. Both have the same endpoint and the same operation ID, such as an order number. An *explicit* ID comes from the
//!    task field. Without a task field, the lab's mock payment API uses the customer as the ID.
//! 2. The idempotency key is the same, and so is the stable payload.
//! 3. The exact payload is the same, whatever the key.
//! 4. The client has had no success yet. The key is the same, and so is the essential payload.
//!
//! Rules 2 to 4 apply only to calls without an operation ID, on the same route. Rules 1 and 3 are stricter if the user
//! expects several operations, as `find_or_start_task` explains.
//!
//! Anything else starts a new task. For example, `POST /charges {"amount": 20}` under key A and again under key B is
//! one task by rule 3. That is only the likeliest grouping, since the calls may be two equal orders. So each call
//! records what it shares with the task's first call: its [`TaskBond`]. A weak bond can later make the verdict unknown.
//!
//! This file also records how each call ended for its client, and which tasks share a key. If "a book" fails and "one
//! book" then reuses its key, those facts later show that the second task may be a retry.

mod bond;

use std::collections::HashMap;

pub(super) use self::bond::TaskBond;
use super::identity::{Identity, OperationId};
use super::payload::Fingerprint;

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct Task {
    /// The identity of its first call.
    pub identity: Identity,
    pub first_call: usize,
    pub last_call: usize,

    // What its client has seen.
    /// The number of successes that the client has received.
    successes: u32,
    /// A later success does not clear this.
    latest_failure: Option<Failure>,
    /// The index that the run's next call gets after `latest_failure`. No earlier call can be a reaction to it.
    first_call_after_failure: Option<usize>,

    // Further evidence for the verdict.
    /// Whether a fault touched any of its calls.
    pub was_faulted: bool,
    /// Whether the client sent it again after a success, with no key or operation ID to show that it is a repeat.
    pub is_repeated_after_success: bool,
    /// Whether it began while another task had failed, and had not yet succeeded through a retry. This task may then be
    /// that retry in other words.
    pub began_while_other_task_awaited_retry: bool,
    /// Whether it began with a key (or else an operation ID) that was last used by a call that failed. That is a
    /// stronger sign of a reworded retry.
    pub previous_call_with_key_failed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Failure {
    /// The client knows that the call had no effect.
    Rejected,
    Ambiguous,
}

/// How a call ended for its client.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CallEnding {
    Success,
    Failure(Failure),
}

impl Task {
    /// Whether the client has received a success.
    pub(super) const fn client_saw_success(&self) -> bool {
        self.successes > 0
    }

    /// Whether its latest failure was a rejection.
    pub(super) fn client_saw_rejection(&self) -> bool {
        self.latest_failure == Some(Failure::Rejected)
    }

    pub(super) const fn awaits_retry(&self) -> bool {
        self.latest_failure.is_some() && !self.client_saw_success()
    }

    /// Whether the client had seen this task's latest failure when it sent `call`, which may belong to any task.
    pub(super) fn latest_failure_precedes(&self, call: usize) -> bool {
        self.first_call_after_failure.is_some_and(|first| first <= call)
    }
}

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct GroupedCall {
    pub task: usize,
    /// The value by which the service could recognise a repeat: the idempotency key, or else the operation ID.
    pub key_or_operation_id: Option<Fingerprint>,
    pub bond: TaskBond,
    pub reuses_first_calls_key: bool,
    /// Whether its payload is the first call's, volatile fields aside.
    pub has_original_payload: bool,
    /// Whether its route or its essential payload differs from the first call's.
    has_essential_change: bool,
    /// Whether the client had received a success for the task before it sent this call.
    pub follows_success: bool,
    has_ended: bool,
}

impl GroupedCall {
    /// Whether the call has an idempotency key that differs from its own `operation_id`.
    pub(super) fn has_key_other_than(&self, operation_id: Fingerprint) -> bool {
        self.key_or_operation_id != Some(operation_id)
    }
}

#[derive(Debug, Default)]
pub(super) struct Tasks {
    pub all: Vec<Task>,
    pub calls: Vec<GroupedCall>,
    /// Whether at least one call was assigned to its task by a guess.
    pub has_uncertain_grouping: bool,
    /// Set by `--expect 2` or more, with which the user says how many effects the client intends.
    pub user_expects_several_operations: bool,
    awaiting_retry_count: usize,
    /// The index of a task, by the hash of the parts that one of the four rules compares.
    task_by_hash: HashMap<Fingerprint, usize>,
    /// How each [`GroupedCall::key_or_operation_id`] has been used.
    key_uses: HashMap<Fingerprint, KeyUse>,
}

#[derive(Debug)]
struct KeyUse {
    first_task: usize,
    /// Whether another task has used the key since.
    is_shared: bool,
    has_last_call_failed: bool,
}

impl Tasks {
    /// Adds a call and returns the index of its task.
    pub(super) fn add_call(&mut self, identity: &Identity) -> usize {
        let task_index = self.find_or_start_task(identity);
        let key_or_operation_id = identity.key_or_operation_id();
        if let Some(key) = key_or_operation_id {
            self.note_key_use(key, task_index);
        }

        let task = &mut self.all[task_index];
        task.last_call = self.calls.len();

        // Compare the call with its task's first call. A call that starts a task is compared with itself.
        let reuses_first_calls_key = identity.key.is_some() && identity.key == task.identity.key;
        let is_marked_as_repeat = reuses_first_calls_key || identity.has_explicit_operation_id();
        task.is_repeated_after_success |= task.client_saw_success() && !is_marked_as_repeat;

        // A call's task is certain if the call has an explicit operation ID, or the first call's key and payload. With
        // neither an ID nor a key, even a call that starts a task may really be a reworded retry.
        let has_original_payload = identity.payload.stable == task.identity.payload.stable;
        let is_task_certain = identity.has_explicit_operation_id() || (reuses_first_calls_key && has_original_payload);
        self.has_uncertain_grouping |= !is_task_certain;

        let has_essential_change =
            identity.route_and_essential_payload() != task.identity.route_and_essential_payload();
        self.calls.push(GroupedCall {
            task: task_index,
            key_or_operation_id,
            bond: TaskBond::between(task, identity),
            reuses_first_calls_key,
            has_original_payload,
            has_essential_change,
            follows_success: task.client_saw_success(),
            has_ended: false,
        });
        task_index
    }

    /// Returns the index of the new task.
    fn start_task(&mut self, identity: &Identity) -> usize {
        let earlier_key_use = identity.key_or_operation_id().and_then(|key| self.key_uses.get(&key));
        self.all.push(Task {
            identity: *identity,
            first_call: self.calls.len(),
            last_call: self.calls.len(),
            successes: 0,
            latest_failure: None,
            first_call_after_failure: None,
            was_faulted: false,
            is_repeated_after_success: false,
            began_while_other_task_awaited_retry: self.awaiting_retry_count > 0,
            previous_call_with_key_failed: earlier_key_use.is_some_and(|key| key.has_last_call_failed),
        });
        self.all.len() - 1
    }

    fn note_key_use(&mut self, key: Fingerprint, task: usize) {
        let usage = self.key_uses.entry(key).or_insert(KeyUse {
            first_task: task,
            is_shared: false,
            has_last_call_failed: false,
        });
        usage.is_shared |= usage.first_task != task;
    }

    /// The index of a call's task under the four rules above.
    fn find_or_start_task(&mut self, identity: &Identity) -> usize {
        // All rules share one map, so each starts its hash with a tag. The tags only have to differ, and their text
        // has no meaning.
        const ID_TAG: &str = "name";
        const KEY_AND_STABLE_TAG: &str = "request";
        const EXACT_TAG: &str = "payload";
        const KEY_AND_ESSENTIAL_TAG: &str = "key";

        let Identity { caller, route, endpoint, key, operation_id, payload, .. } = identity;

        // Rule 1.
        let is_grouped_by_id = match operation_id {
            Some(OperationId::Explicit(_)) => true,
            // If the user has chosen no field, the lab's mock payment API uses the customer as the ID. That works only
            // for a single operation, because one customer may place several orders.
            Some(OperationId::Customer(_)) => !self.user_expects_several_operations,
            None => false,
        };
        if is_grouped_by_id {
            let id_hash = Fingerprint::of((ID_TAG, caller, endpoint, operation_id));
            if let Some(&task) = self.task_by_hash.get(&id_hash) {
                return task;
            }
            let task = self.start_task(identity);
            self.task_by_hash.insert(id_hash, task);
            return task;
        }

        let key_and_stable_hash =
            key.map(|key| Fingerprint::of((KEY_AND_STABLE_TAG, caller, route, key, payload.stable)));
        let exact_hash = Fingerprint::of((EXACT_TAG, caller, route, payload.exact));
        let key_and_essential_hash = key
            .map(|key| Fingerprint::of((KEY_AND_ESSENTIAL_TAG, caller, key, identity.route_and_essential_payload())));

        let task = if let Some(hash) = key_and_stable_hash
            && let Some(&task) = self.task_by_hash.get(&hash)
        {
            task // Rule 2.
        } else if let Some(&task) = self.task_by_hash.get(&exact_hash)
            // If the user expects several tasks, an equal payload is a second order, unless the first has failed.
            && (!self.user_expects_several_operations || self.all[task].awaits_retry())
        {
            task // Rule 3.
        } else if let Some(hash) = key_and_essential_hash
            && let Some(&task) = self.task_by_hash.get(&hash)
            && !self.all[task].client_saw_success()
        {
            task // Rule 4.
        } else {
            self.start_task(identity)
        };

        // Later calls can find the task by any of the three hashes.
        for hash in [key_and_stable_hash, Some(exact_hash), key_and_essential_hash].into_iter().flatten() {
            self.task_by_hash.insert(hash, task);
        }
        task
    }

    /// Records that the client saw a success, or else an ambiguous failure. Only a call's first ending counts.
    pub(super) fn end_call(&mut self, call: usize, succeeded: bool) {
        self.end(call, if succeeded { CallEnding::Success } else { CallEnding::Failure(Failure::Ambiguous) });
    }

    /// Records that the client received a rejection.
    pub(super) fn reject_call(&mut self, call: usize) {
        self.end(call, CallEnding::Failure(Failure::Rejected));
    }

    /// Records that the client received a call's success, even if the call has already ended as a failure.
    /// For example, a response stream breaks, and the client reconnects to fetch the result.
    pub(super) fn record_late_success(&mut self, call: usize) {
        if !self.all[self.calls[call].task].client_saw_success() {
            // Reopen the call, because `end` ignores a second ending.
            self.calls[call].has_ended = false;
            self.end(call, CallEnding::Success);
        }
    }

    fn end(&mut self, call: usize, ending: CallEnding) {
        let next_call = self.calls.len();
        let Some(call) = self.calls.get_mut(call).filter(|call| !call.has_ended) else { return };
        call.has_ended = true;
        if let Some(usage) = call.key_or_operation_id.and_then(|key| self.key_uses.get_mut(&key)) {
            usage.has_last_call_failed = ending != CallEnding::Success;
        }

        let task = &mut self.all[call.task];
        // Take the task out of the count while its state changes.
        if task.awaits_retry() {
            self.awaiting_retry_count -= 1;
        }
        match ending {
            CallEnding::Success => task.successes += 1,
            CallEnding::Failure(failure) => {
                task.latest_failure = Some(failure);
                task.first_call_after_failure = Some(next_call);
            }
        }
        if task.awaits_retry() {
            self.awaiting_retry_count += 1;
        }
    }

    /// Whether a call seems to be a second operation, although it has joined an earlier task.
    ///
    /// With `--key account`, rule 1 makes one task of a charge of 20 and a charge of 35. The changed call is probably
    /// no retry if it was sent after the first had succeeded, or if both succeeded.
    pub(super) fn changes_payload_despite_success(&self, call: &GroupedCall) -> bool {
        let has_several_successes = self.all[call.task].successes > 1;
        call.has_essential_change && (call.follows_success || has_several_successes)
    }

    /// Whether an earlier task used the same key or operation ID, so that this task may be its retry.
    pub(super) fn earlier_task_has_same_key(&self, task: usize) -> bool {
        self.key_use(task).is_some_and(|usage| usage.first_task != task)
    }

    /// Whether an earlier or a later task used the same key or operation ID, so that the service may confuse the two.
    pub(super) fn any_other_task_has_same_key(&self, task: usize) -> bool {
        self.key_use(task).is_some_and(|usage| usage.is_shared)
    }

    fn key_use(&self, task: usize) -> Option<&KeyUse> {
        self.all[task].identity.key_or_operation_id().map(|key| &self.key_uses[&key])
    }

    /// Whether the client received several successes for a task that has an idempotency key. The client may have
    /// placed two identical orders under one key.
    pub(super) fn has_repeated_success_under_idempotency_key(&self) -> bool {
        self.all.iter().any(|task| task.successes > 1 && task.identity.key.is_some())
    }

    /// Whether this task's key was first used by another task that has succeeded, with the same caller and endpoint.
    /// The client may have placed two different orders under one key.
    pub(super) fn reuses_idempotency_key_of_completed_task(&self, task: usize) -> bool {
        let identity = &self.all[task].identity;
        let Some(idempotency_key) = identity.key else { return false };
        let first_task = self.key_uses[&idempotency_key].first_task;
        let first = &self.all[first_task];
        first_task != task
            && first.client_saw_success()
            && first.identity.caller == identity.caller
            && first.identity.endpoint == identity.endpoint
    }
}
