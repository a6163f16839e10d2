//! `retryscope lab` has injected a fault into a run. The run proves nothing about an operation that the fault missed,
//! so the report lists such tasks as *untested*. This file decides which tasks belong on that list.
//!
//! It is not enough to ask which task the fault touched, because the lab groups requests into tasks by their looks. If
//! a fault hits "a book", the retry "one book" becomes a second task, which no fault touched. The operation was tested
//! all the same.

use super::judge::Judge;
use super::links::Link;

impl Judge<'_> {
    pub(super) fn needs_test(&self, task: usize) -> bool {
        if self.ledger.tasks.all[task].was_faulted || self.has_payload_of_faulted_task(task) {
            return false;
        }
        // From its payload alone, "one book" may as well be a second order.
        if !self.knows_intended_number() {
            return true;
        }

        // With an intended number, as from `--expect 1`, the total will show a lost order. Only a task with an effect
        // then needs a test, unless it looks like the retry of the attempt that the fault hit.
        self.ledger.has_effect(task) && !self.follows_faulted_attempt(task)
    }

    /// Whether a task failed under a fault with this task's route and payload, apart from fields such as `note`.
    fn has_payload_of_faulted_task(&self, task: usize) -> bool {
        // A request may have a name, such as an order number in a header. Equal payloads are then one operation only if
        // their keys and their names are equal too. `SameKeyAndPayload` compares all three.
        let has_name = self.ledger.identity(task).name.is_some();
        let link = if has_name { Link::SameKeyAndPayload } else { Link::SameCallerAndPayload };
        self.links.matches_failed_task_with_fault(task, link)
    }

    /// Whether the previous task is the same write, which failed under a fault and had no effect.
    fn follows_faulted_attempt(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let Some(previous) = task.checked_sub(1) else { return false };
        let failed_without_effect = ledger.failed_for_client(previous) && !ledger.has_effect(previous);
        if !failed_without_effect || !ledger.tasks.all[previous].was_faulted {
            return false;
        }
        // A request that got a 401, say, never reached the code that writes, so its fault tested nothing.
        if self.was_asked_for_credentials_or_input(previous) {
            return false;
        }

        // A request with other fields, such as a dry run, is another write. But a retry that keeps its key may add a
        // field.
        let has_same_fields = ledger.identity(previous).outline.shape == ledger.identity(task).outline.shape;
        let has_same_key = ledger.identity(previous).has_same_key(ledger.identity(task)) == Some(true);
        ledger.endpoint(previous) == ledger.endpoint(task) && (has_same_fields || has_same_key)
    }
}
