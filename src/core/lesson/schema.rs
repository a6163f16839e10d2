//! Derives the JSON Schema of lesson files from their [format](super::form). A test writes it to `assets`.

use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Value, json};

use super::form::Outline;
use super::run_task::RunTask;
use crate::model::spec::schema::{for_editors, schema_with};

/// The schema of a lesson file. Rules that span several fields are left to `lesson check`.
pub fn derive_schema() -> Schema {
    let settings = SchemaSettings::default().with_transform(RecursiveTransform(forbid_null));
    let mut generator = settings.into_generator();
    let run_task = generator.subschema_for::<RunTask>();
    let mut schema = schema_with::<Outline>(generator);

    // Within a lesson, a scenario may abbreviate its tasks.
    for (owner, meaning) in [
        ("Scenario", "The operation that should take effect exactly once. The default is the lesson's task."),
        ("Agent", "Its task. The default is the first agent's. Tasks with the same ID must be identical."),
    ] {
        let description = format!("{meaning} Without `tool`, it states only how it differs from the lesson's task.");
        schema["$defs"][owner]["properties"]["task"] =
            json!({ "$ref": run_task.get("$ref"), "description": description });
    }

    // The derived schema leaves out aliases.
    let panes = schema["$defs"]["Pane"]["oneOf"].as_array_mut().expect("`Pane` has `oneOf`");
    for (alias, name) in [("wire", "in-flight"), ("ladder", "timeline")] {
        panes.push(json!({ "type": "string", "const": alias, "description": format!("An earlier name of `{name}`.") }));
    }
    for_editors(schema)
}

/// The schema of an `Option` allows `null`, but a file has to omit such a field.
fn forbid_null(schema: &mut Schema) {
    if schema.get("default") == Some(&Value::Null) {
        schema.remove("default");
    }
    if let Some(Value::Array(alternatives)) = schema.get_mut("anyOf") {
        alternatives.retain(|alternative| alternative["type"] != "null");
    }
    if let Some(types) = schema.get_mut("type")
        && types[1] == "null"
    {
        *types = types[0].take();
    }
}

pub(super) fn one_or_list<T: JsonSchema>(generator: &mut SchemaGenerator) -> Schema {
    let item = generator.subschema_for::<T>();
    json_schema!({ "anyOf": [item, { "type": "array", "items": item }] })
}
