//! Every field of a scenario file in a line: `retryscope fields`. Made from the schema, which is made from the types.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use serde_json::{Map, Value};

use super::written;
use crate::model::json::plain;
use crate::model::schema::{SCHEMA, choices, meaning, resolved};

/// A line for each field of a scenario file; only those called `name`, or within it, where one is asked for. Empty where
/// there is no such field.
pub fn text(name: Option<&str>) -> String {
    let fields = fields();
    let is_asked = |place: &str, name: &str| {
        let within = place.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']));
        within || place.rsplit('.').next() == Some(name)
    };
    let asked = fields.iter().filter(|field| name.is_none_or(|name| is_asked(&field.place, name)));
    written(|out| asked.into_iter().try_for_each(|Field { place, told, .. }| writeln!(out, "{place}: {told}")))
}

/// What may stand at a place of a scenario file, such as `fault[0].call`; none where it has no field of its own.
pub fn allowed(place: &str) -> Option<String> {
    let place: String = place.chars().filter(|c| !c.is_ascii_digit()).collect();
    fields().into_iter().find(|field| field.place == place).map(|field| field.values)
}

/// Where the field belongs that `place` names last; none where no field is called so.
pub fn home(place: &str) -> Option<String> {
    let name = place.rsplit('.').next();
    let field = fields().into_iter().find(|field| field.place.rsplit('.').next() == name)?;
    let home = field.place.rsplit_once('.').map(|(home, _)| format!("in {home}"));
    Some(home.unwrap_or_else(|| "at the top of the file".to_owned()))
}

fn fields() -> Vec<Field> {
    let mut walk = Walk::default();
    walk.of(&SCHEMA, "");
    walk.fields
}

#[derive(Default)]
struct Walk {
    /// The types that were walked through: each is told once.
    seen: BTreeSet<&'static str>,
    fields: Vec<Field>,
}

struct Field {
    /// Such as `strategy.key` or `fault[].call`.
    place: String,
    /// What may stand there.
    values: String,
    /// All there is to know of it.
    told: String,
}

impl Walk {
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
        // Lists last: what is in the items of one may stand alone in the same object, and is told there.
        let properties = schema["properties"].as_object().into_iter().flatten();
        let (lists, plain): (Vec<_>, Vec<_>) = properties.partition(|(_, property)| property["type"] == "array");
        for (name, property) in plain.into_iter().chain(lists) {
            let within = if place.is_empty() { name.clone() } else { format!("{place}.{name}") };
            let required = required.is_some_and(|names| names.iter().any(|one| one == name));
            let mut values = Vec::new();
            list(property, &mut values);
            let values = values.join(" | ");
            self.fields.push(Field { place: within.clone(), told: told(property, required, &values), values });
            self.of(property, &within);
        }
    }
}

fn told(property: &'static Value, required: bool, values: &str) -> String {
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

/// What may stand there, each kind of value once.
fn list(schema: &'static Value, values: &mut Vec<String>) {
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
            list(&schema["items"], &mut items);
            // What stands in objects has lines of its own.
            items.retain(|item| !item.starts_with('{'));
            if items.is_empty() { "a list".to_owned() } else { format!("a list of {}", items.join(", ")) }
        }
        Some("object") => match schema["properties"].as_object().map(Map::keys) {
            Some(names) => format!("{{{}}}", names.cloned().collect::<Vec<_>>().join(", ")),
            None => "an object".to_owned(),
        },
        _ => return choices(schema).for_each(|one| list(one, values)),
    };
    add(value);
}
