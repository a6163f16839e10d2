//! What a real client sees when the simulator (`live`) loses the response to a *call*, which is one write request:
//! silence, a connection reset, a gateway's error or a part of the response.
//!
//! A *waiter* is the client that waits for that response. If its simulated connection is reset, the client gets the
//! waiter's `partial_response` if there is one, and otherwise a real reset.

use hyper::StatusCode;
use retryscope_core::internal::live::{fail_at_gateway, lost_response};

use super::State;
use super::waiter::PartialResponse;
use crate::lab::config::faults::LostResponseSubstitute;
use crate::lab::engine::{CallError, LossMode};

const BROKEN_RESPONSE: &str =
    "The service sent a broken response: its connection ended within the body. The lab passed on the part that it got.";

impl State {
    /// Shows a client that it will get no response, in the way that the fault or else `--lost` asks for.
    pub(super) fn show_loss_to_client(&mut self, call: u32) {
        // The fault also loses any partial response from the real service.
        if let Some(waiter) = self.current.waiters.get_mut(&call) {
            waiter.partial_response = None;
        }

        let substitute = self.current.waiters.get(&call).and_then(|waiter| waiter.substitute);
        match substitute {
            Some(LostResponseSubstitute::GatewayError(status)) => self.send_gateway_error(call, status),
            Some(LostResponseSubstitute::BrokenResponse) => self.break_response(call),
            // The connection stays open until the client times out.
            None if self.setup.lost == LossMode::Hold => {}
            None => self.end_connection(call),
        }
    }

    /// Resets the simulated connection. If an MCP client can resume its stream of server-sent events, its call has a
    /// callback `cut`. That ends only the stream, and the call stays open.
    fn end_connection(&mut self, call: u32) {
        match self.hooks(call).and_then(|hooks| hooks.cut.take()) {
            Some(cut_resumable_stream) => cut_resumable_stream(),
            None => self.live.reset_connection(call),
        }
    }

    fn send_gateway_error(&mut self, call: u32, status: StatusCode) {
        fail_at_gateway(&mut self.live, call);
        if let Some(waiter) = self.current.waiters.remove(&call) {
            self.current.last_error_call = Some(call);
            _ = waiter.responder.send(Err(CallError::Gateway(status)));
        }
    }

    /// Cuts the response short. `partial_response` says which response to send, and tripping the `breaker` makes its
    /// HTTP body end early. An event stream that has already begun has no breaker, and ending its connection is enough.
    fn break_response(&mut self, call: u32) {
        if let Some(waiter) = self.current.waiters.get_mut(&call)
            && let Some(breaker) = &waiter.breaker
        {
            breaker.trip();
            waiter.partial_response = lost_response(&self.live, call).map(PartialResponse::CutByFault);
        }
        self.end_connection(call);
    }

    /// Lets a client have the part of its response that the real service sent.
    pub(in crate::lab::engine) fn pass_on_broken_response(&mut self, call: u32) {
        if let Some(waiter) = self.current.waiters.get_mut(&call) {
            waiter.partial_response = Some(PartialResponse::CutByUpstream);
        }
        self.live.warn(BROKEN_RESPONSE);
    }
}
