//! The rows for the model's calls, and for what the harness does with each.
//!
//! The model writes a tool call, and the *harness* is the code that sends it. With a pinned key, the harness keeps a
//! *record* of the key and the first arguments, and may resend that or send nothing. A call gets rows of its own only
//! if it explains the run, as a reworded retry does.
//!
//! A *narrow* run is one of several side by side, and an *observed* one was recorded from a real client. A call is
//! *scripted* if a lesson page supplies its text.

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
pub(super) struct Caller {
    /// The arguments of the latest call that has been laid out, since the agent last started.
    pub(super) last_args: Option<ArgsId>,
    /// The number of the latest attempt.
    pub(super) attempt: u32,
    /// The arguments of a call that has no row yet.
    written: Option<ArgsId>,
    /// Whether the harness has saved a new record for the current call.
    has_saved: bool,
    /// Whether the harness's latest step made the call wait for an attempt in flight.
    is_waiting: bool,
}

/// Whether attempts mention the record, as in `harness saves and sends` in place of `attempt 1`. They do if it can
/// affect the run, as after a crash or a `drift` (a retry with other arguments). In the summary's 16 runs they do not.
fn shows_record(trace: &Trace, agent: AgentId) -> bool {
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

impl Builder<'_> {
    /// Adds the steps before the event with this index, up to a time.
    pub(super) fn add_steps(&mut self, event: usize, until: Time) {
        let all = steps::all(self.trace);
        while let Some(step) =
            all.get(self.next_step).filter(|step| step.after_events as usize <= event && step.at <= until)
        {
            self.next_step += 1;
            self.add_unsent(|started| started < step.at);
            self.add_changes(step.at);
            self.add_step(step);
        }
    }

    fn add_step(&mut self, step: &HarnessStep) {
        let state = &mut self.callers[step.agent.index()];
        let was_waiting = std::mem::take(&mut state.is_waiting);
        match step.what {
            StepKind::Called(args) => state.written = Some(args),
            StepKind::Saves(_) => state.has_saved = true,
            StepKind::Restarts | StepKind::RepeatsTurn | StepKind::RunsAgain => {
                *state = Caller { attempt: state.attempt, ..Caller::default() }
            }
            StepKind::Waits(_) => {
                state.is_waiting = true;
                if !was_waiting {
                    self.add_unsent_call(step);
                    self.rows.set_activity(step.agent, Activity::Waiting { since: step.at });
                }
            }
            // If a person decides in this run, their rows take the place of the blocked call's.
            StepKind::Blocks if self.request.script.has_person => state.written = None,
            StepKind::PersonDecides { found, .. } => self.add_decision(step, found),
            StepKind::Refuses(_) | StepKind::Answers(_) | StepKind::Blocks => self.add_unsent_call(step),
            // This attempt proved nothing, but another agent's has succeeded meanwhile.
            StepKind::Stores(response, RecordState::Completed)
                if !matches!(response, Some(Response::Success { .. })) =>
            {
                self.add_unsent_call(step);
            }
            StepKind::Sends(..) | StepKind::Stores(..) | StepKind::Confirms | StepKind::PersonWaits(_) => {}
        }
    }

    /// Adds a person's look at the ledger, and their decision.
    fn add_decision(&mut self, step: &HarnessStep, found: Option<ChargeId>) {
        let HarnessStep { at, agent, .. } = *step;
        self.rows.push_look(Cell { at, agent, entry: AgentEntry::PersonLooks(found) }, LedgerEntry::Seen(found));
        let runs_again = steps::runs_again(self.trace, agent, at);
        self.rows.push_agent(Cell { at, agent, entry: AgentEntry::PersonDecides { step: *step, runs_again } });
    }

    /// Adds the model's call, unless it has its rows already, and then the step that keeps it from being sent.
    fn add_unsent_call(&mut self, step: &HarnessStep) {
        let HarnessStep { at, agent, .. } = *step;
        let place = |entry| Cell { at, agent, entry };
        let state = &mut self.callers[agent.index()];
        let call = state.written.take().map(|args| ModelCall { attempt: state.attempt + 1, args });
        let previous = call.and_then(|call| state.last_args.replace(call.args));

        let is_narrow = self.request.is_narrow;
        let mut entries = match call {
            Some(call) if self.shows_words(agent, call, previous) => {
                if is_narrow {
                    vec![AgentEntry::Call { call, previous }]
                } else if self.request.script.has_record {
                    vec![AgentEntry::Record(RecordRow::Call(call))]
                } else {
                    vec![AgentEntry::Call { call, previous }, AgentEntry::Wording(call)]
                }
            }
            Some(_) if !is_narrow && self.trace.agents().len() == 1 => vec![AgentEntry::Asks { is_repeat: true }],
            _ => Vec::new(),
        };
        entries.push(AgentEntry::Step(*step));
        self.rows.push_actions(entries.into_iter().map(place));
        self.rows.set_activity(agent, Activity::Idle);
    }

    /// Whether a call is quoted: if it is scripted, or if arguments can change in this run and it is not a mere repeat.
    fn shows_words(&self, agent: AgentId, call: ModelCall, previous: Option<ArgsId>) -> bool {
        // A script is only about the first agent, and has one text for each of its first `calls` attempts.
        let is_scripted = agent.index() == 0 && (1..=self.request.script.calls).contains(&(call.attempt as usize));
        let can_change = self.trace.observed().is_some() || changes_arguments(self.trace, agent);
        is_scripted || (can_change && previous != Some(call.args))
    }

    /// `sent` are the arguments of the attempt's request, if the trace has that.
    pub(super) fn add_attempt(&mut self, start: Event, sent: Option<ArgsId>) {
        let Event { at, agent, what: EventKind::AttemptStarted { attempt: number, key, .. } } = start else {
            return;
        };
        let rows_before = self.rows.count();
        let origin = sent.map_or(Origin::Unstated, |sent| self.add_call(start, number, key, sent));
        self.callers[agent.index()].attempt = number;

        let cell = Cell { at, agent, entry: AgentEntry::Attempt { number, key, origin } };
        if self.rows.count() == rows_before {
            self.rows.push_action(cell);
        } else {
            self.rows.continue_action(cell);
        }
        if let (Origin::SavedCall, Some(args)) = (origin, sent) {
            self.rows.continue_action(Cell { entry: AgentEntry::Wording(ModelCall { attempt: 1, args }), ..cell });
        }
        self.rows.set_activity(agent, Activity::Waiting { since: at });
    }

    /// Adds any rows for the call behind an attempt, and returns how the attempt's own row refers to them.
    fn add_call(&mut self, Event { at, agent, .. }: Event, attempt: u32, key: Option<Key>, sent: ArgsId) -> Origin {
        let place = |entry| Cell { at, agent, entry };
        let trace = self.trace;
        let pin = trace.spec().key_of(agent).pin();
        let state = &mut self.callers[agent.index()];
        let is_new = std::mem::take(&mut state.has_saved);
        // Without a pinned key, the model wrote what was sent. With one, `written` is `None` if the harness made the
        // call wait, because the call got its rows then.
        let written = state.written.take().or(pin.is_none().then_some(sent));
        let call = written.map(|args| ModelCall { attempt, args });
        let previous = call.and_then(|call| state.last_args.replace(call.args));
        let call = call.filter(|call| self.shows_words(agent, *call, previous));

        let is_narrow = self.request.is_narrow;
        let without_words = if shows_record(trace, agent) { Origin::Pinned { is_new } } else { Origin::Unstated };
        if let Some(pin) = pin
            && !is_narrow
        {
            if self.request.script.has_record && (call.is_some() || written.is_none()) {
                let record = [RecordRow::Top(key), RecordRow::Saved(sent), RecordRow::Bottom];
                let rows = call.map(RecordRow::Call).into_iter().chain(is_new.then_some(record).into_iter().flatten());
                self.rows.push_actions(rows.map(|row| place(AgentEntry::Record(row))));
                return Origin::Record { args: sent, is_new };
            }
            let acts_alone = trace.agents().len() == 1 && !self.request.script.has_person;
            if call.is_none() && is_new && pin.sends_once() && acts_alone {
                self.rows.push_action(place(AgentEntry::Asks { is_repeat: false }));
            }
        }
        let Some(call) = call else { return without_words };

        if is_narrow {
            // A narrow run has room only for a simulated model's retry.
            let is_retry = attempt > 1 || *trace.args(call.args) != trace.task_of(agent).args;
            if !is_retry || trace.observed().is_some() {
                return without_words;
            }
        }
        self.rows.push_action(place(AgentEntry::Call { call, previous }));
        if trace.observed().is_none() {
            let args = if is_narrow { sent } else { call.args };
            self.rows.continue_action(place(AgentEntry::Wording(ModelCall { args, ..call })));
            if self.request.script.has_two_row_call && attempt == 1 && agent.index() == 0 && !is_narrow {
                self.rows.continue_action(place(AgentEntry::RestOfCall));
            }
        } else if trace.args(sent).map().keys().any(|name| name != "tool") {
            // A real client's arguments include the tool's name as `tool`, which alone gets no row of arguments.
            self.rows.continue_action(place(AgentEntry::Arguments { args: sent, previous }));
        }

        if matches!(without_words, Origin::Pinned { .. }) {
            return without_words;
        }
        if previous == Some(sent) && !is_narrow { Origin::SavedCall } else { Origin::Call }
    }
}
