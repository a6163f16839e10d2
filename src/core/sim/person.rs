//! The person who resolves a record after a report of unknown.
//!
//! At the report, they note the record's version (`listed`). Then they wait, and read the ledger. If the operation has
//! an effect there, they resolve it as completed. Otherwise they resolve it as failed, and the agent runs it again. For
//! example, a request takes 90 s and the person waits only 10 s. They find nothing, the agent sends a second request,
//! and both take effect.

use super::Run;
use super::agent::{Agent, Phase};
use super::queue::{ScheduledEvent, Step};
use crate::trace::steps::StepKind;
use crate::trace::{MessageId, Recorder};

impl<R: Recorder> Run<'_, R> {
    /// Starts the person's wait, after the current agent has reported an unknown outcome.
    #[cold]
    pub(super) fn ask_person(&mut self) {
        let Some(rules) = self.rules else { return };
        let Some(wait) = rules.person_waits else { return };
        // Only a pinned key has a record to resolve.
        if rules.of(self.id).key.pin().is_none() {
            return;
        }

        // The harness also reports unknown if it refuses a retry with another amount. The simulated person is not asked
        // then, because neither "completed" nor "failed" says which amount is right.
        let has_changed = self.state.shared.steps.last().is_some_and(|step| matches!(step.what, StepKind::Refuses(_)));
        let now = self.now;
        let operation = self.operation();
        let was_asked = operation.listed.is_some();
        if was_asked || has_changed {
            return;
        }
        let Some(record) = &operation.record else { return };

        operation.listed = Some(record.version(now));
        let at = now + wait;
        self.step(StepKind::PersonWaits(at));
        // The run goes on until the person has decided.
        self.active_agents += 1;
        // Every queued event needs a message id, but this one does not use it.
        let message = MessageId::from_index(0);
        self.state.queue.push(ScheduledEvent { at, agent: self.id, message, what: Step::PersonLooks });
    }

    #[cold]
    pub(super) fn let_person_decide(&mut self) {
        self.active_agents -= 1;
        let now = self.now;
        let operation = self.operation();
        let found = operation.effect;
        let (Some(record), Some(listed)) = (&mut operation.record, operation.listed) else { return };
        let is_accepted = record.resolve(found.is_some(), listed, now);
        self.step(StepKind::PersonDecides { found, is_accepted });
        self.wake_waiting_agents();

        // An agent that has restarted meanwhile runs the operation again by itself.
        if is_accepted && found.is_none() && self.agent.phase == Phase::Reported {
            self.run_again();
        }
    }

    fn run_again(&mut self) {
        // An agent with a crash or a repeated turn ahead of it still counts as active.
        if self.agent.wakes_at == Agent::NEVER {
            self.active_agents += 1;
        }
        self.end_call(StepKind::RunsAgain);
        self.agent.forgotten = self.agent.attempt;
        // A crash that would have been harmless after the report can hit the new call.
        self.agent.crashes_at = self.agent.crashes_at.min(self.next_crash(|_| true));
        self.agent.wait(Phase::Starting, self.now);
    }
}
