//! The mock payment API's operations, independent of the format that carries them.

use hyper::header::HeaderMap;
use hyper::{Method, StatusCode};
use retryscope_core::model::task::Args;
use retryscope_core::sim::live::{Charge, LIST_MAX, Query};
use retryscope_core::trace::{Report, Response};
use serde_json::{Value, json};

use super::identity::{Payer, charge_call};
use crate::http::{ApiError, service_error};
use crate::lab::engine::{CallEnd, CallHooks, Engine, LookupEnd, parse_charge_id_only};

/// An operation of the mock API.
#[derive(Debug)]
pub(crate) enum ApiRequest {
    /// Creates a charge.
    Charge { key: Option<String>, args: Args },
    /// Lists up to `limit` charges. Without a limit, retrieves exactly one.
    Look { query: Query, limit: Option<usize> },
    /// Records the status that the client reports.
    Report(Report),
}

/// The result of a successful [`ApiRequest`].
#[derive(Debug)]
pub(crate) enum ApiResponse {
    /// The charge, and whether this is a replay. The charge is `None` if a crash stored the key without its effect.
    Made(Option<Charge>, bool),
    One(Charge),
    /// The number of matching charges, and the first page of them.
    List(usize, Vec<Charge>),
    Reported(Report),
}

impl ApiRequest {
    /// Runs the request through the fault plan and the service. Returns `None` if the connection is to be reset.
    pub(crate) async fn execute(
        self,
        engine: &Engine,
        headers: &HeaderMap,
        hooks: CallHooks,
    ) -> Option<Result<ApiResponse, ApiError>> {
        match self {
            Self::Charge { key, args } => {
                let call = charge_call(engine, headers, &Payer::from_args(&args), key, args);
                match engine.submit(call, hooks).await {
                    Ok(CallEnd::Responded { response: Response::Success { replayed, .. }, charge }) => {
                        Some(Ok(ApiResponse::Made(charge, replayed)))
                    }
                    Ok(CallEnd::Responded { response: failure, .. }) => Some(Err(service_error(failure))),
                    Ok(CallEnd::ResetConnection) => None,
                    Err(error) => Some(Err(error.into())),
                }
            }
            Self::Look { query, limit } => match engine.submit_lookup(query).await {
                Ok(LookupEnd::Found { count, first_page }) => Some(lookup_result(count, first_page, limit)),
                Ok(LookupEnd::ServiceError) => Some(Err(lookup_failed())),
                Ok(LookupEnd::ResetConnection) => None,
                Err(over_limit) => Some(Err(over_limit.into())),
            },
            Self::Report(report) => {
                engine.report(report);
                Some(Ok(ApiResponse::Reported(report)))
            }
        }
    }
}

fn lookup_result(count: usize, mut charges: Vec<Charge>, limit: Option<usize>) -> Result<ApiResponse, ApiError> {
    let Some(limit) = limit else {
        // The request asks for one charge, not for a list.
        return charges.into_iter().next().map(ApiResponse::One).ok_or_else(no_such_charge);
    };
    charges.truncate(limit);
    Ok(ApiResponse::List(count, charges))
}

impl ApiResponse {
    pub(super) const fn has_created_or_replayed_charge(&self) -> bool {
        matches!(self, Self::Made(Some(_), _))
    }

    pub(super) const fn is_replay(&self) -> bool {
        matches!(self, Self::Made(_, replayed) if *replayed)
    }
}

/// A request for one charge, such as `ch_1`. The id of a Stripe payment intent, such as `pi_1`, is not accepted.
pub(crate) fn retrieve(id: &str) -> Result<ApiRequest, ApiError> {
    let id = parse_charge_id_only(id).ok_or_else(no_such_charge)?;
    Ok(ApiRequest::Look { query: Query::Charge(id), limit: None })
}

/// A request for a page of charges. `limit` is the query parameter of that name.
pub(crate) fn list(query: Query, limit: Option<&str>, default_limit: usize) -> Result<ApiRequest, ApiError> {
    Ok(ApiRequest::Look { query, limit: Some(page_size(limit, default_limit)?) })
}

pub(super) fn page_size(limit: Option<&str>, default: usize) -> Result<usize, ApiError> {
    match limit.map_or(Ok(default), str::parse) {
        Ok(limit @ 1..=LIST_MAX) => Ok(limit),
        _ => Err(ApiError::param("limit", format!("limit must be from 1 to {LIST_MAX}"))),
    }
}

fn no_such_charge() -> ApiError {
    ApiError::other(StatusCode::NOT_FOUND, "there is no such charge")
}

pub(super) fn lookup_failed() -> ApiError {
    ApiError::other(StatusCode::INTERNAL_SERVER_ERROR, "the service could not read the charges")
}

/// Adds a rejected request to the lab's report, if it is a POST. Rejected reads would be noise, because browsers ask
/// for `/favicon.ico` and the like.
pub(super) fn record_rejected_post(engine: &Engine, method: &Method, error: &ApiError, purpose: RequestPurpose) {
    if method != Method::POST {
        return;
    }
    match purpose {
        RequestPurpose::Charge => engine.record_invalid_write(error),
        RequestPurpose::Other => engine.record_invalid_request(&error.message),
    }
}

/// What a rejected request asked for. A rejected charge matters to the verdict, because its effect may now be missing.
#[derive(Clone, Copy)]
pub(super) enum RequestPurpose {
    Charge,
    Other,
}

/// A result as the JSON of the lab's own API (`/charges`), as opposed to Stripe's.
pub(super) fn response_body(result: &ApiResponse) -> Value {
    match result {
        ApiResponse::Made(Some(charge), _) | ApiResponse::One(charge) => charge_json(charge),
        ApiResponse::Made(None, _) => success_body_without_charge(),
        ApiResponse::List(count, page) => {
            json!({ "charges": page.iter().map(charge_json).collect::<Value>(), "count": count })
        }
        ApiResponse::Reported(report) => json!({ "report": report.to_string() }),
    }
}

/// The body of a success if a crash has stored the key without its effect.
pub(super) fn success_body_without_charge() -> Value {
    json!({ "done": true })
}

fn charge_json(charge: &Charge) -> Value {
    let mut body = charge.args.to_value();
    body["id"] = charge.id.to_string().into();
    body["atMs"] = charge.at.as_ms().into();
    body["idempotencyKey"] = charge.key.clone().into();
    body
}
