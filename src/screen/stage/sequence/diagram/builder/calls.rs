//! Tracks the model's tool calls, and decides which of them the stage quotes.
//!
//! The words of a call usually do not matter. But if the model writes "March invoice", and rewords its retry as "Bill
//! for March", those words explain the run, so both calls are *quoted*.
//!
//! How a call is drawn also depends on whether the harness sends it. So a new call gets no rows at first. It is
//! *pending* until the harness acts, and the code that draws that action then takes the call.

use retryscope_core::model::{AgentId, ArgsId};

use super::DiagramBuilder;
use crate::stage::sequence::diagram::ModelCall;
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

    /// Whether a call without a quote may get a row, such as `model asks again`. A crowded picture leaves it out.
    pub(super) fn has_room_for_unquoted_calls(&self) -> bool {
        !self.input.is_side_by_side && self.trace.agents().len() == 1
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

    pub(super) const fn receive_call(&mut self, args: ArgsId) {
        self.pending_args = Some(args);
    }

    pub(super) fn assume_call_if_none_is_pending(&mut self, args: ArgsId) {
        self.pending_args.get_or_insert(args);
    }

    /// Forgets the pending call, so that it never gets a row.
    pub(super) const fn discard_call(&mut self) {
        self.pending_args = None;
    }

    /// After a restart or a rerun, the agent's next call is not compared with an earlier one.
    pub(super) fn start_over(&mut self) {
        *self = Self { attempt: self.attempt, ..Self::default() };
    }
}
