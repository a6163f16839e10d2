//! Moves the descriptions of a derived schema to the places where an editor shows them.
//!
//! Over a field, VS Code shows only the innermost description of the schemas that match its value. So the description
//! of the type `Span` would hide that of every duration. It also shows `enumDescriptions`, and those hide nothing.
//!
//! | The description of | Becomes |
//! |---|---|
//! | A field | Stays |
//! | A constant | Its entry in `enumDescriptions` |
//! | A variant with data, such as `{"lag": "1s"}` | That of its only field |
//! | The type of a field, or an alternative of that type | Is removed |

use schemars::Schema;
use schemars::transform::{RecursiveTransform, Transform as _};
use serde_json::{Value, json};

const DESCRIPTION: &str = "description";

pub(crate) fn for_editors(root: Value) -> Schema {
    let mut schema = Schema::try_from(root).expect("an object");
    RecursiveTransform(move_description_of_variant).transform(&mut schema);

    // Removing the descriptions below a field finds the definitions to which it refers, and those refer to more.
    let mut references = Vec::new();
    RecursiveTransform(|object: &mut Schema| {
        let fields = object.get_mut("properties").and_then(Value::as_object_mut);
        for field in fields.into_iter().flat_map(|fields| fields.values_mut()) {
            remove_inner_descriptions(field, &mut references);
        }
    })
    .transform(&mut schema);

    while let Some(reference) = references.pop() {
        let definition = schema.pointer_mut(reference.trim_start_matches('#')).expect("a reference has a target");
        take_description(definition);
        remove_inner_descriptions(definition, &mut references);
    }
    schema
}

fn move_description_of_variant(schema: &mut Schema) {
    let variants = schema.get_mut("oneOf").and_then(Value::as_array_mut);
    for variant in variants.into_iter().flatten() {
        let Some(description) = take_description(variant) else { continue };
        if let Some(constant) = variant.as_object_mut().and_then(|keywords| keywords.remove("const")) {
            variant["enum"] = json!([constant]);
            variant["enumDescriptions"] = json!([description]);
        } else {
            let name = variant["required"][0].as_str().expect("a variant with data has one field").to_owned();
            variant["properties"][name][DESCRIPTION] = description;
        }
    }
}

/// Removes the descriptions of the alternatives of `schema`, and adds the targets of its references to `references`.
fn remove_inner_descriptions(schema: &mut Value, references: &mut Vec<String>) {
    references.extend(schema["$ref"].as_str().map(str::to_owned));
    for alternative in schema.get_mut("anyOf").and_then(Value::as_array_mut).into_iter().flatten() {
        take_description(alternative);
        remove_inner_descriptions(alternative, references);
    }
}

fn take_description(schema: &mut Value) -> Option<Value> {
    schema.as_object_mut()?.remove(DESCRIPTION)
}
