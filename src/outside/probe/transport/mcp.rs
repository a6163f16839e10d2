//! Prepares the probe's MCP messages: the tool call under test, and the supporting requests that open a session, list
//! the tools and count effects.
//!
//! `crate::mcp::client` writes the JSON-RPC messages. This module *frames* them, which is to wrap each as an HTTP
//! request or as a line for standard input. Throughout, `base` is a request under test. A supporting request borrows
//! its endpoint, headers and session, so that it has the same `Authorization`, for example.

use std::time::Duration;

use hyper::header::HeaderMap;
use serde_json::Value;

use super::{PreparedMessage, SendMode, Transport, TransportError, http, stdio};
use crate::count::CountTool;
use crate::mcp::client::{self, Channel, HANDSHAKE_VERSION, Session, ToolCall};
use crate::mcp::http::find_response;
use crate::mcp::message::Message;
use crate::mcp::pending::fresh_id;
use crate::probe::template::{Endpoint, Request};

/// A command such as `npx` may first download the server.
const START_TIMEOUT: Duration = Duration::from_secs(60);

impl Transport {
    pub(super) async fn prepare_tool_call(
        &mut self,
        request: &Request,
        name: &str,
    ) -> Result<PreparedMessage, TransportError> {
        let session = self.session(request).await?;
        let id = fresh_id();
        // Over HTTP without a session, closing the connection cancels a call. Otherwise, that takes a notification.
        let hang_up_cancels = session.is_stateless() && !request.endpoint.is_stdio();
        let cancellation = if hang_up_cancels { None } else { Some(session.cancel_notification(&id)) };

        let call =
            ToolCall { name, arguments: request.http.body(), meta: request.meta.clone(), definitions: &self.tools };
        let call = session.call_tool_request(id, call);
        self.address_message(request, call, cancellation)
    }

    /// Calls the tool of `--count-tool`, which reports the service's number of effects.
    pub(in crate::probe) async fn count(
        &mut self,
        base: &Request,
        tool: &CountTool,
    ) -> Result<Message, TransportError> {
        let session = self.session(base).await?;
        let request = tool.request(&session, fresh_id(), &self.tools);
        let (response, _headers) = self.channel(base).request(request).await?;
        Ok(response)
    }

    /// Fetches the definitions of the server's tools, and keeps them for later calls. `None` if it does not list them.
    pub(in crate::probe) async fn list_tools(&mut self, base: &Request) -> Option<&[Value]> {
        let session = self.session(base).await.ok()?;
        self.tools = client::list_tools(&mut self.channel(base), &session).await?;
        Some(&self.tools)
    }

    /// The session in which `base` is sent, opened on first use. Each *peer*, such as another user, has its own.
    async fn session(&mut self, base: &Request) -> Result<Session, TransportError> {
        if let Some(session) = self.sessions.get(&base.session_kind) {
            return Ok(session.clone());
        }
        let mut channel = self.channel(base);
        if base.endpoint.is_stdio() {
            channel.timeout = channel.timeout.max(START_TIMEOUT);
        }
        let session = match client::initialize(&mut channel, HANDSHAKE_VERSION).await {
            // A server that refuses the handshake is taken to use the version of MCP that has no sessions.
            Err(TransportError::Status { status: 400, .. }) => Session::stateless(),
            other => other?,
        };
        self.sessions.insert(base.session_kind, session.clone());
        Ok(session)
    }

    const fn channel<'a>(&'a mut self, request_under_test: &'a Request) -> SideChannel<'a> {
        SideChannel { timeout: self.timeout, transport: self, request_under_test }
    }

    /// Addresses a message to the endpoint of `base`, with its headers. Starts a server on standard input if none is
    /// running yet. `cancellation` is sent only if the probe abandons the message.
    fn address_message(
        &mut self,
        base: &Request,
        message: client::Request,
        cancellation: Option<client::Request>,
    ) -> Result<PreparedMessage, TransportError> {
        match &base.endpoint {
            Endpoint::Stdio => {
                let server = match &mut self.server {
                    Some(server) => server,
                    not_started @ None => {
                        not_started.insert(stdio::Server::start(&self.command).map_err(TransportError::Start)?)
                    }
                };
                Ok(PreparedMessage::Stdio(server.prepare(message, cancellation)))
            }
            Endpoint::Http(http_client) => {
                let request = http_request(base, message);
                let cancellation = cancellation.map(|notification| http_request(base, notification));
                Ok(PreparedMessage::Http(Box::new(http::PreparedRequest {
                    client: http_client.clone(),
                    http: request,
                    is_mcp: true,
                    cancellation,
                })))
            }
        }
    }
}

/// The HTTP request of `base`, with `message` as its body. Only the call under test keeps the idempotency key.
fn http_request(base: &Request, message: client::Request) -> hyper::Request<String> {
    let mut http = base.http.clone();
    let tool_under_test = base.framing.tool();
    let is_call_under_test = message.tool.as_deref() == tool_under_test;
    if !is_call_under_test && let Some(key_header) = &base.key_header {
        http.headers_mut().remove(key_header);
    }
    http.headers_mut().extend(message.headers);
    *http.body_mut() = message.text;
    http
}

/// Sends the supporting requests.
struct SideChannel<'a> {
    transport: &'a mut Transport,
    request_under_test: &'a Request,
    timeout: Duration,
}

impl Channel for SideChannel<'_> {
    type Error = TransportError;

    async fn request(&mut self, request: client::Request) -> Result<(Message, HeaderMap), TransportError> {
        let method = request.method;
        let transfer = self
            .transport
            .address_message(self.request_under_test, request, None)?
            .send(SendMode::AwaitResponse, self.timeout)
            .await;
        let response =
            transfer.result.map_err(|ending| TransportError::NoResponse { method, ending: ending.to_string() })?;

        let status = response.status().as_u16();
        let message = find_response(response.headers(), response.body());
        // `find_response` also accepts an ordinary error page such as `{"error": "forbidden"}`. So after an error
        // status, require the `jsonrpc` member.
        let message = message.filter(|message| message.json["jsonrpc"].is_string() || response.status().is_success());
        let message = message.ok_or(TransportError::Status { method, status })?;
        let (head, _body) = response.into_parts();
        Ok((message, head.headers))
    }

    async fn notify(&mut self, notification: client::Request) -> Result<(), TransportError> {
        self.transport
            .address_message(self.request_under_test, notification, None)?
            .send(SendMode::AwaitResponse, self.transport.timeout)
            .await;
        Ok(())
    }
}
