//! The editor's rows, generated from the scenario's JSON Schema so that new fields appear automatically.
//!
//! For example, the fault plan `[{"call": 1}]` gives these rows, among others:
//!
//! ```text
//! label             pointer               kind
//! plan              /fault/plan           a field
//!   call 1          /fault/plan/0         a list item
//!     call          /fault/plan/0/call    a field
//!   add: call 1     /fault/plan           an "add" button
//! ```
//!
//! A schema can have several *variants*: a strategy is either the name of a preset or an object.
//!
//! A *set* is a list whose items are words from the schema, such as `"whatIf": ["agent-restarts"]`. Each possible word,
//! or *member*, gets a yes/no row. An item can also add details to its word, as in `{"model-rewords": {"retry": …}}`.
//! The fields of those details get rows too.

use retryscope_core::model::schema::{SCHEMA, choices, meaning, resolved};
use serde_json::{Map, Value, json};

use super::key_options;

/// The maximum of an integer for which the schema gives none.
const INTEGER_MAX: u64 = 1_000_000_000;

/// A field, a list item, or an "add" button.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Row {
    /// A JSON pointer (RFC 6901) to the value, or to the list for a set member.
    pub pointer: String,
    pub label: String,
    pub depth: usize,
    /// `None` if the field is absent.
    pub value: Option<Value>,
    /// The schema's default, if it has one.
    pub default: Option<Value>,
    pub accepts: Vec<ValueKind>,
    pub help: String,
    pub kind: RowKind,
}

impl Row {
    pub(super) fn is_optional(&self) -> bool {
        self.kind == RowKind::Optional
    }

    pub(super) fn value_or_default(&self) -> Option<&Value> {
        self.value.as_ref().or(self.default.as_ref())
    }
}

/// A kind of value that a field accepts.
#[derive(Clone, Debug, PartialEq)]
pub enum ValueKind {
    Constant(Value),
    /// An integer in this inclusive range.
    Number(u64, u64),
    /// A duration, such as `30s`.
    Span,
    Text,
    /// An object or a list, with its initial value.
    Composite(Value),
}

/// A row's relation to its parent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum RowKind {
    Required,
    Optional,
    #[default]
    Item,
    /// A possible member of a set, shown as yes or no.
    Member(String),
    /// The "add" button at the end of a list.
    Addition,
}

/// Metadata that does not affect the run, and so is not listed.
const METADATA_FIELDS: [&str; 4] = ["/about", "/expect", "/name", "/contract/source"];

/// These fields come first. The rest follow alphabetically.
const LEADING_FIELDS: &str = "strategy fault contract network horizon seed others whatIf key keyLifetime material verify maxAttempts timeout backoff";

/// The fields that give a fault plan entry its number, as in `{"call": 2}`.
pub(super) const NUMBERING_FIELDS: [&str; 3] = ["call", "lookup", "pause"];

pub fn rows(document: &Value) -> Vec<Row> {
    let schema_rows = field_rows(&SCHEMA, document.as_object(), "", 0);
    // Only a pinned key has options, such as `material`, so this hides their rows for other keys.
    key_options::adjust_rows(schema_rows, document)
}

/// A row for each property in the schema of an object, followed by the rows of its own items or fields.
fn field_rows(schema: &'static Value, object: Option<&Map<String, Value>>, pointer: &str, depth: usize) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut properties: Vec<_> = schema["properties"].as_object().into_iter().flatten().collect();
    properties
        .sort_by_key(|(name, _)| LEADING_FIELDS.split(' ').position(|leading| leading == *name).unwrap_or(usize::MAX));

    for (name, property) in properties {
        // A JSON pointer escapes these two characters.
        let pointer = format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"));
        if METADATA_FIELDS.contains(&pointer.as_str()) {
            continue;
        }

        let is_required = required_fields(schema).any(|required| required == name);
        let value = object.and_then(|object| object.get(name));
        let default = property.get("default");
        let variants = variants(property);
        rows.push(Row {
            pointer: pointer.clone(),
            label: name.clone(),
            depth,
            value: value.cloned(),
            default: default.cloned(),
            accepts: variants.iter().flat_map(|variant| accepted_kinds(variant)).collect(),
            help: meaning(property),
            kind: if is_required { RowKind::Required } else { RowKind::Optional },
        });

        match value.or(default) {
            Some(Value::Array(items)) => {
                if let Some(list) = variants.into_iter().find(|variant| variant["items"].is_object()) {
                    rows.extend(list_rows(&list["items"], items, &pointer, depth + 1));
                }
            }
            Some(Value::Object(object)) => {
                if let Some(variant) = variants.into_iter().find(|variant| describes_object(variant, object)) {
                    rows.extend(field_rows(variant, Some(object), &pointer, depth + 1));
                }
            }
            _ => {}
        }
    }
    rows
}

/// The rows of a list: the members if it is a set, then the items that are objects, then the "add" buttons.
fn list_rows(item_schema: &'static Value, items: &[Value], pointer: &str, depth: usize) -> Vec<Row> {
    let variants = variants(item_schema);
    let words = variants.iter().filter_map(|variant| variant["enum"].as_array()).flatten().filter_map(Value::as_str);
    let members = words.map(|word| Row {
        pointer: pointer.to_owned(),
        label: word.to_owned(),
        depth,
        value: Some(Value::Bool(items.iter().any(|item| is_member(item, word)))),
        accepts: yes_or_no(),
        kind: RowKind::Member(word.to_owned()),
        ..Row::default()
    });
    let mut rows: Vec<Row> = members.collect();
    let is_set = !rows.is_empty();

    for (index, item) in items.iter().enumerate() {
        let Some(object) = item.as_object() else { continue };
        let item_pointer = format!("{pointer}/{index}");
        let label = item_label(item);
        let value = Some(item.clone());
        rows.push(Row { pointer: item_pointer.clone(), label, depth, value, kind: RowKind::Item, ..Row::default() });
        if let Some(variant) = variants.iter().find(|variant| describes_object(variant, object)) {
            rows.extend(field_rows(variant, Some(object), &item_pointer, depth + 1));
        }
    }
    if is_set {
        return rows;
    }

    // Any other list has a button for each kind of object that it can hold.
    for variant in variants.iter().filter(|variant| variant["properties"].is_object()) {
        let new_item = initial_value(variant);
        let label = format!("add: {}", item_label(&new_item));
        let accepts = vec![ValueKind::Composite(new_item)];
        rows.push(Row {
            pointer: pointer.to_owned(),
            label,
            depth,
            accepts,
            kind: RowKind::Addition,
            ..Row::default()
        });
    }
    rows
}

/// Whether an item of a set is this word, or an object that adds details to it.
pub(super) fn is_member(item: &Value, word: &str) -> bool {
    item == word || item.get(word).is_some()
}

pub(super) fn yes_or_no() -> Vec<ValueKind> {
    [false, true].map(|value| ValueKind::Constant(value.into())).into()
}

/// The label of a list item: its name, its number (`call 2`), or its first field.
fn item_label(item: &Value) -> String {
    let Value::Object(object) = item else { return shown(item) };
    if let Some(name) = object.get("name") {
        return shown(name);
    }
    if let Some((field, number)) = NUMBERING_FIELDS.iter().find_map(|field| object.get_key_value(*field)) {
        return format!("{field} {}", shown(number));
    }
    // An agent is the only item that requires no fields, so an empty object is an agent.
    object.keys().next().cloned().unwrap_or_else(|| "an agent".to_owned())
}

/// A value as the editor displays it. A list shows its length, and an object shows its name or else its fields.
pub fn shown(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Bool(yes) => if *yes { "yes" } else { "no" }.to_owned(),
        Value::Array(items) if items.is_empty() => "none".to_owned(),
        Value::Array(items) => items.len().to_string(),
        Value::Object(object) => match object.get("name") {
            Some(name) => shown(name),
            None => object.iter().map(|(name, value)| shown_field(name, value)).collect::<Vec<_>>().join(" "),
        },
        other => other.to_string(),
    }
}

fn shown_field(name: &str, value: &Value) -> String {
    if value.is_object() { name.to_owned() } else { format!("{name} {}", shown(value)) }
}

// ── Reading the schema ───────────────────────────────────────────────────────────────────────────

/// A schema's alternatives, with references resolved. A schema without alternatives is its own only variant.
fn variants(schema: &'static Value) -> Vec<&'static Value> {
    let schema = resolved(schema);
    let variants: Vec<&Value> = choices(schema).flat_map(variants).collect();
    if variants.is_empty() { vec![schema] } else { variants }
}

/// For example, `{"type": "integer", "minimum": 0, "maximum": 9}` accepts `ValueKind::Number(0, 9)`, and a new field of
/// that type starts as 1.
fn accepted_kinds(variant: &'static Value) -> Vec<ValueKind> {
    if let Some(constant) = variant.get("const") {
        return vec![ValueKind::Constant(constant.clone())];
    }
    if let Some(constants) = variant["enum"].as_array() {
        return constants.iter().cloned().map(ValueKind::Constant).collect();
    }
    match variant["type"].as_str() {
        Some("boolean") => yes_or_no(),
        Some("integer") => {
            let minimum = variant["minimum"].as_u64().unwrap_or(0);
            let maximum = variant["maximum"].as_u64().unwrap_or(INTEGER_MAX);
            vec![ValueKind::Number(minimum, maximum)]
        }
        Some("string") if is_duration(variant) => vec![ValueKind::Span],
        Some("string") => vec![ValueKind::Text],
        Some("object") => {
            let required =
                required_fields(variant).map(|name| (name.to_owned(), initial_value(&variant["properties"][name])));
            vec![ValueKind::Composite(Value::Object(required.collect()))]
        }
        _ => Vec::new(),
    }
}

/// An initial value: the default, or a small value with only the required fields.
fn initial_value(schema: &'static Value) -> Value {
    if let Some(default) = schema.get("default") {
        return default.clone();
    }
    match accepted_kinds(variants(schema)[0]).into_iter().next() {
        Some(ValueKind::Constant(value) | ValueKind::Composite(value)) => value,
        Some(ValueKind::Number(minimum, _)) => minimum.max(1).into(),
        Some(ValueKind::Span) => "30s".into(),
        Some(ValueKind::Text) => "new".into(),
        // An array has no `ValueKind`.
        None => json!([]),
    }
}

/// The schema describes a duration as a string, whose regular expression has the form `(…)ms|…`.
fn is_duration(variant: &Value) -> bool {
    variant["pattern"].as_str().is_some_and(|pattern| pattern.contains(")ms|"))
}

/// Whether an object has all the required fields of a schema and no unknown ones.
fn describes_object(variant: &Value, object: &Map<String, Value>) -> bool {
    let Some(properties) = variant["properties"].as_object() else { return false };
    let allows_other_fields = variant["additionalProperties"] != false;
    object.keys().all(|name| allows_other_fields || properties.contains_key(name))
        && required_fields(variant).all(|name| object.contains_key(name))
}

fn required_fields(schema: &Value) -> impl Iterator<Item = &str> {
    schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str)
}
