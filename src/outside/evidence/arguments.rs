//! What a logged call asked for: its payload or, if that was not recorded, the attributes that hint at it.
//!
//! A model may *reword* a call when it retries: its prose changes, but its ids and amounts do not. "Order 17 has
//! shipped" may become "Order 17 is on its way", but not "Order 18 has shipped". A *label* is an attribute that helps
//! to identify a task, such as `order.id`.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use retryscope_core::model::json::plain;
use serde_json::{Map, Value};

use super::payload::{self, Fingerprint, Fingerprints};
use super::{caller_ids, fields, json_size, spelling, words};

/// Longer arguments are compared in full, but kept in shortened form.
const STORED_BYTES_MAX: usize = 16 * 1024;
const SHORTENED_FIELDS_MAX: usize = 50;
const SHORTENED_CHARS_MAX: usize = 200;
/// From how many different words a text counts as long.
const LONG_TEXT_WORDS: usize = 25;

/// Words in the names of attributes that describe one attempt, its result or its environment.
const PER_ATTEMPT: &str = "attempt attempts try tries retry retries resend seq sequence request req call invocation \
    execution exec run span trace correlation nonce time timestamp at ts date duration elapsed latency delay backoff \
    timeout deadline worker pod host instance node replica thread connection conn error status state result response \
    outcome ms remaining";
/// The subset of those words that is safe to ignore in a payload too, where a date or a status is a real argument.
const RETRY_SETTINGS: &str = "attempt attempts try tries retry retries resend nonce timestamp timeout deadline wait";
const OBJECTS: &str = "order invoice payment charge booking reservation shipment parcel item ticket document refund \
    transfer subscription cart checkout";
const DETAILS: &str = "customer user account tenant recipient email amount price quantity sku product";
const IDENTIFIERS: &str = "id uid uuid ref reference number no name";

/// What a span attribute says about a call's task, judged by its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum LabelKind {
    /// Names the subject of a task, such as `order.id`. Equal values join calls and different values separate them.
    Object,
    /// Is made up by the caller, as `client_order_id` is. Equal values join calls and different values raise a doubt.
    MadeUp,
    /// Is shared by many tasks, such as `customer`. Different values separate calls.
    Detail,
    /// Identifies something unknown, which may be the task or the attempt. Different values raise a doubt.
    Identifier,
}

impl LabelKind {
    pub(crate) fn of(name: &str) -> Option<Self> {
        let words = words::split(name);
        let has_any = |list| words::lists_any(list, &words);
        let last = words.last()?;
        let is_identifier = words::lists(IDENTIFIERS, last);
        if has_any(PER_ATTEMPT) || fields::is_volatile(name) || fields::is_free_text(last) {
            None
        } else if has_any(DETAILS) {
            Some(Self::Detail)
        } else if has_any(OBJECTS) && (is_identifier || words::lists(OBJECTS, last)) {
            Some(Self::Object)
        } else {
            is_identifier.then_some(Self::Identifier)
        }
    }
}

/// An attribute that helps to identify a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Label {
    pub kind: LabelKind,
    pub name: Fingerprint,
    pub value: Fingerprint,
}

/// The arguments of a call. They are stored as JSON text, which is several times smaller than a parsed map.
#[derive(Debug)]
pub(crate) struct Arguments {
    json: Stored,
    /// What is compared, if that is not the whole payload.
    identity: Option<Stored>,
    /// `None` if the arguments are only span attributes.
    pub payload: Option<Fingerprints>,
    pub labels: Box<[Label]>,
    /// The payload without the IDs that the caller made up, if it has any.
    without_ids: Option<Arc<Self>>,
}

#[derive(Clone, Debug)]
struct Stored {
    text: Box<str>,
    is_shortened: bool,
}

impl Arguments {
    /// A request body or a tool's input.
    pub(crate) fn from_payload(fields: Map<String, Value>) -> Self {
        Self::from_value(&Value::Object(fields))
    }

    fn from_value(value: &Value) -> Self {
        let unified = spelling::unified_value(value);
        Self {
            payload: Some(payload::fingerprints(unified.as_ref().unwrap_or(value))),
            json: stored(value),
            identity: unified.as_ref().map(stored),
            labels: Box::default(),
            without_ids: None,
        }
    }

    /// Like [`Self::from_payload`], and recognises the IDs that a caller makes up for `operation`.
    pub(crate) fn of_operation(operation: &str, fields: Map<String, Value>) -> Self {
        let value = Value::Object(fields);
        Self { without_ids: Self::without_made_up_ids(&value, operation), ..Self::from_value(&value) }
    }

    fn without_made_up_ids(payload: &Value, operation: &str) -> Option<Arc<Self>> {
        caller_ids::remove(payload, operation).map(|rest| Arc::new(Self::from_value(&rest)))
    }

    /// The application's own attributes on a span.
    pub(crate) fn from_attributes(operation: &str, attributes: Map<String, Value>) -> Self {
        let labels = attributes.iter().filter_map(|(name, value)| {
            let kind = match LabelKind::of(name)? {
                LabelKind::Object if caller_ids::is_named_as_made_up(name, operation) => LabelKind::MadeUp,
                kind => kind,
            };
            Some(Label { kind, name: Fingerprint::of(name), value: Fingerprint::of(spelling::unified(&plain(value))) })
        });
        Self {
            labels: labels.collect(),
            json: stored(&Value::Object(attributes)),
            identity: None,
            payload: None,
            without_ids: None,
        }
    }

    /// Compares by `identity` instead of the whole payload.
    pub(crate) fn identified_by(self, operation: &str, identity: &Value) -> Self {
        let unified = spelling::unified_value(identity);
        let identity = unified.as_ref().unwrap_or(identity);
        Self {
            payload: Some(payload::fingerprints(identity)),
            identity: Some(stored(identity)),
            without_ids: Self::without_made_up_ids(identity, operation),
            ..self
        }
    }

    /// The same arguments for every comparison, with other fields to show.
    pub(crate) fn shown_as(&self, fields: &Value) -> Self {
        let identity = self.identity.as_ref().unwrap_or(&self.json).clone();
        Self {
            json: stored(fields),
            identity: Some(identity),
            payload: self.payload,
            labels: self.labels.clone(),
            without_ids: self.without_ids.clone(),
        }
    }

    /// Identifies the payload apart from its made-up IDs. `None` if it has none.
    pub(crate) fn payload_without_ids(&self) -> Option<Fingerprints> {
        self.without_ids.as_ref()?.payload
    }

    pub(crate) fn to_map(&self) -> Map<String, Value> {
        serde_json::from_str(&self.json.text).unwrap_or_default()
    }

    pub(crate) fn stored_bytes(&self) -> usize {
        let identity_bytes = self.identity.as_ref().map_or(0, |identity| identity.text.len());
        let copy_bytes = self.without_ids.as_ref().map_or(0, |copy| size_of::<Self>() + copy.stored_bytes());
        self.json.text.len() + identity_bytes + copy_bytes + size_of_val(&*self.labels)
    }

    /// About how much memory the result of [`Self::to_map`] takes besides its text.
    pub(crate) fn tree_bytes(&self) -> usize {
        json_size::tree_bytes(self.json.text.as_bytes())
    }

    /// Whether [`Self::may_be_reworded_as`] sees only the start of each long value.
    pub(crate) fn is_shortened(&self) -> bool {
        self.identity.as_ref().unwrap_or(&self.json).is_shortened
    }

    fn compared(&self) -> Map<String, Value> {
        serde_json::from_str(&self.identity.as_ref().unwrap_or(&self.json).text).unwrap_or_default()
    }

    /// Whether `other` may be the same request in other words, as when a model writes a retry from memory.
    pub(crate) fn may_be_reworded_as(&self, other: &Self) -> bool {
        if let (Some(own), Some(other)) = (&self.without_ids, &other.without_ids)
            && (own.payload == other.payload || own.may_be_reworded_as(other))
        {
            return true;
        }

        let mut comparison = Comparison::default();
        comparison.add_objects(&self.compared(), &other.compared());
        // Nothing changed if the difference lies in a part that was not stored.
        comparison.has_change && comparison.has_match && !comparison.has_conflict
    }
}

fn stored(value: &Value) -> Stored {
    let json = value.to_string();
    if json.len() <= STORED_BYTES_MAX {
        return Stored { text: json.into(), is_shortened: false };
    }
    let fields = value.as_object().into_iter().flatten().take(SHORTENED_FIELDS_MAX);
    let short = Value::Object(fields.map(|(name, field)| (name.clone(), shortened(field))).collect());
    Stored { text: short.to_string().into(), is_shortened: true }
}

/// The start of a long value, and a hash that keeps different values different.
fn shortened(value: &Value) -> Value {
    let text = plain(value);
    match text.char_indices().nth(SHORTENED_CHARS_MAX) {
        Some((end, _)) => {
            format!("{}... ({})", &text[..end], retryscope_core::model::key::fingerprint(text.as_bytes())).into()
        }
        None => value.clone(),
    }
}

/// A field-by-field comparison of two payloads.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
struct Comparison {
    has_match: bool,
    has_change: bool,
    /// Whether a value changed that is not prose, such as an id or an amount.
    has_conflict: bool,
    /// Whether both have the same `title`. It identifies the object, so a changed number in other prose is no conflict.
    has_same_title: bool,
}

impl Comparison {
    fn add_objects(&mut self, first: &Map<String, Value>, second: &Map<String, Value>) {
        let added: HashSet<&Value> =
            second.iter().filter(|(name, _)| !first.contains_key(*name)).map(|(_, value)| value).collect();
        self.has_change |= !added.is_empty();
        self.has_same_title |= first.get("title").is_some_and(|title| second.get("title") == Some(title));

        for (name, value) in first {
            match second.get(name) {
                Some(other) if may_change_in_retry(name, value, other) => {
                    self.has_change |= value != other;
                }
                Some(other) if name == "title" && is_other_title(value, other) => self.has_conflict = true,
                Some(other) => self.add(value, other),
                None => {
                    self.has_change = true;
                    // The field may have been renamed, as from `-t` to `--title`.
                    self.has_match |= value.as_str().is_some_and(|text| !text.is_empty()) && added.contains(value);
                }
            }
        }
    }

    fn add(&mut self, first: &Value, second: &Value) {
        match (first, second) {
            _ if first == second => self.has_match = true,
            (Value::Object(first), Value::Object(second)) => self.add_objects(first, second),
            _ if is_sublist(first, second) || is_sublist(second, first) => {
                self.has_change = true;
                self.has_match = true;
            }
            (Value::Array(first), Value::Array(second)) if first.len() == second.len() => {
                first.iter().zip(second).for_each(|(first, second)| self.add(first, second));
            }
            _ => self.add_texts(&plain(first), &plain(second)),
        }
    }

    fn add_texts(&mut self, first: &str, second: &str) {
        self.has_change = true;
        // A changed single word, such as an id, means another task. In prose, only a replaced number does.
        let is_prose = [first, second].iter().any(|text| text.split_whitespace().nth(1).is_some());
        let has_other_number = !self.has_same_title && replaces_number(first, second);

        let first = vocabulary(first);
        let second = vocabulary(second);
        let is_alike = 2 * first.intersection(&second).count() >= first.len().max(second.len());
        // A long text that was written anew has other numbers, too.
        let is_rewritten = !is_alike && first.len().min(second.len()) >= LONG_TEXT_WORDS;
        if first != second && (!is_prose || (has_other_number && !is_rewritten)) {
            self.has_conflict = true;
        }
        self.has_match |= is_alike;
    }
}

/// Whether the list `whole` has all the items of `part`, in any order. A `part` that is no list counts as one item.
fn is_sublist(part: &Value, whole: &Value) -> bool {
    let part = part.as_array().map_or(std::slice::from_ref(part), Vec::as_slice);
    let whole: HashSet<&Value> = whole.as_array().into_iter().flatten().collect();
    !part.is_empty() && part.iter().all(|item| whole.contains(item))
}

/// A title names its object, so a retry keeps at least a third of its words.
fn is_other_title(first: &Value, second: &Value) -> bool {
    let [first, second] = [first, second].map(|title| vocabulary(&plain(title)));
    3 * first.intersection(&second).count() < first.len().min(second.len())
}

/// Whether a field describes the attempt rather than the task, as `retry_count` does.
pub(crate) fn is_retry_setting(name: &str) -> bool {
    words::lists_any(RETRY_SETTINGS, &words::split(name))
}

fn may_change_in_retry(name: &str, first: &Value, second: &Value) -> bool {
    // A client may generate an id for each attempt, unless the id refers to something that exists.
    let is_generated = first != second
        && [first, second].into_iter().all(is_uuid)
        && !matches!(LabelKind::of(name), Some(LabelKind::Object | LabelKind::Detail));
    is_generated || is_retry_setting(name) || fields::role(name) != fields::Role::Argument
}

/// Whether a field is named after one run or attempt, as `run_id` is.
pub(super) fn names_run(name: &str) -> bool {
    words::split(name).iter().any(|word| words::lists(PER_ATTEMPT, word) || words::lists("job workflow step", word))
}

/// A UUID with or without hyphens, or a ULID, after any prefix such as `ord_`.
pub(super) fn is_uuid(value: &Value) -> bool {
    let Some(text) = value.as_str() else { return false };
    let parts: Vec<&str> = text.rsplit(['-', '_', ':']).take(5).collect();
    let is_hex = parts[0].len() == 32 && parts[0].bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_ulid =
        parts[0].len() == 26 && parts[0].starts_with('0') && parts[0].bytes().all(|byte| byte.is_ascii_alphanumeric());
    is_hex || is_ulid || parts.iter().map(|part| part.len()).eq([12, 4, 4, 4, 8])
}

/// Whether each text has a number of its own after the same word, as in `order 17` and `order 18`.
fn replaces_number(first: &str, second: &str) -> bool {
    !words_before_own_numbers(first, second).is_disjoint(&words_before_own_numbers(second, first))
}

/// The word before each number that `text` has and `other` lacks. It is empty at the start of the text.
fn words_before_own_numbers(text: &str, other: &str) -> BTreeSet<String> {
    let other_words = vocabulary(other);
    let mut found = BTreeSet::new();
    let mut previous = String::new();
    for word in normalized_words(text) {
        if word.contains(|letter: char| letter.is_ascii_digit()) && !other_words.contains(&word) {
            found.insert(previous);
        }
        previous = word;
    }
    found
}

fn vocabulary(text: &str) -> BTreeSet<String> {
    normalized_words(text).collect()
}

fn normalized_words(text: &str) -> impl Iterator<Item = String> {
    let words = text.split_whitespace().map(|word| word.trim_matches(|letter: char| ".,;:!?()\"'#".contains(letter)));
    // `20.00`, `20.0` and `20` are the same amount.
    words.map(|word| word.trim_end_matches(".00").trim_end_matches(".0").to_lowercase())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn prose_and_formatting_may_change_in_a_retry_but_ids_and_amounts_may_not() {
        let arguments = |value: Value| Arguments::from_payload(value.as_object().unwrap().clone());
        let original = arguments(json!({"to": "ann", "amount": 49, "body": "Order 17 has shipped."}));
        for (changed, expected) in [
            (json!({"to": "ann", "amount": 49, "body": "Good news: it is on its way!"}), true),
            (json!({"to": "Ann", "amount": "49.00", "body": "Order 17 has shipped."}), true),
            (json!({"to": "ann", "amount": 49, "body": "Order 17 has shipped.", "urgent": true}), true),
            (json!({"to": "ann", "amount": 49, "body": "Order 18 has shipped."}), false),
            (json!({"to": "bob", "amount": 49, "body": "Order 17 has shipped."}), false),
            (json!({"to": "ann", "amount": -49, "body": "Order 17 has shipped."}), false),
        ] {
            assert_eq!(original.may_be_reworded_as(&arguments(changed.clone())), expected, "{changed}");
        }
    }
}
