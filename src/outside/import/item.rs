//! One item of a file as it stands there, a span, an entry or a line: its members by name, each taken out once.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use crate::model::json::{Error, described, quote};
use crate::model::text::capital;

/// How much of a text is kept, in bytes.
const TEXT_MAX: usize = 4_000;

/// The members of an item. What is `null` is not there.
#[derive(Debug, Default, Hash)]
pub(super) struct Item(Map<String, Value>);

/// Under a name of an item, something else is found than what is allowed.
pub(super) fn wrong(under: &str, found: &Value, allowed: &str) -> Error {
    Error::at_path(under, format!("found {}, allowed: {allowed}", described(found)))
}

impl Item {
    /// Adds a member. Protocol Buffers allow `span_id` for `spanId`.
    pub(super) fn put(&mut self, name: String, value: Value) -> Result<(), String> {
        let name = if name.contains('_') { camel_case(&name) } else { name };
        match self.0.insert(name, value) {
            Some(_) => Err("found a name twice, allowed: once".to_owned()),
            None => Ok(()),
        }
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    pub(super) fn take(&mut self, name: &str) -> Option<Value> {
        self.0.remove(name).filter(|value| !value.is_null())
    }

    /// A text, or a number as one; empty where there is none.
    pub(super) fn text(&mut self, name: &'static str) -> Result<String, Error> {
        match self.take(name) {
            None => Ok(String::new()),
            Some(Value::String(text)) => Ok(shortened(text)),
            // Some programs write whole numbers as `3.0`.
            Some(Value::Number(number)) => Ok(number.to_string().trim_end_matches(".0").to_owned()),
            Some(other) => Err(wrong(name, &other, "a text")),
        }
    }

    /// The same, where there must be one.
    pub(super) fn needed(&mut self, name: &'static str, allowed: &str) -> Result<String, Error> {
        let missing = || Error::at_path(name, format!("missing; allowed: {allowed}"));
        Some(self.text(name)?).filter(|text| !text.is_empty()).ok_or_else(missing)
    }

    /// A whole number, which Protocol Buffers write as a text.
    pub(super) fn whole(&mut self, name: &'static str) -> Result<Option<u64>, Error> {
        let digits = self.text(name)?;
        if digits.is_empty() {
            return Ok(None);
        }
        digits.parse().map(Some).map_err(|_| wrong(name, &digits.into(), "a whole number"))
    }

    /// An object; an empty one where there is none.
    pub(super) fn object(&mut self, name: &'static str) -> Result<Self, Error> {
        self.take(name).map_or_else(|| Ok(Self::default()), |of| Self::of(of, name, "an object"))
    }

    /// An array of objects; an empty one where there is none.
    pub(super) fn objects(&mut self, name: &'static str) -> Result<Vec<Self>, Error> {
        let allowed = "an array of objects";
        match self.take(name) {
            None => Ok(Vec::new()),
            Some(Value::Array(all)) => all.into_iter().map(|one| Self::of(one, name, allowed)).collect(),
            Some(other) => Err(wrong(name, &other, allowed)),
        }
    }

    fn of(value: Value, name: &'static str, allowed: &str) -> Result<Self, Error> {
        if let Value::Object(members) = value { Ok(Self(members)) } else { Err(wrong(name, &value, allowed)) }
    }

    /// Attributes, tags or headers: an array of objects with a name and a value each, or one object with all of them.
    pub(super) fn facts(&mut self, name: &'static str) -> Result<BTreeMap<String, Value>, Error> {
        if let Some(Value::Object(all)) = self.0.get_mut(name) {
            return Ok(std::mem::take(all).into_iter().collect());
        }
        let fact = |mut one: Self| {
            let key = one.text(if one.has("key") { "key" } else { "name" })?;
            if key.is_empty() {
                return Err(Error::at_path(name, "found a value without a name, allowed: both"));
            }
            Ok((key, plain(one.take("value").unwrap_or_default()).map_err(|message| Error::at_path(name, message))?))
        };
        self.objects(name)?.into_iter().map(fact).collect()
    }

    pub(super) fn into_members(self) -> Map<String, Value> {
        self.0
    }
}

/// A value as plain JSON: OTLP has an object around it that names its type.
fn plain(value: Value) -> Result<Value, String> {
    let Value::Object(typed) = value else {
        return Ok(if let Value::String(text) = value { shortened(text).into() } else { value });
    };
    let Some((kind, value)) = typed.into_iter().next() else { return Ok(Value::Null) };
    match (kind.as_str(), value) {
        ("intValue" | "int_value", Value::String(digits)) => digits
            .parse::<i64>()
            .map(Value::from)
            .map_err(|_| format!("found {kind} {}, allowed: a whole number", quote(&digits))),
        ("arrayValue" | "array_value", Value::Object(mut array)) => match array.remove("values") {
            // No attribute that matters has more.
            Some(Value::Array(values)) => values.into_iter().take(100).map(plain).collect(),
            _ => Ok(Value::Array(Vec::new())),
        },
        (_, Value::Object(_)) => Ok(Value::Null),
        (_, value) => plain(value),
    }
}

fn shortened(mut text: String) -> String {
    text.truncate(cut(&text, TEXT_MAX).len());
    text
}

pub(super) fn cut(text: &str, bytes: usize) -> &str {
    let end = (0..=bytes.min(text.len())).rev().find(|end| text.is_char_boundary(*end));
    &text[..end.unwrap_or_default()]
}

fn camel_case(name: &str) -> String {
    let (first, rest) = name.split_once('_').unwrap_or((name, ""));
    first.to_owned() + &rest.split('_').map(capital).collect::<String>()
}
