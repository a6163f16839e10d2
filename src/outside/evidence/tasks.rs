//! Groups calls into tasks, with a constant number of hash lookups per call.
//!
//! A call joins an earlier task of the same caller and operation if:
//!
//! 1. both have the same task name (`--key`, or the mock's customer); or, without a name,
//! 2. key, route and payload are the same, volatile fields aside; or
//! 3. route and payload are exactly the same, whatever the key; or
//! 4. only free text differs under the same key, and the client has had no success yet.
//!
//! Anything else starts a new task. This is the likeliest grouping. Each call records how firm its [`Bond`] is, so that
//! the assessment can also judge a finer and a coarser one.
//!
//! An *operation* here is a route without its ids, so `PUT /orders/1` and `PUT /orders/2` are one. *Volatile* fields,
//! such as `timestamp`, change with each attempt. *Free text*, such as `note`, may be reworded. Of a payload's
//! fingerprints, `exact` includes both, `stable` omits volatile fields, and `essential` omits both.

use std::collections::HashMap;

use super::identity::Identity;
use super::payload::Fingerprint;

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct Task {
    /// The identity of its first call.
    pub identity: Identity,
    pub first_call: usize,
    pub last_call: usize,
    /// The number of successes that the client has received.
    successes: u32,
    /// How its latest call failed, if one has.
    failure: Option<Failure>,
    /// How many calls had been sent when that call failed. None of them is a reaction to the failure.
    pub calls_before_failure: Option<usize>,
    /// Whether a fault touched any of its calls.
    pub is_tested: bool,
    /// Whether the client sent it again after a success, with no key or name to show that it is a repeat.
    pub is_repeated_after_success: bool,
    /// Whether it began while another task was waiting for a retry.
    pub follows_failure: bool,
    /// Whether the last call that had ended under its key, when it began, had failed.
    pub follows_failure_under_key: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Failure {
    /// The client knows that the call had no effect.
    Rejected,
    Ambiguous,
}

impl Task {
    pub(super) const fn is_acknowledged(&self) -> bool {
        self.successes > 0
    }

    /// Whether the client received a rejection of its latest call.
    pub(super) fn was_rejected(&self) -> bool {
        self.failure == Some(Failure::Rejected)
    }

    pub(super) const fn awaits_retry(&self) -> bool {
        self.failure.is_some() && !self.is_acknowledged()
    }

    fn bond_of(&self, call: &Identity) -> Bond {
        let first = &self.identity;
        let has_same_key = call.key.is_some() && call.key == first.key;
        let has_new_key = call.key.is_some() && first.key.is_some() && !has_same_key;
        let is_identical = call.route == first.route && call.payload.exact == first.payload.exact;
        if call.is_named_by_user() {
            let is_changed = call.route != first.route || call.payload.stable != first.payload.stable;
            // The user may have named a field that two tasks share, so a change needs the key to vouch for it too.
            let has_other_content = call.outline.content != first.outline.content;
            let is_doubtful = (has_new_key && !is_identical) || (is_changed && !has_same_key && has_other_content);
            return if is_doubtful { Bond::Weak } else { Bond::Firm };
        }

        // A new key is the right response to a rejection.
        // Any name here is the mock's customer, which ties the calls together whatever their keys.
        let explains_new_key = call.name.is_some() || (self.was_rejected() && self.awaits_retry());
        match (is_identical, has_same_key) {
            (true, _) if has_new_key && !explains_new_key => Bond::Weak,
            (true, _) => Bond::Firm,
            (false, true) => Bond::Key,
            (false, false) => Bond::Guess,
        }
    }
}

/// What ties a call to the first call of its task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bond {
    /// The user's name for the task, or an identical request.
    Firm,
    /// The same idempotency key, with a changed payload.
    Key,
    /// The same payload under a new idempotency key, or the same name with a changed payload and no shared key.
    Weak,
    /// Only the mock's customer.
    Guess,
}

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct Call {
    pub task: usize,
    pub key: Option<Fingerprint>,
    pub bond: Bond,
    /// Whether it carries the idempotency key of its task's first call.
    pub has_same_key: bool,
    /// Whether its payload is the first call's, volatile fields aside.
    pub has_same_payload: bool,
    /// Whether its essential arguments differ from the first call's.
    is_changed: bool,
    pub follows_success: bool,
    has_ended: bool,
}

#[derive(Debug, Default)]
pub(super) struct Tasks {
    pub all: Vec<Task>,
    pub calls: Vec<Call>,
    /// Whether any call had neither a name nor a key, or joined a task by rule 3 or 4.
    pub is_inferred: bool,
    /// Whether the user has said that there are several tasks. They may then be identical, or for one customer, so only
    /// a key, the user's name or a failure joins calls.
    pub may_be_identical: bool,
    /// The number of tasks that are waiting for a retry.
    awaiting_retry: usize,
    index: HashMap<Fingerprint, usize>,
    /// The first task that used each key, and whether another has used it since.
    keys: HashMap<Fingerprint, KeyUse>,
}

#[derive(Debug)]
struct KeyUse {
    first_task: usize,
    is_shared: bool,
    /// Whether the last call that ended under it failed.
    has_failed: bool,
}

impl Tasks {
    /// Adds a call and returns the index of its task.
    pub(super) fn add_call(&mut self, identity: &Identity) -> usize {
        let index = self.find_or_reserve(identity);
        let key = identity.deduplication_key();
        if index == self.all.len() {
            self.all.push(Task {
                identity: *identity,
                first_call: self.calls.len(),
                last_call: self.calls.len(),
                successes: 0,
                failure: None,
                calls_before_failure: None,
                is_tested: false,
                is_repeated_after_success: false,
                follows_failure: self.awaiting_retry > 0,
                follows_failure_under_key: key.and_then(|key| self.keys.get(&key)).is_some_and(|key| key.has_failed),
            });
        }

        let task = &mut self.all[index];
        task.last_call = self.calls.len();
        let has_same_key = identity.key.is_some() && identity.key == task.identity.key;
        let is_linked = has_same_key || identity.is_named_by_user();
        task.is_repeated_after_success |= task.is_acknowledged() && !is_linked;
        let has_same_payload = identity.payload.stable == task.identity.payload.stable;
        self.is_inferred |= !(identity.is_named_by_user() || (has_same_key && has_same_payload));

        let is_changed = identity.essence() != task.identity.essence();
        if let Some(key) = key {
            let usage =
                self.keys.entry(key).or_insert(KeyUse { first_task: index, is_shared: false, has_failed: false });
            usage.is_shared |= usage.first_task != index;
        }
        self.calls.push(Call {
            task: index,
            key,
            bond: task.bond_of(identity),
            has_same_key,
            has_same_payload,
            is_changed,
            follows_success: task.is_acknowledged(),
            has_ended: false,
        });
        index
    }

    /// The index of a call's task under the four rules above. A new task gets the next free index.
    fn find_or_reserve(&mut self, identity: &Identity) -> usize {
        let next = self.all.len();
        let Identity { caller, route, operation, key, name, payload, .. } = identity;
        if identity.is_named_by_user() || (name.is_some() && !self.may_be_identical) {
            return *self.index.entry(Fingerprint::of(("name", caller, operation, name))).or_insert(next);
        }

        let by_request = key.map(|key| Fingerprint::of(("request", caller, route, key, payload.stable)));
        let by_payload = Fingerprint::of(("payload", caller, route, payload.exact));
        let by_key = key.map(|key| Fingerprint::of(("key", caller, key, identity.essence())));

        let task = if let Some(entry) = by_request
            && let Some(&task) = self.index.get(&entry)
        {
            task
        } else if let Some(&task) = self.index.get(&by_payload)
            && (!self.may_be_identical || self.all[task].awaits_retry())
        {
            task
        } else if let Some(entry) = by_key
            && let Some(&task) = self.index.get(&entry)
            && !self.all[task].is_acknowledged()
        {
            task
        } else {
            next
        };

        for entry in [by_request, Some(by_payload), by_key].into_iter().flatten() {
            self.index.insert(entry, task);
        }
        task
    }

    /// Records how a call ended for its client. Only the first ending counts.
    pub(super) fn end_call(&mut self, call: usize, succeeded: bool) {
        self.end(call, (!succeeded).then_some(Failure::Ambiguous));
    }

    /// Records that the client received a rejection.
    pub(super) fn reject_call(&mut self, call: usize) {
        self.end(call, Some(Failure::Rejected));
    }

    /// Records that the client received a call's success after all.
    pub(super) fn acknowledge(&mut self, call: usize) {
        if !self.all[self.calls[call].task].is_acknowledged() {
            self.calls[call].has_ended = false;
            self.end(call, None);
        }
    }

    /// `failure` is `None` for a success.
    fn end(&mut self, call: usize, failure: Option<Failure>) {
        let call_count = self.calls.len();
        let Some(call) = self.calls.get_mut(call).filter(|call| !call.has_ended) else { return };
        call.has_ended = true;
        if let Some(usage) = call.key.and_then(|key| self.keys.get_mut(&key)) {
            usage.has_failed = failure.is_some();
        }

        let task = &mut self.all[call.task];
        self.awaiting_retry -= usize::from(task.awaits_retry());
        task.successes += u32::from(failure.is_none());
        if failure.is_some() {
            task.failure = failure;
            task.calls_before_failure = Some(call_count);
        }
        self.awaiting_retry += usize::from(task.awaits_retry());
    }

    /// Whether a call that joined a task may be a different order.
    pub(super) fn may_be_other_order(&self, call: &Call) -> bool {
        // A changed payload under the same name may be a reworded retry. But a client stops retrying once it has a
        // success, so a change after one, or a second success, suggests another order.
        let task = &self.all[call.task];
        call.is_changed && (call.follows_success || task.successes > 1)
    }

    /// Whether an earlier task used the same key.
    pub(super) fn reuses_key(&self, task: usize) -> bool {
        self.all[task].identity.deduplication_key().is_some_and(|key| self.keys[&key].first_task != task)
    }

    /// Whether the client received several successes under one key for what looks like one task.
    pub(super) fn has_repeated_success_under_key(&self) -> bool {
        self.all.iter().any(|task| task.successes > 1 && task.identity.key.is_some())
    }

    /// Whether a task has the key under which its caller had already completed the same kind of operation.
    pub(super) fn inherits_key(&self, task: usize) -> bool {
        let identity = &self.all[task].identity;
        let Some(key) = identity.key else { return false };
        if !self.reuses_key(task) {
            return false;
        }
        let first = &self.all[self.keys[&key].first_task];
        first.is_acknowledged()
            && first.identity.caller == identity.caller
            && first.identity.operation == identity.operation
    }

    /// Whether another task uses the same key, so that the service may confuse the two.
    pub(super) fn shares_key(&self, task: usize) -> bool {
        self.all[task].identity.deduplication_key().is_some_and(|key| self.keys[&key].is_shared)
    }
}
