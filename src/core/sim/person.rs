//! The person who resolves a pinned key's record after the agent has reported "unknown".
//!
//! They wait, and then read the ledger. If the operation has an effect there, they resolve it as completed. Otherwise
//! they resolve it as failed, and the agent runs it again.
//!
//! For example, a request takes 90 s and the person waits only 10 s. They find nothing, the agent sends a second
//! request, and both take effect.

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
        // `rules` holds the run's circumstances, if it has any. Only the circumstance `person-decides` adds a person.
        let Some(rules) = self.rules else { return };
        let Some(wait) = rules.person_wait_time else { return };
        // Only a pinned key has a record to resolve.
        if rules.for_agent(self.agent_id).key_source.pin_options().is_none() {
            return;
        }

        // The harness also reports unknown if it refuses a retry with another amount. The simulated person is not asked
        // then, because neither "completed" nor "failed" says which amount is right.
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

        // Remember the record's version. If another attempt starts during the wait, it may take effect unseen by the
        // person. That attempt changes the version, and `resolve` then rejects a decision of "failed".
        operation.version_seen_by_person = Some(record.version(now));
        let at = now + wait;
        self.log_step(StepKind::WaitsForPerson(at));
        // A run goes on while any agent is active. Count the person as an active agent until they have decided.
        self.active_agents += 1;
        // Every queued event needs a message id, but this one does not use it.
        let message = MessageId::from_index(0);
        let what = ScheduledAction::PersonChecksLedger;
        self.state.queue.push(ScheduledEvent { at, agent: self.agent_id, message, what });
    }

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
        self.wake_waiting_agents();

        // After "failed", the operation must run again. An agent that is still in the phase `Reported` has to be told
        // so. Any other agent has restarted during the wait, and runs the operation again by itself.
        if is_accepted && resolution == Resolution::Failed && self.agent.phase == Phase::Reported {
            self.run_again();
        }
    }

    /// Makes an agent that has reported start its operation from the beginning.
    fn run_again(&mut self) {
        // Count the agent as active again. It is still active if it awaits a crash that will erase its memory.
        if self.agent.is_inactive() {
            self.active_agents += 1;
        }

        // An *invocation* is one execution of the tool, with all its retries. The agent starts a new invocation.
        self.end_invocation_and_log(StepKind::RunsAgain);
        self.agent.forget_attempts();
        // A crash that keeps the agent's memory was cancelled at the report, as harmless. Now it matters again.
        self.reschedule_crashes();
        self.agent.enter_phase(Phase::Starting, self.now);
    }
}
