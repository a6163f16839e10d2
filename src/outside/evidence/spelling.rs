//! Gives one form to texts that differ only in how Unicode spells them (NFKC).
//!
//! A retry may pass through a model, a file name or an input method, which can decompose an accent or use full-width
//! letters. It is still the same request. Idempotency keys are never unified, because services compare their bytes.

use std::borrow::Cow;

use serde_json::Value;
use unicode_normalization::{UnicodeNormalization as _, is_nfkc};

fn is_unified(text: &str) -> bool {
    text.is_ascii() || is_nfkc(text)
}

pub(crate) fn unified(text: &str) -> Cow<'_, str> {
    if is_unified(text) { text.into() } else { text.nfkc().collect() }
}

pub(crate) fn unify_in_place(text: &mut String) {
    if !is_unified(text) {
        *text = text.nfkc().collect();
    }
}

/// The value with every name and string unified. `None` if that changes nothing.
pub(crate) fn unified_value(value: &Value) -> Option<Value> {
    (!is_unified_value(value)).then(|| unify_json(value))
}

fn is_unified_value(value: &Value) -> bool {
    match value {
        Value::String(text) => is_unified(text),
        Value::Array(items) => items.iter().all(is_unified_value),
        Value::Object(members) => members.iter().all(|(name, value)| is_unified(name) && is_unified_value(value)),
        _ => true,
    }
}

fn unify_json(value: &Value) -> Value {
    match value {
        Value::String(text) => unified(text).into(),
        Value::Array(items) => items.iter().map(unify_json).collect(),
        Value::Object(members) => members.iter().map(|(name, value)| (unified(name), unify_json(value))).collect(),
        scalar => scalar.clone(),
    }
}
