//! The client side of MCP, for the probe, the lab's count and the guard.
//!
//! A [`Session`] builds requests and does no I/O, so a proxy can send them over the connection that it relays.
//! [`initialize`] and [`list_tools`] run whole exchanges over any [`Channel`].
//!
//! A session either starts with a [handshake](super) or is stateless.

mod headers;

use hyper::header::{HeaderMap, HeaderValue};
use serde_json::{Map, Value, json};

use super::http::{SESSION_HEADER, VERSION_HEADER};
use super::message::Message;
use super::pending::fresh_id;
use super::{META_CAPABILITIES, META_CLIENT, META_VERSION};

/// The latest revision with a handshake.
pub(crate) const HANDSHAKE_VERSION: &str = "2025-11-25";
const STATELESS_VERSION: &str = "2026-07-28";
const PAGES_MAX: usize = 100;

/// The values that a client repeats in each request of an MCP session.
#[derive(Clone, Debug, Default)]
pub(crate) struct Session {
    /// The `_meta` fields that replace the handshake in revision 2026-07-28. Empty in earlier revisions.
    meta: Map<String, Value>,
    version: Option<HeaderValue>,
    id: Option<HeaderValue>,
}

/// A JSON-RPC message that is ready to send.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) method: &'static str,
    /// The tool that it calls, if any.
    pub(crate) tool: Option<String>,
    /// `None` for a notification.
    pub(crate) id: Option<Value>,
    pub(crate) text: String,
    /// The headers that Streamable HTTP requires with it.
    pub(crate) headers: HeaderMap,
}

/// A call to make.
pub(crate) struct ToolCall<'a> {
    pub(crate) name: &'a str,
    /// A JSON object. It is sent as written, because parsing it could round a number or reorder the fields.
    pub(crate) arguments: &'a str,
    pub(crate) meta: Map<String, Value>,
    /// The server's tools, if they are known. A definition may ask for arguments to be repeated in headers.
    pub(crate) definitions: &'a [Value],
}

/// Carries requests to a server.
pub(crate) trait Channel {
    type Error;

    /// Returns the response, with its HTTP headers if there are any.
    async fn request(&mut self, request: Request) -> Result<(Message, HeaderMap), Self::Error>;

    async fn notify(&mut self, notification: Request) -> Result<(), Self::Error>;
}

impl Session {
    /// A session of revision 2026-07-28, which needs no handshake.
    pub(crate) fn stateless() -> Self {
        let meta =
            Map::from_iter([(META_VERSION.into(), STATELESS_VERSION.into()), (META_CAPABILITIES.into(), json!({}))]);
        Self { meta, version: Some(HeaderValue::from_static(STATELESS_VERSION)), id: None }
    }

    /// A session that imitates the client that sent `request`, by copying its version, capabilities and name from
    /// `_meta`. It has no session id.
    pub(crate) fn with_meta_of(request: &Message) -> Self {
        let field = |name: &str| Some((name.to_owned(), request.meta().get(name)?.clone()));
        Self {
            meta: [META_VERSION, META_CAPABILITIES, META_CLIENT].into_iter().filter_map(field).collect(),
            ..Self::default()
        }
    }

    pub(crate) fn is_stateless(&self) -> bool {
        self.meta.contains_key(META_VERSION)
    }

    /// The id that the server gave this session over HTTP.
    pub(crate) const fn id(&self) -> Option<&HeaderValue> {
        self.id.as_ref()
    }

    /// Asks for one page of tools. [`next_cursor`] reads the cursor of the next.
    pub(crate) fn list_tools_request(&self, id: Value, cursor: Option<&str>) -> Request {
        let mut params = Map::new();
        if let Some(cursor) = cursor {
            params.insert("cursor".to_owned(), cursor.into());
        }
        if !self.meta.is_empty() {
            params.insert("_meta".to_owned(), self.meta.clone().into());
        }
        self.build_request("tools/list", Some(id), &Value::from(params).to_string())
    }

    pub(crate) fn call_tool_request(&self, id: Value, call: ToolCall<'_>) -> Request {
        let ToolCall { name, arguments, mut meta, definitions } = call;
        meta.extend(self.meta.clone());
        let meta_member = if meta.is_empty() { String::new() } else { format!(r#","_meta":{}"#, Value::from(meta)) };
        let params = format!(r#"{{"name":{},"arguments":{arguments}{meta_member}}}"#, Value::from(name));
        let mut request =
            Request { tool: Some(name.to_owned()), ..self.build_request("tools/call", Some(id), &params) };

        if self.is_stateless() {
            request.headers.insert("mcp-name", headers::encode_value(name));
            if let Some(tool) = definitions.iter().find(|tool| tool["name"] == name) {
                let arguments = serde_json::from_str(arguments).unwrap_or_default();
                headers::add_parameters(&mut request.headers, &tool["inputSchema"], &arguments);
            }
        }
        request
    }

    pub(crate) fn cancel_notification(&self, id: &Value) -> Request {
        self.build_request("notifications/cancelled", None, &json!({ "requestId": id }).to_string())
    }

    fn build_request(&self, method: &'static str, id: Option<Value>, params: &str) -> Request {
        let id_member = id.as_ref().map_or_default(|id| format!(r#""id":{id},"#));
        let text = format!(r#"{{"jsonrpc":"2.0",{id_member}"method":"{method}","params":{params}}}"#);

        let mut headers = HeaderMap::new();
        if let Some(version) = &self.version {
            headers.insert(VERSION_HEADER, version.clone());
        }
        if let Some(session) = &self.id {
            headers.insert(SESSION_HEADER, session.clone());
        }
        if self.is_stateless() {
            headers.insert("mcp-method", HeaderValue::from_static(method));
        }
        Request { method, tool: None, id, text, headers }
    }
}

/// The cursor of the page after this `tools/list` response, if there is one.
pub(crate) fn next_cursor(response: &Message) -> Option<&str> {
    response.json["result"]["nextCursor"].as_str()
}

/// Opens a session, asking for revision `version`. If the server refuses the handshake, the session is stateless.
pub(crate) async fn initialize<C: Channel>(channel: &mut C, version: &str) -> Result<Session, C::Error> {
    let client = json!({ "name": "retryscope", "version": env!("CARGO_PKG_VERSION") });
    let params = json!({ "protocolVersion": version, "capabilities": {}, "clientInfo": client });
    let request = Session::default().build_request("initialize", Some(fresh_id()), &params.to_string());
    let (response, headers) = channel.request(request).await?;

    let Some(result) = response.json["result"].as_object() else { return Ok(Session::stateless()) };
    let version = result.get("protocolVersion").and_then(|version| version.as_str()?.parse().ok());
    let session = Session { meta: Map::new(), version, id: headers.get(SESSION_HEADER).cloned() };
    channel.notify(session.build_request("notifications/initialized", None, "{}")).await?;
    Ok(session)
}

/// The definitions of all tools; `None` if the server does not list them.
pub(crate) async fn list_tools(channel: &mut impl Channel, session: &Session) -> Option<Vec<Value>> {
    let mut tools = Vec::new();
    let mut request = session.list_tools_request(fresh_id(), None);
    for _ in 0..PAGES_MAX {
        let (page, _) = channel.request(request).await.ok()?;
        tools.extend_from_slice(page.json["result"]["tools"].as_array()?);
        let Some(cursor) = next_cursor(&page) else { return Some(tools) };
        request = session.list_tools_request(fresh_id(), Some(cursor));
    }
    None
}
