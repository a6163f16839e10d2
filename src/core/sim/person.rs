//! The person who resolves a pinned key's record after the agent has reported "unknown".
//!
//! They wait, and then read the ledger. If the operation has an effect there, they resolve it as completed. Otherwise
//! they resolve it as failed, and the agent runs it again.
//!
//! For example, a request takes 90 s and the person waits only 10 s. They find nothing, the agent sends a second
//! request, and both take effect.
//!
//! The person counts as one more [active agent](crate::sim#terms) until they have decided.

use super::Run;
use super::agent::Phase;
use super::queue::{ScheduledAction, ScheduledEvent};
use super::record::Resolution;
use crate::trace::steps::StepKind;
use crate::trace::{MessageId, Recorder};

impl<R: Recorder> Run<'_, R> {
    /// Starts the person's wait, after the current agent has reported an unknown outcome.
    #[cold]
    pub(super) fn ask_person_if_any(&mut self) {
        // Only the circumstance `person-decides` adds a person.
        let Some(rules) = self.rules else { return };
        let Some(wait) = rules.person_wait_time else { return };
        // Only a pinned key has a record to resolve.
        if rules.for_agent(self.agent_id).key_source.pin_options().is_none() {
            return;
        }

        // Do not ask if the agent has reported "unknown" because its retry changed a material argument, such as the
        // amount. Neither "completed" nor "failed" would say which amount is right.
        let last_step = self.state.rules_state.harness_steps.last();
        let has_refused_changed_retry =
            last_step.is_some_and(|step| matches!(step.kind, StepKind::BlocksChangedCall(_)));
        if has_refused_changed_retry {
            return;
        }

        // A person is asked only once about each operation.
        let now = self.now;
        let operation = self.operation_mut();
        let was_already_asked = operation.version_seen_by_person.is_some();
        if was_already_asked {
            return;
        }
        let Some(record) = &operation.record else { return };

        // Remember the record's version, which changes if another attempt starts. The record then rejects a decision
        // of "failed", because that attempt may still take effect.
        operation.version_seen_by_person = Some(record.version(now));
        let at = now + wait;
        self.log_step(StepKind::WaitsForPerson(at));

        self.active_agents += 1;
        // Every queued event needs a message id, but this one does not use it.
        let message = MessageId::from_index(0);
        let what = ScheduledAction::PersonChecksLedger;
        self.state.queue.push(ScheduledEvent { at, agent: self.agent_id, message, what });
    }

    /// Ends the person's wait. They read the ledger, and resolve the record.
    #[cold]
    pub(super) fn let_person_decide(&mut self) {
        self.active_agents -= 1;
        let now = self.now;
        let operation = self.operation_mut();
        let effect = operation.first_effect;
        let (Some(record), Some(version_seen)) = (&mut operation.record, operation.version_seen_by_person) else {
            return;
        };

        let resolution = if effect.is_some() { Resolution::Completed } else { Resolution::Failed };
        let is_accepted = record.resolve(resolution, version_seen, now);
        self.log_step(StepKind::PersonDecides { found: effect, is_accepted });
        // Other agents on the same operation may be waiting for the record to show a result.
        self.wake_waiting_agents();

        // An agent that has restarted during the wait runs the operation again by itself.
        let is_resolved_as_failed = is_accepted && resolution == Resolution::Failed;
        let has_restarted = self.agent.phase != Phase::Reported;
        if is_resolved_as_failed && !has_restarted {
            self.run_again();
        }
    }

    /// Makes an agent that has reported start its operation from the beginning.
    ///
    /// The scenario may plan a crash for after the report. If that crash erases the agent's memory, the agent will
    /// start over, so it has stayed active. Any other crash was cancelled at the report, and is now scheduled again.
    fn run_again(&mut self) {
        if self.agent.is_inactive() {
            self.active_agents += 1;
        }

        self.end_invocation_and_log(StepKind::RunsAgain);
        self.agent.forget_attempts();
        self.reschedule_crashes();
        self.agent.enter_phase(Phase::Starting, self.now);
    }
}
