//! The rows for the model's calls, and for what the harness does with each.
//!
//! A call gets rows of its own only if it explains the run, as a reworded retry does:
//!
//! ```text
//! model retries in other words        AgentEntry::Call      these two rows *quote* the call
//! description: "Invoice for March"    AgentEntry::Wording
//! harness sends it                    AgentEntry::Attempt, or AgentEntry::Step if nothing is sent
//! ```
//!
//! With a pinned key, the harness saves the key and the arguments in a *record*. When the model calls, the harness may
//! send that call, resend the saved one, or send nothing. So a call waits in [`CallState`] until the harness has acted,
//! and only then gets its rows.

use retryscope_core::internal::circumstance::Circumstance;
use retryscope_core::internal::spec::{HasSpec as _, Pin};
use retryscope_core::internal::steps::{self, HarnessStep, RecordState, StepKind};
use retryscope_core::model::{AgentId, ArgsId, Time};
use retryscope_core::trace::{ChargeId, Event, EventKind, Key, Response, Trace};

use super::Builder;
use crate::stage::sequence::diagram::{Activity, AgentEntry, Cell, LedgerEntry, ModelCall, Origin, RecordRow};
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
    is_waiting: bool,
}

impl CallState {
    /// Takes the call that has no row yet, if there is one, and makes it the latest call.
    fn advance_to_pending_call(&mut self, attempt: u32) -> Option<ModelCall> {
        let args = self.pending_args.take()?;
        self.last_args = Some(args);
        Some(ModelCall { attempt, args })
    }
}

/// How a diagram shows the calls that it quotes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CallLayout {
    /// A call has one row, with its arguments below.
    Standard,
    /// A call shares a row with its arguments, and the record is drawn as a box.
    RecordBox,
    /// The run is one of several narrow ones, so calls get fewer rows.
    SideBySide,
}

/// The rows that a call gets above the row of its attempt.
#[derive(Clone, Copy)]
enum CallRows {
    /// The model's words if they are quoted, and then the record's box if the harness has just saved the record.
    WithRecord {
        quoted_call: Option<ModelCall>,
    },
    /// The call, in the model's words.
    Quoted(ModelCall),
    /// The call, in the words that the harness sent.
    QuotedAsSent(ModelCall),
    /// Only `model wants a charge`.
    Mentioned,
    Omitted,
}

/// A call for which the harness starts an attempt.
#[derive(Clone, Copy)]
struct SentCall {
    agent: AgentId,
    /// `None` if the call was laid out earlier, when the harness made it wait.
    pending_call: Option<ModelCall>,
    previous_args: Option<ArgsId>,
    /// These differ from the model's arguments if the model rewords its call but the harness resends the saved one.
    sent_args: ArgsId,
    is_record_new: bool,
}

impl Builder<'_> {
    /// Adds the harness's actions (*steps*) that come before the event at `event_index`, and no later than `until`.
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
            StepKind::Called(args) => state.pending_args = Some(args),
            StepKind::Saves(_) => state.has_saved_record = true,
            // The agent starts over, so its next call is not compared with an earlier one.
            StepKind::Restarts | StepKind::RepeatsTurn | StepKind::RunsAgain => {
                *state = CallState { attempt: state.attempt, ..CallState::default() }
            }
            StepKind::Waits(_) => {
                state.is_waiting = true;
                // Consecutive waits share one row.
                if !was_waiting {
                    self.add_step_without_request(step);
                    self.rows.set_activity(step.agent, Activity::Waiting { since: step.at });
                }
            }
            // If a person decides in this run, their rows take the place of the blocked call's.
            StepKind::Blocks if self.input.options.has_person => state.pending_args = None,
            StepKind::PersonDecides { found, .. } => self.add_person_decision(step, found),
            StepKind::Refuses(_) | StepKind::ReturnsStoredResult(_) | StepKind::Blocks => {
                self.add_step_without_request(step);
            }
            StepKind::Stores(response, RecordState::Completed) => {
                // If this attempt got no success, another agent's attempt has completed the record. No response
                // shows that, so the step needs a row.
                let is_completed_by_other_agent = !matches!(response, Some(Response::Success { .. }));
                if is_completed_by_other_agent {
                    self.add_step_without_request(step);
                }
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

    /// Adds a step such as `harness BLOCKS the repeat`, below any rows for the pending call. The agent becomes idle.
    fn add_step_without_request(&mut self, step: &HarnessStep) {
        let HarnessStep { at, agent, .. } = *step;
        let cell_of = |entry| Cell { at, agent, entry };
        let state = &mut self.call_states[agent.index()];
        let previous = state.last_args;
        // The call is numbered like the attempt that it would have become.
        let call = state.advance_to_pending_call(state.attempt + 1);

        let layout = self.call_layout();
        let mut entries = match call {
            Some(call) if self.should_quote(agent, call, previous) => match layout {
                CallLayout::Standard => vec![AgentEntry::Call { call, previous }, AgentEntry::Wording(call)],
                CallLayout::RecordBox => vec![AgentEntry::Record(RecordRow::Call(call))],
                CallLayout::SideBySide => vec![AgentEntry::Call { call, previous }],
            },
            // The words do not matter, so the row only says `model asks again`.
            Some(_) if layout != CallLayout::SideBySide && self.trace.agents().len() == 1 => {
                vec![AgentEntry::Asks { is_repeat: true }]
            }
            _ => Vec::new(),
        };
        entries.push(AgentEntry::Step(*step));
        self.rows.start_exchange_with_rows(entries.into_iter().map(cell_of));
        self.rows.set_activity(agent, Activity::Idle);
    }

    const fn call_layout(&self) -> CallLayout {
        if self.input.is_side_by_side {
            CallLayout::SideBySide
        } else if self.input.options.draws_record_box {
            CallLayout::RecordBox
        } else {
            CallLayout::Standard
        }
    }

    /// A call is always quoted if a lesson page scripts its text. Any other call is quoted only if it differs from the
    /// `previous` arguments, in a run whose arguments can change, such as one `observed` from a real client.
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
            Some(sent_args) => {
                let sent_call = self.take_sent_call(agent, number, sent_args);
                let call_rows = self.choose_call_rows(sent_call);
                self.add_call_rows(at, key, sent_call, call_rows);
                attempt_origin(self.trace, sent_call, call_rows)
            }
            None => Origin::Unstated,
        };
        self.call_states[agent.index()].attempt = number;

        let cell = Cell { at, agent, entry: AgentEntry::Attempt { number, key, origin } };
        // A call and its attempt form one *exchange*: a group of rows with extra space above.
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

    /// Takes the call behind an attempt out of the agent's state, which is then ready for the next call.
    fn take_sent_call(&mut self, agent: AgentId, attempt: u32, sent_args: ArgsId) -> SentCall {
        let state = &mut self.call_states[agent.index()];
        let previous_args = state.last_args;
        let is_record_new = state.has_saved_record;

        if self.trace.spec().key_of(agent).pin().is_none() {
            // Without a pinned key, the model wrote what was sent.
            state.pending_args.get_or_insert(sent_args);
        }
        state.has_saved_record = false;
        let pending_call = state.advance_to_pending_call(attempt);
        SentCall { agent, pending_call, previous_args, sent_args, is_record_new }
    }

    fn choose_call_rows(&self, sent_call: SentCall) -> CallRows {
        let SentCall { agent, pending_call, previous_args, is_record_new, .. } = sent_call;
        let layout = self.call_layout();
        let pin = self.trace.spec().key_of(agent).pin();
        let quoted_call = pending_call.filter(|call| self.should_quote(agent, *call, previous_args));

        if layout == CallLayout::SideBySide {
            // Runs side by side have room to quote only a simulated model's retry.
            return match quoted_call {
                Some(call) if is_simulated_retry(self.trace, agent, call) => CallRows::QuotedAsSent(call),
                _ => CallRows::Omitted,
            };
        }

        // The record follows a call that is quoted now, or that was laid out earlier.
        let follows_call = quoted_call.is_some() || pending_call.is_none();
        if layout == CallLayout::RecordBox && pin.is_some() && follows_call {
            return CallRows::WithRecord { quoted_call };
        }
        if let Some(call) = quoted_call {
            return CallRows::Quoted(call);
        }

        // A harness that sends only once blocks a repeat, whose row reads `model asks again`. The first call gets
        // the matching row, `model wants a charge`.
        let is_only_send = is_record_new && pin.is_some_and(Pin::sends_once);
        let acts_alone = self.trace.agents().len() == 1 && !self.input.options.has_person;
        if is_only_send && acts_alone { CallRows::Mentioned } else { CallRows::Omitted }
    }

    fn add_call_rows(&mut self, at: Time, key: Option<Key>, sent_call: SentCall, call_rows: CallRows) {
        let SentCall { agent, previous_args: previous, sent_args, is_record_new, .. } = sent_call;
        let cell_of = |entry| Cell { at, agent, entry };
        match call_rows {
            CallRows::WithRecord { quoted_call } => {
                let record_box: &[RecordRow] = if is_record_new {
                    &[RecordRow::Top(key), RecordRow::Saved(sent_args), RecordRow::Bottom]
                } else {
                    &[]
                };
                let rows = quoted_call.map(RecordRow::Call).into_iter().chain(record_box.iter().copied());
                self.rows.start_exchange_with_rows(rows.map(|row| cell_of(AgentEntry::Record(row))));
            }
            CallRows::Quoted(call) => {
                self.rows.start_exchange(cell_of(AgentEntry::Call { call, previous }));
                self.add_argument_rows(at, call, sent_call);
            }
            CallRows::QuotedAsSent(call) => {
                self.rows.start_exchange(cell_of(AgentEntry::Call { call, previous }));
                self.rows.continue_exchange(cell_of(AgentEntry::Wording(ModelCall { args: sent_args, ..call })));
            }
            CallRows::Mentioned => self.rows.start_exchange(cell_of(AgentEntry::Asks { is_repeat: false })),
            CallRows::Omitted => {}
        }
    }

    fn add_argument_rows(&mut self, at: Time, call: ModelCall, sent_call: SentCall) {
        let SentCall { agent, previous_args: previous, sent_args, .. } = sent_call;
        let cell_of = |entry| Cell { at, agent, entry };
        if self.trace.observed().is_some() {
            // A real client's arguments include the tool's name as `tool`, which alone gets no row of arguments.
            if self.trace.args(sent_args).map().keys().any(|name| name != "tool") {
                self.rows.continue_exchange(cell_of(AgentEntry::Arguments { args: sent_args, previous }));
            }
        } else {
            self.rows.continue_exchange(cell_of(AgentEntry::Wording(call)));
            // A lesson page can split the text of its first scripted call over two rows.
            let is_first_call = call.attempt == 1 && agent.index() == 0;
            if is_first_call && self.input.options.has_two_row_call {
                self.rows.continue_exchange(cell_of(AgentEntry::RestOfCall));
            }
        }
    }
}

/// Chooses the words of the attempt's own row.
fn attempt_origin(trace: &Trace, sent_call: SentCall, call_rows: CallRows) -> Origin {
    let SentCall { agent, previous_args, sent_args, is_record_new: is_new, .. } = sent_call;
    match call_rows {
        // `harness then sends it`, or `harness resends the saved call`
        CallRows::WithRecord { .. } => Origin::DrawnRecord { args: sent_args, is_new },
        // `harness saves and sends`, or `harness finds it, resends`
        _ if attempts_mention_record(trace, agent) => Origin::UndrawnRecord { is_new },
        // `harness resends`
        CallRows::Quoted(_) if previous_args == Some(sent_args) => Origin::SavedCall,
        // `harness sends it`
        CallRows::Quoted(_) | CallRows::QuotedAsSent(_) => Origin::Call,
        // `attempt 2`
        CallRows::Mentioned | CallRows::Omitted => Origin::Unstated,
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
