//! Rewrites JSON as another serialiser would: the same value in other bytes.

use std::collections::BTreeMap;

use serde_json::Value;
use serde_json::value::RawValue;

/// Deeper values are left as they are.
const DEPTH_MAX: usize = 32;

/// Reverses the members of each object and changes the spacing. Numbers and strings keep their spelling.
pub(super) fn reorder(json: &str) -> String {
    let reordered = rewrite(json.trim(), DEPTH_MAX);
    if reordered == json { format!(" {json}") } else { reordered }
}

fn rewrite(json: &str, depth: usize) -> String {
    if depth == 0 {
        return json.to_owned();
    }
    if let Ok(object) = serde_json::from_str::<BTreeMap<String, &RawValue>>(json) {
        let mut members: Vec<_> = object.into_iter().collect();
        // Each raw value is a slice of the input, so its address gives its position.
        members.sort_by_key(|(_, value)| std::cmp::Reverse(value.get().as_ptr()));
        let member =
            |(name, value): (String, &RawValue)| format!("{}: {}", Value::from(name), rewrite(value.get(), depth - 1));
        return format!("{{{}}}", members.into_iter().map(member).collect::<Vec<_>>().join(", "));
    }
    match serde_json::from_str::<Vec<&RawValue>>(json) {
        Ok(items) => {
            format!("[{}]", items.iter().map(|item| rewrite(item.get(), depth - 1)).collect::<Vec<_>>().join(", "))
        }
        Err(_) => json.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_change_and_the_value_does_not() {
        for (json, expected) in [
            (r#"{"b":1.10,"a":[{"x":1,"y":2},3],"c":"é"}"#, r#"{"c": "é", "a": [{"y": 2, "x": 1}, 3], "b": 1.10}"#),
            (r#"{"a":1}"#, r#"{"a": 1}"#),
            (r#"{"a": 1}"#, r#" {"a": 1}"#),
        ] {
            assert_eq!(reorder(json), expected);
        }
    }
}
