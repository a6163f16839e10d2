//! What a real client sees if it does not get the whole response to its call.
//!
//! The call passes through a simulated network, while the lab holds the real client as a *waiter*. If a fault loses the
//! response, the client gets silence, a gateway's error, a connection reset or only a part of the response.
//!
//! The simulator cannot send a part of a response, so that takes three steps:
//!
//! 1. Tell the lab's HTTP server to stop in the middle of the next body that it sends to this client.
//! 2. Store the whole response in the waiter.
//! 3. Break the simulated connection. The engine then hands the stored response to the server.
//!
//! A real service can also break off its own response, without any fault. The client then gets the bytes that arrived:
//! see `record_broken_upstream_response`.

use hyper::StatusCode;
use retryscope_core::internal::live::{fail_at_gateway, lost_response};

use super::EngineState;
use super::waiter::OnConnectionBreak;
use crate::lab::config::faults::LostResponseSubstitute;
use crate::lab::engine::{CallError, CallHooks, LossMode};

const UPSTREAM_BROKE_OFF_WARNING: &str =
    "The service sent a broken response: its connection ended within the body. The lab passed on the part that it got.";

impl EngineState {
    /// Call this when a fault has lost the response to `call`.
    pub(super) fn show_loss_to_client(&mut self, call: u32) {
        // Undo any `record_broken_upstream_response`, because the fault loses even a partial response of the service.
        if let Some(waiter) = self.current_run.waiters.get_mut(&call) {
            waiter.on_connection_break = OnConnectionBreak::Reset;
        }

        // Some faults send the client a substitute for the response. Otherwise, the user's option `--lost` decides.
        let substitute = self.current_run.waiters.get(&call).and_then(|waiter| waiter.substitute);
        match substitute {
            Some(LostResponseSubstitute::GatewayError(status)) => self.send_gateway_error(call, status),
            Some(LostResponseSubstitute::BrokenResponse) => {
                self.prepare_partial_response(call);
                self.break_connection(call);
            }
            // Silence: the connection stays open until the client times out.
            None if self.setup.lost == LossMode::Hold => {}
            None => self.break_connection(call),
        }
    }

    fn send_gateway_error(&mut self, call: u32, status: StatusCode) {
        fail_at_gateway(&mut self.simulator, call);
        if let Some(waiter) = self.current_run.waiters.remove(&call) {
            self.current_run.last_error_call = Some(call);
            _ = waiter.responder.send(Err(CallError::Gateway(status)));
        }
    }

    /// Steps 1 and 2 of sending a part of the response.
    fn prepare_partial_response(&mut self, call: u32) {
        let Some(waiter) = self.current_run.waiters.get_mut(&call) else { return };

        // `body_cutter` is the switch for step 1. An event stream that has already begun has no such switch, and needs
        // none: its client already has a part of the response.
        let Some(body_cutter) = &waiter.body_cutter else { return };
        body_cutter.trip();

        // The simulator keeps the lost response as long as the client waits.
        if let Some(whole_response) = lost_response(&self.simulator, call) {
            waiter.on_connection_break = OnConnectionBreak::SendTruncated(whole_response);
        }
    }

    fn break_connection(&mut self, call: u32) {
        // Some MCP clients can reconnect to their event stream. Close only the stream, and leave the call open.
        if let Some(close_stream) = self.hooks(call).and_then(CallHooks::take_stream_closer) {
            close_stream();
            return;
        }
        self.simulator.reset_connection(call);
    }

    /// Records that a real service broke off its own response. The caller must then break the simulated connection. The
    /// client gets the bytes that the lab's proxy has received from the service.
    pub(in crate::lab::engine) fn record_broken_upstream_response(&mut self, call: u32) {
        if let Some(waiter) = self.current_run.waiters.get_mut(&call) {
            waiter.on_connection_break = OnConnectionBreak::RelayUpstreamBytes;
        }
        self.simulator.warn(UPSTREAM_BROKE_OFF_WARNING);
    }
}
