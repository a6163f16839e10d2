//! Helpers for reading the scenario schema, used by the editor and `retryscope fields`.

use std::sync::LazyLock;

use serde_json::Value;

use super::Scenario;

/// The parsed [`Scenario::SCHEMA`].
pub static SCHEMA: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(Scenario::SCHEMA).expect("a schema is JSON"));

/// A field's description, falling back to that of its type.
pub fn meaning(schema: &'static Value) -> String {
    let own = |schema: &Value| schema["description"].as_str().map(|text| text.replace('\n', " "));
    own(schema).or_else(|| own(resolved(schema))).unwrap_or_default()
}

/// Marks a value that is another spelling of an earlier one. Strict validators would refuse a keyword of our own.
pub(super) const ALIAS: &str = "alias";

/// The alternatives of an `anyOf` or `oneOf`, excluding aliases.
pub fn choices(schema: &'static Value) -> impl Iterator<Item = &'static Value> {
    let alternatives = ["anyOf", "oneOf"].iter().filter_map(|word| schema[word].as_array()).flatten();
    alternatives.filter(|form| form["$comment"] != ALIAS)
}

/// Follows a `$ref`. Returns any other schema unchanged.
pub fn resolved(schema: &'static Value) -> &'static Value {
    let place = schema["$ref"].as_str().and_then(|place| place.strip_prefix('#'));
    place.and_then(|place| SCHEMA.pointer(place)).unwrap_or(schema)
}
