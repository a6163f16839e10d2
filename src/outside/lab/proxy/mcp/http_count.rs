//! `--count-tool` over HTTP.
//!
//! Each count uses its own session, because the client may have closed its session before the final count. The endpoint,
//! transport and credentials are those of the run's first tool call.

use std::sync::Arc;

use hyper::body::{Bytes, Incoming};
use hyper::header::{ACCEPT, ACCEPT_ENCODING, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Response, Uri};
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::legacy::resolve_endpoint;
use crate::count::{CountTool, Counter};
use crate::evidence::fields;
use crate::http::client::{self, ClientError};
use crate::http::sse::{self, EventReader};
use crate::http::{BoxError, forget_body};
use crate::lab::proxy::disconnect::Disconnect;
use crate::lab::proxy::forward::Forwarder;
use crate::mcp::http::{SESSION_HEADER, VERSION_HEADER, find_response, is_plain_stream, next_response};
use crate::mcp::message::Message;
use crate::mcp::pending::fresh_id;
use crate::mcp::{MESSAGE_BYTES_MAX, META_VERSION};

/// The revision to request if the client's headers name none. The version header is newer than this revision.
const FALLBACK_VERSION: &str = "2025-03-26";

#[derive(Debug)]
pub(in crate::lab::proxy) struct HttpCounter {
    tool: CountTool,
    target: Mutex<Option<Target>>,
}

#[derive(Clone, Debug)]
struct Target {
    forwarder: Forwarder,
    run: u32,
    head: Parts,
    transport: Transport,
}

#[derive(Clone, Debug)]
enum Transport {
    /// No handshake is needed. `version` is the revision that `_meta` declares, if any.
    Sessionless {
        version: Option<Value>,
    },
    Session,
    Legacy {
        stream: Uri,
    },
}

impl HttpCounter {
    pub(in crate::lab::proxy) fn new(tool: CountTool) -> Arc<Self> {
        Arc::new(Self { tool, target: Mutex::default() })
    }

    pub(in crate::lab::proxy) fn counter(self: Arc<Self>) -> Counter {
        Counter::custom(move || {
            let counter = Arc::clone(&self);
            async move { counter.count().await.map_err(|error| counter.tool.error(&error)) }
        })
    }

    /// Takes a tool call as the template for counting, if it is the first of its run.
    pub(super) fn follow(&self, forwarder: &Forwarder, head: &Parts, call: &Message, legacy_stream: Option<Uri>) {
        let run = forwarder.engine.run();
        let mut target = self.target.lock();
        if target.as_ref().is_some_and(|target| target.run == run) {
            return;
        }
        let transport = match legacy_stream {
            Some(stream) => Transport::Legacy { stream },
            None if head.headers.contains_key(SESSION_HEADER) => Transport::Session,
            None => Transport::Sessionless { version: call.meta().get(META_VERSION).cloned() },
        };
        *target = Some(Target { forwarder: forwarder.clone(), run, head: without_call_headers(head), transport });
    }

    async fn count(&self) -> Result<u64, BoxError> {
        let target = self.target.lock().clone().ok_or("a request is not an MCP tool call; narrow --match")?;
        let forwarder = target.forwarder;
        let mut client = CountClient { forwarder: &forwarder, head: target.head, legacy_stream: None };
        let response = client.call(&self.tool, target.transport).await?;
        Ok(CountTool::read(&response, &forwarder.engine.options().pointer)?)
    }
}

/// Keeps the credentials, and drops the headers that belong to one call or session.
fn without_call_headers(call: &Parts) -> Parts {
    let mut head = call.clone();
    for name in call.headers.keys().map(hyper::header::HeaderName::as_str) {
        if fields::is_key(name) || (name.starts_with("mcp-") && name != VERSION_HEADER) {
            head.headers.remove(name);
        }
    }
    forget_body(&mut head.headers);
    head.headers.insert(ACCEPT_ENCODING, HeaderValue::from_static("identity"));
    head
}

/// A minimal MCP client for one call.
struct CountClient<'a> {
    forwarder: &'a Forwarder,
    head: Parts,
    legacy_stream: Option<EventReader<Incoming>>,
}

impl CountClient<'_> {
    async fn call(&mut self, tool: &CountTool, transport: Transport) -> Result<Message, BoxError> {
        match transport {
            Transport::Sessionless { version } => {
                self.head.headers.insert("mcp-method", HeaderValue::from_static("tools/call"));
                self.head.headers.insert("mcp-name", tool.name.parse()?);
                return self.request(&tool.request(&fresh_id(), version.as_ref())).await;
            }
            Transport::Legacy { stream } => self.open_legacy_stream(stream).await?,
            Transport::Session => {}
        }
        self.initialize().await?;
        let response = self.request(&tool.request(&fresh_id(), None)).await;
        if self.head.headers.contains_key(SESSION_HEADER) {
            self.head.method = Method::DELETE;
            // A server may refuse to end sessions.
            _ = self.send(&self.head, Bytes::new()).await;
        }
        response
    }

    async fn open_legacy_stream(&mut self, uri: Uri) -> Result<(), BoxError> {
        let mut head = self.head.clone();
        head.method = Method::GET;
        head.uri = uri;
        head.headers.insert(ACCEPT, HeaderValue::from_static(sse::MEDIA_TYPE));
        let mut reader = EventReader::new(self.send(&head, Bytes::new()).await?.into_body(), MESSAGE_BYTES_MAX);
        loop {
            let event = reader.next().await?.ok_or(ClientError::NoResponse)?;
            if event.name == "endpoint" {
                self.head.uri = resolve_endpoint(self.forwarder.upstream_url(), &head.uri, &event.data).parse()?;
                self.legacy_stream = Some(reader);
                return Ok(());
            }
        }
    }

    async fn initialize(&mut self) -> Result<(), BoxError> {
        let version = self.head.headers.get(VERSION_HEADER).and_then(|version| version.to_str().ok());
        let params = json!({
            "protocolVersion": version.unwrap_or(FALLBACK_VERSION),
            "capabilities": {},
            "clientInfo": { "name": "retryscope", "version": env!("CARGO_PKG_VERSION") },
        });
        self.request(&json!({ "jsonrpc": "2.0", "id": fresh_id(), "method": "initialize", "params": params })).await?;
        let initialized = json!({ "jsonrpc": "2.0", "method": "notifications/initialized" });
        self.send(&self.head, initialized.to_string().into()).await.map(drop)
    }

    async fn request(&mut self, message: &Value) -> Result<Message, BoxError> {
        let response = self.send(&self.head, message.to_string().into()).await?;
        if let Some(session) = response.headers().get(SESSION_HEADER) {
            self.head.headers.insert(SESSION_HEADER, session.clone());
        }
        if let Some(stream) = &mut self.legacy_stream {
            return Ok(next_response(stream).await?);
        }
        if is_plain_stream(&response) {
            return Ok(next_response(&mut EventReader::new(response.into_body(), MESSAGE_BYTES_MAX)).await?);
        }
        let response = client::buffer(response, MESSAGE_BYTES_MAX).await?;
        Ok(find_response(response.headers(), response.body()).ok_or("the response is not JSON-RPC")?)
    }

    async fn send(&self, head: &Parts, body: Bytes) -> Result<Response<Incoming>, BoxError> {
        let response = self.forwarder.send(head, &body, Disconnect::never()).await?;
        if !response.status().is_success() {
            return Err(format!("the server returned {}", response.status()).into());
        }
        Ok(response)
    }
}
