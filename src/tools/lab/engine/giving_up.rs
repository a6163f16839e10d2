//! Recognises a client that gave up after a fault, so that the report can say why it saw no retry.
//!
//! Calls are numbered from 1, so `simulator.calls()` is both their count and the number of the last one.

use retryscope_core::model::fault::MessageDelivery;

use super::LossMode;
use super::state::EngineState;

impl EngineState {
    /// Whether a fault made a request fail, and the client sent nothing after it.
    pub(super) fn gave_up_without_retry(&self) -> bool {
        let ledger = self.ledger();
        let has_fault = self.simulator.faulted_calls().next().is_some();
        has_fault && !ledger.has_success_for_every_task() && !ledger.has_possible_retry()
    }

    /// Whether the client's last request got an HTTP error that the lab had injected, and the client then gave up.
    pub(super) fn stopped_at_injected_http_error(&self) -> bool {
        let is_mcp_client = self.current_run.has_tool_call;
        if is_mcp_client {
            return false;
        }
        let Some(call) = self.current_run.last_error_call else { return false };
        let is_last_call = call as usize == self.simulator.calls();
        is_last_call && self.simulator.faulted_calls().any(|faulted| faulted == call) && self.gave_up_without_retry()
    }

    /// Whether a response was lost, and the client ended the run by giving up on it.
    pub(super) fn ended_in_timeout(&self) -> bool {
        let last = u32::try_from(self.simulator.calls()).unwrap_or(u32::MAX);
        let fault = self.simulator.trace().scenario().fault.plan.call(last);
        self.setup.lost == LossMode::Hold
            && self.current_run.abandoned_calls.contains(&last)
            && fault.is_some_and(|fault| fault.response == MessageDelivery::Lost)
    }
}
