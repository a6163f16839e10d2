//! The fields of a scenario as rows, made from the schema of the file form: a new field of the model is a new row.

use serde_json::{Map, Value, json};

use crate::model::schema::{SCHEMA, choices, meaning, resolved};

/// A field, a list, or something that can be added to one.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Row {
    /// Where its value stands in the file, as a JSON pointer (RFC 6901); of a member, where its list stands.
    pub pointer: String,
    pub label: String,
    pub depth: usize,
    /// Its value; none where it is left out.
    pub value: Option<Value>,
    /// What holds where it is left out; none where nothing does.
    pub default: Option<Value>,
    pub accepts: Vec<ValueKind>,
    pub help: String,
    /// What it is to the list or object around it.
    pub kind: RowKind,
}

/// One kind of value that may stand at a place.
#[derive(Clone, Debug, PartialEq)]
pub enum ValueKind {
    Constant(Value),
    /// A whole number, ends included.
    Number(u64, u64),
    Span,
    Text,
    /// An object or a list, as one begins with it.
    Composite(Value),
}

/// What a row is to what it stands in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum RowKind {
    Required,
    Optional,
    #[default]
    Item,
    /// A word that may be in a set.
    Member(String),
    Addition,
}

/// Fields that change nothing in a run, and have a text editor: what a scenario is about, what it must come to, and where
/// a promise was read.
const LEFT_TO_AN_EDITOR: [&str; 4] = ["/about", "/expect", "/name", "/contract/source"];

/// The order in which fields are told; the rest follows by name.
const FIRST: &str = "strategy fault contract network horizon seed others key verify maxAttempts timeout backoff";

/// What a fault plan numbers: by this an entry is told apart.
pub(super) const NUMBERED: [&str; 3] = ["call", "lookup", "pause"];

/// The most that a number without a bound of its own goes to.
const MOST: u64 = 1_000_000_000;

pub fn rows(document: &Value) -> Vec<Row> {
    fields(&SCHEMA, document.as_object(), "", 0)
}

fn fields(schema: &'static Value, object: Option<&Map<String, Value>>, pointer: &str, depth: usize) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut properties: Vec<_> = schema["properties"].as_object().into_iter().flatten().collect();
    properties.sort_by_key(|(name, _)| FIRST.split(' ').position(|first| first == *name).unwrap_or(usize::MAX));
    for (name, property) in properties {
        let pointer = format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"));
        if LEFT_TO_AN_EDITOR.contains(&pointer.as_str()) {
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
                let list = forms.into_iter().find(|form| form["items"].is_object());
                rows.extend(list.into_iter().flat_map(|list| items_of(&list["items"], items, &pointer, depth + 1)));
            }
            Some(Value::Object(object)) => {
                let form = forms.into_iter().find(|form| fits(form, object));
                rows.extend(form.into_iter().flat_map(|form| fields(form, Some(object), &pointer, depth + 1)));
            }
            _ => {}
        }
    }
    rows
}

fn items_of(schema: &'static Value, items: &[Value], pointer: &str, depth: usize) -> Vec<Row> {
    let forms = forms(schema);
    let words = forms.iter().filter_map(|form| form["enum"].as_array()).flatten().filter_map(Value::as_str);
    let members = words.map(|word| {
        let label = word.to_owned();
        let accepts = yes_or_no();
        let value = Some(items.iter().any(|item| item == word).into());
        let kind = RowKind::Member(label.clone());
        Row { pointer: pointer.to_owned(), label, depth, value, accepts, kind, ..Row::default() }
    });
    let mut rows: Vec<Row> = members.collect();
    for (n, item) in items.iter().enumerate() {
        let Some(object) = item.as_object() else { continue };
        let at = format!("{pointer}/{n}");
        let label = name_of(item);
        let value = Some(item.clone());
        rows.push(Row { pointer: at.clone(), label, depth, value, ..Row::default() });
        let form = forms.iter().find(|form| fits(form, object));
        rows.extend(form.into_iter().flat_map(|form| fields(form, Some(object), &at, depth + 1)));
    }
    for form in forms.iter().filter(|form| form["properties"].is_object()) {
        let sample = sample(form);
        let label = format!("add: {}", name_of(&sample));
        let accepts = vec![ValueKind::Composite(sample)];
        let kind = RowKind::Addition;
        rows.push(Row { pointer: pointer.to_owned(), label, depth, accepts, kind, ..Row::default() });
    }
    rows
}

fn yes_or_no() -> Vec<ValueKind> {
    [false, true].map(|value| ValueKind::Constant(value.into())).into()
}

/// The forms that a value may have, each resolved.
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
            vec![ValueKind::Number(bound("minimum", 0), bound("maximum", MOST))]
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

/// What one may begin with: all that must be there, each with a value that is usual or small.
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

/// Whether a form is that of spans: of all texts that have a pattern, the one with units of time.
fn is_span(form: &Value) -> bool {
    form["pattern"].as_str().is_some_and(|pattern| pattern.contains(")ms|"))
}

/// Whether an object has this form: nothing that it does not know, and all that it needs.
fn fits(form: &Value, object: &Map<String, Value>) -> bool {
    let Some(properties) = form["properties"].as_object() else { return false };
    let known = |name: &String| properties.contains_key(name) || form["additionalProperties"] != false;
    let mut needed = form["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
    object.keys().all(known) && needed.all(|name| object.contains_key(name))
}

/// How an object among others is told apart: by its name, or by what stands in it first.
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
