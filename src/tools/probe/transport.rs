//! Delivers requests: as plain HTTP, or as MCP tool calls over Streamable HTTP or standard input and output.
//!
//! [`Transport::prepare`] turns a request into a [`PreparedMessage`]. Sending that gives a [`RawExchange`], which has
//! the response and its timing. A [`SendMode`] says how to send: normally, at the same instant as identical *copies* to
//! provoke a race, or with a hang-up.

mod http;
mod mcp;
mod stdio;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use hyper::Response;
use hyper::body::Bytes;
use serde_json::Value;
use tokio::sync::{Barrier, Mutex};
use tokio::time::{Instant, timeout};

use super::template::{Endpoint, McpFraming, Request, SessionKind};
use super::trial::ExchangeResult;
use crate::evidence::json_text;
use crate::http::client::ClientError;
use crate::mcp::client::Session;
use crate::mcp::pending::fresh_id;
use crate::process::StartError;

/// The byte before which simultaneous copies wait for each other. The probe tries both, because a middleware may lock
/// the key before or after it reads the body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SyncPoint {
    FirstByte,
    LastByte,
}

#[derive(Clone)]
pub(super) enum SendMode {
    AwaitResponse,
    /// Like `AwaitResponse`, but the requests that share this lock never overlap, so none can overtake another.
    InTurn(Arc<Mutex<()>>),
    /// Waits at `sync_point` until every copy is there. The wait has a timeout, because a single-threaded server cannot
    /// accept every copy while the first is incomplete.
    Simultaneous {
        sync_point: SyncPoint,
        barrier: Arc<Barrier>,
        barrier_timeout: Duration,
    },
    /// Sends the request, waits this long, and hangs up without reading. An MCP call is also cancelled.
    HangUpAfterRequest(Duration),
    /// Like `HangUpAfterRequest`, but sends only half of the body.
    HangUpMidBody(Duration),
}

/// The raw result of sending a request. A message from standard output is presented as a response with status 200.
pub(super) struct RawExchange {
    pub(super) sent_at: Instant,
    pub(super) ended_at: Instant,
    /// The response, or why there was none.
    pub(super) result: Result<Response<Bytes>, ExchangeResult>,
}

impl RawExchange {
    pub(super) fn not_sent(problem: &impl fmt::Display) -> Self {
        let now = Instant::now();
        Self { sent_at: now, ended_at: now, result: Err(ExchangeResult::NotSent(problem.to_string())) }
    }
}

/// A message that is ready to send. It borrows nothing, so that several can be in flight.
pub(super) enum PreparedMessage {
    Http(Box<http::PreparedRequest>),
    Stdio(stdio::PreparedLine),
}

impl PreparedMessage {
    pub(super) async fn send(self, send_mode: SendMode, limit: Duration) -> RawExchange {
        let _turn = match &send_mode {
            SendMode::InTurn(turn) => Some(Arc::clone(turn).lock_owned().await),
            _ => None,
        };
        // The inner `send` overwrites this with the time at which the request really leaves. A return value would be
        // lost in a timeout, which drops the future.
        let mut sent_at = Instant::now();
        let sending = async {
            match self {
                Self::Http(request) => request.send(send_mode, &mut sent_at).await,
                Self::Stdio(message) => message.send(send_mode, &mut sent_at).await,
            }
        };
        let result = match timeout(limit, sending).await {
            Ok(Ok(Completion::Response(response))) => Ok(response),
            Ok(Ok(Completion::NotAwaited)) => Err(ExchangeResult::HungUp),
            Ok(Err(error)) if error.may_have_arrived() => Err(ExchangeResult::Broken(error.to_string())),
            Ok(Err(error)) => Err(ExchangeResult::NotSent(error.to_string())),
            Err(_elapsed) => Err(ExchangeResult::TimedOut),
        };
        RawExchange { sent_at, ended_at: Instant::now(), result }
    }
}

/// How sending ends if nothing goes wrong.
enum Completion {
    Response(Response<Bytes>),
    /// The probe hung up, cancelled the call, or sent a notification on standard input.
    NotAwaited,
}

#[derive(Debug)]
pub(super) enum TransportError {
    Connect(ClientError),
    Start(StartError),
    /// An MCP request other than the call under test got no JSON-RPC response.
    NoResponse {
        method: &'static str,
        reason: String,
    },
    /// An MCP request other than the call under test got an HTTP response without a JSON-RPC response in it.
    Status {
        method: &'static str,
        status: u16,
    },
}

impl fmt::Display for TransportError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Connect(error) => error.fmt(f),
            Self::Start(error) => error.fmt(f),
            Self::NoResponse { method, reason } => write!(f, "the MCP request {method} failed: {reason}"),
            Self::Status { method, status } => write!(f, "the MCP request {method} got status {status} and no result"),
        }
    }
}

/// The state that outlives one request: MCP sessions, and a server that the probe has started.
pub(super) struct Transport {
    command: Vec<OsString>,
    timeout: Duration,
    server: Option<stdio::Server>,
    sessions: BTreeMap<SessionKind, Session>,
    /// The definitions of the server's tools, once they have been listed.
    tools: Vec<Value>,
}

impl Transport {
    /// `command` starts the MCP server, if the endpoint is [`Endpoint::Stdio`].
    pub(super) const fn new(command: Vec<OsString>, timeout: Duration) -> Self {
        Self { command, timeout, server: None, sessions: BTreeMap::new(), tools: Vec::new() }
    }

    /// Checks that `request` could be sent, without sending it.
    pub(super) async fn connect(&mut self, request: &Request) -> Result<(), TransportError> {
        if let Endpoint::Http(client) = &request.endpoint {
            client.connect().await.map_err(TransportError::Connect)?;
        }
        self.prepare(request).await.map(drop)
    }

    /// Forgets all sessions and stops the server. The next request starts afresh.
    pub(super) fn reset(&mut self) {
        self.sessions.clear();
        self.server = None;
    }

    /// Builds the message for a request, after opening an MCP session if it needs one.
    pub(super) async fn prepare(&mut self, request: &Request) -> Result<PreparedMessage, TransportError> {
        if let McpFraming::Tool(name) = &request.framing {
            return self.prepare_tool_call(request, name).await;
        }
        let Endpoint::Http(client) = &request.endpoint else { unreachable!("a server command requires --tool") };

        let mut http = request.http.clone();
        // `JsonRpc` is a whole MCP call that the user wrote as the body. Give each attempt a fresh JSON-RPC id.
        if matches!(request.framing, McpFraming::JsonRpc { new_id_per_attempt: true })
            && let Some(with_new_id) =
                json_text::set_or_remove(http.body(), &["id".to_owned()], Some(&fresh_id().to_string()))
        {
            *http.body_mut() = with_new_id;
        }
        let is_mcp = request.framing != McpFraming::NotMcp;
        let prepared = http::PreparedRequest { client: client.clone(), http, is_mcp, cancellation: None };
        Ok(PreparedMessage::Http(Box::new(prepared)))
    }
}
