//! Starts the attempts of a run with [rules](crate::model#terms), and keeps that run's extra state.
//!
//! For example, the model writes "March invoice", and after a restart "Invoice for March". A hashed key then changes.
//! A pinned key does not, because the operation's record stays here, with the first key and arguments.
//!
//! `#[cold]` keeps this work out of the fast path of runs that need only a `Scenario`.

use super::Run;
use super::agent::Phase;
use super::record::{Invocation, OperationRecord, RecordVersion};
use crate::model::participants::rules::RunRules;
use crate::model::strategy::KeySource;
use crate::model::{AgentId, Time};
use crate::trace::steps::{HarnessStep, StepKind};
use crate::trace::{ChargeId, EventKind, Key, KeyId, Recorder};

#[derive(Debug, Default)]
pub(super) struct RulesState {
    /// Indexed by task. An operation's state survives an agent's restart.
    pub(super) operations: Vec<OperationState>,
    /// Each agent's current [invocation](crate::sim#terms). Only an agent that pins its key has an invocation.
    invocations: Vec<Option<Invocation>>,
    has_repeated_turn: bool,
    pub(super) harness_steps: Vec<HarnessStep>,
}

#[derive(Debug, Default)]
pub(super) struct OperationState {
    has_been_called: bool,
    pub(super) record: Option<OperationRecord>,
    /// The first effect in the ledger, which a person can find.
    pub(super) first_effect: Option<ChargeId>,
    /// The version of the record when a person was asked. They are asked only once.
    pub(super) version_seen_by_person: Option<RecordVersion>,
}

impl RulesState {
    #[cold]
    pub(super) fn reset(&mut self, agents: usize) {
        // Each agent has one task, so there are at most as many operations as agents.
        self.operations.clear();
        self.operations.resize_with(agents, OperationState::default);
        self.invocations.clear();
        self.invocations.resize(agents, None);
        self.has_repeated_turn = false;
        self.harness_steps.clear();
    }
}

impl<'a, R: Recorder> Run<'a, R> {
    /// The model writes a call, and the harness gives it a key.
    #[cold]
    pub(super) fn start_attempt_with_rules(&mut self, rules: &'a RunRules<'a>) {
        let agent_rules = rules.for_agent(self.agent_id);

        // The model may reword any call that repeats the operation. The attempt number cannot show a repeat, because an
        // agent that has lost its memory in a restart counts from 1 again.
        let is_repeat = std::mem::replace(&mut self.operation_mut().has_been_called, true);
        let next_attempt = self.agent.remembered_attempts() + 1;
        self.agent.args = agent_rules.args_for_attempt(next_attempt, is_repeat);
        self.log_step(StepKind::Called(self.agent.args));
        if self.try_report_cached_success() {
            return;
        }

        match agent_rules.key_source {
            KeySource::Pinned(_) => self.consult_record(),
            KeySource::Hashed => self.send_attempt(Some(self.hashed_key())),
            // A plain key is made as in a run without rules.
            KeySource::None
            | KeySource::PerAttempt
            | KeySource::PerIntent
            | KeySource::PerRun
            | KeySource::AfterFirst => self.send_attempt(self.key_of_strategy()),
        }
    }

    /// Stands in for a hash, with a number that all calls with the same tool and arguments share. The trace stores the
    /// text of the key under that number.
    fn hashed_key(&self) -> Key {
        let class_number = self.args_classes.of(self.agent.args).fingerprint;
        Key::Given(KeyId(class_number))
    }

    /// Ends the agent's invocation, if it has one, and logs why. The operation's record stays.
    #[cold]
    pub(super) fn end_invocation_and_log(&mut self, why: StepKind) {
        *self.invocation_mut() = None;
        self.log_step(why);
    }

    pub(super) fn operation_mut(&mut self) -> &mut OperationState {
        &mut self.state.rules_state.operations[self.agent_spec.task.index()]
    }

    pub(super) fn invocation(&self) -> Option<Invocation> {
        self.state.rules_state.invocations[self.agent_id.index()]
    }

    pub(super) fn invocation_mut(&mut self) -> &mut Option<Invocation> {
        &mut self.state.rules_state.invocations[self.agent_id.index()]
    }

    /// Logs a step of the harness, which the trace keeps beside its events.
    pub(super) fn log_step(&mut self, kind: StepKind) {
        self.state.rules_state.harness_steps.push(HarnessStep {
            at: self.now,
            agent: self.agent_id,
            events_before: self.event_count,
            kind,
        });
    }
}

impl<R: Recorder> Run<'_, R> {
    /// Called when the current agent reports. Returns when it will repeat its turn, or `None` if it will not.
    ///
    /// For example, under `turn-repeats` an agent charges a customer, fails to send the receipt, and starts its
    /// [turn](crate::model#terms) over with no memory of the charge.
    #[inline]
    pub(super) fn time_of_repeated_turn(&self) -> Option<Time> {
        let earliest = self.rules?.turn_repeats_at?;
        // Only the first agent repeats its turn, and only once.
        if self.agent_id != AgentId(0) || self.state.rules_state.has_repeated_turn {
            return None;
        }
        Some(earliest.max(self.now))
    }

    /// Runs the operation again. `EventKind` has no variant for this, so it is logged as a crash that takes no time.
    #[cold]
    pub(super) fn repeat_turn(&mut self) {
        self.state.rules_state.has_repeated_turn = true;
        self.end_invocation_and_log(StepKind::RepeatsTurn);

        // Suppose that a crash is planned for 00:20, and that the agent's memory would survive it. A report at 00:04
        // has cancelled that crash as harmless. If the turn repeats at 00:10, the crash matters again.
        self.agent.crashes_at = self.first_crash_strictly_after_now();
        self.agent.enter_phase(Phase::Down, self.now);
        self.log_event(self.agent_id, EventKind::HarnessCrashed { until: self.now });

        // A `per-run` key is generated each time that the agent starts its work, so a repeated turn loses that key.
        let key_kept = self.agent_spec.strategy.key != KeySource::PerRun;
        let progress_kept = false;
        self.resume_with(key_kept, progress_kept);
    }
}
