//! Rewrites JSON as another serialiser would: the same value in other bytes.

use std::collections::HashSet;

use crate::evidence::json_text::{self, DEPTH_MAX, Member};

/// The same JSON value in other bytes.
pub(super) struct Rewritten {
    pub(super) json: String,
    /// Whether any members have changed places. Otherwise only the spacing has changed.
    pub(super) is_reordered: bool,
}

/// Reverses the members of each object and changes the spacing. Numbers and strings keep their spelling.
pub(super) fn reorder(json: &str) -> Rewritten {
    let mut is_reordered = false;
    let rewritten = rewrite(json.trim(), DEPTH_MAX, &mut is_reordered);
    // The bytes must differ even if there is nothing to reorder, as in `{"a": 1}`.
    let json = if rewritten == json { format!(" {json}") } else { rewritten };
    Rewritten { json, is_reordered }
}

fn rewrite(json: &str, depth_left: usize, is_reordered: &mut bool) -> String {
    if depth_left == 0 {
        return json.to_owned();
    }
    if let Some(members) = json_text::members(json) {
        let text = |member: &Member<'_>| {
            format!("{}: {}", member.quoted_name, rewrite(member.value, depth_left - 1, is_reordered))
        };
        let mut texts: Vec<String> = members.iter().map(text).collect();
        // Reversing `{"a": 1, "a": 2}` would change its value, because the last member of a name counts.
        let mut seen = HashSet::new();
        let are_names_unique = members.iter().all(|member| seen.insert(member.name()));
        if are_names_unique && members.len() > 1 {
            *is_reordered = true;
            texts.reverse();
        }
        return format!("{{{}}}", texts.join(", "));
    }
    match json_text::items(json) {
        Some(items) => {
            format!(
                "[{}]",
                items.iter().map(|item| rewrite(item, depth_left - 1, is_reordered)).collect::<Vec<_>>().join(", ")
            )
        }
        None => json.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_change_and_the_value_does_not() {
        for (json, expected) in [
            (r#"{"b":1.10,"a":[{"x":1,"y":2},3],"c":"é"}"#, r#"{"c": "é", "a": [{"y": 2, "x": 1}, 3], "b": 1.10}"#),
            (r#"{"a":1,"a":2}"#, r#"{"a": 1, "a": 2}"#),
            (r#"{"a":1}"#, r#"{"a": 1}"#),
            (r#"{"a": 1}"#, r#" {"a": 1}"#),
        ] {
            assert_eq!(reorder(json).json, expected);
        }
    }

    #[test]
    fn only_an_object_with_two_names_is_reordered() {
        for json in [r#"{"a":1,"b":2}"#, r#"{"a":[{"x":1,"y":2}]}"#] {
            assert!(reorder(json).is_reordered, "{json}");
        }
        for json in ["{}", "[1,2]", r#"{"a":{"b":1}}"#, r#"[{"a":1},{"b":2}]"#, r#"{"a":1,"a":2}"#] {
            assert!(!reorder(json).is_reordered, "{json}");
        }
    }
}
