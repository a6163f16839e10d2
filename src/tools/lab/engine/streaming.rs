//! Decides whether the mock may answer an MCP tool call with an event stream, or should send one JSON body.
//!
//! The choice changes what a fault tests. For example, a connection reset breaks a stream after the client has received
//! the status 200. With JSON, the reset comes before any part of the response.

use super::Engine;
use super::state::Streaming;
use crate::lab::config::faults::LostResponseSubstitute;

impl Engine {
    /// Whether the mock has answered an MCP tool call with an event stream, in any run.
    pub fn has_streamed_call(&self) -> bool {
        self.lock().streaming == Streaming::Used
    }

    /// Makes the mock answer MCP tool calls with JSON from now on, so that a connection reset comes before any
    /// part of the response.
    pub fn stop_streaming(&self) {
        self.lock().streaming = Streaming::SwitchedToJson;
    }

    /// Records that the mock answers a tool call with an event stream. Returns false if it must use JSON instead.
    pub(crate) fn try_begin_stream(&self) -> bool {
        let mut state = self.lock();
        // A substitute is what the client gets in place of a lost response. A broken one should be a JSON body,
        // because a connection reset already tests a broken stream.
        if state.next_substitute_response() == Some(LostResponseSubstitute::BrokenResponse) {
            return false;
        }
        if state.streaming == Streaming::SwitchedToJson {
            return false;
        }
        state.streaming = Streaming::Used;
        true
    }
}
