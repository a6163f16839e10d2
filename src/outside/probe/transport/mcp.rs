//! Frames the requests of the shared MCP client for the endpoint under test.
//!
//! To *frame* a JSON-RPC message is to wrap it as an HTTP request, or as a line for standard input. `base` is a request
//! under test, whose endpoint, headers and session the message shares.

use std::time::Duration;

use hyper::header::HeaderMap;
use serde_json::Value;

use super::{Delivery, Outgoing, Transport, TransportError, http, stdio};
use crate::count::CountTool;
use crate::mcp::client::{self, Channel, HANDSHAKE_VERSION, Session, ToolCall};
use crate::mcp::http::find_response;
use crate::mcp::message::Message;
use crate::mcp::pending::fresh_id;
use crate::probe::template::{Endpoint, Request};

/// A command such as `npx` may first download the server.
const START_TIMEOUT: Duration = Duration::from_secs(60);

impl Transport {
    /// Frames the call under test.
    pub(super) async fn tool_call(&mut self, request: &Request, name: &str) -> Result<Outgoing, TransportError> {
        let session = self.session(request).await?;
        let id = fresh_id();
        // Without a session, the hang-up itself is the cancellation over HTTP.
        let cancellation = (!session.is_stateless() || request.endpoint.url().is_none()).then(|| session.cancel(&id));
        let call =
            ToolCall { name, arguments: request.http.body(), meta: request.meta.clone(), definitions: &self.tools };
        let call = session.call_tool(id, call);
        self.frame(request, call, cancellation)
    }

    /// Calls the count tool as the sender of `base`.
    pub(in crate::probe) async fn count(
        &mut self,
        base: &Request,
        tool: &CountTool,
    ) -> Result<Message, TransportError> {
        let session = self.session(base).await?;
        let request = tool.request(&session, fresh_id(), &self.tools);
        Ok(self.channel(base).request(request).await?.0)
    }

    /// Fetches the definitions of the server's tools, which later calls obey. `None` if it does not list them.
    pub(in crate::probe) async fn list_tools(&mut self, base: &Request) -> Option<&[Value]> {
        let session = self.session(base).await.ok()?;
        self.tools = client::list_tools(&mut self.channel(base), &session).await?;
        Some(&self.tools)
    }

    async fn session(&mut self, base: &Request) -> Result<Session, TransportError> {
        if let Some(session) = self.sessions.get(&base.peer) {
            return Ok(session.clone());
        }
        let mut channel = self.channel(base);
        if base.endpoint.url().is_none() {
            channel.timeout = channel.timeout.max(START_TIMEOUT);
        }
        let session = match client::initialize(&mut channel, HANDSHAKE_VERSION).await {
            // A server that refuses the handshake is taken to use the version of MCP that has no sessions.
            Err(TransportError::Status { status: 400, .. }) => Session::stateless(),
            other => other?,
        };
        self.sessions.insert(base.peer, session.clone());
        Ok(session)
    }

    const fn channel<'a>(&'a mut self, base: &'a Request) -> SideChannel<'a> {
        SideChannel { timeout: self.timeout, transport: self, base }
    }

    /// Addresses a message to the endpoint of `base`, with its headers. `cancellation` follows a hang-up.
    fn frame(
        &mut self,
        base: &Request,
        message: client::Request,
        cancellation: Option<client::Request>,
    ) -> Result<Outgoing, TransportError> {
        let Endpoint::Http(client) = &base.endpoint else {
            let server = match &mut self.server {
                Some(server) => server,
                none => none.insert(stdio::Server::start(&self.command).map_err(TransportError::Start)?),
            };
            return Ok(Outgoing::Stdio(server.outgoing(message, cancellation)));
        };

        let as_http = |message: client::Request| {
            let mut http = base.http.clone();
            // Only the call under test carries the idempotency key.
            if let Some(name) = &base.key_header
                && message.tool.as_deref() != base.framing.tool()
            {
                http.headers_mut().remove(name);
            }
            http.headers_mut().extend(message.headers);
            http.map(|_| message.text)
        };
        let http = as_http(message);
        let cancellation = cancellation.map(as_http);
        Ok(Outgoing::Http(Box::new(http::Outgoing { client: client.clone(), http, is_mcp: true, cancellation })))
    }
}

/// Carries the requests that are not under test, as the sender of `base`.
struct SideChannel<'a> {
    transport: &'a mut Transport,
    base: &'a Request,
    timeout: Duration,
}

impl Channel for SideChannel<'_> {
    type Error = TransportError;

    async fn request(&mut self, request: client::Request) -> Result<(Message, HeaderMap), TransportError> {
        let method = request.method;
        let transfer = self.transport.frame(self.base, request, None)?.send(Delivery::Whole, self.timeout).await;
        let response =
            transfer.result.map_err(|ending| TransportError::NoResponse { method, ending: ending.to_string() })?;
        let status = response.status().as_u16();
        let message = find_response(response.headers(), response.body());
        // An error page in JSON also has an `error` member, but it is no JSON-RPC response.
        let message = message.filter(|message| message.json["jsonrpc"].is_string() || response.status().is_success());
        Ok((message.ok_or(TransportError::Status { method, status })?, response.into_parts().0.headers))
    }

    async fn notify(&mut self, notification: client::Request) -> Result<(), TransportError> {
        self.transport.frame(self.base, notification, None)?.send(Delivery::Whole, self.transport.timeout).await;
        Ok(())
    }
}
