//! The plain dialect: `POST /charges`, `GET /charges?customer=`, `GET /charges/{id}`, `POST /report`; bodies are JSON,
//! keys as in draft-ietf-httpapi-idempotency-key-header, errors as in RFC 9457.

use hyper::{Method, StatusCode};
use serde_json::{Value, json};

use super::ask::{self, Answered, Ask, Incoming, Said, Unusable};
use super::form;
use crate::model::Time;
use crate::model::json::from_str;
use crate::model::task::Args;
use crate::sim::live::{Charge, LIST_MAX, Query};
use crate::trace::Report;

/// Where a client reports in front of another service, whose paths are its own.
pub(super) const REPORT_IN_FRONT: &str = "/retryscope/report";

pub(super) fn read(incoming: &Incoming) -> Result<Ask, Unusable> {
    let method = incoming.method();
    let post = method == Method::POST;
    let get = method == Method::GET || method == Method::HEAD;
    match incoming.uri().path() {
        "/charges" if post => {
            let args = from_str::<Args>(text(incoming.body())?).map_err(|error| Unusable::bad(error.to_string()))?;
            Ok(Ask::Charge { key: ask::key(incoming.headers())?, args })
        }
        "/charges" if get => list_asked(incoming),
        "/report" | REPORT_IN_FRONT if post => report(incoming.body()),
        path if get && path.starts_with("/charges/") => ask::one(&path["/charges/".len()..]),
        "/charges" => Err(Unusable::method("GET, HEAD, POST")),
        "/report" | REPORT_IN_FRONT => Err(Unusable::method("POST")),
        path if path == "/" || path.starts_with("/charges/") => Err(Unusable::method("GET, HEAD")),
        _ => Err(Unusable::other(
            StatusCode::NOT_FOUND,
            "allowed: POST /charges, GET /charges, GET /charges/{id}, POST /report, and Stripe's paths under /v1",
        )),
    }
}

fn text(bytes: &[u8]) -> Result<&str, Unusable> {
    std::str::from_utf8(bytes).map_err(|_| Unusable::bad("found bytes that are no text, allowed: UTF-8"))
}

fn list_asked(incoming: &Incoming) -> Result<Ask, Unusable> {
    let fields = form::read(incoming.uri().query().unwrap_or_default()).map_err(Unusable::bad)?;
    let field = |name: &str| fields.get(name).and_then(Value::as_str);
    let query = match (field("idempotencyKey"), field("customer"), field("amountCents")) {
        (Some(key), ..) => Query::Key(key.to_owned()),
        (None, Some(customer), None) => Query::Customer(customer.to_owned()),
        (None, Some(customer), Some(cents)) => {
            let wrong = |_| Unusable::param("amountCents", "amountCents: allowed: a whole number of cents");
            Query::Like(Args::of(customer, cents.parse().map_err(wrong)?), Time::ZERO)
        }
        (None, None, Some(_)) => {
            let message = "customer: missing; allowed: an amount together with its customer";
            return Err(Unusable::param("customer", message));
        }
        (None, None, None) => Query::All,
    };
    ask::list(query, field("limit"), LIST_MAX)
}

fn report(body: &[u8]) -> Result<Ask, Unusable> {
    let text = text(body)?.trim();
    let word = serde_json::from_str::<Value>(text).ok();
    let word = word.as_ref().and_then(|value| value.get("report").or(Some(value))).and_then(Value::as_str);
    let said = Report::named(word.unwrap_or(text)).map(Ask::Report);
    said.ok_or_else(|| Unusable::bad("allowed: completed, failed or unknown, as text or as {\"report\": …}"))
}

pub(super) fn body(said: &Said) -> Value {
    match said {
        Said::Made(Some(made), _) | Said::One(made) => charge(made),
        Said::Made(None, _) => json!({ "done": true }),
        Said::List(count, first) => {
            json!({ "charges": first.iter().map(charge).collect::<Vec<_>>(), "count": count })
        }
        Said::Reported(report) => json!({ "report": report.to_string() }),
    }
}

fn charge(charge: &Charge) -> Value {
    let mut body = charge.args.to_value();
    body["id"] = charge.id.to_string().into();
    body["atMs"] = charge.at.as_ms().into();
    body["idempotencyKey"] = charge.key.clone().into();
    body
}

/// What is wrong, as `application/problem+json`.
pub(super) fn error(wrong: &Unusable) -> Answered {
    let title = wrong.status.canonical_reason().unwrap_or("Error");
    let mut body = json!({ "title": title, "status": wrong.status.as_u16(), "detail": wrong.message });
    if let Some(param) = wrong.param {
        body["param"] = param.into();
    }
    let mut answered = ask::json(wrong.status, &body);
    ask::set(&mut answered, "content-type", "application/problem+json");
    answered
}
