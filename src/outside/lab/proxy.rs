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
use hyper::body::{Body as _, Incoming};
use hyper::http::request::Parts;
use hyper::{Method, Request, StatusCode};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use self::forward::{BODY_BYTES_MAX, Forwarder, HeldRequest};
use self::http::HttpProxy;
use self::mcp::http::{HttpCounter, McpProxy};
use self::meter::Meter;
use super::config::upstream::{Pattern, Upstream};
use super::engine::{Engine, LAND_TIMEOUT};
use super::error_format::ErrorFormat;
use crate::count::Counter;
use crate::http::client::{Client, ClientError};
use crate::http::{ApiError, BODY_TIMEOUT, Reply, closing, encoding, into_reply, read_body};
use crate::mcp::http::SESSION_HEADER;

/// The total size of buffered requests.
const BUFFER_KB: usize = 64 * 1024;

#[derive(Debug)]
pub(crate) struct Proxy {
    patterns: Vec<Pattern>,
    forwarder: Forwarder,
    http: Arc<HttpProxy>,
    mcp: Arc<McpProxy>,
    /// One permit per KB.
    buffer_space: Arc<Semaphore>,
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
            buffer_space: Arc::new(Semaphore::new(BUFFER_KB)),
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
            return Ok(self.mcp.watch(&head, self.forwarder.pass(&head, body).await?));
        }
        let request = match self.buffer(head, body).await {
            Ok(request) => request,
            Err(error) => {
                self.forwarder.engine.note_refused(&error.message);
                return Ok(into_reply(closing(format.error(&error))));
            }
        };
        let decoded = encoding::decode(&request.head.headers, &request.body).unwrap_or_else(|| request.body.clone());
        let is_matched = self.patterns_for(&request.head).any(|pattern| pattern.matches_body(&decoded));
        if let Some(message) = self.mcp.recognize(&request.head, &decoded) {
            return mcp::http::handle(&self.mcp, request, message, is_matched).await;
        }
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
        matches!(head.method, Method::PUT | Method::PATCH | Method::DELETE)
            && !head.headers.contains_key(SESSION_HEADER)
            && self.patterns.iter().all(Pattern::is_catch_all)
    }

    fn patterns_for(&self, head: &Parts) -> impl Iterator<Item = &Pattern> {
        self.patterns.iter().filter(|pattern| pattern.matches_route(&head.method, head.uri.path()))
    }

    /// Reads a request body once there is buffer space for it.
    async fn buffer(&self, head: Parts, body: Incoming) -> Result<HeldRequest, ApiError> {
        let announced = body.size_hint().upper().and_then(|size| usize::try_from(size).ok()).unwrap_or(usize::MAX);
        let permits = |bytes: usize| u32::try_from(bytes / 1024 + 1).unwrap_or(u32::MAX);
        let reserving = Arc::clone(&self.buffer_space).acquire_many_owned(permits(announced.min(BODY_BYTES_MAX)));
        let Ok(Ok(mut space)) = timeout(BODY_TIMEOUT, reserving).await else {
            let message = format!("the lab's {} MB request buffer is full", BUFFER_KB / 1024);
            return Err(ApiError::other(StatusCode::SERVICE_UNAVAILABLE, message));
        };
        let body = read_body(body, BODY_BYTES_MAX).await?;
        let unused = space.num_permits().saturating_sub(permits(body.len()) as usize);
        drop(space.split(unused));
        Ok(HeldRequest { head, body, _space: space })
    }
}
