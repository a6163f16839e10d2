//! Recognises a delay that was too short to provoke a retry. A client that waits for 120 s *outlasts* a delay of 90 s.

use retryscope_core::model::SimDuration;
use retryscope_core::model::fault::{CallFault, MessageDelivery, RequestDelivery};
use retryscope_core::sim::live::Live;
use retryscope_core::trace::Report;

use super::call_index;
use super::state::EngineState;
use crate::evidence::Ledger;

impl EngineState {
    /// If the client outlasted every fault without resending, returns its longest wait. Otherwise returns `None`.
    ///
    /// Call this only if a fault has hit at least one call.
    pub(super) fn longest_outlasted_delay(&self, ledger: &Ledger) -> Option<SimDuration> {
        let mut longest = SimDuration::ZERO;
        for call in self.simulator.faulted_calls() {
            // One fault that the client did not outlast makes the whole result `None`.
            let delay = self.outlasted_delay(call)?;
            if ledger.was_resent(call_index(call)) {
                return None;
            }
            longest = longest.max(delay);
        }
        Some(longest)
    }

    /// How long the client waited for this call. `None` if the call was not delayed, or the client gave up first.
    fn outlasted_delay(&self, call: u32) -> Option<SimDuration> {
        // The client waited until the response came.
        if let Some(waited) = self.current_run.waits_for_delayed_responses.get(&call) {
            return Some(*waited);
        }

        // A client can also outlast a delayed request without getting the response. For example, it keeps looking up
        // its order until the request has arrived, and then reports "completed".
        let simulator = &self.simulator;
        let is_request_delayed = simulator.trace().scenario().fault.plan.call(call).is_some_and(delays_request);
        let has_completed = simulator.report_so_far().is_some_and(|(_, report)| report == Report::Completed);
        if is_request_delayed && has_completed && self.current_run.had_all_requests_arrived_at_report {
            // The lab did not measure this wait, so use the run's longest request delay as an estimate.
            return Some(simulator.longest_request_delay());
        }
        None
    }
}

/// Whether a fault delays a call's request or response.
pub(super) fn is_delayed(simulator: &Live, call: u32) -> bool {
    let fault = simulator.trace().scenario().fault.plan.call(call);
    fault.is_some_and(|fault| is_delay(fault.response) || delays_request(fault))
}

const fn delays_request(fault: &CallFault) -> bool {
    matches!(fault.request, RequestDelivery::Once(delivery) if is_delay(delivery))
}

const fn is_delay(delivery: MessageDelivery) -> bool {
    // `Drawn` is a delay of random length.
    matches!(delivery, MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. })
}
