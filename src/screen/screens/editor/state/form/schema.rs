//! Reads from the scenario's JSON Schema which values a field accepts.
//!
//! For example, `{"type": "integer", "minimum": 0, "maximum": 9}` accepts `ValueKind::Number(0, 9)`, and a new field of
//! that type starts as 1. A schema can have several *variants*: a strategy is either the name of a preset or an object.

use retryscope_core::model::schema::{choices, resolved};
use serde_json::{Map, Value, json};

use super::{ValueKind, yes_or_no};

/// The maximum of an integer for which the schema gives none.
const INTEGER_MAX: u64 = 1_000_000_000;

/// A schema's alternatives, with references resolved. A schema without alternatives is its own only variant.
pub(super) fn variants(schema: &'static Value) -> Vec<&'static Value> {
    let schema = resolved(schema);
    let variants: Vec<&Value> = choices(schema).flat_map(variants).collect();
    if variants.is_empty() { vec![schema] } else { variants }
}

pub(super) fn accepted_kinds(variant: &'static Value) -> Vec<ValueKind> {
    if let Some(constant) = variant.get("const") {
        return vec![ValueKind::Constant(constant.clone())];
    }
    if let Some(constants) = variant["enum"].as_array() {
        return constants.iter().cloned().map(ValueKind::Constant).collect();
    }
    match variant["type"].as_str() {
        Some("boolean") => yes_or_no(),
        Some("integer") => {
            let minimum = variant["minimum"].as_u64().unwrap_or(0);
            let maximum = variant["maximum"].as_u64().unwrap_or(INTEGER_MAX);
            vec![ValueKind::Number(minimum, maximum)]
        }
        Some("string") if is_duration(variant) => vec![ValueKind::Span],
        Some("string") => vec![ValueKind::Text],
        Some("object") => {
            let required =
                required_fields(variant).map(|name| (name.to_owned(), initial_value(&variant["properties"][name])));
            vec![ValueKind::Composite(Value::Object(required.collect()))]
        }
        _ => Vec::new(),
    }
}

/// An initial value: the default, or a small value with only the required fields.
pub(super) fn initial_value(schema: &'static Value) -> Value {
    if let Some(default) = schema.get("default") {
        return default.clone();
    }
    match accepted_kinds(variants(schema)[0]).into_iter().next() {
        Some(ValueKind::Constant(value) | ValueKind::Composite(value)) => value,
        Some(ValueKind::Number(minimum, _)) => minimum.max(1).into(),
        Some(ValueKind::Span) => "30s".into(),
        Some(ValueKind::Text) => "new".into(),
        // An array has no `ValueKind`.
        None => json!([]),
    }
}

/// The schema describes a duration as a string, whose regular expression has the form `(…)ms|…`.
fn is_duration(variant: &Value) -> bool {
    variant["pattern"].as_str().is_some_and(|pattern| pattern.contains(")ms|"))
}

/// Whether an object has all the required fields of a schema and no unknown ones.
pub(super) fn describes_object(variant: &Value, object: &Map<String, Value>) -> bool {
    let Some(properties) = variant["properties"].as_object() else { return false };
    let allows_other_fields = variant["additionalProperties"] != false;
    object.keys().all(|name| allows_other_fields || properties.contains_key(name))
        && required_fields(variant).all(|name| object.contains_key(name))
}

pub(super) fn required_fields(schema: &Value) -> impl Iterator<Item = &str> {
    schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str)
}
