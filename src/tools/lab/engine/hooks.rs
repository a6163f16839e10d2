//! The callbacks through which the lab's engine tells an *endpoint*, which is a mock or the proxy, about a call.
//!
//! For example, the proxy submits `POST /orders` with a callback that forwards it to the real service. If a fault
//! redelivers that request, the engine runs the callback twice.
//!
//! An MCP client may receive its response over a stream of events. If that stream breaks, the client can *resume* the
//! call: it reconnects and gets the response, without sending the request again.

use std::sync::{Arc, OnceLock};

use super::{Dispatch, Ticket};

/// Connects one call to the endpoint that submitted it. The callbacks run under the engine's lock, so they must not
/// call the engine.
#[derive(Default)]
pub struct CallHooks {
    /// The engine stores the call's ID here, before any callback runs. The endpoint needs the ID to cancel or resume
    /// the call.
    pub ticket: Arc<OnceLock<Ticket>>,
    /// The *arrival hook* runs when the request reaches the service.
    pub arrival_hook: Option<Box<dyn FnOnce() + Send>>,
    /// The *stream closer* ends the event stream of a call that can be resumed. If a lost response would reset the
    /// connection, the engine runs this callback instead, and leaves the call open.
    pub stream_closer: Option<Box<dyn FnOnce() + Send>>,
    /// The *forwarder* sends the request upstream, once per delivery.
    pub forwarder: Option<Box<dyn Fn(Dispatch) + Send>>,
}

impl CallHooks {
    pub(in crate::lab) fn for_mock(
        ticket: Arc<OnceLock<Ticket>>,
        arrival_hook: Option<Box<dyn FnOnce() + Send>>,
        stream_closer: Option<Box<dyn FnOnce() + Send>>,
    ) -> Self {
        Self { ticket, arrival_hook, stream_closer, forwarder: None }
    }

    pub(in crate::lab) fn for_proxy(forwarder: Box<dyn Fn(Dispatch) + Send>) -> Self {
        Self { forwarder: Some(forwarder), ..Self::default() }
    }

    pub(super) const fn has_arrival_hook(&self) -> bool {
        self.arrival_hook.is_some()
    }

    pub(super) fn take_arrival_hook(&mut self) -> Option<Box<dyn FnOnce() + Send>> {
        self.arrival_hook.take()
    }

    pub(super) fn take_stream_closer(&mut self) -> Option<Box<dyn FnOnce() + Send>> {
        self.stream_closer.take()
    }

    pub(super) fn take_forwarder(&mut self) -> Option<Box<dyn Fn(Dispatch) + Send>> {
        self.forwarder.take()
    }
}
