//! Recognises a delay that was too short to provoke a retry. A client that waits for 120 s *outlasts* a delay of 90 s.
//!
//! A *call* is one write request, and `live` is the simulator that injects the faults.

use retryscope_core::model::SimDuration;
use retryscope_core::model::fault::{CallFault, MessageDelivery, RequestDelivery};
use retryscope_core::sim::live::Live;
use retryscope_core::trace::Report;

use super::ledger_index;
use super::state::State;
use crate::evidence::Ledger;

impl State {
    /// Shows that the fault tested nothing: each call that it hit was only delayed, and the client waited without
    /// resending. Returns the longest such wait, or zero if no call was hit. `None` if the client was tested.
    pub(super) fn longest_outlasted_delay(&self, ledger: &Ledger) -> Option<SimDuration> {
        let mut longest = SimDuration::ZERO;
        for call in self.live.faulted_calls() {
            match self.outlasted_delay(call) {
                Some(delay) if !ledger.was_resent(ledger_index(call)) => longest = longest.max(delay),
                // The fault on this call has tested the client.
                _ => return None,
            }
        }
        Some(longest)
    }

    fn outlasted_delay(&self, call: u32) -> Option<SimDuration> {
        // The client waited until the response came.
        if let Some(waited) = self.current.outlasted_delays.get(&call) {
            return Some(*waited);
        }

        // A client can also complete without the response, for example by looking up its order. If it did so only after
        // the delayed request had arrived, it has waited out the delay too. No response measures that wait, so the
        // run's longest request delay stands in for it.
        let live = &self.live;
        let has_completed = live.report_so_far().is_some_and(|(_, report)| report == Report::Completed);
        let is_request_delayed = live.trace().scenario().fault.plan.call(call).is_some_and(delays_request);
        let has_completed_after_arrival = has_completed && self.current.has_reported_after_arrivals;
        if is_request_delayed && has_completed_after_arrival { Some(live.longest_request_delay()) } else { None }
    }
}

/// Whether a fault delays a call's request or response.
pub(super) fn is_delayed(live: &Live, call: u32) -> bool {
    let fault = live.trace().scenario().fault.plan.call(call);
    fault.is_some_and(|fault| is_delay(fault.response) || delays_request(fault))
}

const fn delays_request(fault: &CallFault) -> bool {
    matches!(fault.request, RequestDelivery::Once(delivery) if is_delay(delivery))
}

const fn is_delay(delivery: MessageDelivery) -> bool {
    // `Drawn` is a delay of random length.
    matches!(delivery, MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. })
}
