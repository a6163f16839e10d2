//! `--count`: counts effects with an HTTP request.

use std::fmt;

use http_body_util::Full;
use hyper::body::Bytes;
use hyper::header::{ACCEPT, CONTENT_TYPE, HeaderMap, HeaderValue};
use hyper::{Method, Request};
use serde_json::Value;

use super::output::{self, OutputError, parse_count};
use crate::http::client::{self, Client, ClientError};
use crate::http::sse::{self, EventReader};
use crate::http::{Header, encoding, split_request};
use crate::mcp::http::{is_readable_event_stream, next_response};

/// A request whose response lists or counts the service's effects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Count {
    pub method: Method,
    /// The path and query.
    pub path: String,
    /// The JSON that is posted; empty with GET.
    pub body: String,
    /// The JSON pointer (RFC 6901) to the list or number. Empty selects the whole body.
    pub pointer: String,
    /// Additional headers, such as credentials.
    pub headers: Vec<Header>,
}

impl Count {
    /// Parses a request such as `GET /orders` and a JSON pointer into its response.
    pub fn new(request: &str, pointer: &str) -> Result<Self, String> {
        let expected = "--count: expected GET and a path, such as \"GET /orders\", or POST, a path and JSON";
        let (method, path, body) = split_request(request).ok_or(expected)?;
        let method = match (method, serde_json::from_str::<Value>(body)) {
            ("GET", _) if body.is_empty() => Method::GET,
            ("POST", Ok(_)) => Method::POST,
            _ => return Err(expected.to_owned()),
        };
        if !(pointer.is_empty() || pointer.starts_with('/')) {
            return Err("--pointer: expected a JSON pointer, such as /data".to_owned());
        }
        let [path, body, pointer] = [path, body, pointer].map(str::to_owned);
        Ok(Self { method, path, body, pointer, headers: Vec::new() })
    }

    pub(super) fn describe(&self, error: &RequestError) -> String {
        format!("{} {}: {error}", self.method, self.path)
    }

    /// Sends the request. `overrides` replace its headers of the same name.
    pub(super) async fn fetch(&self, client: &Client, overrides: &[Header]) -> Result<u64, RequestError> {
        let request = self.request(client, overrides)?;
        let response = client.send_on(client.connect().await?, request).await?;
        if !response.status().is_success() {
            return Err(RequestError::Status(response.status().as_u16()));
        }
        let body = if is_readable_event_stream(&response) {
            // An MCP server may answer in an event stream, and need not close it.
            next_response(&mut EventReader::new(response.into_body(), output::BYTES_MAX)).await?.text.into()
        } else {
            let response = client::buffer(response, output::BYTES_MAX).await?;
            encoding::decode(response.headers(), response.body()).ok_or(RequestError::Encoding)?
        };
        parse_count(&body, &self.pointer).map_err(RequestError::Output)
    }

    fn request(&self, client: &Client, overrides: &[Header]) -> Result<Request<Full<Bytes>>, RequestError> {
        let mut request = Request::new(Full::from(self.body.clone()));
        *request.method_mut() = self.method.clone();
        let path = format!("{}{}", client.url().path().trim_end_matches('/'), self.path);
        *request.uri_mut() = path.parse().map_err(|_| RequestError::InvalidPath)?;
        let headers = request.headers_mut();
        // Apollo Server requires this header even on GET.
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        if serde_json::from_str::<Value>(&self.body).is_ok_and(|body| body.get("jsonrpc").is_some()) {
            // MCP servers refuse a client that does not accept both.
            headers.insert(ACCEPT, format!("application/json, {}", sse::MEDIA_TYPE).parse().expect("valid ASCII"));
        }
        for replacements in [&self.headers, overrides] {
            // Extending with a `HeaderMap` replaces the values of a name. Extending with pairs would append to them.
            headers.extend(replacements.iter().cloned().collect::<HeaderMap>());
        }
        Ok(request)
    }
}

#[derive(Debug)]
pub(super) enum RequestError {
    InvalidPath,
    Client(ClientError),
    Status(u16),
    Encoding,
    Output(OutputError),
}

impl From<ClientError> for RequestError {
    fn from(error: ClientError) -> Self {
        Self::Client(error)
    }
}

impl fmt::Display for RequestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InvalidPath => f.write_str("invalid path"),
            Self::Client(error) => error.fmt(f),
            Self::Status(status @ (401 | 403)) => {
                write!(f, "the service returned {status}; pass credentials with --count-header")
            }
            Self::Status(status) => write!(f, "the service returned {status}"),
            Self::Encoding => f.write_str("cannot decompress the response"),
            Self::Output(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for RequestError {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::count::output::parse_count;

    #[test]
    fn a_count_is_a_number_or_the_length_of_a_list() {
        let read = |pointer: &str, body: &str| {
            let count = Count::new("GET /orders?all=1", pointer)?;
            parse_count(body.as_bytes(), pointer).map_err(|error| count.describe(&RequestError::Output(error)))
        };
        assert_eq!((read("/data", r#"{"data": [1, 2]}"#), read("", "[1, 2, 3]")), (Ok(2), Ok(3)));
        assert_eq!(read("/page/total", r#"{"page": {"total": 7}}"#), Ok(7));
        let found = read("/total", r#"{"data": []}"#).expect_err("nothing is there");
        assert_eq!(
            found,
            r#"GET /orders?all=1: found nothing at "/total", expected a list or a non-negative integer; select one with --pointer"#
        );
        assert!(read("", "<html>").is_err() && read("", "-1").is_err() && read("", "{}").is_err());
    }
}
