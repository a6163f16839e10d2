//! The extra state of a run with *rules*. These are the settings that a `Scenario` cannot hold, such as a pinned key,
//! a reworded call or a repeated turn.
//!
//! For example, an agent pins a key, sends it and restarts. The restart ends the agent's execution of the tool, but
//! the operation's record stays here, so the next execution finds the key.
//!
//! `#[cold]` keeps this work out of the fast path of runs that need only a `Scenario`.

mod attempt;
mod repeated_turn;

use super::Run;
use super::record::{Invocation, OperationRecord, RecordVersion};
use crate::trace::steps::{HarnessStep, StepKind};
use crate::trace::{ChargeId, Recorder};

#[derive(Debug, Default)]
pub(super) struct RulesState {
    /// Indexed by task. An operation's state survives an agent's restart.
    pub(super) operations: Vec<OperationState>,
    /// Each agent's current *invocation*: one execution of the tool, with all its retries. A restart ends it. Only an
    /// agent that pins its key has an invocation.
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

impl<R: Recorder> Run<'_, R> {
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
