//! Reduces a service's response to the evidence that it gives about effects.
//!
//! For example, status 201 with `{"id": 1}` becomes a [`Response`] with [`Outcome::Success`], and with fingerprints of
//! the id and the body. If a retry then returns `{"id": 2}`, the fingerprints show that there are two objects.

mod body;
mod comparison;
mod effect_range;
mod ids;
mod replay_values;

use serde_json::Value;

use self::body::BodyFingerprints;
pub(super) use self::comparison::IdChange;
pub use self::effect_range::{EffectRange, estimate};
use self::ids::PrimaryIds;
pub(crate) use self::ids::is_object_id_field;
pub use self::ids::object_id;
pub(crate) use self::replay_values::ReplayValues;
use super::fields;
use super::payload::{self, Fingerprint};
use super::reader::{self, CallInfo, Classification, RawResponse, Reason, ResponseKind};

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
    /// The client may take it for a success, but the lab cannot tell. The body is undecodable, or the status is a 301
    /// or 302, which may lead to a login page.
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
    primary_ids: Option<PrimaryIds>,
    location: Option<Fingerprint>,
    body: Option<BodyFingerprints>,
    /// Whether this comes from a tool that is assumed to execute every call. Set by [`Self::as_execution`].
    pub(super) each_success_is_effect: bool,
    /// Whether the response seems to say that another request is using its idempotency key, as status 409 does.
    pub(super) claims_key_in_use: bool,
    /// Whether the connection ended within the body.
    pub(crate) is_broken: bool,
}

impl Response {
    /// Stands in for a response that has not arrived.
    pub(super) const ABSENT: Self = Self::new(Outcome::Ambiguous);

    pub const fn new(outcome: Outcome) -> Self {
        Self {
            outcome,
            status: None,
            retry_after_s: None,
            primary_ids: None,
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
        Self { primary_ids: PrimaryIds::of(body), body: Some(BodyFingerprints::of(body)), ..self }
    }

    /// One hash of all the [primary ids](ids).
    pub(crate) fn primary_id(&self) -> Option<Fingerprint> {
        self.primary_ids.map(|ids| ids.all)
    }

    /// Replaces the guess at the returned object's id.
    pub(crate) const fn with_primary_id(self, id: Fingerprint) -> Self {
        Self { primary_ids: Some(PrimaryIds::single(id)), ..self }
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
            // A replayed error stays an error, because `Replay` would claim that the original succeeded.
            Outcome::Success | Outcome::Accepted if is_replay => Outcome::Replay,
            outcome => outcome,
        };
        let response = Self { status: Some(status), retry_after_s, location, claims_key_in_use, ..Self::new(outcome) };
        body.map_or(response, |body| response.with_body(&body))
    }

    /// Whether the bodies are equal apart from fields such as `timestamp`.
    pub fn same_body(&self, other: &Self) -> bool {
        let content = |response: &Self| response.body.map(|body| (body.numbers, body.wording));
        content(self) == content(other)
    }

    /// Whether the bodies are equal apart from their numbers, as "Created order 1" and "Created order 2" are.
    pub(crate) fn same_wording(&self, other: &Self) -> bool {
        self.body.map(|body| body.wording) == other.body.map(|body| body.wording)
    }

    /// A hash that identifies an object within one task: by its id, its `Location` or the numbers in its body.
    pub(super) fn object_fingerprint(&self) -> Option<Fingerprint> {
        self.primary_id().or(self.location).or(self.body.map(|body| body.numbers))
    }

    /// A hash that identifies an object across tasks: by both its id and its body. The id alone is not enough there,
    /// because an order and an email may both have the id 1. `None` without an id.
    pub(super) fn id_and_body(&self) -> Option<Fingerprint> {
        self.primary_id().zip(self.body).map(|(id, body)| Fingerprint::of((id, body.numbers, body.wording)))
    }

    pub(super) fn field_names(&self) -> Option<Fingerprint> {
        self.body?.field_names
    }

    /// Whether the service may still be working on the request: the response broke off, never arrived, or is a timeout.
    pub(super) fn handler_may_be_running(&self) -> bool {
        // Any ambiguous outcome without further details equals `ABSENT`.
        let never_arrived = *self == Self::ABSENT;
        // The status alone can show a timeout, as 408 and 504 do.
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
    // An empty body is valid even if it is labelled as JSON.
    let is_broken_json = text.starts_with('{') || (is_json && !text.is_empty());
    let is_binary = text.contains(|letter: char| letter.is_control() && !letter.is_whitespace());
    (!is_broken_json && !is_binary).then(|| text.into())
}
