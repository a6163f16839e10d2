//! Checks whether the lab has merged two operations into one task, and so overlooked a loss.
//!
//! The lab groups the client's requests (*calls*) into a task if they look alike. For example, a client orders a book
//! twice under different keys, and one order is counted. That looks like a retry that the service deduplicated. But if
//! the client wanted two books, one is lost.
//!
//! The lab also groups calls that have the same *name*, which is the value of a field that the user has chosen. With
//! `--key customer`, charges of 20 and of 35 for one customer are one task.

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

        // The clearest case comes first. A client stops retrying once it has a success. So if it charges 20, receives a
        // success, and then charges 35, the second call is probably a new operation.
        if calls_of_tasks_with_one_effect.clone().any(|call| tasks.has_changed_payload_despite_success(call)) {
            return Some(Doubt::ChangedPayload);
        }

        let shared_keys = self.keys_of_several_tasks();
        for call in calls_of_tasks_with_one_effect {
            // The bond is what the call has in common with the first call of its task.
            let may_be_other_operation = match call.bond {
                // Nothing suggests a second operation. For example, both the key and the payload are the same.
                Bond::Firm => false,
                // A key proves nothing if the client uses it for several tasks.
                Bond::OnlyKey => self.caller_and_key(call.task).is_some_and(|key| shared_keys.contains(&key)),
                // `OnlyPayload` is an equal request under a new key. `OnlyName` is a changed request under the same
                // name, such as a charge of 35 after a charge of 20 has timed out. Either may be a new operation if the
                // client already had a success, or if the service never handled the first call.
                Bond::OnlyPayload | Bond::OnlyName => {
                    call.follows_success || !self.service_handled_first_call(call.task)
                }
                // Usually the calls share only their customer in the mock payment API. A customer may well pay twice.
                Bond::Loose => true,
            };
            if may_be_other_operation {
                // The lab cannot tell whether the call is a new operation or a resend. The doubt is named after the
                // resend, which is a "repeat" if it follows a success, and otherwise a "retry".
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
