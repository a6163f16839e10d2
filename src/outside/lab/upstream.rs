//! A service of one's own that the lab stands in front of: where it is, which of its requests are struck, and how its
//! charges are counted.

use std::str::FromStr;

use hyper::Method;
pub use hyper::Uri as Address;
use hyper::header::{HeaderName, HeaderValue};
use serde_json::Value;

use crate::model::json::described;
use crate::model::key::names_key;
use crate::model::text::fits;
use crate::model::{Effect, Text};

/// Which requests are meant, such as `POST /orders`, or `POST /rpc create_order` where that has to stand in the body. `*`
/// stands for any text in path and body, and for any method.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pattern {
    method: Option<Method>,
    path: String,
    body: String,
}

/// How its charges are counted: by what a request answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Count {
    pub method: Method,
    /// Where to ask: path and query.
    pub path: String,
    /// The JSON that is posted; empty with GET.
    pub body: String,
    /// Where in its JSON the list or the number stands (RFC 6901); empty is the whole.
    pub pointer: String,
    /// What it is asked with besides, such as who asks.
    pub headers: Vec<Header>,
}

pub type Header = (HeaderName, HeaderValue);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upstream {
    /// Where it is: [`address`].
    pub address: Address,
    /// Which requests are struck. All others pass.
    pub struck: Vec<Pattern>,
    /// How charges are counted; by its answers of 2xx where nothing is said.
    pub count: Option<Count>,
    /// The header or field that names what is asked for; the idempotency key's where nothing is said.
    pub key: Option<String>,
}

impl Upstream {
    pub fn names_key(&self, name: &str) -> bool {
        self.key.as_ref().map_or_else(|| names_key(name), |own| own.eq_ignore_ascii_case(name))
    }
}

/// What the requests to a service elsewhere bring about, in words: charges, or what they are called.
pub fn effect(noun: &str) -> Effect {
    let [noun, plural, verb, done] = [noun, &format!("{noun}s"), "makes", "made"].map(Text::new);
    Effect { noun, plural, verb, done, alike: Vec::new(), shows: ["tool", "body", "arguments"].map(Text::new).into() }
}

/// The address of a service, over HTTP. What stands in it after the port stands before every path.
pub fn address(text: &str) -> Result<Address, String> {
    let allowed = "allowed: http://HOST:PORT, with or without a path";
    let uri: Address = text.parse().map_err(|_| format!("this is no address; {allowed}"))?;
    let names_host = uri.authority().is_some_and(|it| !it.host().is_empty() && !it.as_str().contains('@'));
    match uri.scheme_str() {
        Some("http") if names_host && uri.query().is_none() => Ok(uri),
        Some("https") => Err(format!("the lab speaks no TLS to a service behind it; {allowed}")),
        _ => Err(allowed.to_owned()),
    }
}

/// A header as it is sent.
pub fn header(text: &str) -> Result<Header, &'static str> {
    let read = |(name, value): (&str, &str)| Some((name.parse().ok()?, value.trim().parse().ok()?));
    text.split_once(':').and_then(read).ok_or("allowed: a name and a value, such as 'Authorization: Bearer TOKEN'")
}

/// Method, path and what is said of the body.
fn parts(text: &str) -> Option<(&str, &str, &str)> {
    let (method, rest) = text.trim().split_once(' ')?;
    let (path, body) = rest.trim_start().split_once(' ').unwrap_or((rest.trim_start(), ""));
    let plain = path.starts_with('/') && path.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'#');
    plain.then_some((method, path, body.trim_start()))
}

impl FromStr for Pattern {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let allowed =
            "allowed: a method and a path, such as 'POST /orders' or 'POST /v1/*', and what stands in the body";
        let (method, path, body) = parts(text).filter(|(_, path, _)| !path.contains('?')).ok_or(allowed)?;
        let method = match method {
            "*" => None,
            name if name.bytes().all(|byte| byte.is_ascii_uppercase()) => Some(name.parse().map_err(|_| allowed)?),
            _ => return Err(allowed.to_owned()),
        };
        Ok(Self { method, path: path.to_owned(), body: format!("*{body}*") })
    }
}

impl Pattern {
    pub fn takes(&self, method: &Method, path: &str) -> bool {
        fits(&self.path, path) && self.method.as_ref().is_none_or(|own| own == method)
    }

    pub fn is_in(&self, body: &[u8]) -> bool {
        fits(&self.body, &String::from_utf8_lossy(body))
    }
}

impl Count {
    /// By a request such as `GET /orders`, and where in its answer the list or the number stands.
    pub fn new(request: &str, pointer: &str) -> Result<Self, String> {
        let allowed = "--count: allowed: GET and a path, such as 'GET /orders', or POST, a path and JSON";
        let (method, path, body) = parts(request).ok_or(allowed)?;
        let method = match (method, serde_json::from_str::<Value>(body)) {
            ("GET", _) if body.is_empty() => Method::GET,
            ("POST", Ok(_)) => Method::POST,
            _ => return Err(allowed.to_owned()),
        };
        if !(pointer.is_empty() || pointer.starts_with('/')) {
            return Err("--pointer: allowed: a JSON pointer, such as /data".to_owned());
        }
        let [path, body, pointer] = [path, body, pointer].map(str::to_owned);
        Ok(Self { method, path, body, pointer, headers: Vec::new() })
    }

    pub fn read(&self, body: &[u8]) -> Result<u64, String> {
        let Self { method, path, pointer, .. } = self;
        let all: Value = serde_json::from_slice(body).map_err(|_| format!("{method} {path}: the answer is no JSON"))?;
        let found = match all.pointer(pointer) {
            Some(Value::Array(list)) => return Ok(list.len() as u64),
            Some(found) => match found.as_u64() {
                Some(number) => return Ok(number),
                None => described(found),
            },
            None => "nothing".to_owned(),
        };
        Err(format!("{method} {path}: found {found} at {pointer:?}, allowed: a list, or a whole number from 0"))
    }
}
