//! In a lab run, the service answered a task with a success, but the lab found no effect for it. This file says why.
//!
//! The lab's own mock service reports every effect, so there the task is certainly lost. With a real service, this file
//! tries four explanations in order:
//!
//! 1. The request writes nothing that the lab counts, like a login.
//! 2. The service took it for another task of this run, as when two different orders share a key.
//! 3. The service replayed some other earlier response, such as one from before this run.
//! 4. The service did write, and the lab's count missed it.

use super::AbsenceReason;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::LinkRule;
use crate::evidence::{Doubt, Outcome};

impl Judge<'_> {
    pub(super) fn explain_success_without_effect(&self, task: usize) -> AbsenceReason {
        let shares_key = self.ledger.tasks.any_other_task_has_same_key(task);

        // The mock reports every effect, so the task is lost. A shared idempotency key is the likely cause.
        if self.ledger.is_service_mock() {
            return if shares_key { AbsenceReason::MistakenForOtherTask } else { AbsenceReason::Missing };
        }

        // 1. The request writes nothing that is counted.
        if self.looks_like_read(task) {
            return AbsenceReason::UncountedEndpoint;
        }

        // 2. The service took it for another task. Skip this step if no task has an effect. The count may then be
        //    broken, and cannot show that a task was lost.
        let any_task_has_effect = !self.ledger.endpoints_with_credited_effect.is_empty();
        if any_task_has_effect && (shares_key || self.got_response_of_other_task(task)) {
            return self.explain_confusion_with_other_task(task);
        }

        // 3. The service replayed some other response.
        if self.got_only_marked_replays(task) {
            return AbsenceReason::Unknown(self.doubt_about_replays(task));
        }

        // 4. The count missed the write.
        AbsenceReason::Unknown(Doubt::CountIncomplete)
    }

    /// Whether the task's endpoint succeeds without ever raising the count, as `POST /login` does.
    fn looks_like_read(&self, task: usize) -> bool {
        // Only writes need deduplication, so a request that got a replay is taken for a write.
        let got_replay = self.got_only_marked_replays(task) || self.got_response_of_other_task(task);
        self.has_uncounted_endpoint(task) && !got_replay
    }

    /// Whether the task's successes all had a header such as `Idempotent-Replayed: true`.
    fn got_only_marked_replays(&self, task: usize) -> bool {
        self.has_outcome(task, Outcome::Replay) && !self.has_outcome(task, Outcome::Success)
    }

    /// The service took this task for another task, which normally means that this task is lost.
    ///
    /// But the service may be right. If a client changes its request for a retry, the lab lists one operation as two
    /// tasks. The same can happen if the client repeats an operation that is already complete.
    fn explain_confusion_with_other_task(&self, task: usize) -> AbsenceReason {
        if self.may_be_changed_retry(task) || self.may_be_original_of_changed_retry(task) {
            return AbsenceReason::Unknown(Doubt::PossibleRetry);
        }
        if self.may_repeat_completed_operation(task) {
            return AbsenceReason::Unknown(Doubt::PossibleRepeat);
        }
        AbsenceReason::MistakenForOtherTask
    }

    /// For example, the original order for "a book" timed out, and this task orders "one book".
    fn may_be_changed_retry(&self, task: usize) -> bool {
        // The original must have the same operation ID, such as an order number.
        if self.ledger.task_identity(task).operation_id.is_some() {
            return self.retry_links.has_possible_original_with_effect(task, LinkRule::SameOperationId);
        }

        // There is no ID to compare, so any task that awaited a retry when this task began could be the original.
        if self.ledger.tasks.all[task].began_while_other_task_awaited_retry {
            return true;
        }
        // So could any task that took effect without its client ever receiving a success.
        self.retry_links.has_possible_original_with_effect(task, LinkRule::AnyTask)
    }

    /// For example, this task orders "a book" and is delayed. The client times out, and "one book" takes effect first.
    fn may_be_original_of_changed_retry(&self, task: usize) -> bool {
        // A client that received this task's success had no reason to retry.
        if !self.ledger.failed_for_client(task) {
            return false;
        }
        let has_id = self.ledger.task_identity(task).operation_id.is_some();
        let rule = if has_id { LinkRule::SameOperationId } else { LinkRule::AnyTask };
        self.retry_links.has_possible_retry_with_effect(task, rule)
    }

    /// A job may have run again, and sent a completed order with a new key or timestamp. Or the client may have resent
    /// that order with the same key and payload, even to another URL.
    fn may_repeat_completed_operation(&self, task: usize) -> bool {
        self.is_rerun_of_task_with_effect(task) || self.has_key_and_payload_of_task_with_effect(task)
    }

    /// A task got only replays. The doubt depends on where the replayed response came from.
    fn doubt_about_replays(&self, task: usize) -> Doubt {
        // A job may have run again, and sent a completed order with a new key or timestamp.
        if self.is_rerun_of_task_with_effect(task) {
            return Doubt::PossibleRepeat;
        }
        // A shared key gets past step 2 only if no task has an effect. Another task with this key may then have
        // received the original response, and the count has missed that task's effect.
        if self.ledger.tasks.any_other_task_has_same_key(task) && self.run_has_non_replay_success {
            return Doubt::CountIncomplete;
        }
        // Nothing in this run can have caused the response, so the key is left over from an earlier run.
        Doubt::StaleKey
    }
}
