//! What a real client sees when the simulator (`live`) loses the response to a *call*, which is one write request:
//! silence, a connection reset, a gateway's error or a part of the response.
//!
//! A *waiter* is the client that waits for that response.
//!
//! Sending a part of a response takes two steps. First, the response is stored in the waiter's `partial_response`. Then
//! the simulated connection is reset. The engine reacts to that reset by sending the stored response, with a body that
//! ends early. If nothing is stored, the engine resets the client's real connection.

use hyper::StatusCode;
use retryscope_core::internal::live::{fail_at_gateway, lost_response};

use super::State;
use super::waiter::PartialResponse;
use crate::lab::config::faults::LostResponseSubstitute;
use crate::lab::engine::{CallError, LossMode};

const BROKEN_RESPONSE: &str =
    "The service sent a broken response: its connection ended within the body. The lab passed on the part that it got.";

impl State {
    /// Lets a client experience the loss of its response. Some faults send a *substitute*, such as a gateway's 502. For
    /// the other faults, the option `--lost` chooses between silence and a reset.
    pub(super) fn show_loss_to_client(&mut self, call: u32) {
        // The real service may have sent half a response, which is stored already. The fault loses that half too.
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

    /// Ends the client's connection.
    fn end_connection(&mut self, call: u32) {
        match self.hooks(call).and_then(|hooks| hooks.cut.take()) {
            // An MCP client can reconnect to its event stream. End only the stream, and leave the call open.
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

    /// Sends the client only the beginning of the lost response.
    fn break_response(&mut self, call: u32) {
        // A *breaker* is a switch that makes an HTTP body end early. An event stream that has already begun has no
        // breaker, because ending its connection is enough to cut it short.
        if let Some(waiter) = self.current.waiters.get_mut(&call)
            && let Some(breaker) = &waiter.breaker
        {
            // Store the whole response. The tripped breaker cuts it short while it is being sent.
            breaker.trip();
            waiter.partial_response = lost_response(&self.live, call).map(PartialResponse::CutByFault);
        }
        self.end_connection(call);
    }

    /// Records that the real service broke off its own response. The caller then breaks the simulated connection, which
    /// sends the client the part that did arrive.
    pub(in crate::lab::engine) fn record_broken_upstream_response(&mut self, call: u32) {
        if let Some(waiter) = self.current.waiters.get_mut(&call) {
            waiter.partial_response = Some(PartialResponse::CutByUpstream);
        }
        self.live.warn(BROKEN_RESPONSE);
    }
}
