//! The service behind the reverse proxy: its address, its write requests, and how to count its effects.

use std::str::FromStr;

use hyper::Method;
pub use hyper::Uri as Address;
use retryscope_core::model::text::matches_pattern;
use retryscope_core::model::{Effect, Text};

pub use crate::count::Count;
use crate::http::client::parse_url;
use crate::http::split_request;
pub use crate::http::{Header, header};

/// Selects requests by method, path and optionally body text, as in `POST /rpc create_order`. `*` is a wildcard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pattern {
    /// The pattern as the user typed it.
    text: String,
    /// `None` matches every method.
    method: Option<Method>,
    path: String,
    /// The body text, wrapped in wildcards, as in `*create_order*`. An empty text gives `**`.
    body: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Upstream {
    /// The base URL; see [`address`].
    pub address: Address,
    /// The write requests, which a fault can strike. All others pass through.
    pub match_patterns: Vec<Pattern>,
    /// Without a count, effects are inferred from responses.
    pub count: Option<Count>,
    /// The header or body field that identifies a task.
    pub key: Option<String>,
}

/// The wording for an upstream's effects, such as "charge" or "execution".
pub fn effect(noun: &str) -> Effect {
    Effect {
        noun: Text::new(noun),
        plural: Text::new(&format!("{noun}s")),
        verb: Text::new("makes"),
        done: Text::new("made"),
        // The arguments that a lookup compares. Empty selects the default.
        alike: Vec::new(),
        // The arguments that are shown to describe an effect.
        shows: ["tool", "body", "arguments"].map(Text::new).into(),
    }
}

/// Parses a base URL. Its path is prepended to every request's path.
pub fn address(text: &str) -> Result<Address, String> {
    let url = parse_url(text)?;
    if url.query().is_some() { Err("expected a base URL without a query".to_owned()) } else { Ok(url) }
}

impl FromStr for Pattern {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let expected = "expected a method and a path, such as \"POST /orders\" or \"POST /v1/*\", optionally followed by text that the body contains";
        let (method, path, body) = split_request(text).filter(|(_, path, _)| !path.contains('?')).ok_or(expected)?;
        let method = match method {
            "*" => None,
            name if name.bytes().all(|byte| byte.is_ascii_uppercase()) => Some(name.parse().map_err(|_| expected)?),
            _ => return Err(expected.to_owned()),
        };
        Ok(Self { text: text.to_owned(), method, path: path.to_owned(), body: format!("*{body}*") })
    }
}

impl Pattern {
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    pub fn matches_route(&self, method: &Method, path: &str) -> bool {
        matches_pattern(&self.path, path) && self.method.as_ref().is_none_or(|expected| expected == method)
    }

    /// Whether it selects every request of its method, and so names no particular route.
    pub(crate) fn is_catch_all(&self) -> bool {
        self.path == "/*" && self.has_no_text()
    }

    /// Whether it selects every request of a pattern without text, such as `POST /orders/*/pay`.
    pub(crate) fn covers(&self, method_and_path: &str) -> bool {
        let Some((method, path)) = method_and_path.split_once(' ') else { return false };
        self.has_no_text() && method.parse().is_ok_and(|method| self.matches_route(&method, path))
    }

    fn has_no_text(&self) -> bool {
        self.body.bytes().all(|byte| byte == b'*')
    }

    /// Whether the pattern's text is in the body, or in the action that a header names for AWS or SOAP.
    pub(crate) fn matches_body_or_action(&self, body: &[u8], action: Option<&str>) -> bool {
        self.matches_body(body) || action.is_some_and(|action| matches_pattern(&self.body, action))
    }

    pub fn matches_body(&self, body: &[u8]) -> bool {
        // Most patterns have no text, and an upload is expensive to decode.
        self.body == "**" || matches_pattern(&self.body, &String::from_utf8_lossy(body))
    }
}
