//! In a lab run, the service answered a task with a success, but the lab found no effect for it. This file says why.
//!
//! The lab's own mock service reports every effect, so there the task is certainly lost. With a real service, this file
//! tries four explanations in order:
//!
//! 1. The request writes nothing that the lab counts, like a login.
//! 2. The service took it for another task of this run, as when a lamp is ordered under the book's key.
//! 3. The service replayed some other earlier response, such as one from before this run.
//! 4. The service did write, and the lab's count missed it.

use super::Absence;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::ledger::links::Link;
use crate::evidence::{Counting, Doubt, Outcome};

impl Judge<'_> {
    pub(super) fn explain_success_without_effect(&self, task: usize) -> Absence {
        let shares_key = self.ledger.tasks.any_other_task_has_same_key(task);

        // The service is the mock, so the task is lost. If another task has the same key, the shared key is blamed.
        if self.ledger.counting == Counting::PerCall {
            return if shares_key { Absence::MistakenForOtherTask } else { Absence::Missing };
        }

        // 1. The request writes nothing that is counted.
        if self.looks_like_read(task) {
            return Absence::LikelyRead;
        }

        // 2. The service took it for another task. This can end in calling the task lost, so the lab must first have
        //    seen that its count can rise at all.
        let count_works = !self.ledger.endpoints_with_credited_effect.is_empty();
        if count_works && (shares_key || self.got_response_of_other_task(task)) {
            return self.explain_confusion_with_other_task(task);
        }

        // 3. The service replayed some other response.
        if self.got_only_marked_replays(task) {
            return Absence::Unknown(self.doubt_about_replays(task));
        }

        // 4. The count missed the write.
        Absence::Unknown(Doubt::CountIncomplete)
    }

    fn looks_like_read(&self, task: usize) -> bool {
        // A service replays writes that it has skipped, so a request that got a replay is not taken for a read. A
        // *marked* replay has a header such as `Idempotent-Replayed: true`.
        let got_replay = self.got_only_marked_replays(task) || self.got_response_of_other_task(task);
        self.has_uncounted_endpoint(task) && !got_replay
    }

    fn got_only_marked_replays(&self, task: usize) -> bool {
        self.has_outcome(task, Outcome::Replay) && !self.has_outcome(task, Outcome::Success)
    }

    /// The service took this task for another task, which normally means that this task is lost.
    ///
    /// But the service may be right. If a client changes its request for a retry, the lab lists one operation as two
    /// tasks. Each rule below looks for a sign of such a split.
    fn explain_confusion_with_other_task(&self, task: usize) -> Absence {
        // A task may have a name, such as an order number. Only tasks with the same name can then be the same
        // operation. Without a name, any task can.
        let identity = self.ledger.identity(task);
        let candidates = if identity.name.is_some() { Link::SameName } else { Link::AnyTask };

        // An order failed, and this task began while that order was waiting for a retry. This task may be the retry.
        if identity.name.is_none() && self.ledger.tasks.all[task].follows_failure {
            return Absence::Unknown(Doubt::PossibleRetry);
        }
        // An order took effect, but its client never received a success. Again, this task may be the retry.
        if self.links.possible_original_took_effect(task, candidates) {
            return Absence::Unknown(Doubt::PossibleRetry);
        }
        // This task's own success never reached the client. A later task took effect, and may be the retry.
        if self.ledger.failed_for_client(task) && self.links.possible_retry_took_effect(task, candidates) {
            return Absence::Unknown(Doubt::PossibleRetry);
        }

        // The client may have sent a completed order again: in a rerun of its job, or under the same key on any route.
        let may_be_repeat = self.is_rerun_of_task_with_effect(task)
            || identity.keyed_payload().is_some_and(|payload| self.keyed_payloads_with_effect.contains(&payload));
        if may_be_repeat { Absence::Unknown(Doubt::PossibleRepeat) } else { Absence::MistakenForOtherTask }
    }

    /// A task got only replays. The doubt depends on where their original response came from.
    fn doubt_about_replays(&self, task: usize) -> Doubt {
        // A job may have run again, and the service has rightly recognised an order that was already complete.
        if self.is_rerun_of_task_with_effect(task) {
            return Doubt::PossibleRepeat;
        }
        // Another task with this key may have received the original, and the count has missed that task's effect.
        if self.ledger.tasks.any_other_task_has_same_key(task) && self.run_has_non_replay_success {
            return Doubt::CountIncomplete;
        }
        // Nothing in this run can be the original, so an earlier run used the key.
        Doubt::StaleKey
    }
}
