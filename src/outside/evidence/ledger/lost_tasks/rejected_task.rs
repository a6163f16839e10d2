//! Finds a task that the service rejected, and that only seems to have an effect.
//!
//! For example, an order for a book arrives twice, an order for a lamp is rejected, and the count rises by two. The
//! requests overlapped, so the lab had to guess their effects, and gave one to the lamp. That effect is more likely a
//! second book.

use crate::evidence::Outcome;
use crate::evidence::ledger::judge::Judge;

impl Judge<'_> {
    pub(super) fn has_repeat_credited_to_rejected_task(&self) -> bool {
        let ledger = self.ledger;
        let has_repeat = ledger.task_indices().any(|task| self.count_unrejected_deliveries(task) > 1);
        if !has_repeat {
            return false;
        }
        let mut always_rejected = ledger.task_indices().filter(|task| self.count_unrejected_deliveries(*task) == 0);
        // A similar request could be the rejected task's retry, and then the task is not lost.
        always_rejected.any(|task| ledger.task_results[task].was_credited_by_guess && !self.has_similar_request(task))
    }

    fn count_unrejected_deliveries(&self, task: usize) -> usize {
        self.deliveries(task).filter(|delivery| delivery.response.outcome != Outcome::Rejected).count()
    }

    /// Whether another task has the same route and payload, apart from fields such as `timestamp` and `note`.
    fn has_similar_request(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let request = ledger.task_identity(task).route_and_essential_payload();
        ledger
            .task_indices()
            .any(|other| other != task && ledger.task_identity(other).route_and_essential_payload() == request)
    }
}
