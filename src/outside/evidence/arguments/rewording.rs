//! Decides whether one payload may be another in different words, as when a model writes a retry from memory.
//!
//! Each field is a *match*, a harmless *change* or a *conflict*, and similar prose is both a match and a change. A
//! rewording has a match, a change and no conflict. Compared with `{"to": "ann", "body": "Order 17 has shipped"}`:
//!
//! | Field | Result |
//! |---|---|
//! | `"to": "ann"` | Match |
//! | `"body": "It is on its way"` | Change |
//! | `"to": "bob"` or `"body": "Order 18 has shipped"` | Conflict |

use std::collections::{BTreeSet, HashSet};

use retryscope_core::model::json::unquoted_text;
use serde_json::{Map, Value};

use super::{LabelKind, is_retry_setting, is_uuid_or_ulid};
use crate::evidence::fields;

/// A text with at least this many different words counts as long.
const LONG_TEXT_WORDS: usize = 25;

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
    /// An equal `title` identifies the object, so a changed number in other prose is then no conflict.
    has_same_title: bool,
}

impl RewordingComparison {
    fn compare_objects(&mut self, first: &Map<String, Value>, second: &Map<String, Value>) {
        let added_values: HashSet<&Value> =
            second.iter().filter(|(name, _)| !first.contains_key(*name)).map(|(_, value)| value).collect();
        self.has_change |= !added_values.is_empty();
        self.has_same_title |= first.get("title").is_some_and(|title| second.get("title") == Some(title));

        for (name, value) in first {
            let Some(other) = second.get(name) else {
                self.has_change = true;
                // The field may have been renamed, as from `-t` to `--title`.
                self.has_match |= value.as_str().is_some_and(|text| !text.is_empty()) && added_values.contains(value);
                continue;
            };
            if may_change_in_retry(name, value, other) {
                self.has_change |= value != other;
            } else if name == "title" && is_other_title(value, other) {
                self.has_conflict = true;
            } else {
                self.compare_values(value, other);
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
            self.compare_texts(&unquoted_text(first), &unquoted_text(second));
        }
    }

    /// Two different texts are always a change, and also a match if they share half of the longer one's words.
    ///
    /// | First | Second | Match | Conflict |
    /// |---|---|---|---|
    /// | "Ann" | "ann" | Yes | No |
    /// | "ann" | "bob" | No | Yes |
    /// | "Order 17 has shipped" | "Order 17 was sent" | Yes | No |
    /// | "Order 17 has shipped" | "It is on its way" | No | No |
    /// | "Order 17 has shipped" | "Order 18 has shipped" | Yes | Yes, unless the payloads have the same `title` |
    fn compare_texts(&mut self, first: &str, second: &str) {
        let first_words = vocabulary(first);
        let second_words = vocabulary(second);
        let shared_words = first_words.intersection(&second_words).count();
        let shares_half = 2 * shared_words >= first_words.len().max(second_words.len());
        self.has_change = true;
        self.has_match |= shares_half;
        // The texts differ only in form, as `Ann` and `ann` do.
        if first_words == second_words {
            return;
        }

        // A changed single word, such as an id or an amount, means another task.
        let are_single_words = [first, second].iter().all(|text| text.split_whitespace().nth(1).is_none());
        if are_single_words {
            self.has_conflict = true;
            return;
        }

        // In prose, only a replaced number means another task. But a long text that was written anew has other
        // numbers anyway.
        let is_rewritten = !shares_half && first_words.len().min(second_words.len()) >= LONG_TEXT_WORDS;
        if is_rewritten || self.has_same_title {
            return;
        }
        self.has_conflict |= replaces_number(first, second);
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

/// As a rule of thumb, two titles name different objects if they share less than a third of the shorter one's words.
fn is_other_title(first: &Value, second: &Value) -> bool {
    let [first, second] = [first, second].map(|title| vocabulary(&unquoted_text(title)));
    3 * first.intersection(&second).count() < first.len().min(second.len())
}

/// Whether the list `whole` has all the items of `part`, in any order. Any `part` but a list counts as one item.
fn is_sublist(part: &Value, whole: &Value) -> bool {
    let part = part.as_array().map_or(std::slice::from_ref(part), Vec::as_slice);
    let whole: HashSet<&Value> = whole.as_array().into_iter().flatten().collect();
    !part.is_empty() && part.iter().all(|item| whole.contains(item))
}

/// Whether the same word is followed by different numbers in the two texts, as in `order 17` and `order 18`.
fn replaces_number(first: &str, second: &str) -> bool {
    !words_before_unshared_numbers(first, second).is_disjoint(&words_before_unshared_numbers(second, first))
}

/// The word before each number that `text` has and `other` lacks. For a number at the very start, the word is `""`.
fn words_before_unshared_numbers(text: &str, other: &str) -> BTreeSet<String> {
    let other_words = vocabulary(other);
    let mut preceding_words = BTreeSet::new();
    let mut previous = String::new();
    for word in normalized_words(text) {
        if word.contains(|letter: char| letter.is_ascii_digit()) && !other_words.contains(&word) {
            preceding_words.insert(previous);
        }
        previous = word;
    }
    preceding_words
}

fn vocabulary(text: &str) -> BTreeSet<String> {
    normalized_words(text).collect()
}

fn normalized_words(text: &str) -> impl Iterator<Item = String> {
    let words = text.split_whitespace().map(|word| word.trim_matches(|letter: char| ".,;:!?()\"'#".contains(letter)));
    // `20.00`, `20.0` and `20` are the same amount.
    words.map(|word| word.trim_end_matches(".00").trim_end_matches(".0").to_lowercase())
}
