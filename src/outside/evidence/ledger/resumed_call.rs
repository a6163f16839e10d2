//! An MCP server can send its response as a stream of events. If that stream breaks, the client may reconnect and
//! *resume* it. This file records the response that the client then receives.
//!
//! For example, an order's stream breaks, so its delivery finishes with an unknown result. But the server's handler
//! keeps running, and the client later fetches "order 1". That is no new delivery, but the result of the first one.

use super::{CallId, DeliveryId, Effect, Ledger};
use crate::evidence::Response;

impl Ledger {
    /// Returns the effects that the fetched response reveals. The lab takes no count with such a response.
    pub(crate) fn resume_call(&mut self, call: CallId, response: Response) -> Vec<Effect> {
        if response.outcome.looks_successful() {
            self.tasks.record_late_success(call);
        }

        if let Some(id) = self.interrupted_delivery(call) {
            self.store_response(id, response);
            if self.infers_effects_from_responses() {
                self.credit_effect_shown_by_success(id);
            }
            self.credit_effect_shown_by_replay(id);
        }
        self.take_newly_credited_effects()
    }

    /// The call's first delivery, if its response broke off, never arrived, or was a timeout.
    fn interrupted_delivery(&self, call: CallId) -> Option<DeliveryId> {
        let deliveries_of_task = &self.task_results[self.task_of(call)].deliveries;
        let first = deliveries_of_task.iter().copied().find(|id| self.deliveries[*id].call == call)?;
        self.deliveries[first].response.handler_may_be_running().then_some(first)
    }
}
