//! Finds the id of the object that a tool created, in the tool's result.
//!
//! The id shows whether a repeated call had a second effect. For example, `Created ticket T-102` followed by
//! `Created ticket T-103` means two tickets.

use serde_json::Value;

use crate::evidence::{self, payload};

/// Reads a successful result as a response. `None` unless it has the id of an object, as `{"id": "ch_1"}` does.
pub(in crate::import) fn response_with_object_id(result: &str) -> Option<Box<evidence::Response>> {
    let body = payload::parse(result.as_bytes()).filter(Value::is_object).or_else(|| body_from_ids_in_text(result));
    let body = body.filter(|body| evidence::object_id(body).is_some())?;

    // A tool may mark a replay with a field such as `"replayed": true`.
    let is_replay =
        body.as_object()?.iter().any(|(name, value)| name.to_lowercase().contains("replay") && *value == true);
    let outcome = if is_replay { evidence::Outcome::Replay } else { evidence::Outcome::Success };
    Some(Box::new(evidence::Response::new(outcome).with_body(&body)))
}

/// Makes up a body for a short confirmation: `Created ticket T-102` gives `{"id": ["T-102"]}`.
fn body_from_ids_in_text(result: &str) -> Option<Value> {
    const CONFIRMATION_BYTES_MAX: usize = 200;
    if result.len() > CONFIRMATION_BYTES_MAX {
        return None;
    }
    let words = result.split_whitespace().map(|word| word.trim_matches(|letter: char| ".,;()\"'".contains(letter)));
    let ids: Vec<&str> = words.filter(|word| looks_like_id(word)).collect();
    if ids.is_empty() { None } else { Some(serde_json::json!({ "id": ids })) }
}

/// Accepts `T-102` and `#7`, but not a bare number, which may be a count or an amount.
fn looks_like_id(word: &str) -> bool {
    let has_prefix = word.starts_with(|letter: char| letter.is_alphabetic() || letter == '#');
    has_prefix && word.contains(|letter: char| letter.is_ascii_digit())
}
