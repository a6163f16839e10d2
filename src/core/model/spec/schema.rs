//! The JSON Schema of the files that contain a scenario. A test writes it to `assets`.
//!
//! A file can say more than the type `Scenario` can hold, so this module extends the derived schema. It adds the field
//! `whatIf`, and two more ways to choose an idempotency key: `hashed`, and `pinned` with its `keyLifetime` and
//! `material`.

mod hover;
mod presets;

pub(crate) use hover::for_editors;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Value, json};

use super::PinOptions;
use crate::model::circumstance::WhatIfEntry;
use crate::model::json::SCHEMA_FIELD;
use crate::model::{Scenario, SimDuration};

/// The schema of a public type, in which each scenario also accepts the additional fields and values of a file.
pub fn schema_of_file<T: JsonSchema>() -> Schema {
    for_editors(schema_with::<T>(SchemaGenerator::default()))
}

/// Like [`schema_of_file`], with the definitions that `generator` already has. The caller adds its own fields, and
/// then calls [`for_editors`].
pub(crate) fn schema_with<T: JsonSchema>(mut generator: SchemaGenerator) -> Value {
    let what_if_entry = generator.subschema_for::<WhatIfEntry>();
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

    // The root type has no entry in `$defs`.
    let is_scenario = T::schema_name() == Scenario::schema_name();
    let scenario = if is_scenario { &mut root } else { &mut root["$defs"]["Scenario"] };
    scenario["properties"]["whatIf"] = json!({
        "type": "array",
        "items": what_if_entry,
        "default": [],
        "description": "Circumstances that hold for the whole run, in any order. Each is a word, or an object that \
            also gives its times.",
    });
    root["properties"][SCHEMA_FIELD] = json!({ "type": "string", "description": "The location of this schema, for your editor. retryscope ignores it." });
    root
}

fn string_constant_schema(value: &str, description: &str) -> Value {
    json!({ "type": "string", "const": value, "description": description })
}
