//! The *rules* of a run, which are the parts that a `Scenario` cannot state: a pinned or hashed key, a reworded call,
//! and a repeated turn. A run without such a key and without circumstances never gets here.
//!
//! A *turn* repeats if a later step of the agent fails, so that it runs the operation again without its memory.

use super::Run;
use super::agent::Phase;
use super::record::{OnceCall, Record, Version};
use crate::model::participants::rules::RunRules;
use crate::model::spec::KeySource;
use crate::model::strategy::KeyPolicy;
use crate::model::{AgentId, Time};
use crate::trace::steps::{HarnessStep, StepKind};
use crate::trace::{ChargeId, EventKind, Key, KeyId, Recorder};

/// What outlives an agent's restart.
#[derive(Debug, Default)]
pub(super) struct Shared {
    /// By task.
    pub(super) operations: Vec<Operation>,
    /// By agent: its current call of the code that pins keys (`once`), which spans all its attempts.
    calls: Vec<Option<OnceCall>>,
    has_repeated_turn: bool,
    pub(super) steps: Vec<HarnessStep>,
}

#[derive(Debug, Default)]
pub(super) struct Operation {
    has_been_called: bool,
    pub(super) record: Option<Record>,
    /// The first effect in the ledger, which a person can find.
    pub(super) effect: Option<ChargeId>,
    /// The version of the record when a person was asked. They are asked only once.
    pub(super) listed: Option<Version>,
}

impl Shared {
    #[cold]
    pub(super) fn reset(&mut self, agents: usize) {
        self.operations.clear();
        self.operations.resize_with(agents, Operation::default);
        self.calls.clear();
        self.calls.resize(agents, None);
        self.has_repeated_turn = false;
        self.steps.clear();
    }
}

impl<'a, R: Recorder> Run<'a, R> {
    /// The model writes a call, and the harness gives it a key.
    #[cold]
    pub(super) fn start_by_rules(&mut self, rules: &'a RunRules<'a>) {
        let own = rules.of(self.id);
        let is_repeat = std::mem::replace(&mut self.operation().has_been_called, true);
        self.agent.args = own.written(self.agent.nth() + 1, is_repeat);
        self.step(StepKind::Called(self.agent.args));
        if self.reports_cached_success() {
            return;
        }

        match own.key {
            KeySource::None
            | KeySource::PerAttempt
            | KeySource::PerIntent
            | KeySource::PerRun
            | KeySource::AfterFirst
            | KeySource::HashedWithId => self.send_attempt(self.key_of_strategy()),
            KeySource::Hashed => {
                // Calls with the same tool and arguments have the same `fingerprint` number, even in different
                // operations. So that number serves as the id of their hash.
                let hash = KeyId(self.classes.of(self.agent.args).fingerprint);
                self.send_attempt(Some(Key::Given(hash)));
            }
            KeySource::Pinned(_) => self.consult_record(),
        }
    }

    /// When the current agent, which is reporting now, runs its operation again.
    #[cold]
    pub(super) fn time_of_repeated_turn(&self) -> Option<Time> {
        // Only the first agent repeats its turn, and only once.
        let is_due = self.id == AgentId::default() && !self.state.shared.has_repeated_turn;
        if is_due { Some(self.rules?.turn_repeats_at?.max(self.now)) } else { None }
    }

    /// Runs the operation again. The public events can only show this as a crash that takes no time.
    #[cold]
    pub(super) fn repeat_turn(&mut self) {
        self.state.shared.has_repeated_turn = true;
        self.end_call(StepKind::RepeatsTurn);
        // A crash that would have been harmless after the report can hit the new turn.
        self.agent.crashes_at = self.next_crash(|_| true);
        self.agent.wait(Phase::Down, self.now);
        self.record(self.id, EventKind::HarnessCrashed { until: self.now });

        // A repeated turn is a new run of the agent, so it generates a new `per-run` key.
        let key_kept = self.spec.strategy.key != KeyPolicy::PerRun;
        let progress_kept = false;
        self.resume_with(key_kept, progress_kept);
    }

    /// The agent forgets its call of `once`, but the record stays.
    #[cold]
    pub(super) fn end_call(&mut self, why: StepKind) {
        *self.once_call() = None;
        self.step(why);
    }

    pub(super) fn operation(&mut self) -> &mut Operation {
        &mut self.state.shared.operations[self.spec.task.index()]
    }

    pub(super) fn once_call(&mut self) -> &mut Option<OnceCall> {
        &mut self.state.shared.calls[self.id.index()]
    }

    /// Records a step of the harness, which the trace keeps beside its events.
    pub(super) fn step(&mut self, what: StepKind) {
        self.state.shared.steps.push(HarnessStep { at: self.now, agent: self.id, after_events: self.events, what });
    }
}
