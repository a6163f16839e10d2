//! A *call* is a write request in the form that the engine takes, whether HTTP or MCP carried it.
//!
//! Suppose that a client sends `POST /orders` with `{"order_id": 42}`, and with the header `Idempotency-Key: k1`. The
//! call then holds two views of that request:
//!
//! - Its [`Identity`], by which the lab groups the attempts at one task.
//! - What the user sees in the run's trace: the key `k1`, and `{"tool": "POST /orders", "body": {"order_id": 42}}`.
//!
//! The user can also name a *task field*, as with `--key order_id`. Its value, 42, is the operation ID, which all
//! attempts at the task share. If a request to a real service has no idempotency key, the trace shows the operation ID
//! in place of the key.

mod body;
mod procedure;

use std::time::SystemTime;

use hyper::body::Bytes;
use hyper::header::{COOKIE, HeaderMap};
use hyper::http::request::Parts;
use retryscope_core::model::json;
use retryscope_core::model::task::Args;
use serde_json::{Map, Value};

use self::body::{digest, with_parsed_variables};
pub(crate) use self::body::{read_payload, read_query, with_key_sources};
pub(crate) use self::procedure::action_in_header;
use super::key::{FoundKey, KeyPlace, KeyRule, KeySources};
use super::puts::UrlWrite;
use crate::evidence::{self, Fingerprint, Identity, fields, secrets};
use crate::http::client::header_pairs;
use crate::http::key::{take_key, truncate_key};

/// Larger payloads appear in the trace as a `digest`: their size and a hash.
const SHOWN_BYTES_MAX: usize = 4 * 1024;

#[derive(Clone, Debug)]
pub(crate) struct Call {
    /// What the trace shows as the key: the idempotency key, or else the operation ID.
    /// A mock clears this field if it holds an operation ID, and otherwise deduplicates by it.
    pub key_or_operation_id: Option<String>,
    pub key_kind: ShownKeyKind,
    /// The arguments, as the trace shows them.
    pub args: Args,
    /// The features by which the request is assigned to a task, such as its route, payload and caller.
    pub identity: Identity,
    /// The values of the payload, by which a retry outside `--match` is recognised.
    pub values: Vec<Fingerprint>,
    /// The idempotency key and where the client put it, even if the service ignores that place. The report lists these
    /// places. The mock payment API reports its keys separately, and leaves this `None`.
    pub found_key: Option<FoundKey>,
    /// A hash of the *procedure*: what the request asks for, if its protocol uses one URL for everything. Examples are
    /// a JSON-RPC method and AWS's action `SendMessage`. A request for another procedure is never a retry.
    pub procedure: Option<Fingerprint>,
    /// The values of the headers that hold a credential. If the arguments repeat one of these values, it is masked.
    pub credentials: Vec<String>,
    /// How the request changes the resource at its URL, so that a repeated PUT can count as an overwrite. Only set
    /// under `--any-path`, where a mock stands in for any API.
    pub url_write: Option<UrlWrite>,
}

/// What the value in [`Call::key_or_operation_id`] is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ShownKeyKind {
    /// An idempotency key in a place where the service reads it.
    Idempotency,
    /// The request has no such key, so its operation ID is shown, if it has one.
    OperationId,
    /// An operation ID that must be masked, as with `--key Authorization`.
    SecretOperationId,
}

impl ShownKeyKind {
    fn of_task_field(name: Option<&str>) -> Self {
        if name.is_some_and(secrets::is_secret) { Self::SecretOperationId } else { Self::OperationId }
    }
}

impl Call {
    /// A charge request to the mock payment API.
    pub(crate) const fn mock_charge(idempotency_key: Option<String>, args: Args, identity: Identity) -> Self {
        Self {
            key_or_operation_id: idempotency_key,
            key_kind: ShownKeyKind::Idempotency,
            args,
            identity,
            values: Vec::new(),
            found_key: None,
            procedure: None,
            credentials: Vec::new(),
            url_write: None,
        }
    }

    /// A call to a tool of a real MCP server.
    pub(crate) fn mcp_tool(tool: &str, arguments: Value, headers: &HeaderMap, task_field: Option<&str>) -> Self {
        Self::new(
            tool,
            "arguments",
            with_parsed_variables(arguments),
            headers,
            task_field,
            &KeyRule::for_service(task_field),
        )
    }

    /// An HTTP request to a real service, or to the mock of `--any-path`. `rule` says in which headers or fields the
    /// service reads an idempotency key.
    pub(crate) fn http(head: &Parts, body: &Bytes, task_field: Option<&str>, rule: &KeyRule) -> Self {
        let route = format!("{} {}", head.method, head.uri.path_and_query().map_or("/", |path| path.as_str()));
        let payload = read_payload(body, &head.headers, task_field);
        Self::new(&route, "body", payload, &head.headers, task_field, rule)
    }

    /// `route` is a method and URL, such as `POST /orders?notify=1`, or the name of an MCP tool. `payload` is the body
    /// or the tool's arguments, which the trace shows under `payload_label`.
    fn new(
        route: &str,
        payload_label: &str,
        payload: Value,
        headers: &HeaderMap,
        task_field: Option<&str>,
        rule: &KeyRule,
    ) -> Self {
        let query = read_query(route.split_once('?').map(|(_, query)| query));
        let sources = KeySources { headers, payload: &payload, query: &query };
        let found_key = rule.find(sources);
        let sent_key = found_key.as_ref().map(|key| key.value.as_str());
        let operation_id = task_field.and_then(|name| sources.operation_id(name));
        let identity = identify(route, sources, sent_key, operation_id.as_deref());

        // A key in a place that the service ignores prevents no duplicate, so the trace does not show it as a key.
        let (shown_key, key_kind) = match found_key.as_ref().and_then(FoundKey::value_if_service_reads_it) {
            Some(key) => (Some(key), ShownKeyKind::Idempotency),
            None => (operation_id.as_deref(), ShownKeyKind::of_task_field(task_field)),
        };

        Self {
            key_or_operation_id: shown_key.map(truncate_key),
            key_kind,
            identity,
            values: values_to_repeat(&payload),
            procedure: procedure::find(sources).map(Fingerprint::of),
            credentials: credentials(headers, sent_key),
            args: trace_args(route, headers, payload_label, without_key(payload, found_key.as_ref())),
            found_key,
            url_write: None,
        }
    }
}

/// Any key that the client sent shows which requests belong together, even a key in a header that the service ignores.
fn identify(route: &str, request: KeySources<'_>, sent_key: Option<&str>, operation_id: Option<&str>) -> Identity {
    Identity::new_at(&normalized_route(route, sent_key), request.payload, now_unix_s())
        // Only AWS and SOAP need this. For other protocols, `Identity` finds the procedure in the payload.
        .with_action(procedure::aws_or_soap_action(request).as_deref())
        .with_credentials(&header_pairs(request.headers).collect::<Vec<_>>())
        .with_key(sent_key)
        .with_operation_id(operation_id)
}

/// A JSON-RPC request names its route in `method`, so only its parameters are the payload.
fn values_to_repeat(body: &Value) -> Vec<Fingerprint> {
    let payload = body.get("jsonrpc").and_then(|_| body.get("params")).unwrap_or(body);
    evidence::lasting_values(payload, now_unix_s())
}

/// A timestamp changes with each attempt, and it takes the current time to recognise one in a payload.
fn now_unix_s() -> Option<u64> {
    SystemTime::UNIX_EPOCH.elapsed().ok().map(|since| since.as_secs())
}

/// The values of secret headers, apart from the idempotency key. Cookies are left out too, because many of them hold
/// the IDs of carts and orders.
fn credentials(headers: &HeaderMap, key: Option<&str>) -> Vec<String> {
    let is_credential =
        |(name, value): &(&str, &str)| *name != COOKIE && key != Some(value) && secrets::is_secret(name);
    header_pairs(headers).filter(is_credential).map(|(_, value)| value.to_owned()).collect()
}

/// The route in a form that all attempts at a task share: with a sorted query, and without the parameters that belong
/// to one attempt. `POST /pay?to=ann&idempotency_key=k1&nonce=7&n=2` becomes `POST /pay?n=2&to=ann`.
fn normalized_route(route: &str, sent_key: Option<&str>) -> String {
    let Some((path, query)) = route.split_once('?') else { return route.to_owned() };
    let is_argument = |pair: &&str| {
        let name = pair.split('=').next().unwrap_or_default();
        // Without a key, a new timestamp may be all that tells two tasks apart, so it stays.
        let is_per_attempt =
            sent_key.is_some() && ["signature", "timestamp", "nonce"].contains(&name.to_lowercase().as_str());
        !fields::is_key(name) && !is_per_attempt
    };
    let mut pairs: Vec<&str> = query.split('&').filter(is_argument).collect();
    pairs.sort_unstable();
    format!("{path}?{}", pairs.join("&"))
}

/// How does a request appear in the run's trace? The trace shows every request as the arguments of a tool call, so an
/// HTTP request's route serves as the name of the tool.
fn trace_args(route: &str, headers: &HeaderMap, payload_label: &str, payload: Value) -> Args {
    // AWS and SOAP use one URL for everything, and may name the action in a header.
    let tool = match action_in_header(headers) {
        Some(action) => format!("{route} {action}"),
        None => route.to_owned(),
    };
    let mut args = Map::from_iter([("tool".to_owned(), tool.into())]);
    if !payload.is_null() {
        args.insert(payload_label.to_owned(), payload_for_trace(payload));
    }
    Args::new(args).expect("only `customer` and `amountCents` are validated")
}

/// Removes the key from a payload, because the trace shows it separately.
fn without_key(mut payload: Value, key: Option<&FoundKey>) -> Value {
    // For a key in `metadata.token`, the field to remove is `token`.
    let key_field = match key.map(|key| &key.place) {
        Some(KeyPlace::Field(path)) => path.rsplit('.').next(),
        _ => None,
    };
    take_key(&mut payload, &|name| fields::is_key(name) || key_field == Some(name));
    payload
}

/// The payload itself if a saved trace can hold it, and otherwise a string that stands for it.
fn payload_for_trace(payload: Value) -> Value {
    let text = payload.to_string();
    if text.len() > SHOWN_BYTES_MAX {
        return digest(text.as_bytes());
    }

    // The parser for saved traces rejects some valid JSON, such as a 64-bit integer or very deep nesting. In the file,
    // the payload is nested two levels deep, so test it inside two pairs of brackets.
    let can_be_read_back = json::from_str::<Value>(&format!("[[{text}]]")).is_ok();
    if can_be_read_back { payload } else { text.into() }
}
