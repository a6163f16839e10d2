//! What a real client sees if it does not get the whole response to its call.
//!
//! The call passes through a simulated network, while the lab holds the real client as a *waiter*. If a fault loses the
//! response, the client gets silence, a gateway's error, a connection reset or only a part of the response.
//!
//! The simulator cannot send a part of a response. It can only break the connection, so each waiter has an
//! [`OnConnectionBreak`], which says what that break means for the real client. Under the fault `broken-response`:
//!
//! 1. The simulator loses a "201 Created". The waiter keeps that response as `SendUntilCut`.
//! 2. The simulated connection is reset. That ends the call, and the lab's HTTP server gets the kept response.
//! 3. The server sends the headers, and a *cutter* stops it in the middle of the body.

use hyper::StatusCode;
use retryscope_core::sim::live::input::{fail_at_gateway, lost_response};
use retryscope_core::trace::Response;

use super::EngineState;
use crate::lab::config::faults::LostResponseSubstitute;
use crate::lab::engine::{CallError, CallHooks, LossMode};

const UPSTREAM_BROKE_OFF_WARNING: &str =
    "The service sent a broken response: its connection ended within the body. The lab passed on the part that it got.";

/// What the real client gets if its connection breaks in the simulated network.
#[derive(Clone, Copy)]
pub(super) enum OnConnectionBreak {
    /// A connection reset, without any response.
    Reset,
    /// The beginning of this response, which is cut off within its body.
    SendUntilCut(Response),
    /// The bytes that a real service sent to the lab's proxy before it broke off its own response.
    RelayUpstreamBytes,
}

impl EngineState {
    /// Call this if a real service broke off its own response to `call`, before telling the simulator.
    pub(in crate::lab::engine) fn record_broken_upstream_response(&mut self, call: u32) {
        if let Some(waiter) = self.current_run.waiters.get_mut(&call) {
            waiter.on_connection_break = OnConnectionBreak::RelayUpstreamBytes;
        }
        self.simulator.warn(UPSTREAM_BROKE_OFF_WARNING);
    }

    /// Call this when a fault has lost the response to `call`.
    pub(super) fn show_loss_to_client(&mut self, call: u32) {
        // Start from a plain reset. This undoes any `RelayUpstreamBytes`, because the fault also loses the part of a
        // response that a real service did send.
        if let Some(waiter) = self.current_run.waiters.get_mut(&call) {
            waiter.on_connection_break = OnConnectionBreak::Reset;
        }

        // Some faults send the client a substitute for the response. Otherwise, the user's option `--lost` decides.
        let substitute = self.current_run.waiters.get(&call).and_then(|waiter| waiter.substitute);
        match substitute {
            Some(LostResponseSubstitute::GatewayError(status)) => self.send_gateway_error(call, status),
            Some(LostResponseSubstitute::BrokenResponse) => {
                self.prepare_partial_response(call);
                self.break_stream_or_connection(call);
            }
            // Silence: the connection stays open until the client times out.
            None if self.setup.lost == LossMode::Hold => {}
            None => self.break_stream_or_connection(call),
        }
    }

    fn send_gateway_error(&mut self, call: u32, status: StatusCode) {
        fail_at_gateway(&mut self.simulator, call);
        if let Some(waiter) = self.current_run.waiters.remove(&call) {
            self.current_run.last_error_call = Some(call);
            _ = waiter.responder.send(Err(CallError::Gateway(status)));
        }
    }

    fn prepare_partial_response(&mut self, call: u32) {
        let Some(waiter) = self.current_run.waiters.get_mut(&call) else { return };

        // The cutter makes the server stop within the body. An MCP event stream that has already begun needs none,
        // because its client already has a part of the response.
        let Some(body_cutter) = &waiter.body_cutter else { return };
        body_cutter.cut_when_sent();

        // The simulator keeps the lost response as long as the client waits.
        if let Some(whole_response) = lost_response(&self.simulator, call) {
            waiter.on_connection_break = OnConnectionBreak::SendUntilCut(whole_response);
        }
    }

    fn break_stream_or_connection(&mut self, call: u32) {
        // Some MCP clients can reconnect to their event stream. Close only the stream. The simulated connection
        // stays open, so `on_connection_break` does not apply.
        if let Some(close_stream) = self.hooks(call).and_then(CallHooks::take_stream_closer) {
            close_stream();
            return;
        }
        self.simulator.reset_connection(call);
    }
}
