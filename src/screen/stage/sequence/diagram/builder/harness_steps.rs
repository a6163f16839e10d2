//! Adds the rows for the *steps* of a harness, such as receiving the model's call or blocking it. A trace keeps its
//! steps in a list of their own, apart from its events.
//!
//! Most steps get no row, because they lead to an attempt, which has its own. A step gets rows if a person decides,
//! if another agent has completed the record, or if a harness with a pinned key sends nothing:
//!
//! ```text
//! model asks again
//! harness BLOCKS the repeat
//! ```
//!
//! Here the step `Called` comes first. Its call is *pending*, and has no row, until the harness acts on it. The step
//! `BlocksRepeat` then adds both rows. They form an *exchange*, which has extra space above it.
//!
//! The call is *quoted*, which means that its words are shown, if those words explain the run. That is so if the model
//! has reworded the call, or if a lesson page supplies its text.

use retryscope_core::internal::steps::{self, HarnessStep, RecordState, StepKind};
use retryscope_core::model::Time;
use retryscope_core::trace::{ChargeId, Response};

use super::DiagramBuilder;
use super::calls::PendingCall;
use crate::stage::sequence::diagram::{AgentActivity, AgentEntry, Cell, LedgerEntry, RecordRow};

impl DiagramBuilder<'_> {
    /// Adds the harness's steps that come before the event at `event_index`, and no later than `until`.
    pub(super) fn add_steps_before_event(&mut self, event_index: usize, until: Time) {
        let all_steps = steps::all(self.trace);
        while let Some(step) = all_steps.get(self.next_step)
            && step.events_before as usize <= event_index
            && step.at <= until
        {
            self.next_step += 1;
            self.add_rows_due_by(step.at);
            self.add_step(step);
        }
    }

    fn add_step(&mut self, step: &HarnessStep) {
        let state = &mut self.call_states[step.agent.index()];
        // A call can be queued behind a running attempt. It stays queued only if this step is another `Waits`.
        let was_queued = state.is_queued_behind_attempt;
        state.is_queued_behind_attempt = matches!(step.kind, StepKind::Waits(_));

        match step.kind {
            StepKind::Called(args) => state.receive_call(args),
            StepKind::Saves(_) => state.has_saved_record = true,
            StepKind::Restarts | StepKind::RepeatsTurn | StepKind::RunsAgain => state.start_over(),
            StepKind::Waits(_) => {
                // Consecutive waits share one row.
                if !was_queued {
                    self.add_step_without_request(step);
                    self.rows.set_activity(step.agent, AgentActivity::Waiting { since: step.at });
                }
            }
            // A blocked call gets no rows in a run in which a person decides. The decision is drawn instead.
            StepKind::BlocksRepeat if self.input.options.has_deciding_person => state.discard_call(),
            StepKind::PersonDecides { found, .. } => self.add_person_decision(step, found),
            StepKind::BlocksChangedCall(_) | StepKind::ReturnsStoredResult(_) | StepKind::BlocksRepeat => {
                self.add_step_without_request(step);
            }
            // After each attempt, the harness stores the result in the pinned key's record. The step holds the
            // response, if any, and the record's new state.
            StepKind::Stores(response, RecordState::Completed) => {
                // Normally the attempt has succeeded, and the row of its response is enough. But this agent may have
                // timed out while another agent completed the same record. That needs a row: `harness finds it done`.
                let has_attempt_succeeded = matches!(response, Some(Response::Success { .. }));
                if !has_attempt_succeeded {
                    self.add_step_without_request(step);
                }
            }
            StepKind::Sends(..) | StepKind::Stores(..) | StepKind::Confirms | StepKind::WaitsForPerson(_) => {}
        }
    }

    /// Adds a person's look at the ledger, and their decision after a report of "unknown".
    fn add_person_decision(&mut self, step: &HarnessStep, found: Option<ChargeId>) {
        let HarnessStep { at, agent, .. } = *step;
        self.rows.push_person_looking(
            Cell { at, agent, entry: AgentEntry::PersonLooks(found) },
            LedgerEntry::FoundByPerson(found),
        );
        let runs_again = steps::is_rerun_by_person(self.trace, agent, at);
        self.rows.push_agent_cell(Cell { at, agent, entry: AgentEntry::PersonDecides { step: *step, runs_again } });
    }

    /// Adds a step such as `harness BLOCKS the repeat`, below any rows for the pending call. The agent becomes idle.
    fn add_step_without_request(&mut self, step: &HarnessStep) {
        let HarnessStep { at, agent, .. } = *step;
        let is_side_by_side = self.input.is_side_by_side;
        // The call is numbered like the attempt that it would have become.
        let attempt = self.call_states[agent.index()].attempt + 1;

        let call_entries: &[AgentEntry] = match self.take_pending_call(agent, attempt) {
            // `model rewords`, in runs that are drawn side by side
            PendingCall::Quoted { call, previous } if is_side_by_side => &[AgentEntry::CallHeading { call, previous }],
            // `model rewords it as "Bill for March"`, in a run that draws its saved record
            PendingCall::Quoted { call, .. } if self.input.options.draws_record_box => {
                &[AgentEntry::Record(RecordRow::Call(call))]
            }
            // `model retries in other words`, and below it `description: "Bill for March"`
            PendingCall::Quoted { call, previous } => {
                &[AgentEntry::CallHeading { call, previous }, AgentEntry::CallWording(call)]
            }
            // `model asks again`
            PendingCall::Unquoted if self.has_room_for_unquoted_calls() => {
                &[AgentEntry::UnquotedCall { is_repeat: true }]
            }
            PendingCall::Unquoted | PendingCall::None => &[],
        };
        let entries = call_entries.iter().copied().chain([AgentEntry::HarnessWithholds(*step)]);
        self.rows.start_exchange_with_rows(entries.map(|entry| Cell { at, agent, entry }));
        self.rows.set_activity(agent, AgentActivity::Idle);
    }
}
