//! Checks whether the lab has merged two operations into one task, and so overlooked a loss.
//!
//! The lab groups the client's requests (*calls*) into a task if they look alike. For example, a client orders a book
//! twice under different idempotency keys. The first request is lost, and the second takes effect. That looks like a
//! successful retry. But if the client wanted two books, one is missing.

use std::collections::HashSet;

use super::judge::Judge;
use super::links::Link;
use crate::evidence::tasks::{Bond, Call};
use crate::evidence::{Doubt, Fingerprint};

impl Judge<'_> {
    pub(super) fn doubt_if_one_task_is_two(&self) -> Option<Doubt> {
        let tasks = &self.ledger.tasks;
        let calls_of_tasks_with_one_effect =
            tasks.calls.iter().filter(|call| self.ledger.accounts[call.task].effects == 1);

        // The clearest case comes first. A client stops retrying once it has a success. So if it charges 20, receives a
        // success, and then charges 35, the second call is probably a new operation.
        if calls_of_tasks_with_one_effect.clone().any(|call| tasks.has_changed_payload_despite_success(call)) {
            return Some(Doubt::ChangedPayload);
        }

        let shared_keys = self.keys_of_several_tasks();
        for call in calls_of_tasks_with_one_effect {
            if self.may_be_new_operation(call, &shared_keys) {
                return Some(if call.follows_success {
                    // The user reads that the request "may be a repeat or a new task".
                    Doubt::PossibleRepeat
                } else {
                    // The user reads that the request "may be a retry or a new task".
                    Doubt::PossibleRetry
                });
            }
        }
        None
    }

    /// Decides by the call's *bond*, which is what the call has in common with the first call of its task.
    fn may_be_new_operation(&self, call: &Call, shared_keys: &HashSet<Fingerprint>) -> bool {
        match call.bond {
            // Nothing suggests a second operation. For example, both the key and the payload are the same.
            Bond::Firm => false,
            // A key proves nothing if the client uses it for several tasks.
            Bond::OnlyKey => self.caller_and_key(call.task).is_some_and(|key| shared_keys.contains(&key)),
            // The calls have the same payload, like the two book orders, or else the same *name*. A name is the value
            // of a field by which the user has told the lab to group calls, such as `order_id`.
            Bond::OnlyPayload | Bond::OnlyName => {
                // A client that already has a success has no reason to retry.
                if call.follows_success {
                    return true;
                }
                // The task has a single effect. If the service handled the first call, the service itself must have
                // taken this call for a retry. But if the first call was lost, two separate orders would leave a single
                // effect as well.
                !self.service_handled_first_call(call.task)
            }
            // The request has changed, and no key or name ties it to the first call. For example, the lab's mock
            // payment API groups all calls for one customer, although a customer may well pay twice.
            Bond::NeitherKeyNorName => true,
        }
    }

    /// The keys that one caller has given to more than one task.
    fn keys_of_several_tasks(&self) -> HashSet<Fingerprint> {
        let keys = self.ledger.task_indices().filter_map(|task| self.caller_and_key(task));
        let mut seen = HashSet::new();
        keys.filter(|key| !seen.insert(*key)).collect()
    }

    fn caller_and_key(&self, task: usize) -> Option<Fingerprint> {
        Link::SameCallerAndKey.fingerprint(self.ledger.identity(task))
    }

    fn service_handled_first_call(&self, task: usize) -> bool {
        let first_call = self.ledger.tasks.all[task].first_call;
        let mut deliveries = self.deliveries(task).filter(|delivery| delivery.call == first_call);
        self.ledger.calls_with_effect.contains(&first_call)
            || deliveries.any(|delivery| delivery.response.outcome.looks_successful())
    }
}
