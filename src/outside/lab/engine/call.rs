//! A write request in the form that the engine takes, whichever protocol carried it.

use std::time::SystemTime;

use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, HeaderMap};
use hyper::http::request::Parts;
use serde_json::{Map, Value};

use crate::evidence::{self, Identity, fields, payload};
use crate::http::client::header_pairs;
use crate::http::key::{take_key, truncate_key};
use crate::http::{encoding, form};
use crate::model::json;
use crate::model::key::fingerprint;
use crate::model::task::Args;

/// Larger payloads appear in the trace as a size and a fingerprint.
const SHOWN_BYTES_MAX: usize = 4 * 1024;

#[derive(Clone, Debug)]
pub(crate) struct Call {
    /// The idempotency key.
    pub key: Option<String>,
    /// The arguments, as the trace shows them.
    pub args: Args,
    pub identity: Identity,
}

impl Call {
    /// A call to a real service. `route` is a method and path or a tool name; the trace shows the payload as `label`.
    pub(crate) fn upstream(
        route: &str,
        label: &str,
        mut payload: Value,
        headers: &HeaderMap,
        key_name: Option<&str>,
    ) -> Self {
        let query = route.split_once('?').and_then(|(_, query)| form::read(query).ok());
        let query = query.map_or(Value::Null, Value::Object);
        let header = |matches: &dyn Fn(&str) -> bool| {
            let found = header_pairs(headers).find(|(name, value)| matches(name) && !value.is_empty());
            found.map(|(_, value)| value.trim_matches('"').to_owned())
        };
        let key = header(&fields::is_key).or_else(|| [&payload, &query].into_iter().find_map(payload::find_key));
        let name = key_name.and_then(|wanted| {
            header(&|name| name.eq_ignore_ascii_case(wanted))
                .or_else(|| [&payload, &query].into_iter().find_map(|fields| payload::find_field(fields, wanted)))
        });
        let now_unix_s = SystemTime::UNIX_EPOCH.elapsed().ok().map(|since| since.as_secs());
        let identity = Identity::sent_at(&without_attempt_parameters(route, key.is_some()), &payload, now_unix_s)
            .with_caller(evidence::caller(header_pairs(headers)))
            .with_key(key.as_deref())
            .with_name(name.as_deref());

        take_key(&mut payload, &fields::is_key);
        let mut args = Map::from_iter([("tool".to_owned(), route.into())]);
        if !payload.is_null() {
            args.insert(label.to_owned(), displayable(payload));
        }
        let args = Args::new(args).expect("only `customer` and `amountCents` are validated");
        Self { key: key.or(name).as_deref().map(truncate_key), args, identity }
    }

    /// An HTTP request to a real service.
    pub(crate) fn http(head: &Parts, body: &Bytes, key_name: Option<&str>) -> Self {
        let route = format!("{} {}", head.method, head.uri.path_and_query().map_or("/", |path| path.as_str()));
        let body = encoding::decode(&head.headers, body).unwrap_or_else(|| body.clone());
        let content_type = head.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
        Self::upstream(&route, "body", read_payload(&body, content_type, key_name), &head.headers, key_name)
    }
}

/// Drops idempotency keys from a query and sorts the rest, as for the fields of a body.
fn without_attempt_parameters(route: &str, has_key: bool) -> String {
    let Some((path, query)) = route.split_once('?') else { return route.to_owned() };
    let is_argument = |pair: &&str| {
        let name = pair.split('=').next().unwrap_or_default();
        // Only a key shows that two requests with other signatures or timestamps are the same.
        !(fields::is_key(name)
            || (has_key && ["signature", "timestamp", "nonce"].contains(&name.to_lowercase().as_str())))
    };
    let mut pairs: Vec<&str> = query.split('&').filter(is_argument).collect();
    pairs.sort_unstable();
    format!("{path}?{}", pairs.join("&"))
}

/// Reads JSON, a form or the `key_name` element of XML. Anything else is reduced to a fingerprint.
fn read_payload(body: &[u8], content_type: &str, key_name: Option<&str>) -> Value {
    if body.is_empty() {
        return Value::Null;
    }
    if let Some(start) = content_type.to_ascii_lowercase().find("boundary=") {
        let boundary = content_type[start + "boundary=".len()..].split(';').next().unwrap_or_default();
        return read_multipart(body, boundary.trim_matches('"'));
    }
    let read_text = || {
        let text = std::str::from_utf8(body).ok()?;
        if text.trim_start().starts_with('<') {
            let name = key_name?;
            return Some(serde_json::json!({ name: xml_element(text, name)?, "xml": digest(body) }));
        }
        read_form(text)
    };
    payload::parse(body).or_else(read_text).unwrap_or_else(|| digest(body))
}

fn read_form(text: &str) -> Option<Value> {
    let mut form = form::read(text).ok().filter(|form| form.values().any(|value| *value != ""))?;
    // The reader keeps only the last value of a repeated name, which would make different orders look the same.
    let pairs: Vec<(&str, &str)> = text.split('&').filter_map(|pair| pair.split_once('=')).collect();
    for (name, field) in &mut form {
        let values: Vec<&str> = pairs.iter().filter(|(other, _)| other == name).map(|(_, value)| *value).collect();
        if values.len() > 1 {
            *field = values.into();
        }
    }
    Some(form.into())
}

/// The parts of a multipart body by name. The boundary is random, so it must not affect identity.
fn read_multipart(body: &[u8], boundary: &str) -> Value {
    let text: String = body.iter().copied().map(char::from).collect();
    let mut parts = Map::new();
    for (index, part) in text.split(&format!("--{boundary}")).enumerate() {
        let Some((head, content)) = part.split_once("\r\n\r\n") else { continue };
        let name = head.split_once(" name=").and_then(|(_, rest)| rest.split([';', '\r']).next());
        let name = name.map(|name| name.trim_matches('"')).filter(|name| !parts.contains_key(*name));
        let is_file = head.contains("filename=");
        let value = if is_file { digest(part.as_bytes()) } else { content.trim_end_matches("\r\n").into() };
        parts.insert(name.map_or_else(|| index.to_string(), str::to_owned), value);
    }
    if parts.is_empty() { digest(body) } else { parts.into() }
}

/// The text of the first element with this local name.
fn xml_element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    xml.split('<').filter_map(|element| element.split_once('>')).find_map(|(tag, text)| {
        let local_name = tag.split_whitespace().next()?.rsplit(':').next()?;
        local_name.eq_ignore_ascii_case(name).then(|| text.trim())
    })
}

fn digest(bytes: &[u8]) -> Value {
    format!("{} bytes, {}", bytes.len(), fingerprint(bytes)).into()
}

/// A payload that a record can hold. Records are read strictly, so one with a 64-bit integer is stored as a string.
fn displayable(payload: Value) -> Value {
    let text = payload.to_string();
    if text.len() > SHOWN_BYTES_MAX {
        return digest(text.as_bytes());
    }
    // A record nests the payload two levels deep.
    if json::from_str::<Value>(&format!("[[{text}]]")).is_ok() { payload } else { text.into() }
}
