//! What a real client sees when the simulator (`live`) loses the response to a *call*, which is one write request:
//! silence, a connection reset, a gateway's error or a part of the response.
//!
//! A *waiter* is the client that waits for that response.
//!
//! The simulator has no partial responses. To the simulator, a reset and half a response are both a broken connection.
//! So each waiter has a field `on_break`, which says what the real client gets. `State::respond` acts on that field
//! when the simulator reports the broken connection.

use hyper::StatusCode;
use retryscope_core::internal::live::{fail_at_gateway, lost_response};

use super::State;
use super::waiter::OnBreak;
use crate::lab::config::faults::LostResponseSubstitute;
use crate::lab::engine::{CallError, CallHooks, LossMode};

const BROKEN_RESPONSE: &str =
    "The service sent a broken response: its connection ended within the body. The lab passed on the part that it got.";

impl State {
    /// Records that a real service broke off its own response. The lab's proxy holds the bytes that did arrive, and the
    /// client should get them. The caller must then break the simulated connection.
    pub(in crate::lab::engine) fn record_broken_upstream_response(&mut self, call: u32) {
        if let Some(waiter) = self.current.waiters.get_mut(&call) {
            waiter.on_break = OnBreak::RelayUpstreamBytes;
        }
        self.live.warn(BROKEN_RESPONSE);
    }

    /// Lets a client experience the loss of its response. Some faults send a *substitute*, such as a gateway's 502. For
    /// the other faults, the option `--lost` chooses between silence and a reset.
    pub(super) fn show_loss_to_client(&mut self, call: u32) {
        // Undo `record_broken_upstream_response`, if it was called. The fault loses a broken response too.
        if let Some(waiter) = self.current.waiters.get_mut(&call) {
            waiter.on_break = OnBreak::Reset;
        }

        let substitute = self.current.waiters.get(&call).and_then(|waiter| waiter.substitute);
        match substitute {
            Some(LostResponseSubstitute::GatewayError(status)) => self.send_gateway_error(call, status),
            Some(LostResponseSubstitute::BrokenResponse) => self.break_response(call),
            // The connection stays open until the client times out.
            None if self.setup.lost == LossMode::Hold => {}
            None => self.break_connection(call),
        }
    }

    fn break_connection(&mut self, call: u32) {
        match self.hooks(call).and_then(CallHooks::take_stream_closer) {
            // This MCP client can reconnect to its event stream. Close only the stream, and leave the call open.
            Some(close_stream) => close_stream(),
            // Break the simulated connection. The real client then gets what `on_break` says.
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
            breaker.trip();
            waiter.on_break = lost_response(&self.live, call).map_or(OnBreak::Reset, OnBreak::SendStartOf);
        }
        self.break_connection(call);
    }
}
