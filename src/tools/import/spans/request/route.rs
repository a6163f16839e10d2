//! Computes the *route* of a span's request: a hash of what was called, which a retry shares with its first attempt.
//!
//! For example, `POST /pay?to=ann&rnd=1` has the route of `POST /pay?to=ann&rnd=2`, but not of `POST /pay?to=bob`.

use std::sync::Arc;

use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};

use super::form::payload_from_form;
use crate::evidence::arguments::is_retry_setting;
use crate::evidence::{Fingerprint, fields, spelling};
use crate::import::spans::record::SpanRecord;
use crate::import::spans::span::Interner;
use crate::import::tool::Payload;

/// Query parameters that only defeat caches.
const CACHE_BUSTERS: [&str; 4] = ["_", "t", "cb", "rnd"];

/// The method and the actual path, as in `POST /orders/7`, or else the name of the operation.
pub(super) fn target(record: &SpanRecord, operation: &str, strings: &mut Interner) -> Arc<str> {
    match (record.method(), record.path()) {
        (Some(method), Some(path)) => strings.intern(&format!("{} {path}", method.to_uppercase())),
        _ => strings.intern(operation.trim_start_matches('/')),
    }
}

/// The parameters of the query, without those that say nothing about the operation.
pub(super) fn query_parameters(record: &SpanRecord) -> Map<String, Value> {
    let mut parameters = record.query().map_or_default(payload_from_form);
    parameters.retain(|name, _| {
        !CACHE_BUSTERS.contains(&name.as_str()) && !fields::is_credential(name) && !is_retry_setting(name)
    });
    parameters
}

pub(super) fn hash(target: &str, query: &Payload) -> Fingerprint {
    let query_hashes = query.arguments.as_ref().and_then(|arguments| arguments.fingerprints);
    // The `essential` hash ignores parameters that a retry may change, such as a timestamp or free text.
    hash_route(target, query_hashes.map(|hashes| hashes.essential))
}

/// Like [`hash`], but equal for `?client_order_id=7` and `?client_order_id=8`, because a retry may make up a new ID.
/// `None` if the query has no such ID.
pub(super) fn hash_without_ids(target: &str, query: &Payload) -> Option<Fingerprint> {
    let query_hashes = query.arguments.as_ref()?.fingerprints_without_made_up_ids()?;
    Some(hash_route(target, Some(query_hashes.essential)))
}

/// Ignores the target's percent-encoding and Unicode form.
fn hash_route(target: &str, query_hash: Option<Fingerprint>) -> Fingerprint {
    let decoded = percent_decode_str(target).decode_utf8().unwrap_or_else(|_| target.into());
    Fingerprint::of((spelling::normalized_text(&decoded), query_hash))
}
