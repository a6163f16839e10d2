//! The editor's rows, generated from the scenario's JSON Schema so that new fields appear automatically.

use retryscope_core::model::schema::{SCHEMA, choices, meaning, resolved};
use serde_json::{Map, Value, json};

use super::key_options;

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

/// The fields that identify a fault plan entry.
pub(super) const NUMBERED: [&str; 3] = ["call", "lookup", "pause"];

/// The maximum of an integer for which the schema gives none.
const INTEGER_MAX: u64 = 1_000_000_000;

pub fn rows(document: &Value) -> Vec<Row> {
    key_options::with_their_rows(fields(&SCHEMA, document.as_object(), "", 0), document)
}

/// A row for each property in the schema of an object, followed by the rows of its own items or fields.
fn fields(schema: &'static Value, object: Option<&Map<String, Value>>, pointer: &str, depth: usize) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut properties: Vec<_> = schema["properties"].as_object().into_iter().flatten().collect();
    properties
        .sort_by_key(|(name, _)| LEADING_FIELDS.split(' ').position(|first| first == *name).unwrap_or(usize::MAX));

    for (name, property) in properties {
        // A JSON pointer escapes these two characters.
        let pointer = format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"));
        if METADATA_FIELDS.contains(&pointer.as_str()) {
            continue;
        }

        let needed = schema["required"].as_array().is_some_and(|needed| needed.iter().any(|one| one == name));
        let value = object.and_then(|object| object.get(name));
        let default = property.get("default");
        let forms = forms(property);
        rows.push(Row {
            pointer: pointer.clone(),
            label: name.clone(),
            depth,
            value: value.cloned(),
            default: default.cloned(),
            accepts: forms.iter().flat_map(|form| accepts(form)).collect(),
            help: meaning(property),
            kind: if needed { RowKind::Required } else { RowKind::Optional },
        });

        match value.or(default) {
            Some(Value::Array(items)) => {
                if let Some(list) = forms.into_iter().find(|form| form["items"].is_object()) {
                    rows.extend(items_of(&list["items"], items, &pointer, depth + 1));
                }
            }
            Some(Value::Object(object)) => {
                if let Some(form) = forms.into_iter().find(|form| fits(form, object)) {
                    rows.extend(fields(form, Some(object), &pointer, depth + 1));
                }
            }
            _ => {}
        }
    }
    rows
}

/// The rows of a list. A *set*, whose items are words from the schema, gets a yes/no row for each word. Items that are
/// objects get rows for their fields. Any list but a set ends with an "add" button for each kind of object.
fn items_of(schema: &'static Value, items: &[Value], pointer: &str, depth: usize) -> Vec<Row> {
    let forms = forms(schema);
    let words = forms.iter().filter_map(|form| form["enum"].as_array()).flatten().filter_map(Value::as_str);
    let members = words.map(|word| {
        let label = word.to_owned();
        let accepts = yes_or_no();
        let value = Some(items.iter().any(|item| is_member(item, word)).into());
        let kind = RowKind::Member(label.clone());
        Row { pointer: pointer.to_owned(), label, depth, value, accepts, kind, ..Row::default() }
    });
    let mut rows: Vec<Row> = members.collect();
    let is_set = !rows.is_empty();
    for (n, item) in items.iter().enumerate() {
        let Some(object) = item.as_object() else { continue };
        let at = format!("{pointer}/{n}");
        let label = name_of(item);
        let value = Some(item.clone());
        rows.push(Row { pointer: at.clone(), label, depth, value, ..Row::default() });
        let form = forms.iter().find(|form| fits(form, object));
        rows.extend(form.into_iter().flat_map(|form| fields(form, Some(object), &at, depth + 1)));
    }
    for form in forms.iter().filter(|form| !is_set && form["properties"].is_object()) {
        let sample = sample(form);
        let label = format!("add: {}", name_of(&sample));
        let accepts = vec![ValueKind::Composite(sample)];
        let kind = RowKind::Addition;
        rows.push(Row { pointer: pointer.to_owned(), label, depth, accepts, kind, ..Row::default() });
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

/// A schema's *forms*: its alternatives, with references resolved. For example, a strategy is a name or an object.
fn forms(schema: &'static Value) -> Vec<&'static Value> {
    let schema = resolved(schema);
    let forms: Vec<&Value> = choices(schema).flat_map(forms).collect();
    if forms.is_empty() { vec![schema] } else { forms }
}

fn accepts(form: &'static Value) -> Vec<ValueKind> {
    if let Some(word) = form.get("const") {
        return vec![ValueKind::Constant(word.clone())];
    }
    if let Some(words) = form["enum"].as_array() {
        return words.iter().cloned().map(ValueKind::Constant).collect();
    }
    match form["type"].as_str() {
        Some("boolean") => yes_or_no(),
        Some("integer") => {
            let bound = |name: &str, default| form[name].as_u64().unwrap_or(default);
            vec![ValueKind::Number(bound("minimum", 0), bound("maximum", INTEGER_MAX))]
        }
        Some("string") if is_span(form) => vec![ValueKind::Span],
        Some("string") => vec![ValueKind::Text],
        Some("object") => {
            let needed = form["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
            let needed = needed.map(|name| (name.to_owned(), sample(&form["properties"][name])));
            vec![ValueKind::Composite(Value::Object(needed.collect()))]
        }
        _ => Vec::new(),
    }
}

/// An initial value: the default, or a small value with only the required fields.
fn sample(schema: &'static Value) -> Value {
    if let Some(default) = schema.get("default") {
        return default.clone();
    }
    match accepts(forms(schema)[0]).into_iter().next() {
        Some(ValueKind::Constant(value) | ValueKind::Composite(value)) => value,
        Some(ValueKind::Number(least, _)) => least.max(1).into(),
        Some(ValueKind::Span) => "30s".into(),
        Some(ValueKind::Text) => "new".into(),
        None => json!([]),
    }
}

/// Recognises a duration by the time units in its pattern.
fn is_span(form: &Value) -> bool {
    form["pattern"].as_str().is_some_and(|pattern| pattern.contains(")ms|"))
}

/// Whether an object has all the required fields of a schema and no unknown ones.
fn fits(form: &Value, object: &Map<String, Value>) -> bool {
    let Some(properties) = form["properties"].as_object() else { return false };
    let known = |name: &String| properties.contains_key(name) || form["additionalProperties"] != false;
    let mut needed = form["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
    object.keys().all(known) && needed.all(|name| object.contains_key(name))
}

/// The label of a list item: its name, its number, or its first field.
fn name_of(item: &Value) -> String {
    let Value::Object(object) = item else { return shown(item) };
    let number = || NUMBERED.iter().find_map(|what| Some(format!("{what} {}", shown(object.get(*what)?))));
    match object.get("name").map(shown).or_else(number) {
        Some(name) => name,
        None => object.keys().next().cloned().unwrap_or_else(|| "an agent".to_owned()),
    }
}

pub fn shown(value: &Value) -> String {
    let part = |(name, value): (&String, &Value)| match value {
        Value::Object(_) => name.clone(),
        value => format!("{name} {}", shown(value)),
    };
    match value {
        Value::String(text) => text.clone(),
        Value::Bool(yes) => if *yes { "yes" } else { "no" }.to_owned(),
        Value::Array(items) if items.is_empty() => "none".to_owned(),
        Value::Array(items) => items.len().to_string(),
        Value::Object(object) => match object.get("name") {
            Some(name) => shown(name),
            None => object.iter().map(part).collect::<Vec<_>>().join(" "),
        },
        other => other.to_string(),
    }
}
