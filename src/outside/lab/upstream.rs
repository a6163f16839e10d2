//! The service behind the reverse proxy: its address, its write requests, and how to count its effects.

use std::str::FromStr;

use hyper::Method;
pub use hyper::Uri as Address;
use hyper::header::{HeaderName, HeaderValue};
use serde_json::Value;

use super::client::parse_url;
use super::counter::parse_count;
use crate::evidence::fields;
use crate::model::text::fits;
use crate::model::{Effect, Text};

/// Selects requests by method, path and optionally body text, as in `POST /rpc create_order`. `*` is a wildcard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pattern {
    method: Option<Method>,
    path: String,
    body: String,
}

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

pub type Header = (HeaderName, HeaderValue);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upstream {
    /// The base URL; see [`address`].
    pub address: Address,
    /// The write requests, which are subject to faults. All others pass through.
    pub struck: Vec<Pattern>,
    /// Without a count, effects are inferred from responses.
    pub count: Option<Count>,
    /// The header or body field that identifies a task.
    pub key: Option<String>,
}

impl Upstream {
    pub fn names_key(&self, name: &str) -> bool {
        self.key.as_ref().map_or_else(|| fields::is_key(name), |own| own.eq_ignore_ascii_case(name))
    }
}

/// The wording for an upstream's effects, such as "charge" or "execution".
pub fn effect(noun: &str) -> Effect {
    let [noun, plural, verb, done] = [noun, &format!("{noun}s"), "makes", "made"].map(Text::new);
    Effect { noun, plural, verb, done, alike: Vec::new(), shows: ["tool", "body", "arguments"].map(Text::new).into() }
}

/// Parses a base URL. Its path is prepended to every request's path.
pub fn address(text: &str) -> Result<Address, String> {
    let url = parse_url(text)?;
    if url.query().is_some() { Err("expected a base URL without a query".to_owned()) } else { Ok(url) }
}

/// Parses `Name: value`.
pub fn header(text: &str) -> Result<Header, &'static str> {
    let read = |(name, value): (&str, &str)| Some((name.parse().ok()?, value.trim().parse().ok()?));
    text.split_once(':').and_then(read).ok_or("expected a name and a value, such as 'Authorization: Bearer TOKEN'")
}

/// Splits a request description into method, path and body.
fn parts(text: &str) -> Option<(&str, &str, &str)> {
    let (method, rest) = text.trim().split_once(' ')?;
    let (path, body) = rest.trim_start().split_once(' ').unwrap_or((rest.trim_start(), ""));
    let plain = path.starts_with('/') && path.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'#');
    plain.then_some((method, path, body.trim_start()))
}

impl FromStr for Pattern {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let expected = "expected a method and a path, such as 'POST /orders' or 'POST /v1/*', optionally followed by text that the body contains";
        let (method, path, body) = parts(text).filter(|(_, path, _)| !path.contains('?')).ok_or(expected)?;
        let method = match method {
            "*" => None,
            name if name.bytes().all(|byte| byte.is_ascii_uppercase()) => Some(name.parse().map_err(|_| expected)?),
            _ => return Err(expected.to_owned()),
        };
        Ok(Self { method, path: path.to_owned(), body: format!("*{body}*") })
    }
}

impl Pattern {
    pub fn matches_route(&self, method: &Method, path: &str) -> bool {
        fits(&self.path, path) && self.method.as_ref().is_none_or(|own| own == method)
    }

    pub fn matches_body(&self, body: &[u8]) -> bool {
        fits(&self.body, &String::from_utf8_lossy(body))
    }
}

impl Count {
    /// Parses a request such as `GET /orders` and a JSON pointer into its response.
    pub fn new(request: &str, pointer: &str) -> Result<Self, String> {
        let expected = "--count: expected GET and a path, such as 'GET /orders', or POST, a path and JSON";
        let (method, path, body) = parts(request).ok_or(expected)?;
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
