//! Derives the JSON Schema of lesson files from their [format](super::form). A test writes it to `assets`.

use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::{Value, json};

use super::form::Outline;
use crate::model::spec::schema::schema_with;

/// The schema of a lesson file. Rules that span several fields are left to `lesson check`.
pub fn derive_schema() -> Schema {
    let settings = SchemaSettings::default().with_transform(RecursiveTransform(forbid_null));
    let mut schema = schema_with::<Outline>(settings.into_generator()).to_value();

    // The derived schema leaves out aliases.
    let panes = schema["$defs"]["Pane"]["oneOf"].as_array_mut().expect("`Pane` has `oneOf`");
    panes.push(json!({ "enum": ["wire", "ladder"], "description": "Earlier names of `in-flight` and `timeline`." }));
    schema.try_into().expect("an object")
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

pub(super) fn sentences(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "anyOf": [{ "type": "string" }, { "type": "array", "items": { "type": "string" } }] })
}
