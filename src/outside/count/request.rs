//! `--count`: counts effects with an HTTP request.

use hyper::Method;
use serde_json::Value;

use super::parse_count;
use crate::http::{Header, split_request};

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
        let expected = "--count: expected GET and a path, such as 'GET /orders', or POST, a path and JSON";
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

    pub fn read(&self, body: &[u8]) -> Result<u64, String> {
        let Self { method, path, pointer, .. } = self;
        parse_count(body, pointer).map_err(|problem| format!("{method} {path}: {problem}"))
    }
}
