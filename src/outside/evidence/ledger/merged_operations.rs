//! Checks whether the lab has merged two operations into one task, and so overlooked a loss.
//!
//! The lab groups the client's calls into a task if they look alike. For example, a client orders a book
//! twice under different idempotency keys. The first request is lost, and the second takes effect. That looks like a
//! successful retry. But if the client wanted two books, one is missing.

use std::collections::HashSet;

use super::Ledger;
use super::judge::Judge;
use super::links::LinkRule;
use crate::evidence::tasks::{GroupedCall, TaskBond};
use crate::evidence::{Doubt, Fingerprint};

impl Judge<'_> {
    pub(super) fn reason_one_task_may_be_two(&self) -> Option<Doubt> {
        let Ledger { tasks, task_results, .. } = self.ledger;
        // Check the tasks with exactly one effect. If such a task is really two operations, one of them is lost.
        let mut calls_of_tasks_with_one_effect = tasks.calls.iter().filter(|call| task_results[call.task].effects == 1);

        // The clearest case comes first. A client stops retrying once it has a success. So if it charges 20, receives a
        // success, and then charges 35, the second call is probably a new operation.
        if calls_of_tasks_with_one_effect.clone().any(|call| self.changes_payload_despite_success(call)) {
            return Some(Doubt::ChangedPayload);
        }

        let shared_keys = self.keys_of_several_tasks();
        let suspect = calls_of_tasks_with_one_effect.find(|call| self.may_be_new_operation(call, &shared_keys))?;
        // Both doubts say that the call may be either a resend or a new operation. The report calls a resend a *repeat*
        // after a success, and otherwise a *retry*.
        Some(if suspect.follows_success { Doubt::PossibleRepeat } else { Doubt::PossibleRetry })
    }

    /// With `--key account`, a charge of 20 and a charge of 35 are one task. The changed call is probably no retry if
    /// it was sent after the first had succeeded, or if both succeeded.
    fn changes_payload_despite_success(&self, call: &GroupedCall) -> bool {
        let task = &self.ledger.tasks.all[call.task];
        // A change is *essential* unless it only affects fields such as `note` and `timestamp`.
        call.has_essential_change && (call.follows_success || task.client_saw_several_successes())
    }

    /// Decides by the call's *bond*, which is what the call has in common with the first call of its task.
    fn may_be_new_operation(&self, call: &GroupedCall, shared_keys: &HashSet<Fingerprint>) -> bool {
        match call.bond {
            // The same book is ordered again under the same key.
            TaskBond::Firm => false,
            // The book is ordered again under the same key, but with another `note`. The key shows a retry, unless this
            // client also uses it for another task, such as an order for a lamp.
            TaskBond::SharesOnlyKey => self.caller_and_key(call.task).is_some_and(|key| shared_keys.contains(&key)),
            // The book is ordered again under a new key. Or the calls differ, and share only the operation ID that the
            // user has chosen, such as a `cart_id`.
            TaskBond::SharesOnlyPayload | TaskBond::SharesOnlyOperationId => {
                // A client that already has a success has no reason to retry.
                if call.follows_success {
                    return true;
                }
                // If the first call was lost or failed, it may be a separate order that is now missing. If the service
                // handled it, this call is taken for a harmless retry.
                !self.service_handled_first_call(call.task)
            }
            // The request has changed, and no key or operation ID ties it to the first call. For example, the lab's
            // mock payment API groups all calls for one customer, although a customer may well pay twice.
            TaskBond::NeitherKeyNorOperationId => true,
        }
    }

    /// The keys that one caller has given to more than one task.
    fn keys_of_several_tasks(&self) -> HashSet<Fingerprint> {
        let keys = self.ledger.task_indices().filter_map(|task| self.caller_and_key(task));
        let mut seen = HashSet::new();
        keys.filter(|key| !seen.insert(*key)).collect()
    }

    fn caller_and_key(&self, task: usize) -> Option<Fingerprint> {
        LinkRule::SameCallerAndKey.fingerprint(self.ledger.task_identity(task))
    }

    fn service_handled_first_call(&self, task: usize) -> bool {
        let first_call = self.ledger.tasks.all[task].first_call;
        let mut deliveries = self.deliveries(task).filter(|delivery| delivery.call == first_call);
        self.ledger.calls_with_effect.contains(&first_call)
            || deliveries.any(|delivery| delivery.response.outcome.looks_successful())
    }
}
