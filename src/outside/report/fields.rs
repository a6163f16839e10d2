//! The output of `retryscope fields`, generated from the scenario schema.
//!
//! A *place* is a field's path in a scenario file, such as `strategy.key`.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use retryscope_core::model::json::plain;
use retryscope_core::model::schema::{SCHEMA, choices, meaning, resolved};
use serde_json::{Map, Value};

use super::written;

/// One line per field, or only for the fields called `name` or nested in it. Empty if none matches.
pub fn text(name: Option<&str>) -> String {
    written(|out| {
        for Field { place, description, .. } in fields() {
            if name.is_none_or(|name| is_selected(&place, name)) {
                writeln!(out, "{place}: {description}")?;
            }
        }
        Ok(())
    })
}

/// The place `strategy.key` is selected by its whole path, by `strategy` and by `key`.
fn is_selected(place: &str, name: &str) -> bool {
    let is_within = place.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']));
    is_within || place.rsplit('.').next() == Some(name)
}

/// The allowed values at a path such as `fault[0].call`, if that is a field.
pub fn allowed(place: &str) -> Option<String> {
    // `fault[0].call` is listed as `fault[].call`.
    let place: String = place.chars().filter(|c| !c.is_ascii_digit()).collect();
    fields().into_iter().find(|field| field.place == place).map(|field| field.values)
}

/// Where a misplaced field belongs, if any field has its name.
pub fn home(place: &str) -> Option<String> {
    let name = place.rsplit('.').next();
    let field = fields().into_iter().find(|field| field.place.rsplit('.').next() == name)?;
    let home = field.place.rsplit_once('.').map(|(home, _)| format!("in {home}"));
    Some(home.unwrap_or_else(|| "at the top of the file".to_owned()))
}

fn fields() -> Vec<Field> {
    let mut walk = FieldCollector::default();
    walk.of(&SCHEMA, "");
    walk.fields
}

#[derive(Default)]
struct FieldCollector {
    /// Types already visited, so that each is listed once.
    seen: BTreeSet<&'static str>,
    fields: Vec<Field>,
}

struct Field {
    /// Such as `strategy.key` or `fault[].call`.
    place: String,
    /// The allowed values.
    values: String,
    /// Its meaning, values and default.
    description: String,
}

impl FieldCollector {
    fn of(&mut self, schema: &'static Value, place: &str) {
        if let Some(name) = schema["$ref"].as_str() {
            if self.seen.insert(name) {
                self.of(resolved(schema), place);
            }
            return;
        }
        for one in choices(schema) {
            self.of(one, place);
        }
        if schema["items"].is_object() {
            self.of(&schema["items"], &format!("{place}[]"));
        }
        let required = schema["required"].as_array();
        // Arrays go last, so that a shared type is listed as `strategy` rather than `others[].strategy`.
        let properties = schema["properties"].as_object().into_iter().flatten();
        let (lists, plain): (Vec<_>, Vec<_>) = properties.partition(|(_, property)| property["type"] == "array");
        for (name, property) in plain.into_iter().chain(lists) {
            let within = if place.is_empty() { name.clone() } else { format!("{place}.{name}") };
            let required = required.is_some_and(|names| names.iter().any(|one| one == name));
            let mut values = Vec::new();
            list(property, Objects::Listed, &mut values);
            let values = values.join(" | ");
            self.fields.push(Field {
                place: within.clone(),
                description: description(property, required, &values),
                values,
            });
            self.of(property, &within);
        }
    }
}

fn description(property: &'static Value, required: bool, values: &str) -> String {
    let meaning = meaning(property);
    let stop = if meaning.is_empty() || meaning.ends_with('.') { "" } else { "." };
    let default = match &property["default"] {
        Value::Null if required => "Required".to_owned(),
        Value::Null => "Optional".to_owned(),
        Value::String(text) if !text.is_empty() => format!("Default: {text}"),
        other => format!("Default: {other}"),
    };
    format!("{meaning}{stop} Values: {values}. {default}.").trim_start().to_owned()
}

/// Whether a list of allowed values includes objects with named fields.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Objects {
    Listed,
    Omitted,
}

/// Appends the allowed values, without repeats.
fn list(schema: &'static Value, objects: Objects, values: &mut Vec<String>) {
    let schema = resolved(schema);
    let mut add = |value: String| {
        if !values.contains(&value) {
            values.push(value);
        }
    };
    if let Some(value) = schema.get("const") {
        return add(plain(value));
    }
    if let Some(words) = schema["enum"].as_array() {
        return words.iter().map(plain).for_each(add);
    }
    let value = match schema["type"].as_str() {
        Some("string") if schema.get("pattern").is_some() => "a duration such as 90s".to_owned(),
        Some("string") => "text".to_owned(),
        Some("boolean") => "true | false".to_owned(),
        Some("integer") => match (&schema["minimum"], &schema["maximum"]) {
            (least, Value::Null) => format!("a whole number from {least}"),
            (least, most) => format!("a whole number from {least} to {most}"),
        },
        Some("array") => {
            let mut items = Vec::new();
            // The fields of objects get their own lines.
            list(&schema["items"], Objects::Omitted, &mut items);
            if items.is_empty() { "a list".to_owned() } else { format!("a list of {}", items.join(", ")) }
        }
        Some("object") => match schema["properties"].as_object().map(Map::keys) {
            Some(_) if objects == Objects::Omitted => return,
            Some(names) => format!("{{{}}}", names.cloned().collect::<Vec<_>>().join(", ")),
            None => "an object".to_owned(),
        },
        _ => return choices(schema).for_each(|one| list(one, objects, values)),
    };
    add(value);
}
