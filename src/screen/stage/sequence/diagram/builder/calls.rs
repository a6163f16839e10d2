//! Follows the model's tool calls through the [steps](crate::stage#terms) of the harness, and decides which calls the
//! stage quotes.
//!
//! The words of a call usually do not matter. But if the model writes "March invoice", and rewords its retry as "Bill
//! for March", those words explain the run, so both calls are *quoted*.
//!
//! How a call is drawn also depends on whether the harness sends it. So a new call gets no rows at first. It is
//! *pending* until the harness acts, and the code that draws that action then takes the call.

use retryscope_core::model::{AgentId, ArgsId, Time};
use retryscope_core::trace::steps::{self, HarnessStep, RecordState, StepKind};
use retryscope_core::trace::{ChargeId, Response};

use super::DiagramBuilder;
use crate::stage::sequence::diagram::{AgentActivity, AgentEntry, Cell, LedgerEntry, ModelCall, RecordRow};
use crate::stage::sequence::model::changes_arguments;

#[derive(Clone, Copy)]
pub(super) enum PendingCall {
    /// `previous` holds the arguments of the call before this call.
    Quoted {
        call: ModelCall,
        previous: Option<ArgsId>,
    },
    Unquoted,
    /// No call is pending. For example, the call was already drawn when it began to wait for an attempt in flight.
    None,
}

impl DiagramBuilder<'_> {
    /// Takes the agent's pending call, and decides whether to quote it. The call's arguments are remembered, so that
    /// the next call can be compared with them.
    pub(super) fn take_pending_call(&mut self, agent: AgentId, attempt: u32) -> PendingCall {
        let state = &mut self.call_states[agent.index()];
        let Some(args) = state.pending_args.take() else { return PendingCall::None };
        let previous = state.last_args.replace(args);

        // A lesson page can supply the text of the first agent's first few calls. Those are always quoted.
        let is_scripted = agent.index() == 0 && (1..=self.input.options.scripted_calls).contains(&(attempt as usize));
        // If the arguments can change in this run, the first call is quoted, and so is each change.
        let is_real_client = self.trace.observed().is_some();
        let can_change = is_real_client || changes_arguments(self.trace, agent);
        let has_new_args = previous != Some(args);

        if is_scripted || (can_change && has_new_args) {
            PendingCall::Quoted { call: ModelCall { attempt, args }, previous }
        } else {
            PendingCall::Unquoted
        }
    }

    /// The rows of a quoted call in a run that draws its saved record: only one, unless the wording is wrapped.
    pub(super) fn call_beside_record(&self, call: ModelCall) -> Vec<AgentEntry> {
        let wording_lines = 0..self.input.options.wording_lines.of_call(call);
        let mut entries = vec![AgentEntry::Record(RecordRow::Call(call))];
        entries.extend(wording_lines.map(|index| AgentEntry::WordingLine(call, index)));
        entries
    }

    /// The rows below a call's heading: only one, unless the wording is wrapped.
    pub(super) fn wording_entries(&self, call: ModelCall) -> Vec<AgentEntry> {
        match self.input.options.wording_lines.of_call(call) {
            0 => vec![AgentEntry::CallWording(call)],
            lines => (0..lines).map(|index| AgentEntry::WordingLine(call, index)).collect(),
        }
    }

    /// Whether a call without a quote may get a row, such as `model asks again`. A crowded picture leaves it out.
    pub(super) fn has_room_for_unquoted_calls(&self) -> bool {
        !self.input.is_side_by_side && self.trace.agents().len() == 1
    }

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

    /// Most steps get no row, because they lead to an attempt, which has its own. A step gets rows if a person decides,
    /// if another agent has completed the record, or if a harness with a pinned key sends nothing:
    ///
    /// ```text
    /// model asks again
    /// harness BLOCKS the repeat
    /// ```
    ///
    /// Here the step `Called` comes first. Its call is pending. The step `BlocksRepeat` then adds both rows. They form
    /// an [exchange](crate::stage::sequence#terms).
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
            PendingCall::Quoted { call, .. } if self.input.options.draws_record_box => &self.call_beside_record(call),
            // `model retries in other words`, and below it `description: "Bill for March"`
            PendingCall::Quoted { call, previous } => {
                &[vec![AgentEntry::CallHeading { call, previous }], self.wording_entries(call)].concat()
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

/// What one agent's model and harness have done so far.
#[derive(Clone, Copy, Default)]
pub(super) struct CallState {
    pending_args: Option<ArgsId>,
    /// The arguments of the latest call that was taken.
    last_args: Option<ArgsId>,
    /// The number of the latest attempt.
    pub(super) attempt: u32,
    /// Whether the harness has saved a new record for the current call.
    pub(super) has_saved_record: bool,
    /// Whether the harness's latest step made the call wait for an attempt in flight.
    pub(super) is_queued_behind_attempt: bool,
}

impl CallState {
    /// The state for a diagram that starts midway through a run.
    pub(super) fn after_attempt(attempt: u32, args: Option<ArgsId>) -> Self {
        Self { attempt, last_args: args, ..Self::default() }
    }

    const fn receive_call(&mut self, args: ArgsId) {
        self.pending_args = Some(args);
    }

    pub(super) fn assume_call_if_none_is_pending(&mut self, args: ArgsId) {
        self.pending_args.get_or_insert(args);
    }

    /// Forgets the pending call, so that it never gets a row.
    const fn discard_call(&mut self) {
        self.pending_args = None;
    }

    /// After a restart or a rerun, the agent's next call is not compared with an earlier one.
    fn start_over(&mut self) {
        *self = Self { attempt: self.attempt, ..Self::default() };
    }
}
