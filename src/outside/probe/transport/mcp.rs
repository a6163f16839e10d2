//! The client side of MCP: the handshake, the list of tools, and the framing of calls.
//!
//! The probe opens a session if the server accepts `initialize`. Otherwise it uses revision 2026-07-28, which has none.

use std::time::Duration;

use hyper::Response;
use hyper::body::Bytes;
use hyper::header::HeaderValue;
use serde_json::{Value, json};

use super::{Delivery, Outgoing, Transport, TransportError, http, stdio};
use crate::count::CountTool;
use crate::mcp::http::{SESSION_HEADER, VERSION_HEADER, find_response};
use crate::mcp::message::Message;
use crate::mcp::pending::fresh_id;
use crate::mcp::{META_CAPABILITIES, META_VERSION};
use crate::probe::template::{Endpoint, Request};

const HANDSHAKE_VERSION: &str = "2025-11-25";
const STATELESS_VERSION: &str = "2026-07-28";
const TOOL_CALL: &str = "tools/call";
/// A command such as `npx` may first download the server.
const START_TIMEOUT: Duration = Duration::from_secs(60);
const PAGES_MAX: usize = 100;

#[derive(Clone, Default)]
pub(super) struct Session {
    is_stateless: bool,
    version: Option<HeaderValue>,
    id: Option<HeaderValue>,
}

impl Session {
    fn stateless() -> Self {
        Self { is_stateless: true, version: Some(HeaderValue::from_static(STATELESS_VERSION)), id: None }
    }

    /// Adds the fields that replace the handshake.
    fn complete_meta(&self, mut meta: Value) -> Value {
        if self.is_stateless {
            meta[META_VERSION] = STATELESS_VERSION.into();
            meta[META_CAPABILITIES] = json!({});
        }
        meta
    }
}

/// A JSON-RPC message, with the parts that Streamable HTTP repeats in headers.
struct Envelope<'a> {
    method: &'static str,
    tool: Option<&'a str>,
    /// `None` for a notification.
    id: Option<Value>,
    text: String,
}

impl Envelope<'_> {
    fn request(method: &'static str, params: &Value) -> Self {
        let id = fresh_id();
        let text = json!({ "jsonrpc": "2.0", "id": id, "method": method, "params": params }).to_string();
        Self { method, tool: None, id: Some(id), text }
    }
}

pub(super) fn cancellation(id: &Value) -> String {
    json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": id } }).to_string()
}

impl Transport {
    /// Frames a call. `arguments` keeps its bytes, so that no number changes and no member moves.
    pub(super) async fn tool_call(
        &mut self,
        request: &Request,
        tool: &str,
        arguments: &str,
    ) -> Result<Outgoing, TransportError> {
        let session = self.session(request).await?;
        let meta = session.complete_meta(request.meta.clone().into());
        let meta = if meta == json!({}) { String::new() } else { format!(r#","_meta":{meta}"#) };
        let id = fresh_id();
        let params = format!(r#"{{"name":{},"arguments":{arguments}{meta}}}"#, Value::from(tool));
        let text = format!(r#"{{"jsonrpc":"2.0","id":{id},"method":"{TOOL_CALL}","params":{params}}}"#);
        self.frame(request, &session, Envelope { method: TOOL_CALL, tool: Some(tool), id: Some(id), text })
    }

    /// Calls the count tool as the sender of `base`.
    pub(in crate::probe) async fn count(
        &mut self,
        base: &Request,
        tool: &CountTool,
    ) -> Result<Message, TransportError> {
        let session = self.session(base).await?;
        let id = fresh_id();
        let version = session.is_stateless.then(|| Value::from(STATELESS_VERSION));
        let text = tool.request(&id, version.as_ref()).to_string();
        let envelope = Envelope { method: TOOL_CALL, tool: Some(&tool.name), id: Some(id), text };
        Ok(self.request(base, &session, envelope, self.timeout).await?.0)
    }

    /// The definitions of the server's tools; `None` if it does not list them.
    pub(in crate::probe) async fn tools(&mut self, base: &Request) -> Option<Vec<Value>> {
        let session = self.session(base).await.ok()?;
        let mut params = json!({ "_meta": session.complete_meta(json!({})) });
        let mut tools = Vec::new();
        for _ in 0..PAGES_MAX {
            let envelope = Envelope::request("tools/list", &params);
            let (page, _) = self.request(base, &session, envelope, self.timeout).await.ok()?;
            tools.extend_from_slice(page.json["result"]["tools"].as_array()?);
            match page.json["result"]["nextCursor"].as_str() {
                Some(cursor) => params["cursor"] = cursor.into(),
                None => return Some(tools),
            }
        }
        None
    }

    async fn session(&mut self, base: &Request) -> Result<Session, TransportError> {
        if let Some(session) = self.sessions.get(&base.peer) {
            return Ok(session.clone());
        }
        let session = self.initialize(base).await?;
        self.sessions.insert(base.peer, session.clone());
        Ok(session)
    }

    async fn initialize(&mut self, base: &Request) -> Result<Session, TransportError> {
        let params = json!({
            "protocolVersion": HANDSHAKE_VERSION,
            "capabilities": {},
            "clientInfo": { "name": "retryscope-probe", "version": env!("CARGO_PKG_VERSION") },
        });
        let limit = match base.endpoint {
            Endpoint::Http(_) => self.timeout,
            Endpoint::Stdio => self.timeout.max(START_TIMEOUT),
        };
        let envelope = Envelope::request("initialize", &params);
        let (message, response) = match self.request(base, &Session::default(), envelope, limit).await {
            Ok((message, _)) if !message.json["result"].is_object() => return Ok(Session::stateless()),
            Err(TransportError::Status { status: 400, .. }) => return Ok(Session::stateless()),
            other => other?,
        };
        let session = Session {
            is_stateless: false,
            version: message.json["result"]["protocolVersion"].as_str().and_then(|version| version.parse().ok()),
            id: response.headers().get(SESSION_HEADER).cloned(),
        };
        let method = "notifications/initialized";
        let text = json!({ "jsonrpc": "2.0", "method": method }).to_string();
        let notification = self.frame(base, &session, Envelope { method, tool: None, id: None, text })?;
        notification.send(Delivery::Whole, self.timeout).await;
        Ok(session)
    }

    /// Sends a request that is not under test, and so carries no idempotency key.
    async fn request(
        &mut self,
        base: &Request,
        session: &Session,
        envelope: Envelope<'_>,
        limit: Duration,
    ) -> Result<(Message, Response<Bytes>), TransportError> {
        let method = envelope.method;
        let transfer = self.frame(base, session, envelope)?.send(Delivery::Whole, limit).await;
        let response =
            transfer.result.map_err(|ending| TransportError::NoResponse { method, ending: ending.to_string() })?;
        let status = response.status().as_u16();
        let message = find_response(response.headers(), response.body());
        // An error page in JSON also has an `error` member, but it is no JSON-RPC response.
        let message = message.filter(|message| message.json["jsonrpc"].is_string() || response.status().is_success());
        Ok((message.ok_or(TransportError::Status { method, status })?, response))
    }

    /// Addresses a message to the endpoint of `base`, with its headers.
    fn frame(&mut self, base: &Request, session: &Session, envelope: Envelope) -> Result<Outgoing, TransportError> {
        let Endpoint::Http(client) = &base.endpoint else {
            let server = match &mut self.server {
                Some(server) => server,
                none => none.insert(stdio::Server::start(&self.command).map_err(TransportError::Start)?),
            };
            return Ok(Outgoing::Stdio(server.outgoing(envelope.id, &envelope.text)));
        };
        let mut http = base.http.clone();
        let headers = http.headers_mut();
        if let Some(name) = &base.key_header
            && (envelope.tool.is_none() || envelope.tool != base.framing.tool())
        {
            headers.remove(name);
        }
        let mut set = |name: &'static str, value: Option<HeaderValue>| value.map(|value| headers.insert(name, value));
        set(VERSION_HEADER, session.version.clone());
        set(SESSION_HEADER, session.id.clone());
        if session.is_stateless {
            set("mcp-method", Some(HeaderValue::from_static(envelope.method)));
            set("mcp-name", envelope.tool.and_then(|tool| tool.parse().ok()));
        }
        // Without a session, the hang-up itself is the cancellation.
        let cancelled_id = envelope.id.filter(|_| !session.is_stateless);
        let cancellation = cancelled_id.map(|id| {
            let mut notification = http.clone().map(|_| cancellation(&id));
            if let Some(name) = &base.key_header {
                notification.headers_mut().remove(name);
            }
            notification
        });
        let http = http.map(|_| envelope.text);
        Ok(Outgoing::Http(Box::new(http::Outgoing { client: client.clone(), http, is_mcp: true, cancellation })))
    }
}
