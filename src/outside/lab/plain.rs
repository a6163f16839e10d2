//! The plain JSON API: `POST /charges`, `GET /charges?customer=`, `GET /charges/{id}` and `POST /report`.
//!
//! Idempotency keys follow draft-ietf-httpapi-idempotency-key-header, and errors follow RFC 9457.

use hyper::{Method, StatusCode};
use serde_json::{Value, json};

use super::api::{self, ApiError, ApiRequest, ApiResponse, BufferedRequest, BufferedResponse};
use super::dialect::{Dialect, mark_replayed};
use super::engine::{CallHooks, Engine};
use super::{form, mock};
use crate::model::Time;
use crate::model::json::from_str;
use crate::model::task::Args;
use crate::sim::live::{Charge, LIST_MAX, Query};
use crate::trace::Report;

/// The report endpoint that also works behind the proxy, where `/report` belongs to the upstream.
pub(super) const REPORT_PATH: &str = "/retryscope/report";

/// Returns `None` if the connection is to be reset.
pub(super) async fn handle(engine: &Engine, request: &BufferedRequest) -> Option<BufferedResponse> {
    let result = match parse(engine, request) {
        Ok(parsed) => parsed.execute(engine, request.headers(), CallHooks::default()).await?,
        Err(error) => {
            mock::note_rejected(engine, request.method(), &error);
            Err(error)
        }
    };
    Some(result.map_or_else(|error| Dialect::Plain.error(&error), |result| success(&result)))
}

fn parse(engine: &Engine, request: &BufferedRequest) -> Result<ApiRequest, ApiError> {
    let is_post = request.method() == Method::POST;
    let is_get = matches!(*request.method(), Method::GET | Method::HEAD);
    match request.uri().path() {
        "/charges" if is_post => parse_charge(engine, request),
        "/charges" if is_get => parse_list(request),
        "/report" | REPORT_PATH if is_post => parse_report(request.body()),
        path if is_get && path.starts_with("/charges/") => api::retrieve(&path["/charges/".len()..]),
        "/charges" => Err(ApiError::method("GET, HEAD, POST")),
        "/report" | REPORT_PATH => Err(ApiError::method("POST")),
        path if path == "/" || path.starts_with("/charges/") => Err(ApiError::method("GET, HEAD")),
        _ => Err(ApiError::other(
            StatusCode::NOT_FOUND,
            "unknown path; use POST /charges, GET /charges, GET /charges/{id}, POST /report or Stripe's API under /v1",
        )),
    }
}

pub(super) fn utf8(body: &[u8]) -> Result<&str, ApiError> {
    std::str::from_utf8(body).map_err(|_| ApiError::bad("the request body is not valid UTF-8"))
}

fn parse_charge(engine: &Engine, request: &BufferedRequest) -> Result<ApiRequest, ApiError> {
    let args = from_str::<Args>(utf8(request.body())?).map_err(|error| ApiError::bad(error.to_string()))?;
    let mut fields = args.map().clone();
    let key = mock::key::take(&engine.setup().scenario.contract, request.headers(), &mut fields)?;
    Ok(ApiRequest::Charge { key, args: Args::new(fields).map_err(ApiError::bad)? })
}

fn parse_list(request: &BufferedRequest) -> Result<ApiRequest, ApiError> {
    let fields = form::read(request.uri().query().unwrap_or_default())?;
    let field = |name: &str| fields.get(name).and_then(Value::as_str);
    let query = match (field("idempotencyKey"), field("customer"), field("amountCents")) {
        (Some(key), ..) => Query::Key(key.to_owned()),
        (None, Some(customer), None) => Query::Customer(customer.to_owned()),
        (None, Some(customer), Some(cents)) => {
            let invalid = |_| ApiError::param("amountCents", "amountCents must be a whole number of cents");
            Query::Like(Args::of(customer, cents.parse().map_err(invalid)?), Time::ZERO)
        }
        (None, None, Some(_)) => return Err(ApiError::param("customer", "customer is required with amountCents")),
        (None, None, None) => Query::All,
    };
    api::list(query, field("limit"), LIST_MAX)
}

fn parse_report(body: &[u8]) -> Result<ApiRequest, ApiError> {
    let text = utf8(body)?.trim();
    let json = serde_json::from_str::<Value>(text).unwrap_or_default();
    let status = json.get("report").unwrap_or(&json).as_str().unwrap_or(text);
    let invalid = || ApiError::bad("the report must be completed, failed or unknown, as text or as {\"report\": …}");
    Report::named(status).map(ApiRequest::Report).ok_or_else(invalid)
}

fn success(result: &ApiResponse) -> BufferedResponse {
    let status = if let ApiResponse::Made(Some(_), _) = result { StatusCode::CREATED } else { StatusCode::OK };
    let mut response = api::json(status, &body(result));
    if let ApiResponse::Made(_, true) = result {
        mark_replayed(&mut response);
    }
    response
}

pub(super) fn body(result: &ApiResponse) -> Value {
    match result {
        ApiResponse::Made(Some(charge), _) | ApiResponse::One(charge) => charge_json(charge),
        ApiResponse::Made(None, _) => json!({ "done": true }),
        ApiResponse::List(count, page) => {
            json!({ "charges": page.iter().map(charge_json).collect::<Value>(), "count": count })
        }
        ApiResponse::Reported(report) => json!({ "report": report.to_string() }),
    }
}

fn charge_json(charge: &Charge) -> Value {
    let mut body = charge.args.to_value();
    body["id"] = charge.id.to_string().into();
    body["atMs"] = charge.at.as_ms().into();
    body["idempotencyKey"] = charge.key.clone().into();
    body
}

/// Formats an error as `application/problem+json`.
pub(super) fn error(error: &ApiError) -> BufferedResponse {
    let title = error.status.canonical_reason().unwrap_or("Error");
    let mut body = json!({ "title": title, "status": error.status.as_u16(), "detail": error.message });
    if let Some(param) = error.param {
        body["param"] = param.into();
    }
    let mut response = api::json(error.status, &body);
    api::set_header(&mut response, "content-type", "application/problem+json");
    response
}
