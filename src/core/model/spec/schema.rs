//! The JSON Schema of the files that contain a scenario. A test writes it to `assets`.
//!
//! This module adds what cannot be derived: the descriptions of presets, and the key `pinned` with its options.

mod hover;
mod presets;

pub(crate) use hover::for_editors;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value, json};

use super::PinOptions;
use crate::model::SimDuration;
use crate::model::json::SCHEMA_FIELD;

/// The schema of a file that holds a `T`.
pub fn schema_of_file<T: JsonSchema>() -> Schema {
    for_editors(schema_with::<T>(SchemaGenerator::default()))
}

/// Like [`schema_of_file`], with the definitions that `generator` already has. The caller adds its own fields, and
/// then calls [`for_editors`].
pub(crate) fn schema_with<T: JsonSchema>(mut generator: SchemaGenerator) -> Value {
    let duration = generator.subschema_for::<SimDuration>();
    let mut root = generator.into_root_schema_for::<T>().to_value();

    presets::describe(&mut root["$defs"]);

    // The derived schema of `KeySource` has one alternative for each string that it accepts, except `pinned`, which has data.
    let keys = root["$defs"]["KeySource"]["oneOf"].as_array_mut().expect("`KeySource` has `oneOf`");

    keys.push(string_constant_schema(
        "pinned",
        "A key that is saved with the first arguments under the operation ID, as `once` does.",
    ));

    let strategy = &mut root["$defs"]["Strategy"]["properties"];
    strategy["keyLifetime"] = json!({
        "$ref": duration.get("$ref"),
        "default": PinOptions::DEFAULT_KEY_LIFETIME,
        "description": "For a pinned key: how long the harness assumes that the service keeps it. After that, it \
            reports unknown instead of resending. `0s` means that the service takes no keys, so it sends once.",
    });
    strategy["material"] = json!({
        "type": "array",
        "items": { "type": "string" },
        "description": "For a pinned key: the names of the arguments that must not change. By default, all of them, so \
            a reworded call goes to a person.",
    });

    root["properties"][SCHEMA_FIELD] = json!({ "type": "string", "description": "The location of this schema, for your editor. retryscope ignores it." });
    root
}

fn string_constant_schema(value: &str, description: &str) -> Value {
    json!({ "type": "string", "const": value, "description": description })
}
