//! Checks whether the lab has merged two operations into one task, and so overlooked a loss.
//!
//! The lab groups the client's requests (*calls*) into a task if they look alike. For example, a client orders a book
//! twice under different keys, and one order is counted. That looks like a retry that the service deduplicated. But if
//! the client wanted two books, one is lost.

use std::collections::HashSet;

use super::judge::Judge;
use super::links::Link;
use crate::evidence::tasks::Bond;
use crate::evidence::{Doubt, Fingerprint};

impl Judge<'_> {
    pub(super) fn doubt_if_one_task_is_two(&self) -> Option<Doubt> {
        let tasks = &self.ledger.tasks;
        let calls_of_tasks_with_one_effect =
            tasks.calls.iter().filter(|call| self.ledger.accounts[call.task].effects == 1);
        // The client charged 20, received a success, and then charged 35 in what the lab took for the same task.
        if calls_of_tasks_with_one_effect.clone().any(|call| tasks.has_changed_payload_despite_success(call)) {
            return Some(Doubt::ChangedPayload);
        }

        let shared_keys = self.keys_of_several_tasks();
        for call in calls_of_tasks_with_one_effect {
            // The bond is what the call has in common with the first call of its task.
            let may_be_other_operation = match call.bond {
                // The same key and the same payload, say.
                Bond::Firm => false,
                // A key proves nothing if the client uses it for several tasks.
                Bond::OnlyKey => self.caller_and_key(call.task).is_some_and(|key| shared_keys.contains(&key)),
                // The two books above, or charges of 20 and 35 that share only the field that `--key` selects. The
                // later call may be a new operation if the client already had a success, or if the service never
                // handled the first call.
                Bond::OnlyPayload | Bond::OnlyName => {
                    call.follows_success || !self.service_handled_first_call(call.task)
                }
                // The mock payment API groups calls by customer, but one customer may well pay twice.
                Bond::OnlyCustomer => true,
            };
            if may_be_other_operation {
                // The call is a new operation, or else a repeat (after a success) or a retry (before one).
                return Some(if call.follows_success { Doubt::PossibleRepeat } else { Doubt::PossibleRetry });
            }
        }
        None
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

    /// Whether the service handled a task's first call. If it did, a single effect shows that the service itself took
    /// the later call for a retry. If the first call was lost, two separate orders would also leave a single effect.
    fn service_handled_first_call(&self, task: usize) -> bool {
        let first_call = self.ledger.tasks.all[task].first_call;
        let mut deliveries = self.deliveries(task).filter(|delivery| delivery.call == first_call);
        self.ledger.calls_with_effect.contains(&first_call)
            || deliveries.any(|delivery| delivery.response.outcome.looks_successful())
    }
}
