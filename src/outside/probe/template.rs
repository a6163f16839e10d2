//! Request templates, and the values that fill them.

use hyper::Method;
use hyper::header::{CONNECTION, CONTENT_LENGTH, HOST, HeaderMap, HeaderValue};

use super::key::{KeyLocation, random, uuid};
use crate::http::client::Client;

/// The generated values of one operation. Its retries reuse them.
#[derive(Clone)]
pub(super) struct Operation {
    pub(super) key: Option<String>,
    /// Nine digits, so that it is valid as a string and as a 32-bit JSON number.
    unique: String,
    uuid: String,
}

impl Operation {
    pub(super) fn new() -> Self {
        Self { key: Some(uuid()), unique: (100_000_000 + random() % 900_000_000).to_string(), uuid: uuid() }
    }

    pub(super) fn with_key(&self, key: Option<String>) -> Self {
        Self { key, ..self.clone() }
    }

    pub(super) fn fill(&self, text: &str) -> String {
        text.replace("{{unique}}", &self.unique).replace("{{uuid}}", &self.uuid)
    }

    /// Replaces the generated values by a constant. A response that only echoes them does not identify an effect.
    pub(super) fn erase(&self, text: &str) -> String {
        self.key.iter().chain([&self.uuid, &self.unique]).fold(text.to_owned(), |text, value| text.replace(value, "1"))
    }
}

/// A request with placeholders and no key.
#[derive(Clone)]
pub(super) struct Template {
    pub(super) client: Client,
    pub(super) method: Method,
    pub(super) headers: HeaderMap,
    pub(super) body: String,
    pub(super) key: KeyLocation,
}

/// A request that is ready to send.
#[derive(Clone)]
pub(super) struct Request {
    pub(super) client: Client,
    pub(super) operation: Operation,
    pub(super) http: hyper::Request<String>,
}

impl Template {
    pub(super) fn request(&self, operation: &Operation) -> Request {
        let key = operation.key.as_deref();
        let url = self.client.url();
        let path = url.query().map_or_else(|| url.path().to_owned(), |query| format!("{}?{query}", url.path()));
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
        headers.entry(HOST).or_insert_with(|| self.client.host());
        headers.insert(CONTENT_LENGTH, body.len().into());
        headers.insert(CONNECTION, HeaderValue::from_static("close"));

        let mut http = hyper::Request::new(body);
        *http.method_mut() = self.method.clone();
        *http.uri_mut() = path.parse().expect("the URL was validated, and generated values are URL-safe");
        *http.headers_mut() = headers;
        Request { client: self.client.clone(), operation: operation.clone(), http }
    }

    /// The request with new values in the headers that clients and proxies change on every attempt.
    pub(super) fn traced_request(&self, operation: &Operation) -> Request {
        let mut request = self.request(operation);
        let traceparent = format!("00-{:016x}{:016x}-{:016x}-01", random(), random(), random());
        for (name, value) in [("traceparent", traceparent), ("x-request-id", uuid()), ("x-correlation-id", uuid())] {
            if self.key.header.as_ref().is_none_or(|key| key != name) {
                request.http.headers_mut().insert(name, header_value(&value));
            }
        }
        request
    }
}

fn header_value(text: &str) -> HeaderValue {
    HeaderValue::from_str(text).expect("generated values are visible ASCII")
}
