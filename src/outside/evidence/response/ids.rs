//! Which id in a response's body belongs to the object that the call created? Only the fields' names give a hint.
//!
//! In `{"orderId": 1, "cartId": 7, "requestId": 9}`, the `requestId` is ruled out by its name. That leaves the
//! *candidates* 7 and 1. The best guess is 7, merely because `serde_json` sorts fields by name.

use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use crate::evidence::payload;

/// The outermost `id`, `orderId` or similar in a body. Fields such as `request_id` and `customer_id` do not count.
///
/// Within one object, a field named just `id` wins, and otherwise the first id in the sorted order of the names.
pub fn object_id(body: &Value) -> Option<String> {
    payload::find_outermost(body, |value| {
        let present = || value.as_object().into_iter().flatten().filter(|(_, field)| !field.is_null());
        if let Some((_, id)) = present().find(|(name, _)| name.eq_ignore_ascii_case("id")) {
            return Some(unquoted_text(id));
        }
        present().find(|(name, _)| is_object_id_field(name)).map(|(_, id)| unquoted_text(id))
    })
}

/// Lists the ids, at any depth, that could identify the returned object. Skips the fields for which `is_ignored` is
/// true. A field named just `id` hides its object's other ids, so `{"id": 7, "workerId": 1}` gives only 7.
pub(super) fn candidate_ids(value: &Value, is_ignored: fn(&str) -> bool) -> Vec<String> {
    match value {
        Value::Object(_) if !value["id"].is_null() => vec![unquoted_text(&value["id"])],
        Value::Object(object) => {
            let mut ids = Vec::new();
            for (name, field) in object.iter().filter(|(name, _)| !is_ignored(name)) {
                if is_object_id_field(name) || is_id_list(name, field) {
                    ids.push(unquoted_text(field));
                } else {
                    ids.extend(candidate_ids(field, is_ignored));
                }
            }
            ids
        }
        Value::Array(items) => items.iter().flat_map(|item| candidate_ids(item, is_ignored)).collect(),
        _ => Vec::new(),
    }
}

/// True for `"commentIds": [1, 2]`.
fn is_id_list(name: &str, field: &Value) -> bool {
    let has_plain_items = field.as_array().is_some_and(|items| items.iter().any(|id| id.is_string() || id.is_number()));
    has_plain_items && name.strip_suffix('s').is_some_and(is_object_id_field)
}

/// Whether a field holds the id of the returned object, as `orderId` does. `request_id` changes although the object is
/// the same, and `customer_id` is the same for different objects, so neither counts.
pub(crate) fn is_object_id_field(name: &str) -> bool {
    let other_subjects = ["request", "trace", "correlation", "span", "user", "customer", "account", "tenant"];
    let is_id = name == "id" || ["Id", "ID", "_id", "uid"].iter().any(|ending| name.ends_with(ending));
    if !is_id {
        return false;
    }

    // The ending "uid" is meant for names such as `orderuid`. Exclude the English words that also end in "uid".
    let name = name.to_lowercase();
    let is_ordinary_word = ["fluid", "quid", "druid"].iter().any(|word| name.ends_with(word));
    !is_ordinary_word && !other_subjects.iter().any(|prefix| name.starts_with(prefix))
}
