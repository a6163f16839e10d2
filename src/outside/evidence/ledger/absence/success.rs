//! In a lab run, the service answered a task with a success, but the lab found no effect for it. This file says why.
//!
//! With the lab's own mock service, that task is simply lost. A real service allows four explanations, tried in order:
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

        // The mock reports every effect with its call, so the lab has overlooked none.
        if self.ledger.counting == Counting::PerCall {
            return if shares_key { Absence::MistakenForOtherTask } else { Absence::Missing };
        }

        if self.looks_like_read(task) {
            return Absence::LikelyRead;
        }

        // To call a task lost, the lab must have seen that its count can rise at all.
        let count_works = !self.ledger.endpoints_with_effect.is_empty();
        if count_works && (shares_key || self.got_other_tasks_response(task)) {
            return self.explain_confusion_with_other_task(task);
        }

        if self.got_only_marked_replays(task) {
            return Absence::Unknown(self.doubt_about_replays(task));
        }
        Absence::Unknown(Doubt::CountIncomplete)
    }

    fn looks_like_read(&self, task: usize) -> bool {
        // A replay suggests a write that the service skipped. A header may mark it, or its body may give it away.
        let got_replay = self.got_only_marked_replays(task) || self.got_other_tasks_response(task);
        self.has_uncounted_endpoint(task) && !got_replay
    }

    fn got_only_marked_replays(&self, task: usize) -> bool {
        self.has_outcome(task, Outcome::Replay) && !self.has_outcome(task, Outcome::Success)
    }

    /// A task that the service took for another one is lost, unless the service was right. The lab may have listed one
    /// operation as two tasks, because its request changed.
    fn explain_confusion_with_other_task(&self, task: usize) -> Absence {
        // The link selects the tasks that may be the same operation. If this task has a name, such as an order number,
        // they must share it.
        let identity = self.ledger.identity(task);
        let link = if identity.name.is_some() { Link::SameName } else { Link::AnyTask };

        // This task may be a retry. Either it began while another was waiting for one, even if that task succeeded
        // later, or another task took effect and never succeeded for its client.
        let is_unnamed_after_failure = identity.name.is_none() && self.ledger.tasks.all[task].follows_failure;
        if is_unnamed_after_failure || self.links.matches_failed_task_with_effect(task, link) {
            return Absence::Unknown(Doubt::PossibleRetry);
        }
        // Or this task timed out, and a later task may be its retry.
        if self.ledger.failed_for_client(task) && self.links.matches_later_task_with_effect(task, link) {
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
