//! The evidence that a response gives about effects.
//!
//! A [`Response`] keeps an [`Outcome`], and *fingerprints* (hashes) of the object that the service returned.
//! [`estimate`] counts effects from those. For example, the successes `{"id": 1}` and `{"id": 2}` prove two effects,
//! while status 504 followed by `{"id": 1}` means one or two.
//!
//! It is not always clear which id is the object's. Each id that could be is a *candidate*. Take the body
//! `{"authorId": 7, "commentId": 1, "reqId": 5, "requestId": 9}`:
//!
//! - `authorId` is the first candidate, and is taken for the object's id. It is the *primary id*.
//! - `commentId` is another candidate: a *further id*.
//! - `reqId` is a further id too. But it probably identifies only the request, so it is also called a *tracing id*.
//! - `requestId` certainly identifies the request, so it is no candidate.
//!
//! A second response is compared with that body as follows:
//!
//! | What has changed | A second object is | The methods that return true |
//! |---|---|---|
//! | Nothing, or `requestId` | Ruled out | `is_surely_same_object` |
//! | `reqId` | Unlikely | `differs_only_in_further_id` |
//! | `commentId` | Suspected | `differs_only_in_further_id`, `suggests_second_object` |
//! | `authorId` | Proven | `is_distinct_from` |
//!
//! `names_same_object` and `names_other_object` compare only the primary ids, or else the `Location` headers. Without
//! either, both are false, but `is_distinct_from` still compares the text: "Created order 2" after "Created order 1"
//! proves a second object.

use std::collections::HashSet;

use retryscope_core::model::json::unquoted_text;
use retryscope_core::trace::Verdict;
use serde_json::Value;

use super::payload::{self, Fingerprint};
use super::reader::{self, CallInfo, Classification, RawResponse, Reason, ResponseKind};
use super::{fields, outline};

/// How a request ended at the service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Succeeded, without a replay marker.
    Success,
    /// Succeeded, and marked as the replay of an earlier response.
    Replay,
    /// Queued for later, as with 202 or an MCP task handle.
    Accepted,
    /// Neither an effect nor a failure: the service needs more input first.
    Interim,
    /// Definitely had no effect.
    Rejected,
    /// May or may not have had an effect: any failure that is not known to be a rejection.
    Ambiguous,
    /// The client may take it for a success, but it proves none: an undecodable body, 301 or 302.
    Unreadable,
}

impl Outcome {
    /// An error counts as a possible effect unless it is a clear rejection.
    pub(crate) const fn from_classification(classification: Classification) -> Self {
        match (classification.kind, classification.reason) {
            (_, Reason::InputRequired) => Self::Interim,
            (_, Reason::Unreadable) => Self::Unreadable,
            // `KeyInUse` means that another request with the same idempotency key is running. Any effect is counted for
            // that other request.
            (ResponseKind::Rejection, _) | (_, Reason::KeyInUse) => Self::Rejected,
            (ResponseKind::Success, _) => Self::Success,
            (ResponseKind::Pending, _) => Self::Accepted,
            (ResponseKind::OrdinaryError | ResponseKind::AmbiguousError, _) => Self::Ambiguous,
        }
    }

    pub(super) const fn rules_out_effect(self) -> bool {
        matches!(self, Self::Replay | Self::Rejected | Self::Interim)
    }

    /// Whether a client that receives it has no reason to retry.
    pub const fn looks_successful(self) -> bool {
        matches!(self, Self::Success | Self::Replay | Self::Accepted | Self::Unreadable)
    }
}

/// A response, reduced to its outcome and fingerprints of the object that it describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Response {
    pub outcome: Outcome,
    /// The HTTP status, if there was one.
    pub status: Option<u16>,
    /// `Retry-After`, in seconds.
    pub retry_after_s: Option<u16>,
    /// The best guess at the returned object's id.
    primary_id: Option<Fingerprint>,
    location: Option<Fingerprint>,
    body: Option<BodyFingerprints>,
    /// Whether this comes from a tool that is assumed to execute every call. Set by [`Self::as_execution`].
    pub(super) each_success_is_effect: bool,
    /// Whether the response seems to say that another request is using its idempotency key, as status 409 does.
    pub(super) claims_key_in_use: bool,
    /// Whether the connection ended within the body.
    pub(crate) is_broken: bool,
}

/// "Created order 1" and "Created order 2" have the same `wording` and different `numbers`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct BodyFingerprints {
    /// The words that contain a digit.
    numbers: Fingerprint,
    /// All other words.
    wording: Fingerprint,
    /// The primary id together with the further ids.
    candidate_ids: Fingerprint,
    has_several_ids: bool,
    /// The candidates without the tracing ids. `None` if fewer than two remain, so that there is no further id.
    non_tracing_ids: Option<IdList>,
    field_names: Option<Fingerprint>,
}

/// A hash of each id, in order. It has a fixed size, because a `Response` is `Copy`, and one is kept for every call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct IdList {
    /// Padded with the hash of `null`.
    first: [u32; Self::SEPARATE_IDS_MAX],
    /// All remaining ids together.
    rest: Fingerprint,
    length: usize,
}

impl IdList {
    const SEPARATE_IDS_MAX: usize = 16;

    fn of(ids: &[String]) -> Self {
        Self {
            first: std::array::from_fn(|index| Self::short_hash(ids.get(index).map_or("null", String::as_str))),
            rest: Fingerprint::of(ids.get(Self::SEPARATE_IDS_MAX..)),
            length: ids.len(),
        }
    }

    fn short_hash(id: &str) -> u32 {
        (Fingerprint::of(id).bits() >> 32) as u32
    }

    /// Whether `later` differs only at the positions at which this list has `null`.
    fn is_completed_by(&self, later: &Self) -> bool {
        let null = Self::short_hash("null");
        let keeps_set_ids = self.first.into_iter().zip(later.first).all(|(id, later)| id == null || id == later);
        keeps_set_ids && self.rest == later.rest && self.length == later.length
    }
}

impl Response {
    /// Stands in for a response that has not arrived.
    pub(super) const ABSENT: Self = Self::new(Outcome::Ambiguous);

    pub const fn new(outcome: Outcome) -> Self {
        Self {
            outcome,
            status: None,
            retry_after_s: None,
            primary_id: None,
            location: None,
            body: None,
            each_success_is_effect: false,
            claims_key_in_use: false,
            is_broken: false,
        }
    }

    /// A response that broke off. Its status proves nothing, because the rest of the body may have reported an error.
    pub(crate) const fn broken() -> Self {
        Self { is_broken: true, ..Self::new(Outcome::Ambiguous) }
    }

    /// Adds the object id and fingerprint of a body. The outcome does not change.
    pub fn with_body(self, body: &Value) -> Self {
        Self { primary_id: object_id(body).map(Fingerprint::of), body: Some(BodyFingerprints::of(body)), ..self }
    }

    /// Marks this as the result of a tool that is assumed to execute every call. The lab's ledger then counts each
    /// success without an idempotency key as an effect, even if the tool always returns the same "OK".
    pub const fn as_execution(self) -> Self {
        Self { each_success_is_effect: true, ..self }
    }

    /// Classifies an HTTP response. `body` is decompressed, or `None` if it could not be read.
    pub fn http<'a>(status: u16, headers: impl IntoIterator<Item = (&'a str, &'a str)>, body: Option<&[u8]>) -> Self {
        let mut location = None;
        let mut retry_after_s = None;
        let mut is_replay = false;
        let mut is_json = false;
        for (name, value) in headers {
            match name.to_ascii_lowercase().as_str() {
                "location" => location = Some(Fingerprint::of(value)),
                "retry-after" => retry_after_s = value.trim().parse().ok(),
                "content-type" => is_json = value.to_ascii_lowercase().contains("json"),
                _ => is_replay |= fields::marks_replay(name, value),
            }
        }

        let body = body.and_then(|body| parse_body(body, is_json));
        let classification = reader::classify(RawResponse::Http { status, body: body.as_ref() }, CallInfo::default());
        let claims_key_in_use = classification.reason == Reason::KeyInUse;
        let outcome = match Outcome::from_classification(classification) {
            Outcome::Success | Outcome::Accepted if is_replay => Outcome::Replay,
            outcome => outcome,
        };
        let response = Self { status: Some(status), retry_after_s, location, claims_key_in_use, ..Self::new(outcome) };
        body.map_or(response, |body| response.with_body(&body))
    }

    /// Whether two responses have the same primary id, or else the same `Location`. `None` if neither can be compared.
    pub fn same_object(&self, other: &Self) -> Option<bool> {
        if let (Some(id), Some(other_id)) = (self.primary_id, other.primary_id) {
            return Some(id == other_id);
        }
        Some(self.location? == other.location?)
    }

    pub(super) fn names_same_object(&self, other: &Self) -> bool {
        self.same_object(other) == Some(true)
    }

    pub(super) fn names_other_object(&self, other: &Self) -> bool {
        self.same_object(other) == Some(false)
    }

    pub(super) fn has_comparable_id(&self, other: &Self) -> bool {
        self.same_object(other).is_some()
    }

    /// Whether the primary ids are equal, but a further id has changed.
    ///
    /// True for `{"authorId": 7, "commentId": 1}` and `{"authorId": 7, "commentId": 2}`, which may be two comments.
    /// False if either has only one id, because the same `{"orderId": 7}` may gain a `paymentId` later.
    pub(crate) fn differs_only_in_further_id(&self, other: &Self) -> bool {
        let (Some(body), Some(other_body)) = (self.body, other.body) else { return false };
        let has_same_primary_id = self.primary_id.is_some() && self.primary_id == other.primary_id;
        has_same_primary_id
            && body.has_several_ids
            && other_body.has_several_ids
            && body.candidate_ids != other_body.candidate_ids
    }

    /// Whether the primary id or `Location` is the same, and no further id has changed. This recognises a replay.
    pub(crate) fn is_surely_same_object(&self, other: &Self) -> bool {
        self.names_same_object(other) && !self.differs_only_in_further_id(other)
    }

    /// Whether the primary ids are equal, but a further id such as `commentId` has changed. A new tracing id does not
    /// count, because even a replay may have one.
    pub(crate) fn suggests_second_object(&self, other: &Self) -> bool {
        let (Some(body), Some(other_body)) = (self.body, other.body) else { return false };
        let (Some(ids), Some(other_ids)) = (body.non_tracing_ids, other_body.non_tracing_ids) else { return false };
        self.differs_only_in_further_id(other) && ids != other_ids
    }

    /// Whether `later` changes only ids that were null, as when an order's `paymentId` has been set since.
    pub(crate) fn has_only_null_ids_changed_by(&self, later: &Self) -> bool {
        let ids = |response: &Self| response.body?.non_tracing_ids;
        ids(self).zip(ids(later)).is_some_and(|(ids, later_ids)| ids.is_completed_by(&later_ids))
    }

    /// Whether the bodies are equal apart from volatile fields and timestamps.
    pub fn same_body(&self, other: &Self) -> bool {
        let content = |response: &Self| response.body.map(|body| (body.numbers, body.wording));
        content(self) == content(other)
    }

    /// Whether the bodies differ at most in words that contain a digit.
    pub(crate) fn same_wording(&self, other: &Self) -> bool {
        self.body.map(|body| body.wording) == other.body.map(|body| body.wording)
    }

    /// Whether this provably describes another object than `other`. False if the responses leave that open.
    pub fn is_distinct_from(&self, other: &Self) -> bool {
        if let Some(is_same) = self.same_object(other) {
            return !is_same;
        }
        // There are no ids to compare. After "Created order 1", "Created order 2" shows a second order. Other wording,
        // such as "Already done 5 s ago", proves nothing, because its number may mean something else.
        let (Some(own), Some(other)) = (self.body, other.body) else { return false };
        own.wording == other.wording && own.numbers != other.numbers
    }

    /// A hash that identifies an object within one task: by its id, its `Location` or the numbers in its body.
    pub(super) fn object_fingerprint(&self) -> Option<Fingerprint> {
        self.primary_id.or(self.location).or(self.body.map(|body| body.numbers))
    }

    /// A hash that identifies an object across tasks: by both its id and its body. The id alone is not enough there,
    /// because an order and an email may both have the id 1. `None` without an id.
    pub(super) fn id_and_body(&self) -> Option<Fingerprint> {
        self.primary_id.zip(self.body).map(|(id, body)| Fingerprint::of((id, body.numbers, body.wording)))
    }

    pub(super) fn field_names(&self) -> Option<Fingerprint> {
        self.body?.field_names
    }

    /// Whether the service may still be working on the request: the response broke off, never arrived, or is a timeout.
    pub(super) fn handler_may_be_running(&self) -> bool {
        let never_arrived = *self == Self::ABSENT;
        let by_status =
            self.status.map(|status| reader::classify(RawResponse::from_status(status), CallInfo::default()).reason);
        self.is_broken || never_arrived || matches!(by_status, Some(Reason::Timeout | Reason::ServerError(504)))
    }
}

/// JSON, or else text. `None` for broken JSON and for binary data, which may hide an error.
fn parse_body(body: &[u8], is_json: bool) -> Option<Value> {
    if let Some(value) = payload::parse(body) {
        return Some(value);
    }
    let text = String::from_utf8_lossy(body);
    let text = text.trim();
    let is_broken_json = text.starts_with('{') || (is_json && !text.is_empty());
    let is_binary = text.contains(|letter: char| letter.is_control() && !letter.is_whitespace());
    (!is_broken_json && !is_binary).then(|| text.into())
}

impl BodyFingerprints {
    fn of(value: &Value) -> Self {
        let ignore_nothing = |_: &str| false;
        let ids = candidate_ids(value, ignore_nothing);
        let non_tracing_ids = candidate_ids(value, fields::is_for_tracing);
        let mut body = Self {
            numbers: Fingerprint::of(()),
            wording: Fingerprint::of(()),
            candidate_ids: Fingerprint::of(&ids),
            has_several_ids: ids.len() > 1,
            non_tracing_ids: (non_tracing_ids.len() > 1).then(|| IdList::of(&non_tracing_ids)),
            field_names: outline::field_names_fingerprint(value),
        };
        body.add(value);
        body
    }

    /// Hashes each word of `value` into either `numbers` or `wording`.
    fn add(&mut self, value: &Value) {
        match value {
            Value::Object(object) => {
                for (name, field) in object {
                    let is_time = ["_at", "At", "time", "Time", "_ms", "Ms"].iter().any(|end| name.ends_with(end));
                    if !is_time && !fields::is_volatile(name) {
                        self.wording = Fingerprint::of((self.wording, name));
                        self.add(field);
                    }
                }
            }
            Value::Array(items) => items.iter().for_each(|item| self.add(item)),
            scalar => {
                for word in unquoted_text(scalar).split(|letter: char| !letter.is_alphanumeric() && letter != '-') {
                    let has_digit = word.bytes().any(|byte| byte.is_ascii_digit());
                    let part = if has_digit { &mut self.numbers } else { &mut self.wording };
                    *part = Fingerprint::of((*part, word));
                }
            }
        }
    }
}

/// The outermost `id`, `orderId` or similar in a body. Fields such as `request_id` and `customer_id` do not count.
pub fn object_id(body: &Value) -> Option<String> {
    payload::find_outermost(body, |value| {
        let present = || value.as_object().into_iter().flatten().filter(|(_, field)| !field.is_null());
        if let Some((_, id)) = present().find(|(name, _)| name.eq_ignore_ascii_case("id")) {
            return Some(unquoted_text(id));
        }
        present().find(|(name, _)| is_object_id_field(name)).map(|(_, id)| unquoted_text(id))
    })
}

/// Lists the ids, at any depth, that could identify the returned object. Fields whose name `is_ignored` are skipped.
/// A field named just `id` hides its object's other ids, so `{"id": 7, "workerId": 1}` gives only 7.
fn candidate_ids(value: &Value, is_ignored: fn(&str) -> bool) -> Vec<String> {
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
pub(super) fn is_object_id_field(name: &str) -> bool {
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

/// Whether a body, or any item of a batch, reports an error, as GraphQL and JSON-RPC do under status 200.
pub fn has_error(body: &Value) -> bool {
    reader::classify(RawResponse::Http { status: 200, body: Some(body) }, CallInfo::default()).kind.is_error()
}

/// Bounds on the number of effects of one task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct EffectRange {
    pub min: u32,
    pub max: u32,
}

impl EffectRange {
    /// The verdict that holds throughout the range, if there is one.
    pub fn verdict(self) -> Option<Verdict> {
        let verdict = Verdict::of(self.min);
        (verdict == Verdict::of(self.max)).then_some(verdict)
    }
}

/// Bounds the effects of one task from its responses alone.
pub fn estimate<'a>(responses: impl IntoIterator<Item = &'a Response>) -> EffectRange {
    let mut range = EffectRange::default();
    let mut first_success = None;
    let mut counted_objects = HashSet::new();
    let mut was_replayed = false;
    for response in responses {
        match response.outcome {
            Outcome::Success => {
                // Any success may be an effect.
                range.max += 1;

                // The first success proves an effect. A later one must clearly describe another object, which "Already
                // done" after "Created order 1" does not.
                let may_repeat_first = first_success.is_some_and(|first| !response.is_distinct_from(first));
                if may_repeat_first {
                    continue;
                }
                first_success.get_or_insert(response);

                // Each object counts once, so the orders 1, 2 and 2 prove two effects.
                if counted_objects.insert(response.object_fingerprint()) {
                    range.min += 1;
                }
            }
            // A replayed 202 only shows that the work was queued.
            Outcome::Replay => was_replayed |= response.status != Some(202),
            Outcome::Accepted | Outcome::Ambiguous | Outcome::Unreadable => range.max += 1,
            Outcome::Interim | Outcome::Rejected => {}
        }
    }

    // A replay shows that some earlier request took effect.
    if was_replayed { EffectRange { min: range.min.max(1), max: range.max.max(1) } } else { range }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_in_a_further_id_can_raise_a_doubt_but_proves_no_duplicate() {
        for (first, second, is_surely_same) in [
            // The id that changes could be that of the returned object.
            (r#"{"authorId":7,"commentId":null}"#, r#"{"authorId":7,"commentId":2}"#, false),
            (r#"{"authorId":7,"commentId":1}"#, r#"{"authorId":7,"commentId":2}"#, false),
            (r#"{"authorId":7,"commentId":1}"#, r#"{"authorId":7,"commentId":2,"parentId":1}"#, false),
            (r#"{"cartId":7,"request":{"id":"a1"}}"#, r#"{"cartId":7,"request":{"id":"a2"}}"#, false),
            (r#"{"cartId":7,"meta":{"reqId":1}}"#, r#"{"cartId":7,"meta":{"reqId":2}}"#, false),
            (
                r#"{"cartId":7,"ResponseMetadata":{"HostId":1}}"#,
                r#"{"cartId":7,"ResponseMetadata":{"HostId":2}}"#,
                false,
            ),
            // One response has no further id that could have changed.
            (r#"{"projectId":7,"task":{"id":3}}"#, r#"{"projectId":7}"#, true),
            (r#"{"orderId":7}"#, r#"{"orderId":7,"paymentId":3}"#, true),
            // A `requestId` never identifies the object.
            (r#"{"cartId":7,"requestId":1}"#, r#"{"cartId":7,"requestId":2}"#, true),
            // A plain `id` identifies the object, so other ids do not matter.
            (r#"{"id":7,"workerId":1}"#, r#"{"id":7,"workerId":2}"#, true),
        ] {
            let responses = [first, second].map(|body| Response::http(201, [], Some(body.as_bytes())));
            assert_eq!(estimate(&responses), EffectRange { min: 1, max: 2 }, "{first}");
            assert_eq!(responses[0].is_surely_same_object(&responses[1]), is_surely_same, "{first}");
        }
    }
}
