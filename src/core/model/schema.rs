//! The schema of a scenario file, for whoever tells of its fields.

use std::sync::LazyLock;

use serde_json::Value;

use super::Scenario;

pub static SCHEMA: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(Scenario::SCHEMA).expect("a schema is JSON"));

/// What a field means: in its own words, or in those of its type.
pub fn meaning(schema: &'static Value) -> String {
    let own = |schema: &Value| schema["description"].as_str().map(|text| text.replace('\n', " "));
    own(schema).or_else(|| own(resolved(schema))).unwrap_or_default()
}

/// The forms that a value may have, where there are several, without a second word for the same.
pub fn choices(schema: &'static Value) -> impl Iterator<Item = &'static Value> {
    let is_second = |form: &&Value| form["description"].as_str().is_some_and(|text| text.starts_with("The same as"));
    ["anyOf", "oneOf"].iter().filter_map(|word| schema[word].as_array()).flatten().filter(move |form| !is_second(form))
}

pub fn resolved(schema: &'static Value) -> &'static Value {
    let place = schema["$ref"].as_str().and_then(|place| place.strip_prefix('#'));
    place.and_then(|place| SCHEMA.pointer(place)).unwrap_or(schema)
}
