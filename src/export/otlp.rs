//! `--format otlp`: OpenTelemetry spans in
//! [OTLP/JSON](https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding).
//!
//! An attempt is a client span, and its handling is a server span. The idempotency key is an HTTP header attribute. IDs
//! are derived from the scenario and the start time is fixed, so the output is deterministic.

use retryscope_core::model::key::hex;
use retryscope_core::report::json::pretty;
use retryscope_core::trace::Trace;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use strum::VariantArray as _;

use super::spans::{Actor, IDEMPOTENCY_KEY, REPLAYED, Span, spans};

/// The instant at which every run starts: 2000-01-01T00:00:00Z, in nanoseconds.
const START_NS: u64 = 946_684_800_000_000_000;

// From opentelemetry/proto/trace/v1/trace.proto.
const SPAN_KIND_INTERNAL: u8 = 1;
const SPAN_KIND_SERVER: u8 = 2;
const SPAN_KIND_CLIENT: u8 = 3;
const STATUS_CODE_OK: u8 = 1;
const STATUS_CODE_ERROR: u8 = 2;

pub fn trace(run: &Trace) -> String {
    let spans = spans(run);
    let scenario = serde_json::to_vec(run.spec()).expect("a scenario is plain JSON");
    let ids = Ids(Sha256::digest(scenario).into());
    let resources: Vec<Value> = Actor::VARIANTS.iter().map(|actor| resource(&spans, *actor, &ids)).collect();
    pretty(&json!({ "resourceSpans": resources }))
}

/// The hash of the run's inputs, from which the trace ID and the span IDs are derived.
struct Ids([u8; 32]);

impl Ids {
    fn trace(&self) -> String {
        hex(&self.0[..16])
    }

    fn span(&self, index: usize) -> String {
        hex(&Sha256::new().chain_update(self.0).chain_update(index.to_be_bytes()).finalize()[..8])
    }
}

/// The spans of one actor, such as the agent, which appears as a service of its own.
fn resource(spans: &[Span], actor: Actor, ids: &Ids) -> Value {
    let actor_spans = spans.iter().enumerate().filter(|(_, span)| span.actor == actor);
    let actor_spans: Vec<Value> = actor_spans.map(|(index, span)| span_json(index, span, ids)).collect();
    json!({
        "resource": { "attributes": [attribute("service.name", actor.into_str())] },
        "scopeSpans": [{ "scope": { "name": "retryscope" }, "spans": actor_spans }],
    })
}

fn span_json(index: usize, span: &Span, ids: &Ids) -> Value {
    let kind = match span.actor {
        // An agent's root span is its whole task. The children are its attempts and lookups.
        Actor::Agent if span.parent.is_some() => SPAN_KIND_CLIENT,
        Actor::Service => SPAN_KIND_SERVER,
        _ => SPAN_KIND_INTERNAL,
    };
    // An HTTP span is named after its request, so all attempts share a name. The attempt number is an attribute.
    let http_request = &span.method_and_path;
    let name = match http_request {
        Some((method, path)) => format!("{method} {path}"),
        None => span.name.clone(),
    };

    let mut attributes: Vec<Value> = span.facts.iter().map(|(key, value)| span_attribute(key, value)).collect();
    attributes.push(attribute("retryscope.actor", span.actor.into_str()));
    if let Some((method, path)) = http_request {
        attributes.push(attribute("http.request.method", method));
        attributes.push(attribute("url.path", path));
    }
    if let Some(status) = span.status {
        attributes.push(json!({ "key": "http.response.status_code", "value": { "intValue": status.to_string() } }));
    }

    let links: Vec<Value> =
        span.links.iter().map(|index| json!({ "traceId": ids.trace(), "spanId": ids.span(*index) })).collect();
    let status = match &span.error {
        Some(error) => json!({ "code": STATUS_CODE_ERROR, "message": error }),
        None => json!({ "code": STATUS_CODE_OK }),
    };
    json!({
        "traceId": ids.trace(),
        "spanId": ids.span(index),
        "parentSpanId": span.parent.map_or_default(|parent| ids.span(parent)),
        "name": name,
        "kind": kind,
        "startTimeUnixNano": nanos(span.from.as_ms()),
        "endTimeUnixNano": nanos(span.to.as_ms()),
        "attributes": attributes,
        "links": links,
        "status": status,
    })
}

/// Protobuf JSON writes 64-bit integers as strings. Timestamps saturate in the year 2554.
fn nanos(ms: u64) -> String {
    START_NS.saturating_add(ms.saturating_mul(1_000_000)).to_string()
}

fn attribute(key: &str, value: &str) -> Value {
    json!({ "key": key, "value": { "stringValue": value } })
}

fn span_attribute(key: &str, value: &str) -> Value {
    let header = match key {
        IDEMPOTENCY_KEY => "http.request.header.idempotency-key",
        REPLAYED => "http.response.header.idempotent-replayed",
        _ => return attribute(&format!("retryscope.{key}"), value),
    };
    // HTTP's semantic conventions: a header is a list of strings.
    json!({ "key": header, "value": { "arrayValue": { "values": [{ "stringValue": value }] } } })
}
