//! How does a request appear in the run's trace? The trace shows every request as the arguments of a tool call, so an
//! HTTP request's route serves as the name of the tool.

use hyper::header::HeaderMap;
use retryscope_core::model::json;
use retryscope_core::model::task::Args;
use serde_json::{Map, Value};

use super::body::digest;
use super::procedure::action_in_header;
use crate::evidence::fields;
use crate::http::key::take_key;
use crate::lab::engine::key::{FoundKey, KeyPlace};

/// Larger payloads appear in the trace as a `digest`: their size and a hash.
const SHOWN_BYTES_MAX: usize = 4 * 1024;

/// The arguments that the trace shows. With the label `body`, they are `{"tool": "POST /orders", "body": {…}}`.
pub(super) fn trace_args(route: &str, headers: &HeaderMap, payload_label: &str, payload: Value) -> Args {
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
pub(super) fn without_key(mut payload: Value, key: Option<&FoundKey>) -> Value {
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
