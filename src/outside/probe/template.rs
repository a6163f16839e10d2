//! Request templates, and the values that fill them.

use hyper::header::{CONNECTION, HOST, HeaderMap, HeaderName, HeaderValue};
use hyper::{Method, Uri};
use serde_json::{Map, Value};

use super::key::{KeyLocation, random, uuid};
use crate::http::client::Client;

const UNIQUE: &str = "{{unique}}";
const UUID: &str = "{{uuid}}";

/// Fills each placeholder with a value of the same length, so that an error's position is the one in the user's text.
pub(super) fn fill_in_place(text: &str) -> String {
    text.replace(UNIQUE, &"1".repeat(UNIQUE.len())).replace(UUID, &"a".repeat(UUID.len()))
}

/// The generated values of one operation. Its retries reuse them.
#[derive(Clone)]
pub(super) struct Operation {
    pub(super) key: Option<String>,
    /// Nine digits, so that it is valid as a string and as a 32-bit JSON number.
    unique: String,
    uuid: String,
}

impl Operation {
    /// New values, and no key.
    pub(super) fn new() -> Self {
        Self { key: None, unique: (100_000_000 + random() % 900_000_000).to_string(), uuid: uuid() }
    }

    pub(super) fn without_key(self) -> Self {
        Self { key: None, ..self }
    }

    pub(super) fn fill(&self, text: &str) -> String {
        text.replace(UNIQUE, &self.unique).replace(UUID, &self.uuid)
    }

    /// The inverse of [`fill`](Self::fill).
    pub(super) fn unfill(&self, text: &str) -> String {
        text.replace(&self.uuid, UUID).replace(&self.unique, UNIQUE)
    }

    /// Replaces the generated values by a constant. A response that only echoes them does not identify an effect.
    pub(super) fn erase(&self, text: &str) -> String {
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
    pub(super) const fn url(&self) -> Option<&Uri> {
        match self {
            Self::Http(client) => Some(client.url()),
            Self::Stdio => None,
        }
    }
}

/// Who talks to whom. Each has an MCP session of its own.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Peer {
    Main,
    /// The main client after it has reconnected.
    Reconnected,
    OtherUser,
    OtherUrl,
    SecondInstance,
}

/// What a body is.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Framing {
    /// An HTTP body that is not an MCP call.
    Plain,
    /// A whole `tools/call` message, which may get a new JSON-RPC id for each attempt.
    JsonRpc { renumber: bool },
    /// The arguments of this MCP tool.
    Tool(String),
}

impl Framing {
    pub(super) fn tool(&self) -> Option<&str> {
        if let Self::Tool(name) = self { Some(name) } else { None }
    }
}

/// A request with placeholders and no key.
#[derive(Clone)]
pub(super) struct Template {
    pub(super) endpoint: Endpoint,
    pub(super) peer: Peer,
    pub(super) framing: Framing,
    pub(super) method: Method,
    pub(super) headers: HeaderMap,
    pub(super) body: String,
    pub(super) key: KeyLocation,
    /// The form of a key, with placeholders.
    pub(super) key_pattern: String,
}

/// A request with all its values.
#[derive(Clone)]
pub(super) struct Request {
    pub(super) endpoint: Endpoint,
    pub(super) peer: Peer,
    pub(super) framing: Framing,
    pub(super) operation: Operation,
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

    /// Standard input has only one session, so this changes nothing there.
    pub(super) fn in_new_session(self) -> Self {
        if self.endpoint.url().is_some() { Self { peer: Peer::Reconnected, ..self } } else { self }
    }
}

impl Template {
    pub(super) fn new_operation(&self) -> Operation {
        Operation { key: Some(Operation::new().fill(&self.key_pattern)), ..Operation::new() }
    }

    pub(super) fn new_request(&self) -> Request {
        self.request(&self.new_operation())
    }

    /// A new operation that keeps the values of `operation`, except those in the path, which are part of its identity.
    pub(super) fn with_same_payload(&self, operation: &Operation) -> Operation {
        let mut next = self.new_operation();
        if !self.path().contains(UNIQUE) {
            next.unique.clone_from(&operation.unique);
        }
        if !self.path().contains(UUID) {
            next.uuid.clone_from(&operation.uuid);
        }
        next
    }

    pub(super) fn has_unique_paths(&self) -> bool {
        self.path().contains(UNIQUE) || self.path().contains(UUID)
    }

    /// Whether a request can end in the middle of its body.
    pub(super) fn can_truncate(&self) -> bool {
        self.endpoint.url().is_some() && !self.body.is_empty()
    }

    fn path(&self) -> &str {
        self.endpoint.url().map_or("/", Uri::path)
    }

    pub(super) fn request(&self, operation: &Operation) -> Request {
        let key = operation.key.as_deref();
        let path = self.endpoint.url().map_or_else(|| "/".to_owned(), path_and_query);
        let path = self.key.apply_to_path(operation.fill(&path), key);
        let body = self.key.apply_to_body(operation.fill(&self.body), key);

        let mut headers = self.headers.clone();
        for value in headers.values_mut() {
            if let Ok(text) = value.to_str() {
                *value = header_value(&operation.fill(text));
            }
        }
        if let Some(name) = &self.key.header {
            // The IETF draft quotes the key, and most services do not. Follow the user's sample.
            let is_quoted = headers.remove(name).is_some_and(|sample| sample.as_bytes().starts_with(b"\""));
            let quote = if is_quoted { "\"" } else { "" };
            headers.extend(key.map(|key| (name.clone(), header_value(&format!("{quote}{key}{quote}")))));
        }
        if let Endpoint::Http(client) = &self.endpoint {
            headers.entry(HOST).or_insert_with(|| client.host());
        }
        headers.insert(CONNECTION, HeaderValue::from_static("close"));

        let mut http = hyper::Request::new(body);
        *http.method_mut() = self.method.clone();
        *http.uri_mut() = path.parse().expect("the URL was validated, and generated values are URL-safe");
        *http.headers_mut() = headers;
        Request {
            endpoint: self.endpoint.clone(),
            peer: self.peer,
            framing: self.framing.clone(),
            operation: operation.clone(),
            key_header: self.key.header.clone(),
            meta: self.key.meta.clone().zip(key.map(Value::from)).into_iter().collect(),
            http,
        }
    }

    /// The request with new values in the headers that clients and proxies change on every attempt.
    pub(super) fn traced_request(&self, operation: &Operation) -> Request {
        let mut request = self.request(operation);
        let traceparent = format!("00-{:016x}{:016x}-{:016x}-01", random(), random(), random());
        request.meta.insert("traceparent".to_owned(), traceparent.as_str().into());
        for (name, value) in [("traceparent", traceparent), ("x-request-id", uuid()), ("x-correlation-id", uuid())] {
            // With `--key X-Request-Id`, that header is the key and must stay the same.
            if self.key.header.as_ref().is_none_or(|key| key != name) {
                request.http.headers_mut().insert(name, header_value(&value));
            }
        }
        request
    }
}

pub(super) fn path_and_query(url: &Uri) -> String {
    url.query().map_or_else(|| url.path().to_owned(), |query| format!("{}?{query}", url.path()))
}

fn header_value(text: &str) -> HeaderValue {
    HeaderValue::from_str(text).expect("generated values are visible ASCII")
}
