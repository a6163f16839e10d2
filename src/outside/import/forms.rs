//! What a span or an entry of each form says, as the one form that all else reads.
//!
//! | form | where it is described |
//! |---|---|
//! | OTLP | <https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding> |
//! | Jaeger | <https://www.jaegertracing.io/docs/latest/apis/> |
//! | HAR 1.2 | <http://www.softwareishard.com/blog/har-12-spec/> |

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use super::item::{Item, wrong};
use super::moment::{FORM, millis, rfc3339};
use super::raw::{ARGS_EVENT, BODY, Kind, Raw, words};
use crate::model::json::Error;

/// The longest body that is looked into, in bytes.
const BODY_MAX: usize = 65_536;

pub(super) fn otlp(mut span: Item) -> Result<Raw, Error> {
    let id = span.needed("spanId", "16 hex digits")?;
    let from = span.whole("startTimeUnixNano")?;
    let from = from.ok_or_else(|| Error::at_path("startTimeUnixNano", "missing; allowed: nanoseconds since 1970"))?;
    let to = span.whole("endTimeUnixNano")?.filter(|to| *to != 0);
    if let Some(to) = to.filter(|to| *to < from) {
        let message = format!("found {to}, which is before startTimeUnixNano, allowed: none before it");
        return Err(Error::at_path("endTimeUnixNano", message));
    }
    let mut facts = span.facts("attributes")?;
    learn_events(&mut facts, span.objects("events")?, "attributes")?;
    let mut status = span.object("status")?;
    let trace = span.text("traceId")?;
    let kind = Kind::named(&span.text("kind")?)?;
    let mut parent = [trace.clone(), span.text("parentSpanId")?];
    if let [link] = &mut *span.objects("links")?
        && kind.receives()
        && parent[1].is_empty()
    {
        parent = [link.text("traceId")?, link.text("spanId")?];
    }
    Ok(Raw {
        trace,
        id,
        parent,
        service: String::new(),
        name: span.text("name")?,
        kind,
        from,
        to,
        facts,
        failed: failed(&status.text("code")?)?,
        message: status.text("message")?,
    })
}

/// What went wrong stands in an event of the span, under names of its own; what a tool is run with may as well.
fn learn_events(facts: &mut BTreeMap<String, Value>, events: Vec<Item>, under: &'static str) -> Result<(), Error> {
    for mut event in events {
        let name = event.text("name")?;
        let mut own = event.facts(under)?;
        // Jaeger has its name among the rest.
        if name == ARGS_EVENT || own.get("event").is_some_and(|name| name == ARGS_EVENT) {
            facts.extend(own.remove("content").map(|args| (ARGS_EVENT.to_owned(), args)));
        }
        facts.extend(own.into_iter().filter(|(name, _)| name.starts_with("exception.")));
    }
    Ok(())
}

/// Whether something failed, by OpenTelemetry's status codes.
fn failed(code: &str) -> Result<Option<bool>, Error> {
    match code.strip_prefix("STATUS_CODE_").unwrap_or(code) {
        "" | "0" | "UNSET" => Ok(None),
        "1" | "OK" => Ok(Some(false)),
        "2" | "ERROR" => Ok(Some(true)),
        _ => Err(wrong("status", &code.into(), "0 to 2, or STATUS_CODE_ERROR")),
    }
}

pub(super) fn jaeger(mut span: Item) -> Result<Raw, Error> {
    let id = span.needed("spanID", "hex digits")?;
    let mut micros = |name: &'static str| {
        let ns = span.whole(name)?.and_then(|micros| micros.checked_mul(1_000));
        ns.ok_or_else(|| Error::at_path(name, "found none, or one far beyond any date, allowed: microseconds"))
    };
    let from = micros("startTime")?;
    let duration = micros("duration")?;
    let mut facts = span.facts("tags")?;
    learn_events(&mut facts, span.objects("logs")?, "fields")?;
    let said = |name: &str| facts.get(name).and_then(words).unwrap_or_default();
    let trace = span.text("traceID")?;
    let kind = Kind::named(&said("span.kind")).unwrap_or_default();
    let mut parent = [trace.clone(), span.text("parentSpanID")?];
    let mut references = span.objects("references")?;
    let is_alone = references.len() == 1 && kind.receives();
    for reference in &mut references {
        if reference.text("refType")? != "FOLLOWS_FROM" || is_alone {
            parent = [reference.text("traceID")?, reference.text("spanID")?];
        }
    }
    Ok(Raw {
        trace,
        id,
        parent,
        // By what the trace calls the process; its name comes at the end.
        service: span.text("processID")?,
        name: span.text("operationName")?,
        kind,
        from,
        to: Some(from.saturating_add(duration)),
        failed: if said("error") == "true" {
            Some(true)
        } else {
            failed(&said("otel.status_code")).unwrap_or_default()
        },
        message: said("otel.status_description"),
        facts,
    })
}

/// An entry of a browser's log: the client's side alone.
pub(super) fn har(mut entry: Item) -> Result<Raw, Error> {
    let started = entry.text("startedDateTime")?;
    let from = rfc3339(&started).ok_or_else(|| wrong("startedDateTime", &started.into(), FORM))?;
    // Milliseconds. Browsers write -1 where they do not know it.
    let time = entry.take("time").filter(|time| time.as_f64().is_some_and(|time| time < 1e11));
    let time = time.ok_or_else(|| Error::at_path("time", "found none that can be read, allowed: milliseconds"))?;
    let mut timings = entry.object("timings")?;
    let mut lasts = |name| timings.take(name).and_then(|time| time.as_f64());
    let was_sent_alone = lasts("send") > Some(0.0) && lasts("wait") == Some(0.0);
    let to = millis(&time).map(|took| from.saturating_add(took));
    let mut request = entry.object("request")?;
    let mut response = entry.object("response")?;
    let method = request.text("method")?;
    if method.is_empty() {
        return Err(Error::at_path("request", "found no method, allowed: one such as POST"));
    }
    let mut facts = BTreeMap::new();
    for (direction, headers) in [("request", request.facts("headers")?), ("response", response.facts("headers")?)] {
        let named = |(name, value): (String, _)| (format!("http.{direction}.header.{}", name.to_lowercase()), value);
        facts.extend(headers.into_iter().map(named));
    }
    let status = response.take("status").and_then(|status| status.as_u64()).filter(|status| *status > 0);
    // A proxy that had no answer writes down how long it took to send, and not when that was over.
    let to = to.filter(|_| status.is_some() || !was_sent_alone);
    facts.extend(status.map(|status| ("http.response.status_code".to_owned(), status.into())));
    facts.insert("http.request.method".to_owned(), method.clone().into());
    facts.insert("url.full".to_owned(), request.text("url")?.into());
    let posted = request.object("postData")?.take("text");
    let body = posted.as_ref().and_then(Value::as_str).and_then(body);
    facts.extend(body.map(|body| (BODY.to_owned(), body.into())));
    // What Chromium says of a request that came to nothing, and what Playwright does.
    let message = response.text("_error")? + &response.text("_failureText")?;
    Ok(Raw {
        service: "browser".to_owned(),
        name: method,
        kind: Kind::Client,
        from,
        to,
        facts,
        failed: status.is_none().then_some(true),
        message,
        ..Raw::default()
    })
}

/// What a body says: an object in JSON, or a form.
fn body(text: &str) -> Option<Map<String, Value>> {
    if text.is_empty() || text.len() > BODY_MAX {
        return None;
    }
    if let Ok(Value::Object(map)) = serde_json::from_str(text) {
        return Some(map);
    }
    let pairs = text.split('&').map(|pair| pair.split_once('=')).collect::<Option<Vec<_>>>()?;
    // As it stands: it is only compared and shown.
    Some(pairs.into_iter().map(|(name, value)| (name.to_owned(), Value::from(value))).collect())
}

/// What services are called, by what their spans have instead: nothing in OTLP, the id of a process in Jaeger.
pub(super) fn services(mut of: Item) -> Result<BTreeMap<String, String>, Error> {
    let mut names = BTreeMap::new();
    let own = of.object("resource")?.facts("attributes")?;
    names.extend(own.get("service.name").and_then(words).map(|name| (String::new(), name)));
    for (id, process) in of.object("processes")?.into_members() {
        names.extend(words(&process["serviceName"]).map(|name| (id, name)));
    }
    Ok(names)
}
