//! The rows for the model's calls, and for what the harness does with each.
//!
//! With a pinned key, the harness saves the key and the arguments in a *record*. When the model calls, the harness may
//! send that call, resend the saved one, or send nothing. Each action of the harness, such as `Saves`, is a *step*.
//!
//! A call gets rows of its own only if it explains the run, as a reworded retry does:
//!
//! ```text
//! model retries in other words        AgentEntry::Call      these two rows *quote* the call
//! description: "Invoice for March"    AgentEntry::Wording
//! harness sends it                    AgentEntry::Attempt, or AgentEntry::Step if nothing is sent
//! ```
//!
//! These rows start an *exchange*: a call and the events that follow from it, drawn with extra space above. An
//! *observed* run comes from a real client. A call is *scripted* if a lesson page supplies its text.
//!
//! The rows of a call depend on what becomes of it, so they are added only once that is known. With a pinned key:
//!
//! | The trace has | The builder |
//! |---|---|
//! | the step `Called` | keeps the arguments in the agent's [`CallState`], and adds no row |
//! | then the step `Saves` | notes that the record is new |
//! | then the event `AttemptStarted` | adds the call and the attempt, in `add_attempt` |
//! | or, after `Called`, a step such as `Refuses` | adds the call and that step, in `add_unsent_call` |
//!
//! Two settings change the rows. With `options.has_record`, the record is drawn as a box, because the model retries
//! under a pinned key. With `is_side_by_side`, the run is one of several narrow ones, and gets fewer rows.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{HasSpec as _, Pin};
use retryscope_core::internal::steps::{self, HarnessStep, RecordState, StepKind};
use retryscope_core::model::{AgentId, ArgsId, Time};
use retryscope_core::trace::{ChargeId, Event, EventKind, Key, Response, Trace};

use super::Builder;
use crate::stage::sequence::diagram::{
    Activity, AgentEntry, Cell, LayoutInput, LedgerEntry, ModelCall, Origin, RecordRow,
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
    args_awaiting_row: Option<ArgsId>,
    /// Whether the harness has saved a new record for the current call.
    has_saved_record: bool,
    /// Whether the harness's latest step made the call wait for an attempt in flight.
    is_waiting: bool,
}

impl CallState {
    /// Takes the call that has no row yet, if there is one, and makes it the latest call.
    fn take_call(&mut self, attempt: u32) -> Option<ModelCall> {
        let args = self.args_awaiting_row.take()?;
        self.last_args = Some(args);
        Some(ModelCall { attempt, args })
    }
}

impl Builder<'_> {
    /// Adds the harness's steps that come before the event at `event_index`, and no later than `until`.
    pub(super) fn add_steps(&mut self, event_index: usize, until: Time) {
        let all_steps = steps::all(self.trace);
        while let Some(step) = all_steps.get(self.next_step)
            && step.after_events as usize <= event_index
            && step.at <= until
        {
            self.next_step += 1;
            // Rows are in time order, so first add any earlier attempt, key expiry or outage that still lacks one.
            self.add_attempts_started_before(step.at);
            self.add_service_changes(step.at);
            self.add_step(step);
        }
    }

    fn add_step(&mut self, step: &HarnessStep) {
        let state = &mut self.call_states[step.agent.index()];
        let was_waiting = std::mem::take(&mut state.is_waiting);
        match step.what {
            StepKind::Called(args) => state.args_awaiting_row = Some(args),
            StepKind::Saves(_) => state.has_saved_record = true,
            // The agent starts over, so its next call is not compared with an earlier one.
            StepKind::Restarts | StepKind::RepeatsTurn | StepKind::RunsAgain => {
                *state = CallState { attempt: state.attempt, ..CallState::default() }
            }
            StepKind::Waits(_) => {
                state.is_waiting = true;
                // Consecutive waits share one row.
                if !was_waiting {
                    self.add_unsent_call(step);
                    self.rows.set_activity(step.agent, Activity::Waiting { since: step.at });
                }
            }
            // If a person decides in this run, their rows take the place of the blocked call's.
            StepKind::Blocks if self.input.options.has_person => state.args_awaiting_row = None,
            StepKind::PersonDecides { found, .. } => self.add_person_decision(step, found),
            StepKind::Refuses(_) | StepKind::ReturnsStoredResult(_) | StepKind::Blocks => self.add_unsent_call(step),
            // The record is completed although this attempt got no success, so another agent's has succeeded. The
            // step gets a row, as a stored result does.
            StepKind::Stores(response, RecordState::Completed)
                if !matches!(response, Some(Response::Success { .. })) =>
            {
                self.add_unsent_call(step);
            }
            StepKind::Sends(..) | StepKind::Stores(..) | StepKind::Confirms | StepKind::PersonWaits(_) => {}
        }
    }

    /// Adds a person's look at the ledger, and their decision.
    fn add_person_decision(&mut self, step: &HarnessStep, found: Option<ChargeId>) {
        let HarnessStep { at, agent, .. } = *step;
        self.rows
            .push_person_looking(Cell { at, agent, entry: AgentEntry::PersonLooks(found) }, LedgerEntry::Seen(found));
        let runs_again = steps::runs_again(self.trace, agent, at);
        self.rows.push_agent(Cell { at, agent, entry: AgentEntry::PersonDecides { step: *step, runs_again } });
    }

    /// Adds the model's call, unless it has its rows already, and then the step that keeps it from being sent.
    fn add_unsent_call(&mut self, step: &HarnessStep) {
        let HarnessStep { at, agent, .. } = *step;
        let cell_of = |entry| Cell { at, agent, entry };
        let state = &mut self.call_states[agent.index()];
        let previous = state.last_args;
        // The call is numbered like the attempt that it would have become.
        let call = state.take_call(state.attempt + 1);

        let is_side_by_side = self.input.is_side_by_side;
        let mut entries = match call {
            Some(call) if self.should_quote(agent, call, previous) => {
                if is_side_by_side {
                    vec![AgentEntry::Call { call, previous }]
                } else if self.input.options.has_record {
                    vec![AgentEntry::Record(RecordRow::Call(call))]
                } else {
                    vec![AgentEntry::Call { call, previous }, AgentEntry::Wording(call)]
                }
            }
            // The words do not matter, so the row only says `model asks again`.
            Some(_) if !is_side_by_side && self.trace.agents().len() == 1 => vec![AgentEntry::Asks { is_repeat: true }],
            _ => Vec::new(),
        };
        entries.push(AgentEntry::Step(*step));
        self.rows.push_exchange(entries.into_iter().map(cell_of));
        self.rows.set_activity(agent, Activity::Idle);
    }

    /// A scripted call is always quoted. Any other is quoted only if arguments can change in this run, and the call
    /// does not just repeat the `previous` arguments.
    fn should_quote(&self, agent: AgentId, call: ModelCall, previous: Option<ArgsId>) -> bool {
        // A script is only about the first agent, and has one text for each of its first attempts.
        let is_scripted =
            agent.index() == 0 && (1..=self.input.options.scripted_calls).contains(&(call.attempt as usize));
        let can_change = self.trace.observed().is_some() || changes_arguments(self.trace, agent);
        is_scripted || (can_change && previous != Some(call.args))
    }

    /// Adds the rows for an `AttemptStarted` event. `sent` are the request's arguments, or `None` if the trace lacks
    /// the request.
    pub(super) fn add_attempt(&mut self, start: Event, sent: Option<ArgsId>) {
        let Event { at, agent, what: EventKind::AttemptStarted { attempt: number, key, .. } } = start else {
            return;
        };
        let rows_before = self.rows.count();
        let origin = match sent {
            Some(sent) => self.add_call_before_attempt(at, agent, number, key, sent),
            None => Origin::Unstated,
        };
        self.call_states[agent.index()].attempt = number;

        let cell = Cell { at, agent, entry: AgentEntry::Attempt { number, key, origin } };
        let call_has_rows = self.rows.count() > rows_before;
        if call_has_rows {
            self.rows.continue_exchange(cell);
        } else {
            self.rows.start_exchange(cell);
        }
        // `harness resends` is followed by the words of the first call.
        if let (Origin::SavedCall, Some(args)) = (origin, sent) {
            self.rows.continue_exchange(Cell { entry: AgentEntry::Wording(ModelCall { attempt: 1, args }), ..cell });
        }
        self.rows.set_activity(agent, Activity::Waiting { since: at });
    }

    /// Adds any rows for the call behind an attempt, and returns the `Origin` that words the attempt's own row. The
    /// first case that applies decides:
    ///
    /// | Case | `Origin` | The attempt's row |
    /// |---|---|---|
    /// | The record is drawn | `DrawnRecord` | `harness then sends it`, or `harness resends the saved call` |
    /// | The record can affect the run | `UndrawnRecord` | `harness saves and sends`, or `harness finds it, resends` |
    /// | The call is quoted, but the previous arguments are sent | `SavedCall` | `harness resends` |
    /// | The call is quoted | `Call` | `harness sends it` |
    /// | Any other | `Unstated` | `attempt 2` |
    fn add_call_before_attempt(
        &mut self,
        at: Time,
        agent: AgentId,
        attempt: u32,
        key: Option<Key>,
        sent: ArgsId,
    ) -> Origin {
        let cell_of = |entry| Cell { at, agent, entry };
        let LayoutInput { options, is_side_by_side, .. } = self.input;
        let pin = self.trace.spec().key_of(agent).pin();

        let state = &mut self.call_states[agent.index()];
        if pin.is_none() {
            // Without a pinned key, the model wrote what was sent.
            state.args_awaiting_row.get_or_insert(sent);
        }
        let is_record_new = std::mem::take(&mut state.has_saved_record);
        let previous = state.last_args;
        let call = state.take_call(attempt);
        // If the harness made the call wait, the call got its rows then.
        let call_already_has_rows = call.is_none();
        let quoted_call = call.filter(|call| self.should_quote(agent, *call, previous));

        let draws_record = pin.is_some() && options.has_record && !is_side_by_side;
        if draws_record && (quoted_call.is_some() || call_already_has_rows) {
            // The model's words come first, and then a box with the record if the harness has just saved it.
            let record_box: &[RecordRow] =
                if is_record_new { &[RecordRow::Top(key), RecordRow::Saved(sent), RecordRow::Bottom] } else { &[] };
            let rows = quoted_call.map(RecordRow::Call).into_iter().chain(record_box.iter().copied());
            self.rows.push_exchange(rows.map(|row| cell_of(AgentEntry::Record(row))));
            return Origin::DrawnRecord { args: sent, is_new: is_record_new };
        }

        let origin = if let Some(call) = quoted_call {
            self.quote_sent_call(at, agent, call, previous, sent)
        } else {
            // A harness that sends only once blocks a repeat, whose row reads `model asks again`. The first call gets
            // the matching row, `model wants a charge`.
            let is_only_send = is_record_new && pin.is_some_and(Pin::sends_once);
            let acts_alone = self.trace.agents().len() == 1 && !options.has_person;
            if is_only_send && acts_alone && !is_side_by_side {
                self.rows.start_exchange(cell_of(AgentEntry::Asks { is_repeat: false }));
            }
            Origin::Unstated
        };
        if attempts_mention_record(self.trace, agent) {
            Origin::UndrawnRecord { is_new: is_record_new }
        } else {
            origin
        }
    }

    /// Adds the row of a call, and its arguments below. `sent` differs from `call.args` if the model has reworded its
    /// call but the harness resends the saved one.
    fn quote_sent_call(
        &mut self,
        at: Time,
        agent: AgentId,
        call: ModelCall,
        previous: Option<ArgsId>,
        sent: ArgsId,
    ) -> Origin {
        let cell_of = |entry| Cell { at, agent, entry };
        if self.input.is_side_by_side {
            // Runs side by side have room to quote only a simulated model's retry, in the words that were sent.
            if !is_simulated_retry(self.trace, agent, call) {
                return Origin::Unstated;
            }
            self.rows.start_exchange(cell_of(AgentEntry::Call { call, previous }));
            self.rows.continue_exchange(cell_of(AgentEntry::Wording(ModelCall { args: sent, ..call })));
            return Origin::Call;
        }

        self.rows.start_exchange(cell_of(AgentEntry::Call { call, previous }));
        if self.trace.observed().is_some() {
            // A real client's arguments include the tool's name as `tool`, which alone gets no row of arguments.
            if self.trace.args(sent).map().keys().any(|name| name != "tool") {
                self.rows.continue_exchange(cell_of(AgentEntry::Arguments { args: sent, previous }));
            }
        } else {
            self.rows.continue_exchange(cell_of(AgentEntry::Wording(call)));
            // A lesson page can split the text of its first scripted call over two rows.
            let is_first_call = call.attempt == 1 && agent.index() == 0;
            if is_first_call && self.input.options.has_two_row_call {
                self.rows.continue_exchange(cell_of(AgentEntry::RestOfCall));
            }
        }
        if previous == Some(sent) { Origin::SavedCall } else { Origin::Call }
    }
}

/// Whether a simulated model repeats its call. A first attempt counts too if its arguments are not the operation's.
fn is_simulated_retry(trace: &Trace, agent: AgentId, call: ModelCall) -> bool {
    let is_retry = call.attempt > 1 || *trace.args(call.args) != trace.task_of(agent).args;
    is_retry && trace.observed().is_none()
}

/// Whether attempts mention the record, as in `harness saves and sends` in place of `attempt 1`. They do if it can
/// affect the run, as after a crash or a `drift` (a retry with other arguments).
/// A network fault alone, such as a lost response, is not enough.
fn attempts_mention_record(trace: &Trace, agent: AgentId) -> bool {
    let Some(pin) = trace.spec().key_of(agent).pin() else { return false };
    let strategy = trace.strategy_of(agent);
    trace.spec().circumstances().iter().any(involves_record)
        || trace.agents().len() > 1
        || pin.key_lifetime != Pin::KEY_LIFETIME
        || strategy.crash.is_some()
        || strategy.drift.is_some()
}

/// Whether the record explains what happens in this circumstance.
const fn involves_record(circumstance: &Circumstance) -> bool {
    match circumstance {
        Circumstance::Rewording(_)
        | Circumstance::IgnoredKeys
        | Circumstance::KeyExpiry(_)
        | Circumstance::SecondWorker(_)
        | Circumstance::SecondOperation(_)
        | Circumstance::Restart { .. }
        | Circumstance::PersonDecides(_)
        | Circumstance::TurnRepeats(_) => true,
        Circumstance::LongerTimeout(_)
        | Circumstance::NoRetry
        | Circumstance::SlowService(_)
        | Circumstance::ErrorAfterEffect
        | Circumstance::Rejected
        | Circumstance::NoResponses => false,
    }
}
