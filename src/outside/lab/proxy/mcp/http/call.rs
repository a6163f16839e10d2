//! Injects faults into one MCP tool call over Streamable HTTP, and replies to its client.
//!
//! The reply takes one of two forms:
//!
//! - Usually the client gets nothing until the call has ended, and then one whole reply.
//! - If the server streams *early events* before its result, such as a question for the user, the client's stream
//!   starts at once. A fault can then only change how that stream ends.

use std::io;
use std::sync::Arc;

use hyper::body::{Bytes, Incoming};
use hyper::header::{ACCEPT_ENCODING, HeaderValue};
use hyper::{Response, StatusCode};
use serde_json::Value;
use tokio::sync::watch;

use super::response::{EarlyEvents, FinalResponse, read_body, read_stream};
use super::{McpProxy, request_id_scope};
use crate::http::client::ClientError;
use crate::http::sse::{self, EventSender};
use crate::http::{self, ApiError, Reply, broken, into_reply, remove_body_headers, reset};
use crate::lab::engine::LossMode;
use crate::lab::error_format::mcp::as_http_error;
use crate::lab::proxy::disconnect::{ClientConnection, Disconnect};
use crate::lab::proxy::forward::{HeldRequest, failure_evidence, failure_reply};
use crate::lab::proxy::mcp::{Exchange, Interception, Interceptor};
use crate::mcp::http::is_readable_event_stream;
use crate::mcp::message::Message;

const NO_SESSION: &str = "The call had no MCP session, so --lost session only reset its connection.";

/// A tool call, kept for as long as it may be delivered.
pub(in crate::lab::proxy::mcp) struct HeldCall {
    pub(in crate::lab::proxy::mcp) proxy: Arc<McpProxy>,
    pub(in crate::lab::proxy::mcp) request: HeldRequest,
    pub(in crate::lab::proxy::mcp) message: Message,
}

impl HeldCall {
    pub(super) async fn intercept(self: Arc<Self>) -> io::Result<Reply> {
        let (events, body) = sse::channel();
        // The sender is weak, so that a late delivery does not keep the client's stream open.
        let early = EarlyEvents { headers: watch::Sender::default(), events: events.downgrade() };
        let mut stream_headers = early.headers.subscribe();
        let mut running = Box::pin(Arc::clone(&self).run(early.clone()));

        // Wait until the call ends, or its first early event sets the headers. Both can happen at once.
        let result_if_ended = tokio::select! {
            result = &mut running => Some(result),
            _ = stream_headers.changed() => None,
        };
        let Some(headers) = stream_headers.borrow().clone() else {
            // There was no early event, so the call has ended, and `result_if_ended` is always `Some`.
            return self.whole_reply(result_if_ended.ok_or_else(reset)?);
        };

        // Start the client's stream now, and end it in the background.
        tokio::spawn(async move {
            if let Some(result) = result_if_ended {
                return self.end_stream(result, &events).await;
            }
            tokio::select! {
                result = running => self.end_stream(result, &events).await,
                () = events.closed() => {}
            }
        });
        let mut reply = body.into_reply();
        *reply.headers_mut() = headers;
        Ok(reply)
    }

    /// Runs the call through the fault plan. Dropping the future relays the client's disconnect to the server, which is
    /// how MCP revision 2026-07-28 cancels a call.
    async fn run(self: Arc<Self>, early: EarlyEvents) -> Interception<FinalResponse> {
        let connection = ClientConnection::default();
        // A fault may deliver the call several times, and each delivery gets its own signal.
        let next_disconnect = connection.disconnect_signals();
        let call = Arc::clone(&self);
        let exchange = move |id| Arc::clone(&call).exchange(id, next_disconnect(), early.clone());
        let head = &self.request.head;
        let result =
            self.proxy.interceptor.intercept(request_id_scope(head), &self.message, &head.headers, exchange).await;
        connection.complete();

        let Interceptor { engine, resumption, .. } = &self.proxy.interceptor;
        if matches!(result, Interception::Lost) && engine.setup().lost == LossMode::Session {
            let had_session = resumption.end_session(head);
            if !had_session {
                engine.warn(NO_SESSION);
            }
        }
        result
    }

    fn whole_reply(&self, result: Interception<FinalResponse>) -> io::Result<Reply> {
        match result {
            Interception::Response(response) => response.whole_reply,
            Interception::Error(error) => {
                let http_error = as_http_error(&self.proxy.forwarder.engine, self.message.id(), &error);
                Ok(into_reply(http_error.unwrap_or_else(|| http::json(StatusCode::OK, &self.error_response(&error)))))
            }
            Interception::Abandoned => {
                // The call was cancelled, or a new run began. Without a sender, the stream ends with no result.
                let (_, empty_stream) = sse::channel();
                Ok(empty_stream.into_reply())
            }
            Interception::Lost => Err(reset()),
        }
    }

    /// The client's stream has already begun, so it gets only the response's remaining events, `stream_tail`. The other
    /// form of that response, `whole_reply`, shows whether it failed.
    async fn end_stream(&self, result: Interception<FinalResponse>, events: &EventSender) {
        let last = match result {
            Interception::Response(FinalResponse { whole_reply, stream_tail }) => match whole_reply {
                // The server's own stream broke off, so the client gets the same part of it, and then a reset.
                Ok(reply) if broken::is_reproduced_break(&reply) => {
                    _ = events.send(Ok(stream_tail)).await;
                    Err(reset())
                }
                Ok(_) => Ok(stream_tail),
                Err(error) => Err(error),
            },
            Interception::Error(error) => Ok(sse::encode("message", &self.error_response(&error).to_string())),
            Interception::Lost => Err(reset()),
            Interception::Abandoned => return,
        };
        _ = events.send(last).await;
    }

    pub(in crate::lab::proxy::mcp) fn error_response(&self, error: &ApiError) -> Value {
        self.proxy.interceptor.error_response(&self.message, error)
    }

    /// Sends the call under the request id `id`, which is the client's own unless the lab has chosen a fresh one.
    pub(in crate::lab::proxy::mcp) async fn send(
        &self,
        id: &Value,
        disconnect: Disconnect,
    ) -> Result<Response<Incoming>, ClientError> {
        let mut head = self.request.head.clone();
        // A compressed stream could not be relayed event by event.
        head.headers.insert(ACCEPT_ENCODING, HeaderValue::from_static("identity"));
        if id == self.message.id() {
            return self.proxy.forwarder.send(&head, &self.request.body, disconnect).await;
        }
        remove_body_headers(&mut head.headers);
        self.proxy.forwarder.send(&head, &self.message.with_id(id).into(), disconnect).await
    }

    /// Delivers the call to the server once, and reads the response.
    async fn exchange(
        self: Arc<Self>,
        id: Value,
        disconnect: Disconnect,
        early: EarlyEvents,
    ) -> Exchange<FinalResponse> {
        let client_id = self.message.id();
        let result = match self.send(&id, disconnect).await {
            Ok(response) if is_readable_event_stream(&response) => {
                read_stream(response, client_id, &early, self.proxy.forwarder.engine.options()).await
            }
            Ok(response) => read_body(response, client_id).await,
            Err(error) => Err(error),
        };
        result.unwrap_or_else(|error| Exchange {
            evidence: failure_evidence(&error),
            response: Some(FinalResponse {
                whole_reply: failure_reply(&self.request.head, &error),
                stream_tail: Bytes::new(),
            }),
        })
    }
}
