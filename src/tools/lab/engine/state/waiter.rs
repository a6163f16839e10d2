//! While a call passes through the simulated network, where a fault may delay or lose its response, the lab keeps the
//! real client as a [`Waiter`]. This file has that type, and the ways in which the wait ends.

use retryscope_core::model::Time;
use tokio::sync::oneshot;

use super::EngineState;
use super::losses::OnConnectionBreak;
use crate::http::broken::ResponseBreaker;
use crate::lab::config::faults::LostResponseSubstitute;
use crate::lab::engine::{CallError, CallHooks, ChargeResponse, call_index};

/// Dropping a waiter without a response resets the client's connection.
pub(super) struct Waiter {
    pub responder: Responder,
    pub hooks: CallHooks,
    pub sent_at: Time,
    /// What the client gets if a fault loses its response, such as a gateway's 502.
    pub substitute: Option<LostResponseSubstitute>,
    /// Cuts the response's body short, for the fault `broken-response`. `None` outside an HTTP handler, as over stdio.
    pub body_cutter: Option<ResponseBreaker>,
    pub on_connection_break: OnConnectionBreak,
}

pub(super) type Responder = oneshot::Sender<Result<ChargeResponse, CallError>>;

impl Waiter {
    pub(super) fn new(
        responder: Responder,
        hooks: CallHooks,
        sent_at: Time,
        substitute: Option<LostResponseSubstitute>,
    ) -> Self {
        Self {
            responder,
            hooks,
            sent_at,
            substitute,
            // The HTTP server gives each request's handler its own, as a task-local value.
            body_cutter: ResponseBreaker::current(),
            on_connection_break: OnConnectionBreak::Reset,
        }
    }
}

impl EngineState {
    /// Records how a call ended for its client. Only the first ending counts.
    pub(super) fn end_call(&mut self, call: u32, succeeded: bool) {
        self.ledger_mut().end_call(call_index(call), succeeded);
    }

    pub(in crate::lab::engine) fn end_call_without_success(&mut self, call: u32) {
        self.end_call(call, false);
    }

    /// Call this when a client stops waiting. If it waited for less than a round trip, no response could have arrived,
    /// and the report blames its short timeout.
    pub(in crate::lab::engine) fn record_if_abandoned_before_response_was_due(&mut self, call: u32) {
        let Some(waiter) = self.current_run.waiters.get(&call) else { return };
        let round_trip_ms = 2 * self.setup.scenario.network.latency.as_ms();
        if self.simulator.now().since(waiter.sent_at).as_ms() < round_trip_ms {
            self.current_run.call_abandoned_before_response_was_due = Some(call);
        }
    }

    pub(in crate::lab::engine) fn disconnect(&mut self, call: u32) {
        self.record_if_abandoned_before_response_was_due(call);
        if self.current_run.waiters.remove(&call).is_some() {
            self.current_run.abandoned_calls.insert(call);
        }
        self.end_call_without_success(call);
        self.simulator.hang_up(call);
    }
}
