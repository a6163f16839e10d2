//! Reads a key from a [place](super) in a request.
//!
//! The report tells the user where the key was, so the place is returned with the value. A search for `token` at any
//! depth of `{"meta": {"token": "k1"}}` gives the field `meta.token` and the value `k1`.

use hyper::header::HeaderMap;
use retryscope_core::model::json::unquoted_text;
use retryscope_core::model::text::capital;
use serde_json::Value;

use super::{KeyPlace, NameMatching};
use crate::evidence::{fields, payload};
use crate::http::client::header_pairs;

/// The parts of a request that can hold a key.
#[derive(Clone, Copy)]
pub(crate) struct KeySources<'a> {
    pub headers: &'a HeaderMap,
    pub payload: &'a Value,
    pub query: &'a Value,
}

impl KeySources<'_> {
    /// The value that tells this request's task from others. Despite its name, `--key` need not select an idempotency
    /// key: with `--key order_id`, this is the value of the header, field or query parameter `order_id`.
    pub(in crate::lab::engine) fn operation_id(self, name: &str) -> Option<String> {
        let in_header = self.header(|other| other.eq_ignore_ascii_case(name)).map(|(_, value)| value.to_owned());
        let in_field = |tree: &Value| payload::find_field(tree, name);
        in_header
            .or_else(|| in_field(self.payload))
            .or_else(|| in_field(self.query))
            .or_else(|| in_field(&with_parsed_strings(self.payload)))
    }

    /// The value in a place, and where exactly it was.
    pub(super) fn read(self, place: &KeyPlace, matching: NameMatching) -> Option<(KeyPlace, String)> {
        match place {
            KeyPlace::Header(name) => {
                let (_, value) = self.header(|other| other.eq_ignore_ascii_case(name))?;
                Some((place.clone(), value.to_owned()))
            }
            KeyPlace::Field(name) => {
                // Only the user can say that the service reads inside a string. No vendor's contract does.
                let in_string = || {
                    let is_named_by_user = matching != NameMatching::Exact;
                    is_named_by_user.then(|| read_field(&with_parsed_strings(self.payload), name, matching))?
                };
                let (path, value) = read_field(self.payload, name, matching).or_else(in_string)?;
                Some((KeyPlace::Field(path), value))
            }
            KeyPlace::Query(name) => {
                let (path, value) = read_field(self.query, name, matching)?;
                Some((KeyPlace::Query(path), value))
            }
        }
    }

    /// The first value under any usual name of a key.
    pub(super) fn read_usual_places(self) -> Option<(KeyPlace, String)> {
        if let Some((name, value)) = self.header(fields::is_key) {
            // Header names arrive in lower case. Show `idempotency-key` as `Idempotency-Key`.
            let words: Vec<String> = name.split('-').map(capital).collect();
            return Some((KeyPlace::Header(words.join("-")), value.to_owned()));
        }
        if let Some((path, value)) = read_usual_field(self.payload) {
            return Some((KeyPlace::Field(path), value));
        }
        let (path, value) = read_usual_field(self.query)?;
        Some((KeyPlace::Query(path), value))
    }

    /// The name and value of the first header that matches and is not empty.
    fn header(&self, matches: impl Fn(&str) -> bool) -> Option<(&str, &str)> {
        let mut headers = header_pairs(self.headers).map(|(name, value)| (name, unquote(value)));
        headers.find(|(name, value)| !value.is_empty() && matches(name))
    }
}

/// A header's key is quoted in the IETF draft, and bare at Stripe.
pub(super) fn unquote(text: &str) -> &str {
    text.strip_prefix('"').and_then(|text| text.strip_suffix('"')).unwrap_or(text)
}

/// The dotted path to the first field with a usual name for a key, and its value.
fn read_usual_field(tree: &Value) -> Option<(String, String)> {
    let key = payload::find_key(tree)?;
    let path = path_to(tree, &fields::is_key, &key)?;
    Some((path, key))
}

/// The dotted path to the field `name`, and its value.
fn read_field(tree: &Value, name: &str, matching: NameMatching) -> Option<(String, String)> {
    // `metadata[key]`, `metadata.key` and `/metadata/key` have the same steps.
    let mut steps = name.split(['[', ']', '.', '/']).filter(|step| !step.is_empty());

    match matching {
        NameMatching::Exact => {
            let value = non_empty_text(tree.get(name)?)?;
            Some((name.to_owned(), value))
        }
        NameMatching::PathFromRoot => {
            // A field may itself be called `metadata.key`, so try the whole name before its steps.
            let field = child(tree, name).or_else(|| steps.clone().try_fold(tree, child))?;
            let path = steps.collect::<Vec<_>>().join(".");
            Some((path, non_empty_text(field)?))
        }
        NameMatching::AnyDepth => {
            // `find_field` does not say where the value was, so a second search finds its path.
            let value = payload::find_field(tree, name)?;
            // That search compares single names, so for `metadata.key` it also accepts a field named `key`.
            let last_step = steps.next_back()?;
            let name_matches = |field: &str| field.eq_ignore_ascii_case(name) || field.eq_ignore_ascii_case(last_step);
            let path = path_to(tree, &name_matches, &value).unwrap_or_else(|| name.to_owned());
            Some((path, value))
        }
    }
}

/// A copy in which each string that holds a JSON object or list is parsed. Only one such level is read, which keeps the
/// time linear.
fn with_parsed_strings(tree: &Value) -> Value {
    match tree {
        Value::String(text) if text.trim_start().starts_with(['{', '[']) => {
            payload::parse(text.as_bytes()).unwrap_or_default()
        }
        Value::Array(items) => items.iter().map(with_parsed_strings).collect(),
        Value::Object(members) => members.iter().map(|(name, member)| (name, with_parsed_strings(member))).collect(),
        other => other.clone(),
    }
}

fn non_empty_text(value: &Value) -> Option<String> {
    if value.is_null() || value == "" { None } else { Some(unquoted_text(value)) }
}

/// Follows one step of a path. A path may leave out the index of a list: `items.id` is the first `id` in any item.
fn child<'a>(value: &'a Value, step: &str) -> Option<&'a Value> {
    match (value, step.parse::<usize>()) {
        (Value::Object(members), _) => {
            members.iter().find(|(name, _)| name.eq_ignore_ascii_case(step)).map(|(_, member)| member)
        }
        (Value::Array(items), Ok(index)) => items.get(index),
        (Value::Array(items), Err(_)) => items.iter().find_map(|item| child(item, step)),
        _ => None,
    }
}

/// The dotted path to the first field that has `wanted_value`, and a name that `name_matches` accepts.
fn path_to(tree: &Value, name_matches: &dyn Fn(&str) -> bool, wanted_value: &str) -> Option<String> {
    match tree {
        Value::Object(members) => {
            if let Some((name, _)) =
                members.iter().find(|(name, member)| name_matches(name) && unquoted_text(member) == wanted_value)
            {
                return Some(name.clone());
            }
            members
                .iter()
                .find_map(|(name, member)| Some(format!("{name}.{}", path_to(member, name_matches, wanted_value)?)))
        }
        Value::Array(items) => items.iter().find_map(|item| path_to(item, name_matches, wanted_value)),
        _ => None,
    }
}
