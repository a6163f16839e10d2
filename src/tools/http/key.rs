//! Idempotency keys in requests.

use hyper::header::HeaderName;
use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

/// The header of draft-ietf-httpapi-idempotency-key-header.
pub(crate) const KEY: HeaderName = HeaderName::from_static("idempotency-key");
/// The longest key, as at Stripe.
pub(crate) const KEY_BYTES_MAX: usize = 255;

/// Shortens a key to [`KEY_BYTES_MAX`] characters (not bytes) before it is stored. An upstream may accept longer ones.
pub(crate) fn truncate_key(key: &str) -> String {
    key.chars().take(KEY_BYTES_MAX).collect()
}

/// Removes the idempotency key from a payload, and returns it. The key is the first field, at any depth, for whose name
/// `names_key` returns true.
pub(crate) fn take_key(payload: &mut Value, names_key: &impl Fn(&str) -> bool) -> Option<String> {
    match payload {
        Value::Array(items) => items.iter_mut().find_map(|item| take_key(item, names_key)),
        Value::Object(fields) => match fields.keys().find(|name| names_key(name)).cloned() {
            Some(name) => {
                fields.remove(&name).filter(|key| !key.is_null()).map(|key| truncate_key(&unquoted_text(&key)))
            }
            None => fields.values_mut().find_map(|inner| take_key(inner, names_key)),
        },
        _ => None,
    }
}
