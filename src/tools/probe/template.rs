//! Makes the probe's requests: a [`Template`] filled with [`OperationValues`] gives a [`Request`].
//!
//! The user can write the placeholders `{{unique}}` and `{{uuid}}` in the URL, the headers and the body. For example,
//! the body `{"order": {{unique}}}` becomes `{"order": 482913570}`. Each operation gets new values and a new
//! idempotency key, and its retries reuse them.

use hyper::header::{CONNECTION, HOST, HeaderMap, HeaderName, HeaderValue};
use hyper::{Method, Uri};
use serde_json::{Map, Value};
use uuid::Uuid;

use super::key::KeyLocation;
use crate::http::client::Client;

const UNIQUE: &str = "{{unique}}";
const UUID: &str = "{{uuid}}";

/// The generated values of one operation. Its retries reuse them.
#[derive(Clone)]
pub(super) struct OperationValues {
    /// `None` sends the operation without an idempotency key.
    pub(super) key: Option<String>,
    /// Nine digits, so that it is valid as a string and as a 32-bit JSON number.
    unique: String,
    uuid: String,
}

impl OperationValues {
    /// New values, and no key.
    pub(super) fn new() -> Self {
        Self {
            key: None,
            unique: (100_000_000 + random_u64() % 900_000_000).to_string(),
            uuid: Uuid::new_v4().to_string(),
        }
    }

    pub(super) fn without_key(self) -> Self {
        Self { key: None, ..self }
    }

    pub(super) fn fill_placeholders(&self, text: &str) -> String {
        text.replace(UNIQUE, &self.unique).replace(UUID, &self.uuid)
    }

    pub(super) fn restore_placeholders(&self, text: &str) -> String {
        text.replace(&self.uuid, UUID).replace(&self.unique, UNIQUE)
    }

    /// Replaces the generated values in a response by "1", which is valid both as a JSON number and in a string.
    /// Otherwise, a response that only echoes the request would seem to contain the id of a new effect.
    pub(super) fn erase_generated_values(&self, text: &str) -> String {
        self.key.iter().chain([&self.uuid, &self.unique]).fold(text.to_owned(), |text, value| text.replace(value, "1"))
    }
}

#[derive(Clone)]
pub(super) enum Endpoint {
    Http(Client),
    /// An MCP server that the probe starts.
    Stdio,
}

impl Endpoint {
    pub(super) const fn is_stdio(&self) -> bool {
        matches!(self, Self::Stdio)
    }

    pub(super) const fn url(&self) -> Option<&Uri> {
        match self {
            Self::Http(client) => Some(client.url()),
            Self::Stdio => None,
        }
    }
}

/// Selects the MCP session of a request. Each combination of user and URL needs a session of its own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SessionKind {
    Main,
    /// The main client after it has reconnected.
    Reconnected,
    OtherUser,
    /// Another endpoint of the service (`--other-url`).
    OtherUrl,
    /// The same endpoint in another instance of the service (`--second-url`).
    SecondInstance,
}

/// Whether and how the body of a request is an MCP call.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum McpFraming {
    /// The body of an ordinary HTTP request, such as `POST /orders`.
    NotMcp,
    /// A whole `tools/call` message, written by the user.
    JsonRpc { new_id_per_attempt: bool },
    /// The arguments of the MCP tool with this name. The probe builds the message around them.
    Tool(String),
}

impl McpFraming {
    pub(super) fn tool(&self) -> Option<&str> {
        if let Self::Tool(name) = self { Some(name) } else { None }
    }
}

/// A request with placeholders and no key.
#[derive(Clone)]
pub(super) struct Template {
    pub(super) endpoint: Endpoint,
    pub(super) session_kind: SessionKind,
    pub(super) framing: McpFraming,
    pub(super) method: Method,
    pub(super) headers: HeaderMap,
    pub(super) body: String,
    pub(super) key_location: KeyLocation,
    /// The form of a key, such as `order-{{uuid}}`.
    pub(super) key_pattern: String,
}

impl Template {
    pub(super) fn new_operation(&self) -> OperationValues {
        // The key's placeholders get other values than those in the rest of the request.
        let values_for_key = OperationValues::new();
        let key = values_for_key.fill_placeholders(&self.key_pattern);
        OperationValues { key: Some(key), ..OperationValues::new() }
    }

    pub(super) fn new_request(&self) -> Request {
        self.request(&self.new_operation())
    }

    /// An operation with a new key and the placeholder values of `operation`. A placeholder in the path does get a new
    /// value, because in `PUT /orders/{{uuid}}` the path identifies the operation, just as the key does.
    pub(super) fn new_operation_with_payload_of(&self, operation: &OperationValues) -> OperationValues {
        let mut next = self.new_operation();
        if !self.path().contains(UNIQUE) {
            next.unique.clone_from(&operation.unique);
        }
        if !self.path().contains(UUID) {
            next.uuid.clone_from(&operation.uuid);
        }
        next
    }

    pub(super) fn has_url_per_operation(&self) -> bool {
        has_placeholder(self.path())
    }

    /// Whether the probe can cut a request off in the middle of its body.
    pub(super) fn can_truncate(&self) -> bool {
        !self.endpoint.is_stdio() && !self.body.is_empty()
    }

    fn path(&self) -> &str {
        self.endpoint.url().map_or("/", Uri::path)
    }

    pub(super) fn request(&self, operation: &OperationValues) -> Request {
        let key = operation.key.as_deref();
        let path = self.endpoint.url().map_or_else(|| "/".to_owned(), path_and_query);
        let path = self.key_location.apply_to_query(operation.fill_placeholders(&path), key);
        let body = self.key_location.apply_to_body(operation.fill_placeholders(&self.body), key);

        let mut http = hyper::Request::new(body);
        *http.method_mut() = self.method.clone();
        *http.uri_mut() = path.parse().expect("the URL was validated, and generated values are URL-safe");
        *http.headers_mut() = self.filled_headers(operation);

        let mut meta = Map::new();
        if let (Some(field), Some(key)) = (&self.key_location.meta, key) {
            meta.insert(field.clone(), key.into());
        }
        Request {
            endpoint: self.endpoint.clone(),
            session_kind: self.session_kind,
            framing: self.framing.clone(),
            operation: operation.clone(),
            key_header: self.key_location.header.clone(),
            meta,
            http,
        }
    }

    fn filled_headers(&self, operation: &OperationValues) -> HeaderMap {
        let mut headers = self.headers.clone();
        for value in headers.values_mut() {
            if let Ok(text) = value.to_str() {
                *value = header_value(&operation.fill_placeholders(text));
            }
        }

        if let Some(name) = &self.key_location.header {
            // The IETF draft puts the key in quotes, and most services do not. Follow the header that the user wrote.
            let is_quoted = headers.remove(name).is_some_and(|sample| sample.as_bytes().starts_with(b"\""));
            let quote = if is_quoted { "\"" } else { "" };
            if let Some(key) = &operation.key {
                headers.append(name.clone(), header_value(&format!("{quote}{key}{quote}")));
            }
        }

        if let Endpoint::Http(client) = &self.endpoint {
            headers.entry(HOST).or_insert_with(|| client.host());
        }
        headers.insert(CONNECTION, HeaderValue::from_static("close"));
        headers
    }

    /// The request with new values in the headers that clients and proxies change on every attempt.
    pub(super) fn request_with_new_trace_headers(&self, operation: &OperationValues) -> Request {
        let mut request = self.request(operation);
        // The W3C format: version, trace id, parent id and flags.
        let traceparent = format!("00-{}-{:016x}-01", Uuid::new_v4().simple(), random_u64());
        request.meta.insert("traceparent".to_owned(), traceparent.as_str().into());
        let uuid = || Uuid::new_v4().to_string();
        for (name, value) in [("traceparent", traceparent), ("x-request-id", uuid()), ("x-correlation-id", uuid())] {
            // With `--key X-Request-Id`, that header is the key and must stay the same.
            if self.key_location.header.as_ref().is_none_or(|key| key != name) {
                request.http.headers_mut().insert(name, header_value(&value));
            }
        }
        request
    }
}

/// A request with all its values.
#[derive(Clone)]
pub(super) struct Request {
    pub(super) endpoint: Endpoint,
    pub(super) session_kind: SessionKind,
    pub(super) framing: McpFraming,
    pub(super) operation: OperationValues,
    pub(super) key_header: Option<HeaderName>,
    /// The `_meta` of a tool call.
    pub(super) meta: Map<String, Value>,
    /// For an MCP server on standard input and output, only the body is used.
    pub(super) http: hyper::Request<String>,
}

impl Request {
    /// The method and path, or the tool.
    pub(super) fn route(&self) -> String {
        let path = self.http.uri().path();
        match (self.framing.tool(), &self.endpoint) {
            (Some(tool), Endpoint::Stdio) => tool.to_owned(),
            (Some(tool), Endpoint::Http(_)) => format!("{path} {tool}"),
            (None, _) => format!("{} {path}", self.http.method()),
        }
    }

    /// The same request from a client that has reconnected. A server on standard input has only one session.
    pub(super) fn in_new_session(self) -> Self {
        if self.endpoint.is_stdio() { self } else { Self { session_kind: SessionKind::Reconnected, ..self } }
    }
}

pub(super) fn has_placeholder(text: &str) -> bool {
    text.contains(UNIQUE) || text.contains(UUID)
}

/// Fills each placeholder with a value of the same length. A JSON syntax error then has the same line and column as in
/// the user's text.
pub(super) fn fill_placeholders_keeping_length(text: &str) -> String {
    text.replace(UNIQUE, &"1".repeat(UNIQUE.len())).replace(UUID, &"a".repeat(UUID.len()))
}

pub(super) fn path_and_query(url: &Uri) -> String {
    url.query().map_or_else(|| url.path().to_owned(), |query| format!("{}?{query}", url.path()))
}

fn header_value(text: &str) -> HeaderValue {
    HeaderValue::from_str(text).expect("generated values are visible ASCII")
}

fn random_u64() -> u64 {
    getrandom::u64().expect("the system has a source of randomness")
}
