//! A response, classified and redacted.
//!
//! The probe keeps excerpts with masked secrets to show in reports, and fingerprints to compare with other responses.
//!
//! A service may echo a value that the probe generated, as in `{"id": 7, "key": "k1"}`. That key differs between
//! operations, and could be mistaken for the service's own id. So `evidence` and `fields` come from a *normalised*
//! response, in which such values are erased. The excerpts come from the response as it arrived.
//!
//! A response's *object id* is its main id field or its `Location`, such as `{"id": 7}` or `/orders/7`. These responses
//! resemble `201 {"id": 7, "paymentId": 1, "state": "new"}` less and less:
//!
//! | Response | Strictest test that it passes |
//! |---|---|
//! | `201 {"id": 7, "paymentId": 1, "state": "new"}` | `has_same_content` |
//! | `201 {"id": 7, "paymentId": 1, "state": "paid"}` | `agrees_on_all_ids` |
//! | `201 {"id": 7, "paymentId": 2, "state": "paid"}` | `has_same_object_id` |
//! | `201 {"id": 8, "paymentId": 2, "state": "paid"}` | `is_same_kind_as` |
//!
//! Every comparison of ids is false if either response has no object id, as with `{"ok": true}`.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hyper::Response;
use hyper::body::Bytes;
use hyper::header::{DATE, HeaderMap, LOCATION, RETRY_AFTER};
use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::field_fingerprints::FieldFingerprints;
use super::redact::{Redactor, unmasked_excerpt};
use super::template::{Endpoint, McpFraming, Request};
use crate::evidence::reader::{self, CallInfo, RawResponse, Reason as FailureReason, ResponseKind};
use crate::evidence::{self, Fingerprint, Outcome, ReplayValues, fields, payload};
use crate::http::{client, encoding};
use crate::mcp::http::find_response;
use crate::mcp::message::Message;
use crate::mcp::outcome;

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct Reply {
    /// The HTTP status. `None` for an MCP server that responds on its standard output.
    pub(super) status: Option<u16>,
    /// The `outcome`, such as success or unreadable, and fingerprints of the id, the `Location` and the whole body.
    pub(super) evidence: evidence::Response,
    /// Why the request failed, such as a timeout or a refusal. `None` for a success.
    pub(super) failure: Option<FailureReason>,
    /// Fingerprints of the individual fields.
    pub(super) fields: FieldFingerprints,
    /// The values that a replay must repeat.
    pub(super) values: ReplayValues,
    /// Whether it answers an MCP tool call, with a 2xx status or over stdio. Only the body then shows a failure.
    pub(super) is_tool_result: bool,
    /// Whether it has a header such as `Idempotent-Replayed: true`, or the same mark in MCP's `_meta`.
    pub(super) is_marked_replay: bool,
    /// Whether the body has words such as "in progress".
    pub(super) says_in_progress: bool,
    /// Whether the body says that the work is done or the key is used, and does not blame a changed payload.
    pub(super) says_already_done: bool,
    /// For a refusal: whether it may mean that the first request is still running, even without saying so.
    ///
    /// The IETF `Idempotency-Key` draft gives that meaning to a 409. An MCP tool has no such status, so any of its
    /// refusals may mean it. A body such as "already processed" rules it out.
    pub(super) may_mean_in_progress: bool,
    pub(super) retry_after: Option<Duration>,
    /// The `Location` header without its query, masked for display.
    pub(super) location: Option<String>,
    /// The start of the body, masked for display.
    pub(super) excerpt: String,
    /// Shows whether a replay kept the exact `Location`. Masking or normalising could make two locations look equal.
    pub(super) location_fingerprint: Option<Fingerprint>,
    /// Only for comparisons. It must never be shown.
    unmasked_excerpt: String,
}

impl Reply {
    pub(super) fn new(response: &Response<Bytes>, request: &Request, redactor: &Redactor) -> Self {
        let status = response.status().as_u16();
        let is_tool_result = request.framing != McpFraming::NotMcp && response.status().is_success();
        let rpc_response = if is_tool_result { find_response(response.headers(), response.body()) } else { None };
        let body = body_text(response, rpc_response.as_ref());
        let normalised = NormalisedResponse::new(response.headers(), body.as_deref(), rpc_response.as_ref(), request);

        let evidence = if is_tool_result {
            outcome::classify_http_response(response.status(), response.headers(), normalised.rpc_response.as_ref())
        } else {
            normalised.http_evidence(status)
        };
        let whole_response = match &rpc_response {
            // `normalised.json` has only the tool's output, but a failure can show outside it, as with `isError`.
            Some(message) => RawResponse::Rpc(&message.json),
            None => RawResponse::Http { status, body: Some(&normalised.json) },
        };
        let failure =
            if evidence.outcome.looks_successful() { None } else { Some(failure_reason(whole_response, request)) };

        let has_replay_header = normalised.headers.iter().any(|(name, value)| fields::marks_replay(name, value));
        let has_replay_meta =
            rpc_response.is_some_and(|message| message.json["result"]["_meta"]["idempotentReplayed"] == true);

        let shown_body = body.as_deref().unwrap_or("(undecodable body)");
        let location_without_query = location(response.headers()).and_then(|location| location.split('?').next());
        Self {
            status: matches!(request.endpoint, Endpoint::Http(_)).then_some(status),
            evidence,
            failure,
            fields: FieldFingerprints::new(&normalised.json, normalised.location.as_deref()),
            values: ReplayValues::of(&normalised.json, UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()),
            is_tool_result,
            is_marked_replay: has_replay_header || has_replay_meta,
            says_in_progress: reader::says_in_progress(normalised.text()),
            says_already_done: says_already_done(normalised.text()),
            may_mean_in_progress: (status == 409 || is_tool_result) && !reader::reports_completion(normalised.text()),
            retry_after: retry_after(response.headers()),
            location: location_without_query.map(|location| redactor.redact_text(location)),
            excerpt: redactor.redact_body(shown_body),
            location_fingerprint: location_without_query.map(Fingerprint::of),
            unmasked_excerpt: unmasked_excerpt(shown_body),
        }
    }

    pub(super) const fn is_success(&self) -> bool {
        self.failure.is_none()
    }

    /// Whether the service declined the request, for a reason other than a rate limit, a timeout or its own failure.
    /// For example, 400 and 409 are refusals, but 429 and 500 are not. A refusal can be temporary, as with "409, in
    /// progress", and does not by itself prove that there was no effect.
    pub(super) fn is_refusal(&self) -> bool {
        match self.failure {
            None | Some(FailureReason::ServerError(_) | FailureReason::InternalError | FailureReason::Timeout) => false,
            Some(_) => self.status != Some(429),
        }
    }

    /// Whether the error shows that the request was rejected before any effect, for example as invalid.
    pub(super) fn proves_no_effect(&self) -> bool {
        self.failure.is_some_and(|reason| reason.kind() == ResponseKind::Rejection)
    }

    /// Whether it is an error despite which the request may have taken effect.
    pub(super) fn may_hide_effect(&self) -> bool {
        self.failure
            .is_some_and(|reason| matches!(reason.kind(), ResponseKind::OrdinaryError | ResponseKind::AmbiguousError))
    }

    /// Whether it is an error that tells the client to come back later. Status 423 is "Locked", and 425 is "Too Early".
    pub(super) fn is_retry_later_error(&self) -> bool {
        !self.is_success()
            && (self.retry_after.is_some() || matches!(self.status, Some(423 | 425)) || self.says_in_progress)
    }

    /// False if the response cannot be interpreted. Examples are an undecodable body, an MCP result of an unknown type,
    /// and a 301 or 302, which may lead to the result or to a login page.
    pub(super) fn is_readable(&self) -> bool {
        self.evidence.outcome != Outcome::Unreadable
    }

    /// The kind of response, for use in a sentence.
    pub(super) fn describe_status(&self) -> String {
        // The HTTP status of an MCP response does not say whether the tool succeeded.
        let meaningful_status = if self.is_tool_result { None } else { self.status };
        match meaningful_status {
            Some(status @ ..300) if !self.is_success() => format!("{status} with an error body"),
            Some(status) => status.to_string(),
            None if self.is_success() => "a result".to_owned(),
            None => "an error".to_owned(),
        }
    }

    /// Whether id and body are equal, apart from timestamps and fields such as a trace id. The status may differ.
    pub(super) fn has_same_content(&self, other: &Self) -> bool {
        self.evidence.same_body(&other.evidence) && !self.has_different_object_id(other)
    }

    /// Whether the body contains the other's body, as an envelope around a stored response does.
    pub(super) fn contains_body_of(&self, other: &Self) -> bool {
        !other.unmasked_excerpt.is_empty() && self.unmasked_excerpt.contains(&other.unmasked_excerpt)
    }

    /// Whether the object ids differ. Without ids, whether the texts differ only in numbers, as "order 1" and
    /// "order 2" do. Other wording, such as "already done 5 s ago", does not count: its number may mean something else.
    pub(super) fn names_another_object(&self, other: &Self) -> bool {
        self.has_different_object_id(other) || self.evidence.is_distinct_from(&other.evidence)
    }

    /// Whether this is the same response, or its counterpart for another object, as "409, order 2 exists" is for
    /// "409, order 1 exists".
    pub(super) fn is_same_kind_as(&self, other: &Self) -> bool {
        if self.status != other.status || self.failure != other.failure {
            return false;
        }
        self.has_same_content(other) || self.names_another_object(other)
    }

    pub(super) fn has_same_object_id(&self, other: &Self) -> bool {
        self.evidence.same_object(&other.evidence) == Some(true)
    }

    pub(super) fn has_different_object_id(&self, other: &Self) -> bool {
        self.evidence.differs_in_any_primary_id(&other.evidence)
    }

    /// Whether the object ids are equal, and no further id has changed. Tracing ids, such as `reqId`, may differ.
    pub(super) fn agrees_on_all_ids(&self, other: &Self) -> bool {
        self.has_same_object_id(other) && !self.evidence.suggests_second_object(&other.evidence)
    }

    /// Whether both responses have an id field, or both have a `Location`.
    pub(super) fn has_comparable_object_id(&self, other: &Self) -> bool {
        self.has_same_object_id(other) || self.has_different_object_id(other)
    }

    pub(super) fn has_object_id(&self) -> bool {
        // `evidence` keeps the id private, and offers only comparisons. So compare the response with itself.
        self.has_comparable_object_id(self)
    }
}

/// The parts of a response, without the values that the probe itself generated for the request, such as the key.
struct NormalisedResponse<'a> {
    headers: Vec<(&'a str, String)>,
    location: Option<String>,
    /// `None` if the body cannot be decoded.
    body: Option<String>,
    /// The parsed `body`. Plain text becomes a JSON string.
    json: Value,
    /// The JSON-RPC message with which an MCP tool responded.
    rpc_response: Option<Message>,
}

impl<'a> NormalisedResponse<'a> {
    fn new(headers: &'a HeaderMap, body: Option<&str>, rpc_response: Option<&Message>, request: &Request) -> Self {
        let erase = |text: &str| request.operation.erase_generated_values(text);
        let body = body.map(erase);
        let text = body.as_deref().unwrap_or_default();
        Self {
            headers: client::header_pairs(headers).map(|(name, value)| (name, erase(value))).collect(),
            location: location(headers).map(erase),
            json: payload::parse(text.as_bytes()).unwrap_or_else(|| text.into()),
            body,
            rpc_response: rpc_response.map(|message| Message::parse(erase(&message.text))),
        }
    }

    fn http_evidence(&self, status: u16) -> evidence::Response {
        let headers = self.headers.iter().map(|(name, value)| (*name, value.as_str()));
        evidence::Response::http(status, headers, self.body.as_deref().map(str::as_bytes))
    }

    fn text(&self) -> &str {
        self.body.as_deref().unwrap_or_default()
    }
}

/// The output or error of a tool's `message`, or else the HTTP body. `None` if that cannot be decoded.
fn body_text(response: &Response<Bytes>, message: Option<&Message>) -> Option<String> {
    let Some(message) = message else {
        let bytes = encoding::decode(response.headers(), response.body())?;
        return Some(String::from_utf8_lossy(&bytes).into_owned());
    };
    match &message.json["error"] {
        Value::Null => Some(unquoted_text(&message.tool_return_value())),
        error => Some(error.to_string()),
    }
}

/// Classifies a response that is known not to be a success.
fn failure_reason(response: RawResponse<'_>, request: &Request) -> FailureReason {
    let classification = reader::classify(response, CallInfo { tool: request.framing.tool(), ..CallInfo::default() });
    // Whatever its words, JSON-RPC's internal error is the service's own failure, and no refusal.
    if let RawResponse::Rpc(json) | RawResponse::Http { body: Some(json), .. } = response
        && classification.reason == FailureReason::VagueError
        && json["error"]["code"] == reader::INTERNAL_ERROR
    {
        return FailureReason::InternalError;
    }
    // An MCP server may send a 200 without any JSON-RPC response. That call has failed, although it shows no error.
    if classification.kind == ResponseKind::Success { FailureReason::OtherError } else { classification.reason }
}

/// True for "key already used", and false for "key already used with a different payload".
fn says_already_done(body: &str) -> bool {
    const NAMES_REPEAT: [&str; 2] = ["already", "duplicate"];
    const BLAMES_PAYLOAD: [&str; 7] =
        ["differ", "mismatch", "not match", "changed", "for another", "with another", "only be used"];

    let text = body.to_lowercase();
    let has_any = |phrases: &[&str]| phrases.iter().any(|phrase| text.contains(phrase));
    (reader::reports_completion(body) || has_any(&NAMES_REPEAT)) && !has_any(&BLAMES_PAYLOAD)
}

fn location(headers: &HeaderMap) -> Option<&str> {
    headers.get(LOCATION)?.to_str().ok()
}

/// Seconds, or an HTTP date (RFC 9110, section 10.2.3), which is relative to the service's own clock if that is known.
fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    if let Ok(seconds) = text.parse() {
        return Duration::try_from_secs_f64(seconds).ok();
    }

    let service_time = headers.get(DATE).and_then(|date| parse_http_date(date.to_str().ok()?));
    let now = service_time.unwrap_or_else(SystemTime::now);
    Some(parse_http_date(text)?.duration_since(now).unwrap_or_default())
}

fn parse_http_date(text: &str) -> Option<SystemTime> {
    let seconds = chrono::DateTime::parse_from_rfc2822(text).ok()?.timestamp();
    UNIX_EPOCH.checked_add(Duration::from_secs(seconds.try_into().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retry_after_is_seconds_or_a_date() {
        for (value, millis) in [
            ("2", Some(2_000)),
            ("0.5", Some(500)),
            ("Sun, 06 Nov 1994 08:49:40 GMT", Some(3_000)),
            ("Sun, 06 Nov 1994 08:00:00 GMT", Some(0)),
            ("-1", None),
            ("inf", None),
            ("soon", None),
        ] {
            let headers = [(RETRY_AFTER, value), (DATE, "Sun, 06 Nov 1994 08:49:37 GMT")];
            let headers = headers.into_iter().map(|(name, value)| (name, value.parse().unwrap())).collect();
            assert_eq!(retry_after(&headers), millis.map(Duration::from_millis), "{value}");
        }
    }
}
