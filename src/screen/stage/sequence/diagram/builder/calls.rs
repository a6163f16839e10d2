//! Adds the rows for each of the model's tool calls, once the harness has acted on the call.
//!
//! The model writes a *call*. Usually the harness then makes an attempt to send it:
//!
//! ```text
//! model retries in other words     the call
//! description: "Bill for March"
//! harness sends it                 the attempt
//! ```
//!
//! With a pinned key, the harness may instead send nothing:
//!
//! ```text
//! model asks again                 the call
//! harness BLOCKS the repeat        what the harness does instead
//! ```
//!
//! Each of these groups of rows is an *exchange*, and has extra space above it.
//!
//! How a call is drawn depends on what the harness does next. So a new call gets no rows at first, and is *pending*.
//! [`DiagramBuilder::add_attempt`] draws a pending call that is sent, and [`DiagramBuilder::add_step_without_request`]
//! draws a pending call that is not sent.
//!
//! A *step* is an action of the harness, such as receiving a call or blocking it. A trace keeps its steps in a list of
//! their own, apart from its events.
//!
//! A step can also be a person's decision after a report of "unknown". That gets two rows: the person looks in the
//! ledger, and then decides.

mod sent;

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps::{self, HarnessStep, RecordState, StepKind};
use retryscope_core::model::{AgentId, ArgsId, Time};
use retryscope_core::trace::{ChargeId, Event, EventKind, Key, Response};
use sent::SentRequest;

use super::DiagramBuilder;
use crate::stage::sequence::diagram::{
    AgentActivity, AgentEntry, AttemptText, Cell, LedgerEntry, ModelCall, RecordRow,
};
use crate::stage::sequence::model::changes_arguments;

/// What one agent's model and harness have done so far.
#[derive(Clone, Copy, Default)]
pub(super) struct CallState {
    /// The arguments of the latest call that has been laid out, since the agent last started.
    pub(super) last_args: Option<ArgsId>,
    /// The number of the latest attempt.
    pub(super) attempt: u32,
    /// Set from the moment that the model writes a call until the harness acts on it.
    pending_args: Option<ArgsId>,
    /// Whether the harness has saved a new record for the current call.
    has_saved_record: bool,
    /// Whether the harness's latest step made the call wait for an attempt in flight.
    is_queued_behind_attempt: bool,
}

/// Whether the diagram needs to quote the call on which the harness acts.
#[derive(Clone, Copy)]
enum QuoteNeed {
    /// The call's words explain the run, as in a reworded retry, so they are shown. `previous` holds the arguments of
    /// the call before this call.
    Needed { call: ModelCall, previous: Option<ArgsId> },
    /// The call's words do not matter.
    NotNeeded,
    /// The call was drawn earlier, for example when it began to wait for an attempt in flight.
    AlreadyShown,
}

impl DiagramBuilder<'_> {
    /// Adds the harness's steps that come before the event at `event_index`, and no later than `until`.
    pub(super) fn add_steps_before_event(&mut self, event_index: usize, until: Time) {
        let all_steps = steps::all(self.trace);
        while let Some(step) = all_steps.get(self.next_step)
            && step.events_before as usize <= event_index
            && step.at <= until
        {
            self.next_step += 1;
            // Rows must be in time order. Any earlier attempt, key expiry or outage has to get its row first.
            self.add_attempts_started_before(step.at);
            self.add_service_changes_until(step.at);
            self.add_step(step);
        }
    }

    fn add_step(&mut self, step: &HarnessStep) {
        let state = &mut self.call_states[step.agent.index()];
        // The call stays queued only if this step is another `Waits`.
        let was_queued = std::mem::take(&mut state.is_queued_behind_attempt);
        match step.kind {
            StepKind::Called(args) => state.pending_args = Some(args),
            StepKind::Saves(_) => state.has_saved_record = true,
            // The agent starts over, so its next call is not compared with an earlier one.
            StepKind::Restarts | StepKind::RepeatsTurn | StepKind::RunsAgain => {
                *state = CallState { attempt: state.attempt, ..CallState::default() }
            }
            StepKind::Waits(_) => {
                state.is_queued_behind_attempt = true;
                // Consecutive waits share one row.
                if !was_queued {
                    self.add_step_without_request(step);
                    self.rows.set_activity(step.agent, AgentActivity::Waiting { since: step.at });
                }
            }
            // A blocked call gets no rows in a run in which a person decides. The decision is drawn instead.
            StepKind::BlocksRepeat if self.input.options.has_deciding_person => state.pending_args = None,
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

    /// Adds a person's look at the ledger, and their decision.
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
            QuoteNeed::Needed { call, previous } if is_side_by_side => &[AgentEntry::CallHeading { call, previous }],
            // `model rewords it as "Bill for March"`, in a run that draws its saved record
            QuoteNeed::Needed { call, .. } if self.input.options.draws_record_box => {
                &[AgentEntry::Record(RecordRow::Call(call))]
            }
            // `model retries in other words`, and below it `description: "Bill for March"`
            QuoteNeed::Needed { call, previous } => {
                &[AgentEntry::CallHeading { call, previous }, AgentEntry::CallWording(call)]
            }
            // A crowded picture leaves the call out.
            QuoteNeed::NotNeeded if is_side_by_side || self.trace.agents().len() > 1 => &[],
            // `model asks again`
            QuoteNeed::NotNeeded => &[AgentEntry::UnquotedCall { is_repeat: true }],
            QuoteNeed::AlreadyShown => &[],
        };
        let entries = call_entries.iter().copied().chain([AgentEntry::HarnessWithholds(*step)]);
        self.rows.start_exchange_with_rows(entries.map(|entry| Cell { at, agent, entry }));
        self.rows.set_activity(agent, AgentActivity::Idle);
    }

    /// Adds the rows for an `AttemptStarted` event. `sent_args` is `None` if the trace lacks the attempt's request.
    pub(super) fn add_attempt(&mut self, start: Event, sent_args: Option<ArgsId>) {
        let Event { at, agent, what: EventKind::AttemptStarted { attempt: number, key, .. } } = start else {
            return;
        };
        self.call_states[agent.index()].attempt = number;

        // First the rows of the model's call, if it gets any.
        let rows_before_call = self.rows.row_count();
        let text = match sent_args {
            Some(args) => self.add_rows_for_sent_call(at, agent, key, args),
            None => AttemptText::NumberOnly,
        };
        let call_has_rows = self.rows.row_count() > rows_before_call;

        // Then the row of the attempt.
        let cell = Cell { at, agent, entry: AgentEntry::Attempt { number, key, text } };
        if call_has_rows {
            self.rows.continue_exchange(cell);
        } else {
            self.rows.start_exchange(cell);
        }
        // `harness resends` is followed by the words of the first call.
        if let (AttemptText::ResendsCall, Some(args)) = (text, sent_args) {
            self.rows
                .continue_exchange(Cell { entry: AgentEntry::CallWording(ModelCall { attempt: 1, args }), ..cell });
        }
        self.rows.set_activity(agent, AgentActivity::Waiting { since: at });
    }

    /// Adds the rows of the call that the agent's latest attempt sends. Returns the text for the attempt's own row,
    /// because that text refers to the call's rows: below a quoted call, `attempt 2` becomes `harness sends it`.
    fn add_rows_for_sent_call(&mut self, at: Time, agent: AgentId, key: Option<Key>, args: ArgsId) -> AttemptText {
        let state = &mut self.call_states[agent.index()];
        // A harness without a pinned key does not always log a `Called` step. It sends exactly what the model wrote,
        // so the call can be recovered from the request.
        if self.trace.spec().key_source_of(agent).pin_options().is_none() {
            state.pending_args.get_or_insert(args);
        }
        let is_record_new = std::mem::take(&mut state.has_saved_record);
        let attempt = state.attempt;

        let quote_need = self.take_pending_call(agent, attempt);
        self.add_rows_above_attempt(quote_need, SentRequest { at, agent, key, args, is_record_new })
    }

    /// Takes the agent's pending call, and decides whether to quote it. The call's arguments are remembered, so that
    /// the next call can be compared with them.
    fn take_pending_call(&mut self, agent: AgentId, attempt: u32) -> QuoteNeed {
        let state = &mut self.call_states[agent.index()];
        let Some(args) = state.pending_args.take() else { return QuoteNeed::AlreadyShown };
        let previous = state.last_args.replace(args);

        // A lesson page can supply the text of the first agent's first few calls. Those are always quoted.
        let is_scripted = agent.index() == 0 && (1..=self.input.options.scripted_calls).contains(&(attempt as usize));
        // If the arguments can change in this run, the first call is quoted, and so is each change.
        let is_real_client = self.trace.observed().is_some();
        let can_change = is_real_client || changes_arguments(self.trace, agent);
        let has_new_args = previous != Some(args);

        if is_scripted || (can_change && has_new_args) {
            QuoteNeed::Needed { call: ModelCall { attempt, args }, previous }
        } else {
            QuoteNeed::NotNeeded
        }
    }
}
