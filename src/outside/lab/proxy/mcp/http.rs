//! MCP behind `--upstream`. The router hands over every request that [`McpProxy::recognize`] accepts.

use std::io;
use std::sync::Arc;

use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::header::{ACCEPT_ENCODING, HeaderMap, HeaderValue};
use hyper::http::request::Parts;
use hyper::http::response;
use hyper::{Response, StatusCode};
use serde_json::Value;
use tokio::sync::mpsc::WeakSender;
use tokio::sync::watch;

pub(in crate::lab::proxy) use super::http_count::HttpCounter;
use super::legacy::{LegacyStreams, watch_stream};
use super::resume::watch_resumed;
use super::{Exchange, Interception, Interceptor};
use crate::evidence::{self, Fingerprint};
use crate::http::client::{ClientError, header_pairs};
use crate::http::sse::{self, EventReader, EventSender};
use crate::http::{self, ApiError, BoxError, Reply, broken, forget_body, into_reply, reset};
use crate::lab::engine::LossMode;
use crate::lab::error_format::mcp::as_http_error;
use crate::lab::proxy::disconnect::{ClientConnection, Disconnect};
use crate::lab::proxy::forward::{Forwarder, HeldRequest, failure_evidence, failure_reply};
use crate::lab::proxy::meter::Meter;
use crate::mcp::MESSAGE_BYTES_MAX;
use crate::mcp::http::{SESSION_HEADER, VERSION_HEADER, find_response, is_plain_stream};
use crate::mcp::message::Message;
use crate::mcp::outcome::classify;

const NO_SESSION: &str = "The call had no MCP session, so --lost session only reset its connection.";

/// The proxy for MCP over HTTP.
#[derive(Debug)]
pub(in crate::lab::proxy) struct McpProxy {
    pub(super) forwarder: Forwarder,
    pub(super) interceptor: Interceptor,
    pub(super) legacy: LegacyStreams,
    counter: Option<Arc<HttpCounter>>,
}

impl McpProxy {
    pub(in crate::lab::proxy) fn new(
        forwarder: Forwarder,
        meter: Arc<Meter>,
        counter: Option<Arc<HttpCounter>>,
    ) -> Self {
        let interceptor = Interceptor::new(forwarder.engine.clone(), meter);
        Self { forwarder, interceptor, legacy: LegacyStreams::default(), counter }
    }

    /// Follows a passed-through response, in case it carries the results of tool calls.
    pub(in crate::lab::proxy) fn watch(self: &Arc<Self>, request: &Parts, reply: Reply) -> Reply {
        watch_stream(self, request, watch_resumed(self, request, reply))
    }

    /// The response to a request in a session that `--lost session` has ended.
    pub(in crate::lab::proxy) fn refuse_ended_session(&self, request: &Parts) -> Option<Reply> {
        self.interceptor.resumption.refuse_ended_session(request)
    }

    /// Parses a decompressed request body, if the request is MCP.
    pub(in crate::lab::proxy) fn recognize(&self, head: &Parts, body: &[u8]) -> Option<Message> {
        let text = std::str::from_utf8(body).ok().filter(|text| text.contains("\"jsonrpc\""))?;
        let message = Message::parse(text.to_owned());
        let has_mcp_header = head.headers.contains_key(SESSION_HEADER) || head.headers.contains_key(VERSION_HEADER);
        (has_mcp_header || message.is_mcp() || self.legacy.find(&head.uri).is_some()).then_some(message)
    }
}

/// A tool call, kept for as long as it may be delivered.
pub(super) struct HeldCall {
    pub(super) proxy: Arc<McpProxy>,
    pub(super) request: HeldRequest,
    pub(super) message: Message,
}

/// The part of a response that a fault can withhold.
struct FinalResponse {
    /// For a client that has received nothing yet.
    reply: io::Result<Reply>,
    /// For a client whose stream has started.
    event: Bytes,
}

/// Carries the events that precede a result to the client at once, because the server may be waiting for input.
#[derive(Clone)]
struct EarlyEvents {
    /// The server's response headers, once the client's stream has to start.
    headers: watch::Sender<Option<HeaderMap>>,
    events: WeakSender<io::Result<Bytes>>,
}

/// Handles an MCP request. `is_matched` says whether it matches `--match`.
pub(in crate::lab::proxy) async fn handle(
    proxy: &Arc<McpProxy>,
    request: HeldRequest,
    message: Message,
    is_matched: bool,
) -> io::Result<Reply> {
    let McpProxy { interceptor, legacy, counter, .. } = &**proxy;
    if is_matched && message.tool().is_some_and(|tool| !interceptor.is_read_only(tool)) {
        let stream = legacy.find(&request.head.uri);
        if let Some(counter) = counter {
            counter.follow(&proxy.forwarder, &request.head, &message, stream.as_ref().map(|stream| stream.uri.clone()));
        }
        let call = Arc::new(HeldCall { proxy: Arc::clone(proxy), request, message });
        return match stream {
            Some(stream) => Ok(stream.intercept(call)),
            None => call.intercept().await,
        };
    }

    interceptor.observe(scope(&request.head), &message).await;
    let reply = proxy.forwarder.pass(&request.head, Full::new(request.body)).await?;
    if message.json["method"] == "initialize" {
        interceptor.resumption.note_initialized(&reply);
    }
    Ok(if message.json["method"] == "tools/list" { learn_tools(Arc::clone(proxy), reply) } else { reply })
}

/// Identifies the scope in which JSON-RPC request ids are unique: the session, or else the URL and the caller. In the
/// legacy HTTP+SSE transport, the URL names the session.
pub(super) fn scope(head: &Parts) -> Fingerprint {
    match head.headers.get(SESSION_HEADER) {
        Some(session) => Fingerprint::of(session),
        None => Fingerprint::of((&head.uri, evidence::caller(header_pairs(&head.headers)))),
    }
}

/// Reads a `tools/list` response as it streams through.
fn learn_tools(proxy: Arc<McpProxy>, reply: Reply) -> Reply {
    let headers = reply.headers().clone();
    let mut received = Vec::new();
    reply.map(|body| {
        let body = body.map_frame(move |frame| {
            if let Some(data) = frame.data_ref()
                && received.len() <= MESSAGE_BYTES_MAX
            {
                received.extend_from_slice(data);
                if let Some(message) = find_response(&headers, &Bytes::copy_from_slice(&received)) {
                    proxy.interceptor.learn_tools(&message);
                }
            }
            frame
        });
        body.boxed_unsync()
    })
}

impl HeldCall {
    /// Sends the call under `id`. A compressed stream could not be relayed event by event, so none is accepted.
    pub(super) async fn send(&self, id: &Value, disconnect: Disconnect) -> Result<Response<Incoming>, ClientError> {
        let mut head = self.request.head.clone();
        head.headers.insert(ACCEPT_ENCODING, HeaderValue::from_static("identity"));
        if id == self.message.id() {
            return self.proxy.forwarder.send(&head, &self.request.body, disconnect).await;
        }
        forget_body(&mut head.headers);
        self.proxy.forwarder.send(&head, &self.message.with_id(id).into(), disconnect).await
    }

    async fn intercept(self: Arc<Self>) -> io::Result<Reply> {
        let (events, body) = sse::channel();
        let early = EarlyEvents { headers: watch::Sender::default(), events: events.downgrade() };
        let mut headers = early.headers.subscribe();
        let mut running = Box::pin(Arc::clone(&self).run(early.clone()));

        // If the call ends before any early event, it gets one whole reply. Otherwise its result ends the stream.
        let finished = tokio::select! {
            result = &mut running => Some(result),
            _ = headers.changed() => None,
        };
        let Some(headers) = headers.borrow().clone() else { return self.reply(finished) };
        tokio::spawn(async move {
            if let Some(result) = finished {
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

    /// Dropping the future relays the client's disconnect, which is how MCP revision 2026-07-28 cancels a call.
    async fn run(self: Arc<Self>, early: EarlyEvents) -> Interception<FinalResponse> {
        let connection = ClientConnection::default();
        let next_disconnect = connection.per_delivery();
        let call = Arc::clone(&self);
        let exchange = move |id| Arc::clone(&call).exchange(id, next_disconnect(), early.clone());
        let head = &self.request.head;
        let result = self.proxy.interceptor.intercept(scope(head), &self.message, &head.headers, exchange).await;
        connection.complete();
        let Interceptor { engine, resumption, .. } = &self.proxy.interceptor;
        let ends_session = matches!(result, Interception::Lost) && engine.setup().lost == LossMode::Session;
        if ends_session && !resumption.end_session(head) {
            engine.warn(NO_SESSION);
        }
        result
    }

    fn reply(&self, result: Option<Interception<FinalResponse>>) -> io::Result<Reply> {
        match result {
            Some(Interception::Response(response)) => response.reply,
            Some(Interception::Error(error)) => {
                let http_error = as_http_error(&self.proxy.forwarder.engine, self.message.id(), &error);
                Ok(into_reply(http_error.unwrap_or_else(|| http::json(StatusCode::OK, &self.error_response(&error)))))
            }
            // A stream that ends without a result.
            Some(Interception::Abandoned) => Ok(sse::channel().1.into_reply()),
            Some(Interception::Lost) | None => Err(reset()),
        }
    }

    async fn end_stream(&self, result: Interception<FinalResponse>, events: &EventSender) {
        let last = match result {
            // The server's own stream broke off, so the client gets the same part of it, and then a reset.
            Interception::Response(response) if response.reply.as_ref().is_ok_and(broken::is_passed_on) => {
                _ = events.send(Ok(response.event)).await;
                Err(reset())
            }
            Interception::Response(response) => response.reply.map(|_| response.event),
            Interception::Error(error) => Ok(sse::encode("message", &self.error_response(&error).to_string())),
            Interception::Lost => Err(reset()),
            Interception::Abandoned => return,
        };
        _ = events.send(last).await;
    }

    pub(super) fn error_response(&self, error: &ApiError) -> Value {
        self.proxy.interceptor.error_response(&self.message, error)
    }

    async fn exchange(
        self: Arc<Self>,
        id: Value,
        disconnect: Disconnect,
        early: EarlyEvents,
    ) -> Exchange<FinalResponse> {
        let result = match self.send(&id, disconnect).await {
            Ok(response) if is_plain_stream(&response) => self.read_stream(response, &early).await,
            Ok(response) => self.read_body(response).await,
            Err(error) => Err(error),
        };
        result.unwrap_or_else(|error| Exchange {
            evidence: failure_evidence(&error),
            response: Some(FinalResponse { reply: failure_reply(&self.request.head, &error), event: Bytes::new() }),
        })
    }

    async fn read_body(&self, response: Response<Incoming>) -> Result<Exchange<FinalResponse>, ClientError> {
        let (head, mut body) = response.into_parts();
        let mut received = Vec::new();
        while let Some(frame) = body.frame().await {
            match frame {
                Ok(frame) => received.extend(frame.into_data().unwrap_or_default()),
                Err(error) => return Ok(broken_off(head, received.into(), error.into())),
            }
            if received.len() > MESSAGE_BYTES_MAX {
                return Err(ClientError::TooLarge(MESSAGE_BYTES_MAX));
            }
        }
        Ok(self.read_message(Response::from_parts(head, received.into())))
    }

    fn read_message(&self, mut response: Response<Bytes>) -> Exchange<FinalResponse> {
        let message = find_response(response.headers(), response.body());
        let evidence = classify(response.status(), response.headers(), message.as_ref());
        let mut event = Bytes::new();
        if let Some(message) = message {
            let text = message.with_id(self.message.id());
            event = sse::encode("message", &text);
            // A copy of the call was sent under a fresh id, but the client must get the response under its own.
            if message.id() != self.message.id() && !message.id().is_null() {
                forget_body(response.headers_mut());
                *response.body_mut() =
                    if sse::is_event_stream(response.headers()) { event.clone() } else { text.into() };
            }
        }
        Exchange { evidence, response: Some(FinalResponse { reply: Ok(into_reply(response.map(Full::new))), event }) }
    }

    /// Relays events up to the result, without waiting for the server to close the stream.
    async fn read_stream(
        &self,
        response: Response<Incoming>,
        early: &EarlyEvents,
    ) -> Result<Exchange<FinalResponse>, ClientError> {
        let (mut head, body) = response.into_parts();
        forget_body(&mut head.headers);
        let mut reader = EventReader::new(body, MESSAGE_BYTES_MAX);
        let mut unsent = Vec::new();
        let result = loop {
            let next = reader.next().await;
            let is_broken = next.as_ref().is_err_and(|error| *error == ClientError::NoResponse);
            if is_broken {
                unsent.extend(reader.remainder());
                return Ok(broken_off(head, unsent.into(), reset().into()));
            }
            let Some(event) = next? else {
                unsent.extend(reader.remainder());
                break None;
            };

            let message = Message::parse(event.data.clone());
            if event.is_message() && message.is_response() {
                let id = self.message.id();
                unsent.extend(if message.id() == id {
                    event.terminated()
                } else {
                    sse::encode("message", &message.with_id(id))
                });
                break Some(message);
            }

            unsent.extend(event.raw);
            // Starting the stream commits to status 200, so `--errors http` delays it unless the server needs input.
            if !self.proxy.forwarder.engine.options().mcp.http_errors
                || message.is_request()
                || unsent.len() > MESSAGE_BYTES_MAX
            {
                early.send(&head.headers, std::mem::take(&mut unsent).into()).await;
            }
        };

        let evidence = classify(head.status, &head.headers, result.as_ref());
        let event = Bytes::from(unsent);
        let reply = Ok(into_reply(Response::from_parts(head, Full::new(event.clone()))));
        Ok(Exchange { evidence, response: Some(FinalResponse { reply, event }) })
    }
}

/// A response that failed with `error`. `unsent` is the part that the client has not got yet.
fn broken_off(head: response::Parts, unsent: Bytes, error: BoxError) -> Exchange<FinalResponse> {
    let reply = Ok(broken::pass_on(head, unsent.clone(), error));
    Exchange { evidence: evidence::Response::broken(), response: Some(FinalResponse { reply, event: unsent }) }
}

impl EarlyEvents {
    async fn send(&self, headers: &HeaderMap, event: Bytes) {
        self.headers.send_modify(|started| _ = started.get_or_insert_with(|| headers.clone()));
        if let Some(events) = self.events.upgrade() {
            _ = events.send(Ok(event)).await;
        }
    }
}
