//! Helpers for reading the scenario schema, used by the editor and `retryscope fields`.

use std::sync::LazyLock;

use serde_json::Value;

use super::Scenario;

/// The parsed [`Scenario::SCHEMA`], without the property `$schema`, which is no setting of a run.
pub static SCHEMA: LazyLock<Value> = LazyLock::new(|| {
    let mut schema: Value = serde_json::from_str(Scenario::SCHEMA).expect("a schema is JSON");
    schema["properties"].as_object_mut().expect("a scenario has fields").remove(super::json::SCHEMA_FIELD);
    schema
});

/// A field's description, on one line.
pub fn meaning(schema: &'static Value) -> String {
    schema["description"].as_str().unwrap_or_default().replace('\n', " ")
}

/// The `$comment` that marks a value as an alias. For example, `failed` is an alias of `fail`. It is a comment, because
/// JSON Schema has no keyword for an alias.
pub(super) const ALIAS: &str = "alias";

/// The alternatives of an `anyOf` or `oneOf`, excluding aliases.
pub fn choices(schema: &'static Value) -> impl Iterator<Item = &'static Value> {
    let alternatives = ["anyOf", "oneOf"].iter().filter_map(|keyword| schema[keyword].as_array()).flatten();
    alternatives.filter(|alternative| alternative["$comment"] != ALIAS)
}

/// Follows a `$ref`. Returns any other schema unchanged.
pub fn resolved(schema: &'static Value) -> &'static Value {
    let pointer = schema["$ref"].as_str().and_then(|pointer| pointer.strip_prefix('#'));
    pointer.and_then(|pointer| SCHEMA.pointer(pointer)).unwrap_or(schema)
}
