//! A write request in the form that the engine takes, whichever protocol carried it.

use std::time::SystemTime;

use hyper::body::Bytes;
use hyper::header::{COOKIE, HeaderMap};
use hyper::http::request::Parts;
use retryscope_core::model::json;
use retryscope_core::model::key::fingerprint;
use retryscope_core::model::task::Args;
use serde_json::{Map, Value};

use super::key::{CandidateIds, FoundKey, KeyPlace, KeyRule, KeySources, VendorRule};
use super::puts::UrlWrite;
use crate::evidence::{self, Fingerprint, Identity, fields, payload, secrets};
use crate::http::client::header_pairs;
use crate::http::key::{take_key, truncate_key};
use crate::http::multipart::Multipart;
use crate::http::{ApiError, encoding, form};

/// Larger payloads appear in the trace as a size and a fingerprint.
const SHOWN_BYTES_MAX: usize = 4 * 1024;

#[derive(Clone, Debug)]
pub(crate) struct Call {
    /// The idempotency key.
    pub key: Option<String>,
    /// The arguments, as the trace shows them.
    pub args: Args,
    /// The features by which the request is assigned to a task, such as its route, payload and caller.
    pub identity: Identity,
    /// Whether no idempotency key counts, so that `key` holds at most a task's name, such as `42` for `--key order_id`.
    pub is_key_a_name: bool,
    /// Whether that value is a credential, as with `--key Authorization`.
    pub is_key_secret: bool,
    /// The idempotency key and where it was, even if the service does not read it there. `None` for the mock payment
    /// API, which records this itself.
    pub found_key: Option<FoundKey>,
    /// The operation, in a protocol that puts all operations on one route.
    pub action: Option<Fingerprint>,
    /// The values of the headers that hold a credential. The trace shows no headers, but the arguments may repeat one.
    pub credentials: Vec<String>,
    /// `None` unless the mock of `--any-path` carries the call out.
    pub write: Option<UrlWrite>,
}

impl Call {
    /// A call to a real service. `route` is a method and path or a tool name; the trace shows the payload as `label`.
    pub(crate) fn upstream(
        route: &str,
        label: &str,
        payload: Value,
        headers: &HeaderMap,
        key_name: Option<&str>,
    ) -> Self {
        Self::new(route, label, payload, headers, key_name, &KeyRule::for_service(key_name))
    }

    /// An HTTP request to a real service, or to the mock of `--any-path`.
    pub(crate) fn http(head: &Parts, body: &Bytes, key_name: Option<&str>, rule: &KeyRule) -> Self {
        let route = format!("{} {}", head.method, head.uri.path_and_query().map_or("/", |path| path.as_str()));
        let payload = read_payload(&decoded(&head.headers, body), &head.headers, key_name);
        Self::new(&route, "body", payload, &head.headers, key_name, rule)
    }

    fn new(
        route: &str,
        label: &str,
        payload: Value,
        headers: &HeaderMap,
        key_name: Option<&str>,
        rule: &KeyRule,
    ) -> Self {
        let query = read_query(route.split_once('?').map(|(_, query)| query));
        let sources = KeySources { headers, payload: &payload, query: &query };
        let found_key = rule.find(sources);
        let task_name = key_name.and_then(|name| sources.task_name(name));
        let action = action(headers, &payload, &query);

        // A key that the service does not read, as in the wrong header, prevents no duplicate. But it still shows which
        // requests belong together.
        let sent_key = found_key.as_ref().map(|key| key.value.as_str());
        let now_unix_s = SystemTime::UNIX_EPOCH.elapsed().ok().map(|since| since.as_secs());
        let identity = Identity::sent_at(&without_attempt_parameters(route, sent_key.is_some()), &payload, now_unix_s)
            .with_action(action)
            .with_caller(evidence::caller(header_pairs(headers)))
            .with_key(sent_key)
            .with_name(task_name.as_deref());

        let counted_key = found_key.as_ref().and_then(FoundKey::counted_value);
        Self {
            key: counted_key.or(task_name.as_deref()).map(truncate_key),
            is_key_a_name: counted_key.is_none(),
            is_key_secret: counted_key.is_none() && key_name.is_some_and(secrets::is_secret),
            identity,
            action: action.or_else(|| rpc_operation(&payload)).map(Fingerprint::of),
            credentials: credentials(headers, sent_key),
            args: trace_args(route, headers, label, without_key(payload, found_key.as_ref())),
            found_key,
            write: None,
        }
    }
}

/// Removes the key from a payload, because the trace shows it separately.
fn without_key(mut payload: Value, key: Option<&FoundKey>) -> Value {
    let field = match key.map(|key| &key.place) {
        Some(KeyPlace::Field(path)) => path.rsplit('.').next(),
        _ => None,
    };
    take_key(&mut payload, &|name| fields::is_key(name) || field == Some(name));
    payload
}

/// The arguments that the trace shows: the route as `tool`, and the payload as `label`.
fn trace_args(route: &str, headers: &HeaderMap, label: &str, payload: Value) -> Args {
    let tool = header_action(headers).map_or_else(|| route.to_owned(), |action| format!("{route} {action}"));
    let mut args = Map::from_iter([("tool".to_owned(), tool.into())]);
    if !payload.is_null() {
        args.insert(label.to_owned(), displayable(payload));
    }
    Args::new(args).expect("only `customer` and `amountCents` are validated")
}

/// The IDs in a request that a vendor might deduplicate by.
pub(super) fn candidate_ids(head: &Parts, body: &Bytes) -> CandidateIds {
    let payload = read_payload(&decoded(&head.headers, body), &head.headers, None);
    CandidateIds::of(KeySources { headers: &head.headers, payload: &payload, query: &read_query(head.uri.query()) })
}

/// Refuses a request whose key the vendor would refuse.
pub(crate) fn validate_key(head: &Parts, body: &Bytes, vendor: &'static VendorRule) -> Result<(), ApiError> {
    let payload = read_payload(&decoded(&head.headers, body), &head.headers, None);
    vendor.validate(KeySources { headers: &head.headers, payload: &payload, query: &read_query(head.uri.query()) })
}

/// A query that cannot be read has no parameters.
pub(crate) fn read_query(query: Option<&str>) -> Value {
    query.and_then(|query| form::read(query).ok()).map_or(Value::Null, Value::Object)
}

/// Cookies are left out, because many of them hold the ids of carts and orders.
fn credentials(headers: &HeaderMap, key: Option<&str>) -> Vec<String> {
    let is_credential =
        |(name, value): &(&str, &str)| *name != COOKIE && key != Some(value) && secrets::is_secret(name);
    header_pairs(headers).filter(is_credential).map(|(_, value)| value.to_owned()).collect()
}

/// The method of a JSON-RPC request, or the document of a GraphQL request.
fn rpc_operation(payload: &Value) -> Option<&str> {
    let method = payload.get("jsonrpc").and(payload["method"].as_str());
    // A GraphQL document has braces, unlike a search term in a field of the same name.
    method.or_else(|| payload["query"].as_str().filter(|document| document.contains('{')))
}

/// A body without its compression, if that can be removed.
fn decoded(headers: &HeaderMap, body: &Bytes) -> Bytes {
    encoding::decode(headers, body).unwrap_or_else(|| body.clone())
}

/// The operation of a request in AWS's JSON or query protocol, or in SOAP, which put all operations on one route.
fn action<'a>(headers: &'a HeaderMap, payload: &'a Value, query: &'a Value) -> Option<&'a str> {
    // AWS's query protocol sends `Version` with `Action`. Alone, `Action` may be an ordinary field.
    let in_fields = |fields: &'a Value| fields.get("Version").and(fields["Action"].as_str());
    header_action(headers).or_else(|| in_fields(payload)).or_else(|| in_fields(query))
}

fn header_action(headers: &HeaderMap) -> Option<&str> {
    ["x-amz-target", "soapaction"].into_iter().find_map(|name| headers.get(name)?.to_str().ok())
}

/// Drops idempotency keys from a query and sorts the rest, as for the fields of a body.
fn without_attempt_parameters(route: &str, has_key: bool) -> String {
    let Some((path, query)) = route.split_once('?') else { return route.to_owned() };
    let is_argument = |pair: &&str| {
        let name = pair.split('=').next().unwrap_or_default();
        // Only a key shows that two requests with other signatures or timestamps are the same.
        let is_per_attempt = has_key && ["signature", "timestamp", "nonce"].contains(&name.to_lowercase().as_str());
        !fields::is_key(name) && !is_per_attempt
    };
    let mut pairs: Vec<&str> = query.split('&').filter(is_argument).collect();
    pairs.sort_unstable();
    format!("{path}?{}", pairs.join("&"))
}

/// Reads JSON, a form or the `key_name` element of XML. Anything else is reduced to a fingerprint.
fn read_payload(body: &[u8], headers: &HeaderMap, key_name: Option<&str>) -> Value {
    if body.is_empty() {
        return Value::Null;
    }
    if let Some(multipart) = Multipart::read(headers, body) {
        return read_multipart(&multipart).unwrap_or_else(|| digest(body));
    }
    if let Some(json) = payload::parse(body) {
        return json;
    }

    let Ok(text) = std::str::from_utf8(body) else { return digest(body) };
    let is_xml = text.trim_start().starts_with('<');
    if !is_xml {
        return read_form(text).unwrap_or_else(|| digest(body));
    }
    if let Some(name) = key_name
        && let Some(key) = xml_element(text, name)
    {
        return serde_json::json!({ name: key, "xml": digest(body) });
    }
    digest(body)
}

fn read_form(text: &str) -> Option<Value> {
    // Base64 may end with `==`, which is no value.
    let mut form = form::read(text).ok().filter(|form| form.values().any(|value| *value != "" && *value != "="))?;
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
fn read_multipart(multipart: &Multipart<'_>) -> Option<Value> {
    let mut fields = Map::new();
    for (index, part) in multipart.parts.iter().enumerate() {
        let name = part.name.as_deref().filter(|name| !fields.contains_key(*name));
        let value = match std::str::from_utf8(part.content) {
            Ok(text) if !part.is_file() => text.trim_end_matches("\r\n").into(),
            _ => digest(&[part.file_name.as_deref().unwrap_or_default().as_bytes(), part.content].concat()),
        };
        fields.insert(name.map_or_else(|| index.to_string(), str::to_owned), value);
    }
    (!fields.is_empty()).then(|| fields.into())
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
