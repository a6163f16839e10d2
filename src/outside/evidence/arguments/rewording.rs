//! Decides whether one payload may be another in different words, as when a model writes a retry from memory.
//!
//! Each field can set any of three flags. A rewording needs a *match* and a *change*, and must have no *conflict*.
//! Compared with `{"to": "ann", "body": "Order 17 has shipped"}`:
//!
//! | Field | Match | Change | Conflict |
//! |---|---|---|---|
//! | `"to": "ann"` | Yes | | |
//! | `"to": "bob"` | | Yes | Yes |
//! | `"body": "Order 17 was sent"` | Yes | Yes | |
//! | `"body": "It is on its way"` | | Yes | |
//! | `"body": "Order 18 has shipped"` | Yes | Yes | Yes, unless an equal `title` identifies the object |
//! | An added or removed field | If it is a renamed text | Yes | |
//!
//! A few fields, such as `note` and `title`, have their own [`FieldRule`].

use std::collections::HashSet;

use retryscope_core::model::json::unquoted_text;
use serde_json::{Map, Value};

use super::labels::LabelKind;
use super::per_attempt::{is_retry_setting, is_uuid_or_ulid};
use super::text_pair::TextPair;
use crate::evidence::fields;

pub(super) fn may_be_rewording(first: &Map<String, Value>, second: &Map<String, Value>) -> bool {
    let mut comparison = RewordingComparison::default();
    comparison.compare_objects(first, second);
    // Long payloads are shortened before they get here, so two that look equal may differ in a part that was cut. A
    // visible change is therefore required.
    comparison.has_change && comparison.has_match && !comparison.has_conflict
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
struct RewordingComparison {
    has_match: bool,
    has_change: bool,
    has_conflict: bool,
    /// Set on entering two objects with the same `title`. As a limitation, it is not cleared on leaving them. Fields
    /// are visited in order of name, so an equal `issue.title` also covers `text`, but not `body`.
    has_seen_equal_title: bool,
}

impl RewordingComparison {
    fn compare_objects(&mut self, first: &Map<String, Value>, second: &Map<String, Value>) {
        let added_values: HashSet<&Value> =
            second.iter().filter(|(name, _)| !first.contains_key(*name)).map(|(_, value)| value).collect();
        self.has_change |= !added_values.is_empty();
        self.has_seen_equal_title |= first.get("title").is_some_and(|title| second.get("title") == Some(title));

        for (name, value) in first {
            let Some(other) = second.get(name) else {
                self.has_change = true;
                // The field may have been renamed, as from `-t` to `--title`.
                self.has_match |= value.as_str().is_some_and(|text| !text.is_empty()) && added_values.contains(value);
                continue;
            };
            match field_rule(name, value, other) {
                FieldRule::MayChangeFreely => self.has_change |= value != other,
                FieldRule::TitleOfOtherObject => self.has_conflict = true,
                FieldRule::CompareValues => self.compare_values(value, other),
            }
        }
    }

    fn compare_values(&mut self, first: &Value, second: &Value) {
        if first == second {
            self.has_match = true;
        } else if let (Value::Object(first), Value::Object(second)) = (first, second) {
            self.compare_objects(first, second);
        } else if is_sublist(first, second) || is_sublist(second, first) {
            // For example, `"ann"` or `["ann"]` has become `["bob", "ann"]`.
            self.has_change = true;
            self.has_match = true;
        } else if let (Value::Array(first), Value::Array(second)) = (first, second)
            && first.len() == second.len()
        {
            for (first_item, second_item) in first.iter().zip(second) {
                self.compare_values(first_item, second_item);
            }
        } else {
            self.compare_changed_texts(&unquoted_text(first), &unquoted_text(second));
        }
    }

    fn compare_changed_texts(&mut self, first: &str, second: &str) {
        let texts = TextPair::new(first, second);
        self.has_change = true;
        self.has_match |= texts.share_half_of_longer_text();

        if texts.are_different_single_words() {
            // A single word is probably an id, a name or an amount.
            self.has_conflict = true;
        } else if !self.has_seen_equal_title {
            // "Order 18" instead of "Order 17" means another task, unless a title has already identified the object.
            self.has_conflict |= texts.have_replaced_number();
        }
    }
}

/// How to treat a field that both payloads have.
enum FieldRule {
    /// A `note`, a key or a `retry_count` does not identify the task, so it is never a match or a conflict.
    MayChangeFreely,
    /// Two titles have few words in common, as with "Login fails" and "Update the docs".
    TitleOfOtherObject,
    CompareValues,
}

fn field_rule(name: &str, first: &Value, second: &Value) -> FieldRule {
    if may_change_in_retry(name, first, second) {
        FieldRule::MayChangeFreely
    } else if name == "title"
        && !TextPair::new(&unquoted_text(first), &unquoted_text(second)).share_third_of_shorter_text()
    {
        FieldRule::TitleOfOtherObject
    } else {
        FieldRule::CompareValues
    }
}

fn may_change_in_retry(name: &str, first: &Value, second: &Value) -> bool {
    // A client may generate an id for each attempt, unless the id refers to something that exists. Examples are
    // `order_id` (an `ObjectId`) and `customer_id` (a `SharedDetail`).
    let names_existing_object =
        || matches!(LabelKind::from_attribute_name(name), Some(LabelKind::ObjectId | LabelKind::SharedDetail));
    let is_generated = first != second && [first, second].into_iter().all(is_uuid_or_ulid) && !names_existing_object();
    // The roles other than `Argument` are idempotency keys, and fields with names such as `timestamp` and `note`.
    is_generated || is_retry_setting(name) || fields::role(name) != fields::FieldRole::Argument
}

/// Whether the list `whole` has all the items of `part`, in any order. Any `part` but a list counts as one item.
fn is_sublist(part: &Value, whole: &Value) -> bool {
    let part = part.as_array().map_or(std::slice::from_ref(part), Vec::as_slice);
    let whole: HashSet<&Value> = whole.as_array().into_iter().flatten().collect();
    !part.is_empty() && part.iter().all(|item| whole.contains(item))
}
