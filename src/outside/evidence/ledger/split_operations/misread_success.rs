//! The lab reads a response's body for errors, and can be wrong. For example, "201 Created" returns a new support
//! ticket whose text mentions a timeout. The lab lists that task as failed, although its client saw a success.

use crate::evidence::Outcome;
use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    /// Whether a task's only response was probably a success, although the lab read its body as an error.
    pub(super) fn is_probably_misread_success(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let [only_delivery] = ledger.task_results[task].deliveries[..] else { return false };
        let delivery = &ledger.deliveries[only_delivery];
        let status = delivery.response.status;

        let is_2xx_with_error_body =
            matches!(status, Some(200..=299)) && delivery.response.outcome == Outcome::Ambiguous;
        if !is_2xx_with_error_body {
            return false;
        }

        // "201 Created" suggests a success. So does an endpoint at which the lab has never recognised a success,
        // because all its normal responses may read like errors.
        let has_recognised_success = self.endpoints_with_success.contains(&ledger.endpoint(task));
        let may_be_normal_response = status == Some(201) || !has_recognised_success;
        // The client seems to have accepted the response if no fault interfered, and the client reported no failure.
        let client_accepted_it = !ledger.tasks.all[task].was_faulted && !ledger.has_client_failed;
        // The count confirms the success if it rose by one, and no other task was running that could have raised it.
        let count_confirms_it = delivery.effects == 1 && !delivery.overlaps_other_task;
        may_be_normal_response && client_accepted_it && count_confirms_it
    }
}
