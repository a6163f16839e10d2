//! Generates idempotency keys, and puts them into a header, a JSON body, a form or a query.
//!
//! The *sample* is the request as the user gave it, and shows where the key belongs. For example, with the body
//! `{"order": {"idempotencyKey": "x"}}`, each generated key replaces the `x`. If the sample has no key, the probe adds
//! an `Idempotency-Key` header, or the name given with `--key`.

use std::collections::BTreeMap;

use hyper::header::{HeaderMap, HeaderName};
use serde_json::Value;

use super::Error;
use crate::evidence::fields;
use crate::evidence::json_text::{self, DEPTH_MAX};

/// Where a request carries its key. A service may expect it in several places.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct KeyLocation {
    pub(super) header: Option<HeaderName>,
    /// The path of a JSON field.
    json: Option<Vec<String>>,
    form: Option<String>,
    query: Option<String>,
    /// A field of an MCP call's `_meta`.
    pub(super) meta: Option<String>,
    /// Whether the key is in `_meta` only because the sample has no key and `--key` was not given. If the tool's schema
    /// turns out to have a key argument, the probe uses that instead.
    is_fallback: bool,
}

impl KeyLocation {
    /// Finds the key in a sample request, by `name` or else by the usual names. If the sample has no key:
    ///
    /// | `name` | The key is added as |
    /// |---|---|
    /// | None | The header `Idempotency-Key` |
    /// | `X-Ref` | That header |
    /// | `ref`, which could name a header or a field | That header, and also that field if the body is a JSON object |
    pub(super) fn find(name: Option<&str>, headers: &HeaderMap, query: &str, body: &str) -> Result<Self, Error> {
        let mut location = Self::find_present(name, headers, query, body);
        if location.is_nowhere() {
            let name = name.unwrap_or("Idempotency-Key");
            location.header = name.parse().ok();
            if is_json_object(body) && !name.contains(['-', ' ', ':']) {
                location.json = field_path(name);
            }
        }
        location.require_somewhere()
    }

    /// Finds the key in a sample call of an MCP tool. If the sample has no key:
    ///
    /// | `name` | The key is added as |
    /// |---|---|
    /// | None | `idempotencyKey` in `_meta`, which no input schema rejects |
    /// | `_meta.ref` | `ref` in `_meta` |
    /// | `ref` | The tool's argument `ref` |
    pub(super) fn find_for_tool(name: Option<&str>, headers: &HeaderMap, arguments: &str) -> Result<Self, Error> {
        let mut location = Self::find_present(name, headers, "", arguments);
        if location.is_nowhere() {
            let Some(name) = name else {
                return Ok(Self { meta: Some("idempotencyKey".to_owned()), is_fallback: true, ..location });
            };
            match name.strip_prefix("_meta.") {
                Some(field) => location.meta = Some(field.to_owned()),
                None => location.json = field_path(name),
            }
        }
        location.require_somewhere()
    }

    fn find_present(name: Option<&str>, headers: &HeaderMap, query: &str, body: &str) -> Self {
        let is_key = |field: &str| match name {
            Some(name) => name.eq_ignore_ascii_case(field),
            None => fields::is_key(field),
        };
        let in_form = |form: &str| form.split('&').map(field_name).find(|field| is_key(field)).map(str::to_owned);
        Self {
            header: headers.keys().find(|header| is_key(header.as_str())).cloned(),
            json: find_path(body, &is_key, DEPTH_MAX),
            // A JSON string can contain `&idempotency_key=`, as in a URL, without being a form.
            form: if is_json_object(body) { None } else { in_form(body) },
            query: in_form(query),
            ..Self::default()
        }
    }

    fn is_nowhere(&self) -> bool {
        *self == Self::default()
    }

    fn require_somewhere(self) -> Result<Self, Error> {
        if self.is_nowhere() {
            return Err(Error::invalid("--key", "expected the name of a header or a field, such as Idempotency-Key"));
        }
        Ok(self)
    }

    pub(super) const fn is_fallback(&self) -> bool {
        self.is_fallback
    }

    /// The keys that the user wrote in the sample request.
    pub(super) fn sample_keys(&self, headers: &HeaderMap, query: &str, body: &str) -> Vec<String> {
        let mut values = Vec::new();
        if let Some(name) = &self.header
            && let Some(header) = headers.get(name)
            && let Ok(text) = header.to_str()
        {
            // A header may quote its key, as in `Idempotency-Key: "k1"`.
            values.push(text.trim_matches('"').to_owned());
        }
        if let Some(path) = &self.json
            && let Some(json) = json_text::get(body, path)
        {
            // A string loses its quotes. Any other value, such as a number, is taken as written.
            values.push(serde_json::from_str(json).unwrap_or_else(|_| json.to_owned()));
        }
        if let Some(name) = &self.form {
            values.extend(form_value(body, name));
        }
        if let Some(name) = &self.query {
            values.extend(form_value(query, name));
        }
        values
    }

    pub(super) const fn is_in_json_body(&self) -> bool {
        self.json.is_some()
    }

    /// The JSON field that is to hold the key, if this body has no object to put it in.
    pub(super) fn field_that_cannot_be_set(&self, body: &str) -> Option<String> {
        let path = self.json.as_ref()?;
        let dummy_key = Some("0");
        let is_reachable = json_text::set_or_remove(body, path, dummy_key).is_some();
        if is_reachable { None } else { Some(path.join(".")) }
    }

    /// Sets the key in a body, or removes it if `key` is `None`. The rest of the body keeps its bytes.
    pub(super) fn apply_to_body(&self, body: String, key: Option<&str>) -> String {
        if let Some(path) = &self.json {
            // If the body has a number in this place, as in `"key": 123`, a numeric key is written without quotes.
            let wants_number = json_text::get(&body, path).is_some_and(|sample| sample.parse::<f64>().is_ok());
            let as_json = |key: &str| match key.parse::<u64>() {
                Ok(number) if wants_number => number.to_string(),
                _ => Value::from(key).to_string(),
            };
            return json_text::set_or_remove(&body, path, key.map(as_json).as_deref()).unwrap_or(body);
        }
        match &self.form {
            Some(name) => set_form_field(&body, name, key),
            None => body,
        }
    }

    /// Sets the key in the query of a `target` such as `/run?ClientToken=1`, or removes it if `key` is `None`.
    pub(super) fn apply_to_query(&self, target: String, key: Option<&str>) -> String {
        let Some(name) = &self.query else { return target };
        let (path, query) = target.split_once('?').unwrap_or((&target, ""));
        format!("{path}?{}", set_form_field(query, name, key))
    }

    pub(super) fn describe(&self) -> String {
        let places = [
            self.header.as_ref().map(|name| format!("header {name}")),
            self.json.as_ref().map(|path| format!("JSON field {}", path.join("."))),
            self.form.as_ref().map(|name| format!("form field {name}")),
            self.query.as_ref().map(|name| format!("query parameter {name}")),
            self.meta.as_ref().map(|name| format!("_meta field {name}")),
        ];
        let places = places.into_iter().flatten().collect::<Vec<_>>().join(" and ");
        if self.is_fallback { format!("the tool's key argument if it has one, else {places}") } else { places }
    }
}

fn is_json_object(body: &str) -> bool {
    json_text::members(body).is_some()
}

/// Splits `meta.ref`, `meta[ref]` or `/meta/ref`.
fn field_path(name: &str) -> Option<Vec<String>> {
    let path: Vec<_> = name.split(['.', '/', '[', ']']).filter(|step| !step.is_empty()).map(Into::into).collect();
    (!path.is_empty()).then_some(path)
}

fn field_name(pair: &str) -> &str {
    pair.split_once('=').map_or(pair, |(name, _)| name)
}

/// The value of a field in a form or query, such as `a=1&b=2`.
fn form_value(form: &str, name: &str) -> Option<String> {
    form.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('=')).map(str::to_owned)
}

/// Replaces the field in its place, or else adds it at the end. Removes the field if `key` is `None`.
fn set_form_field(form: &str, name: &str, key: Option<&str>) -> String {
    let mut pairs: Vec<&str> = if form.is_empty() { Vec::new() } else { form.split('&').collect() };
    let Some(key) = key else {
        pairs.retain(|pair| field_name(pair) != name);
        return pairs.join("&");
    };

    let field = format!("{name}={key}");
    if !pairs.iter().any(|pair| field_name(pair) == name) {
        pairs.push(&field);
    }
    pairs.into_iter().map(|pair| if field_name(pair) == name { &field } else { pair }).collect::<Vec<_>>().join("&")
}

/// The path of a key in nested objects. An object's own members come first, in the order of their names.
fn find_path(json: &str, is_key: &dyn Fn(&str) -> bool, depth_left: usize) -> Option<Vec<String>> {
    let depth_left = depth_left.checked_sub(1)?;
    let members = json_text::members(json)?;
    let object: BTreeMap<String, &str> = members.iter().map(|member| (member.name(), member.value)).collect();
    if let Some(name) = object.keys().find(|name| is_key(name)) {
        return Some(vec![name.clone()]);
    }
    for (name, value) in object {
        if let Some(mut path) = find_path(value, is_key, depth_left) {
            path.insert(0, name);
            return Some(path);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_is_set_and_removed_in_bodies() {
        let cases = [
            // `--key`, the body, the body with the key K, and the body without a key.
            (None, r#"{ "a": 1.10 }"#, r#"{ "a": 1.10 }"#, r#"{ "a": 1.10 }"#),
            (None, r#"{"a":{"idempotencyKey":""}}"#, r#"{"a":{"idempotencyKey":"K"}}"#, r#"{"a":{}}"#),
            (Some("meta.ref"), "{}", r#"{"meta":{"ref":"K"}}"#, r#"{"meta":{}}"#),
            (Some("ref"), "ref=1&a=2", "ref=K&a=2", "a=2"),
            (Some("X-Ref"), "{}", "{}", "{}"),
        ];
        for (name, body, with_key, without_key) in cases {
            let location = KeyLocation::find(name, &HeaderMap::new(), "", body).unwrap();
            assert_eq!(location.apply_to_body(body.to_owned(), Some("K")), with_key);
            assert_eq!(location.apply_to_body(body.to_owned(), None), without_key);
        }
    }

    #[test]
    fn a_key_in_the_query_replaces_the_header() {
        let location = KeyLocation::find(None, &HeaderMap::new(), "ClientToken=1", "").unwrap();
        assert_eq!(location.apply_to_query("/run?ClientToken=1".to_owned(), Some("K")), "/run?ClientToken=K");
        assert_eq!(location.header, None);
    }
}
