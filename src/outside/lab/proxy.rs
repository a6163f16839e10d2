//! The reverse proxy. A request that matches `--match` is buffered, and delivered when and as often as the fault says.
//! Everything else is streamed through.

mod body;
mod cookies;
mod disconnect;
mod forward;
mod headers;
mod http;
pub(super) mod mcp;
mod meter;
pub(super) mod tunnel;

use std::io;
use std::sync::Arc;

use http_body_util::Full;
use hyper::body::Incoming;
use hyper::http::request::Parts;
use hyper::{Method, Request, StatusCode};

use self::forward::{Forwarder, HeldRequest};
use self::http::HttpProxy;
use self::mcp::http::{HttpCounter, McpProxy};
use self::meter::Meter;
use super::config::upstream::{Pattern, Upstream};
use super::engine::{Attempt, Engine, LAND_TIMEOUT};
use super::error_format::ErrorFormat;
use crate::count::Counter;
use crate::http::buffer::RequestBuffer;
use crate::http::client::{Client, ClientError};
use crate::http::{ApiError, Reply, closing, encoding, into_reply};
use crate::mcp::http::SESSION_HEADER;

#[derive(Debug)]
pub(crate) struct Proxy {
    patterns: Vec<Pattern>,
    forwarder: Forwarder,
    http: Arc<HttpProxy>,
    mcp: Arc<McpProxy>,
    buffer: RequestBuffer,
}

impl Proxy {
    pub(crate) fn new(upstream: Upstream, engine: Engine) -> Result<Self, ClientError> {
        let options = engine.options();
        let client = Client::new(&upstream.address, options.ca_cert.as_deref())?;
        let by_command = options.count_command.as_ref().map(|command| Counter::command(command, &options.pointer));
        let counter = upstream.count.map(|query| Counter::http(client.clone(), query)).or(by_command);
        let by_tool = options.mcp.count_tool.clone().map(HttpCounter::new);
        let counter = counter.or_else(|| by_tool.clone().map(HttpCounter::counter));
        let meter = Meter::new(engine.clone(), counter, LAND_TIMEOUT);
        let forwarder = Forwarder { client, engine };
        Ok(Self {
            patterns: upstream.struck,
            mcp: Arc::new(McpProxy::new(forwarder.clone(), Arc::clone(&meter), by_tool)),
            http: Arc::new(HttpProxy { forwarder: forwarder.clone(), meter }),
            forwarder,
            buffer: RequestBuffer::default(),
        })
    }

    /// Takes the final count when the engine asks for it. Returns false if no further request can come.
    pub(crate) async fn count_at_end(&self) -> bool {
        self.http.meter.count_at_end().await
    }

    /// An error resets the client's connection.
    pub(crate) async fn handle(&self, request: Request<Incoming>) -> io::Result<Reply> {
        let (head, body) = request.into_parts();
        let format = ErrorFormat::of(head.uri.path());
        if head.method == Method::CONNECT {
            let message = "CONNECT is not supported; use the lab's URL as the service's base URL";
            return Ok(into_reply(format.error(&ApiError::other(StatusCode::NOT_IMPLEMENTED, message))));
        }
        if let Some(reply) = self.mcp.refuse_ended_session(&head) {
            return Ok(reply);
        }
        if self.patterns_for(&head).next().is_none() || headers::is_websocket(&head.headers) {
            if self.is_overlooked_write(&head) {
                self.forwarder.engine.record_unmatched_write();
            }
            self.forwarder.engine.record_unread_request(&head);
            return Ok(self.mcp.watch(&head, self.forwarder.pass(&head, body).await?));
        }
        let mut attempt = self.forwarder.engine.begin_attempt(&head);
        let reply = self.hold(head, body, &mut attempt).await;
        attempt.end(reply)
    }

    /// Buffers a request whose route matches, and passes it to the proxy for its protocol.
    async fn hold(&self, head: Parts, body: Incoming, attempt: &mut Attempt) -> io::Result<Reply> {
        let format = ErrorFormat::of(head.uri.path());
        let request = match self.buffer.read(body, |bytes| attempt.set_progress(bytes)).await {
            Ok((body, space)) => HeldRequest { head, body, _space: space },
            Err(error) => {
                self.forwarder.engine.drop_write(&error.message);
                return Ok(into_reply(closing(format.error(&error))));
            }
        };
        let decoded = encoding::decode(&request.head.headers, &request.body).unwrap_or_else(|| request.body.clone());
        let is_matched = self.patterns_for(&request.head).any(|pattern| pattern.matches_body(&decoded));
        if let Some(message) = self.mcp.recognize(&request.head, &decoded) {
            attempt.ignore();
            return mcp::http::handle(&self.mcp, request, message, is_matched).await;
        }
        attempt.set_body(&request.body, is_matched);
        if !is_matched {
            return self.forwarder.pass(&request.head, Full::new(request.body)).await;
        }
        let declares_write = |pattern: &Pattern| !pattern.is_catch_all() && pattern.matches_body(&decoded);
        let is_declared_write = self.patterns_for(&request.head).any(declares_write);
        drop(decoded);
        self.http.intercept(request, is_declared_write).await
    }

    /// Whether an unmatched request probably writes, and the user has not chosen to exclude it.
    fn is_overlooked_write(&self, head: &Parts) -> bool {
        // A DELETE with a session header only ends an MCP session.
        matches!(head.method, Method::PUT | Method::PATCH | Method::DELETE)
            && !head.headers.contains_key(SESSION_HEADER)
            && self.patterns.iter().all(Pattern::is_catch_all)
    }

    fn patterns_for(&self, head: &Parts) -> impl Iterator<Item = &Pattern> {
        self.patterns.iter().filter(|pattern| pattern.matches_route(&head.method, head.uri.path()))
    }
}
