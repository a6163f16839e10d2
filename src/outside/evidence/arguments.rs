//! What a logged call asked for: its payload or, if that was not recorded, the attributes of its OpenTelemetry span.
//!
//! A payload is compared with other payloads to find retries. A model may *reword* a call when it retries: its prose
//! changes, but its ids and amounts do not. "Order 17 has shipped" may become "Order 17 is on its way", but not "Order
//! 18 has shipped".
//!
//! Without a payload, calls are compared by their *labels*. A label is an attribute that helps to identify a task, such
//! as `order.id`.
//!
//! A caller may make up a new ID for each attempt, such as a `client_order_id`. So a payload is also compared without
//! such *made-up IDs*. The functions at the end of this file recognise other parts that can change between attempts,
//! such as `retry_count`, or a UUID in `run_id`.

mod rewording;

use std::sync::Arc;

use retryscope_core::model::json::unquoted_text;
use serde_json::{Map, Value};

use super::payload::{self, Fingerprint, Fingerprints};
use super::{caller_ids, fields, json_size, spelling, words};

/// Longer arguments are stored in shortened form. Their hashes still cover the full text, but the test for a rewording
/// sees only the shortened text.
const STORED_BYTES_MAX: usize = 16 * 1024;
const SHORTENED_FIELDS_MAX: usize = 50;
const SHORTENED_CHARS_MAX: usize = 200;

/// Words in the names of attributes that describe one attempt, its result or its environment.
const PER_ATTEMPT_WORDS: &str = "attempt attempts try tries retry retries resend seq sequence request req call \
    invocation execution exec run span trace correlation nonce time timestamp at ts date duration elapsed latency \
    delay backoff timeout deadline worker pod host instance node replica thread connection conn error status state \
    result response outcome ms remaining";
/// The same for the fields of a payload. The list is shorter, because there a date or a status is a real argument.
const RETRY_SETTING_WORDS: &str =
    "attempt attempts try tries retry retries resend nonce timestamp timeout deadline wait";

// The words that give an attribute its `LabelKind`.
const OBJECT_WORDS: &str = "order invoice payment charge booking reservation shipment parcel item ticket document \
    refund transfer subscription cart checkout";
const DETAIL_WORDS: &str = "customer user account tenant recipient email amount price quantity sku product";
const IDENTIFIER_WORDS: &str = "id uid uuid ref reference number no name";

/// What a span attribute says about a call's task, judged by its name.
///
/// | Kind | Equal values | Different values |
/// |---|---|---|
/// | `ObjectId` | Suggest a retry | Rule out a retry |
/// | `MadeUpId` | Suggest a retry | Leave a retry possible |
/// | `SharedDetail` | Say little | Rule out a retry |
/// | `OtherId` | Say little | Leave a retry possible |
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum LabelKind {
    /// The subject of a task, such as `order.id`.
    ObjectId,
    /// An ID that the caller made up, such as `client_order_id`.
    MadeUpId,
    /// Something that many tasks share, such as `customer`.
    SharedDetail,
    /// Any other ID. It may name the task or the attempt.
    OtherId,
}

impl LabelKind {
    /// `None` if the attribute says nothing about the task, as with `retry.count` or `note`.
    ///
    /// If the words of a name suggest several kinds, the first branch wins. So `order.id` is an `ObjectId`, but
    /// `order.customer.id` is a `SharedDetail`, and `order.request.id` is `None`. The result is never `MadeUpId`,
    /// because that kind also depends on the tool's name.
    pub(crate) fn from_attribute_name(name: &str) -> Option<Self> {
        let words = words::split(name);
        let has_any = |list| words::list_contains_any(list, &words);
        let last = words.last()?;
        let is_identifier = words::list_contains(IDENTIFIER_WORDS, last);
        if has_any(PER_ATTEMPT_WORDS) || fields::is_volatile(name) || fields::is_free_text(last) {
            None
        } else if has_any(DETAIL_WORDS) {
            Some(Self::SharedDetail)
        } else if has_any(OBJECT_WORDS) && (is_identifier || words::list_contains(OBJECT_WORDS, last)) {
            Some(Self::ObjectId)
        } else {
            is_identifier.then_some(Self::OtherId)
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
    shown_json: StoredJson,
    /// What is compared, if that differs from what is shown: a part of the payload, or its normalised Unicode spelling.
    compared_json: Option<StoredJson>,
    /// Hashes of the payload, from exact to tolerant of rewording. `None` if the arguments are only span attributes.
    pub fingerprints: Option<Fingerprints>,
    pub labels: Box<[Label]>,
    /// The payload without the IDs that the caller made up, such as `client_order_id`. `None` if it has no such ID.
    without_ids: Option<Arc<Self>>,
}

#[derive(Clone, Debug)]
struct StoredJson {
    text: Box<str>,
    is_shortened: bool,
}

impl Arguments {
    /// A request body or a tool's input.
    pub(crate) fn from_payload(fields: Map<String, Value>) -> Self {
        Self::from_value(&Value::Object(fields))
    }

    fn from_value(value: &Value) -> Self {
        let normalized = spelling::normalized_if_changed(value);
        Self {
            fingerprints: Some(payload::fingerprints(normalized.as_ref().unwrap_or(value))),
            shown_json: StoredJson::new(value),
            compared_json: normalized.as_ref().map(StoredJson::new),
            labels: Box::default(),
            without_ids: None,
        }
    }

    /// Like [`Self::from_payload`], and recognises the IDs that a caller makes up for this tool or route.
    pub(crate) fn from_payload_of_tool(tool_or_route: &str, fields: Map<String, Value>) -> Self {
        let value = Value::Object(fields);
        Self { without_ids: Self::without_made_up_ids(&value, tool_or_route), ..Self::from_value(&value) }
    }

    fn without_made_up_ids(payload: &Value, tool_or_route: &str) -> Option<Arc<Self>> {
        let without_ids = caller_ids::without_made_up_ids(payload, tool_or_route)?;
        Some(Arc::new(Self::from_value(&without_ids)))
    }

    /// The application's own attributes on a span.
    pub(crate) fn from_attributes(tool_or_route: &str, attributes: Map<String, Value>) -> Self {
        let labels = attributes.iter().filter_map(|(name, value)| {
            let kind = match LabelKind::from_attribute_name(name)? {
                LabelKind::ObjectId if caller_ids::is_named_as_made_up(name, tool_or_route) => LabelKind::MadeUpId,
                kind => kind,
            };
            Some(Label {
                kind,
                name: Fingerprint::of(name),
                value: Fingerprint::of(spelling::normalized_text(&unquoted_text(value))),
            })
        });
        Self {
            labels: labels.collect(),
            shown_json: StoredJson::new(&Value::Object(attributes)),
            compared_json: None,
            fingerprints: None,
            without_ids: None,
        }
    }

    /// Changes what is compared, but not what is shown. For a shell command, `compared` omits options such as
    /// `--timeout`.
    pub(crate) fn with_compared_payload(self, tool_or_route: &str, compared: &Value) -> Self {
        let normalized = spelling::normalized_if_changed(compared);
        let compared = normalized.as_ref().unwrap_or(compared);
        Self {
            fingerprints: Some(payload::fingerprints(compared)),
            compared_json: Some(StoredJson::new(compared)),
            without_ids: Self::without_made_up_ids(compared, tool_or_route),
            ..self
        }
    }

    /// Changes what is shown, but not what is compared.
    pub(crate) fn with_shown_payload(&self, fields: &Value) -> Self {
        Self {
            shown_json: StoredJson::new(fields),
            compared_json: Some(self.compared().clone()),
            fingerprints: self.fingerprints,
            labels: self.labels.clone(),
            without_ids: self.without_ids.clone(),
        }
    }

    /// `None` if the payload has no made-up IDs.
    pub(crate) fn fingerprints_without_made_up_ids(&self) -> Option<Fingerprints> {
        self.without_ids.as_ref()?.fingerprints
    }

    pub(crate) fn to_shown_map(&self) -> Map<String, Value> {
        self.shown_json.to_map()
    }

    pub(crate) fn stored_bytes(&self) -> usize {
        let compared_bytes = self.compared_json.as_ref().map_or(0, |compared| compared.text.len());
        let copy_bytes = self.without_ids.as_ref().map_or(0, |copy| size_of::<Self>() + copy.stored_bytes());
        self.shown_json.text.len() + compared_bytes + copy_bytes + size_of_val(&*self.labels)
    }

    /// About how much memory the result of [`Self::to_shown_map`] takes besides its text.
    pub(crate) fn tree_bytes(&self) -> usize {
        json_size::tree_bytes(self.shown_json.text.as_bytes())
    }

    /// Whether [`Self::may_be_reworded_as`] sees only the start of each long value.
    pub(crate) fn is_shortened(&self) -> bool {
        self.compared().is_shortened
    }

    fn compared(&self) -> &StoredJson {
        self.compared_json.as_ref().unwrap_or(&self.shown_json)
    }

    /// Whether `other` may be the same request in other words, as when a model writes a retry from memory.
    pub(crate) fn may_be_reworded_as(&self, other: &Self) -> bool {
        // A retry may have new made-up IDs, so the payloads are first compared without them.
        if let (Some(own), Some(other)) = (&self.without_ids, &other.without_ids)
            && (own.fingerprints == other.fingerprints || own.may_be_reworded_as(other))
        {
            return true;
        }

        rewording::may_be_rewording(&self.compared().to_map(), &other.compared().to_map())
    }
}

impl StoredJson {
    fn new(value: &Value) -> Self {
        let json = value.to_string();
        if json.len() <= STORED_BYTES_MAX {
            return Self { text: json.into(), is_shortened: false };
        }
        let fields = value.as_object().into_iter().flatten().take(SHORTENED_FIELDS_MAX);
        let short = Value::Object(fields.map(|(name, field)| (name.clone(), shortened(field))).collect());
        Self { text: short.to_string().into(), is_shortened: true }
    }

    fn to_map(&self) -> Map<String, Value> {
        serde_json::from_str(&self.text).unwrap_or_default()
    }
}

/// The start of a long value, and a hash that keeps different values different.
fn shortened(value: &Value) -> Value {
    let text = unquoted_text(value);
    match text.char_indices().nth(SHORTENED_CHARS_MAX) {
        Some((end, _)) => {
            format!("{}... ({})", &text[..end], retryscope_core::model::key::fingerprint(text.as_bytes())).into()
        }
        None => value.clone(),
    }
}

/// Whether a retry may give a field any new value, as with `retry_count`.
pub(crate) fn is_retry_setting(name: &str) -> bool {
    words::list_contains_any(RETRY_SETTING_WORDS, &words::split(name))
}

/// Whether a field describes one execution of a job, as `run_id`, `status` and `host` do. A UUID in such a field may
/// change if the job restarts.
pub(super) fn is_job_execution_field(name: &str) -> bool {
    words::split(name)
        .iter()
        .any(|word| words::list_contains(PER_ATTEMPT_WORDS, word) || words::list_contains("job workflow step", word))
}

/// A UUID with or without hyphens, or a ULID, after any prefix such as `ord_`.
pub(super) fn is_uuid_or_ulid(value: &Value) -> bool {
    const UUID_GROUP_LENGTHS: [usize; 5] = [8, 4, 4, 4, 12];
    const UUID_DIGITS: usize = 32;
    const ULID_CHARS: usize = 26;

    let Some(text) = value.as_str() else { return false };
    let groups_from_end = text.rsplit(['-', '_', ':']).take(UUID_GROUP_LENGTHS.len());
    let last = groups_from_end.clone().next().unwrap_or_default();
    let is_unhyphenated_uuid = last.len() == UUID_DIGITS && last.bytes().all(|byte| byte.is_ascii_hexdigit());
    // A ULID starts with its time, whose first digit stays 0 for another thousand years.
    let is_ulid =
        last.len() == ULID_CHARS && last.starts_with('0') && last.bytes().all(|byte| byte.is_ascii_alphanumeric());
    is_unhyphenated_uuid || is_ulid || groups_from_end.map(str::len).eq(UUID_GROUP_LENGTHS.into_iter().rev())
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
