//! Converts an HTTP body or query to JSON, so that keys and tasks are found in the same way in every format.
//!
//! The form `to=ann&n=1` becomes `{"to": "ann", "n": "1"}`. A body without readable fields, such as an image, becomes a
//! *digest*: a string with its size and a hash. Two attempts with the same body have the same digest.

use std::collections::BTreeMap;

use hyper::body::Bytes;
use hyper::header::HeaderMap;
use hyper::http::request::Parts;
use retryscope_core::model::key::fingerprint;
use serde_json::{Map, Value};

use crate::evidence::payload;
use crate::http::multipart::Multipart;
use crate::http::{encoding, form};
use crate::lab::engine::key::KeySources;

/// Reads a multipart body, JSON or a form. Of XML, it reads only the element that `--key` names (`task_field`).
pub(crate) fn read_payload(body: &Bytes, headers: &HeaderMap, task_field: Option<&str>) -> Value {
    with_parsed_variables(read_fields(body, headers, task_field))
}

/// GraphQL's `variables` may be a string of JSON, which the service reads like an object. Other strings stay as they
/// are, because a queue, for example, does not read its messages.
pub(super) fn with_parsed_variables(mut payload: Value) -> Value {
    /// A request has its document, or else names a stored one.
    const GRAPHQL_MEMBERS: [&str; 5] = ["query", "operationName", "extensions", "documentId", "doc_id"];

    let requests = match &mut payload {
        Value::Array(batch) => batch.as_mut_slice(),
        single => std::slice::from_mut(single),
    };
    for request in requests {
        let is_graphql = GRAPHQL_MEMBERS.iter().any(|name| request.get(name).is_some());
        if is_graphql
            && let Some(text) = request["variables"].as_str()
            && let Some(variables) = payload::parse(text.as_bytes()).filter(Value::is_object)
        {
            request["variables"] = variables;
        }
    }
    payload
}

fn read_fields(body: &Bytes, headers: &HeaderMap, task_field: Option<&str>) -> Value {
    let decompressed = encoding::decode(headers, body);
    let body: &[u8] = decompressed.as_ref().unwrap_or(body);
    if body.is_empty() {
        return Value::Null;
    }
    if let Some(multipart) = Multipart::read(headers, body) {
        return read_multipart(&multipart).unwrap_or_else(|| digest(body));
    }
    if let Some(json) = payload::parse(body) {
        return json;
    }

    let Ok(text) = std::str::from_utf8(body) else { return digest(body) };
    let is_xml = text.trim_start().starts_with('<');
    if !is_xml {
        return read_form(text).unwrap_or_else(|| digest(body));
    }
    if let Some(name) = task_field
        && let Some(operation_id) = xml_element(text, name)
    {
        return serde_json::json!({ name: operation_id, "xml": digest(body) });
    }
    digest(body)
}

/// The parameters of a query as a JSON object. `Null` if there is no query, or it cannot be read.
pub(crate) fn read_query(query: Option<&str>) -> Value {
    with_parsed_variables(query.and_then(|query| form::read(query).ok()).map_or(Value::Null, Value::Object))
}

/// Parses a request, and passes `inspect` the parts that can hold a key.
pub(crate) fn with_key_sources<T>(head: &Parts, body: &Bytes, inspect: impl FnOnce(KeySources<'_>) -> T) -> T {
    let payload = read_payload(body, &head.headers, None);
    inspect(KeySources { headers: &head.headers, payload: &payload, query: &read_query(head.uri.query()) })
}

fn read_form(text: &str) -> Option<Value> {
    let form = form::read(text).ok()?;
    // Base64 such as `YQ==` parses as a form whose only value is its padding.
    if form.values().all(|value| *value == "" || *value == "=") {
        return None;
    }

    Some(restore_repeated_values(Value::Object(form), text))
}

/// Gives a repeated name a list of all its values: `item=a&item=c` becomes `{"item": ["a", "c"]}`. `form::read` keeps
/// only the last value, which would make that form equal to `item=b&item=c`.
fn restore_repeated_values(mut form: Value, text: &str) -> Value {
    let mut values_by_name: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (name, value) in form_urlencoded::parse(text.as_bytes()).into_owned() {
        values_by_name.entry(name).or_default().push(value);
    }
    for (name, values) in values_by_name {
        // `cart[item]` is the field `item` of `cart`.
        let mut path = name.split('[').map(|step| step.trim_end_matches(']'));
        if values.len() > 1
            && let Some(field) = path.try_fold(&mut form, |parent, step| parent.get_mut(step))
        {
            *field = values.into();
        }
    }
    form
}

/// The parts of a multipart body by name. The boundary is left out, because each attempt may have a new one.
fn read_multipart(multipart: &Multipart<'_>) -> Option<Value> {
    let mut fields = Map::new();
    for (index, part) in multipart.parts.iter().enumerate() {
        // A part without a name, or with the name of an earlier part, is listed under its position.
        let name = match part.name.as_deref() {
            Some(name) if !fields.contains_key(name) => name.to_owned(),
            _ => index.to_string(),
        };
        let value = match std::str::from_utf8(part.content) {
            // Text fields that differ only by trailing line breaks count as equal.
            Ok(text) if !part.is_file() => text.trim_end_matches("\r\n").into(),
            _ => {
                let file_name = part.file_name.as_deref().unwrap_or_default();
                digest(&[file_name.as_bytes(), part.content].concat())
            }
        };
        fields.insert(name, value);
    }
    if fields.is_empty() { None } else { Some(fields.into()) }
}

/// The text of the first element with this name, in any namespace: `42` for `orderId` in `<ns:orderId>42</ns:orderId>`.
fn xml_element<'a>(xml: &'a str, name: &str) -> Option<&'a str> {
    xml.split('<').filter_map(|element| element.split_once('>')).find_map(|(tag, text)| {
        let local_name = tag.split_whitespace().next()?.rsplit(':').next()?;
        local_name.eq_ignore_ascii_case(name).then(|| text.trim())
    })
}

pub(super) fn digest(bytes: &[u8]) -> Value {
    format!("{} bytes, {}", bytes.len(), fingerprint(bytes)).into()
}
