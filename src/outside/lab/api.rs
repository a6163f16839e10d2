//! The mock payment API's requests, responses and errors, independent of their wire format.

mod wire;

use hyper::StatusCode;
use hyper::header::HeaderMap;

pub(super) use self::wire::ReplyBody;
pub use self::wire::{
    BODY_BYTES_MAX, BODY_TIMEOUT, BoxError, BufferedRequest, BufferedResponse, Reply, closing, into_reply, json,
    read_body, reset, set_header,
};
use super::engine::{CallHooks, Engine, charge_id};
use super::mock::identity::{Payer, identify};
pub use super::mock::key::{KEY, KEY_BYTES_MAX, idempotency_key, take_key, truncate_key};
use crate::model::task::Args;
use crate::sim::live::{Charge, Full, LIST_MAX, Query};
use crate::trace::{Report, Response};

/// An operation of the mock API.
#[derive(Debug)]
pub enum ApiRequest {
    /// Creates a charge.
    Charge { key: Option<String>, args: Args },
    /// Lists up to `limit` charges. Without a limit, retrieves exactly one.
    Look { query: Query, limit: Option<usize> },
    /// Records the status that the client reports.
    Report(Report),
}

/// The result of a successful [`ApiRequest`].
#[derive(Debug)]
pub enum ApiResponse {
    /// The charge, and whether this is a replay. The charge is `None` if a crash stored the key without its effect.
    Made(Option<Charge>, bool),
    One(Charge),
    /// The number of matching charges, and the first page of them.
    List(usize, Vec<Charge>),
    Reported(Report),
}

/// An invalid request, a refusal or a server error.
#[derive(Debug)]
pub struct ApiError {
    pub status: StatusCode,
    /// The parameter that caused the error.
    pub param: Option<&'static str>,
    /// The `Allow` header of a 405 response (RFC 9110, section 15.5.6).
    pub allow: Option<&'static str>,
    pub message: String,
    /// The service's response, if the request reached the service.
    pub answer: Option<Response>,
}

impl ApiError {
    /// A 400 caused by one parameter.
    pub fn param(param: &'static str, message: impl Into<String>) -> Self {
        Self { param: Some(param), ..Self::bad(message) }
    }

    /// A 400.
    pub fn bad(message: impl Into<String>) -> Self {
        Self::other(StatusCode::BAD_REQUEST, message)
    }

    pub fn other(status: StatusCode, message: impl Into<String>) -> Self {
        Self { status, param: None, allow: None, message: message.into(), answer: None }
    }

    /// A 405.
    pub fn method(allow: &'static str) -> Self {
        Self { allow: Some(allow), ..Self::other(StatusCode::METHOD_NOT_ALLOWED, format!("allowed methods: {allow}")) }
    }

    /// The error for a refusal or failure of the service.
    pub(super) fn from_service(response: Response) -> Self {
        let status = response.status().and_then(|status| StatusCode::from_u16(status).ok());
        let message = match response {
            Response::Refused(refusal) => refusal.to_string(),
            _ => "the service failed".to_owned(),
        };
        Self { answer: Some(response), ..Self::other(status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), message) }
    }

    fn no_such_charge() -> Self {
        Self::other(StatusCode::NOT_FOUND, "there is no such charge")
    }

    pub(super) fn lookup_failed() -> Self {
        Self::other(StatusCode::INTERNAL_SERVER_ERROR, "the service could not read the charges")
    }
}

impl From<Full> for ApiError {
    fn from(full: Full) -> Self {
        Self::other(StatusCode::INSUFFICIENT_STORAGE, full.to_string())
    }
}

impl ApiRequest {
    /// Runs the request through the fault plan and the service. Returns `None` if the connection is to be reset.
    pub async fn execute(
        self,
        engine: &Engine,
        headers: &HeaderMap,
        hooks: CallHooks,
    ) -> Option<Result<ApiResponse, ApiError>> {
        Some(match self {
            Self::Charge { key, args } => {
                let call = identify(engine, headers, &Payer::of(&args), key, args);
                match engine.submit(call, hooks).await.transpose()? {
                    Ok((Response::Success { replayed, .. }, charge)) => Ok(ApiResponse::Made(charge, replayed)),
                    Ok((response, _)) => Err(ApiError::from_service(response)),
                    Err(full) => Err(full.into()),
                }
            }
            Self::Look { query, limit } => match (engine.lookup(query).await.transpose()?, limit) {
                (Ok(Some((count, mut page))), Some(limit)) => {
                    page.truncate(limit);
                    Ok(ApiResponse::List(count, page))
                }
                (Ok(Some((_, page))), None) => {
                    page.into_iter().next().map(ApiResponse::One).ok_or_else(ApiError::no_such_charge)
                }
                (Ok(None), _) => Err(ApiError::lookup_failed()),
                (Err(full), _) => Err(full.into()),
            },
            Self::Report(report) => {
                engine.report(report);
                Ok(ApiResponse::Reported(report))
            }
        })
    }
}

/// A request for one charge, such as `ch_1`.
pub fn retrieve(id: &str) -> Result<ApiRequest, ApiError> {
    let id = charge_id(id).ok_or_else(ApiError::no_such_charge)?;
    Ok(ApiRequest::Look { query: Query::Charge(id), limit: None })
}

/// A request for a page of charges. `limit` is the query parameter of that name.
pub fn list(query: Query, limit: Option<&str>, default_limit: usize) -> Result<ApiRequest, ApiError> {
    Ok(ApiRequest::Look { query, limit: Some(page_size(limit, default_limit)?) })
}

pub(super) fn page_size(limit: Option<&str>, default: usize) -> Result<usize, ApiError> {
    match limit.map_or(Ok(default), str::parse) {
        Ok(limit @ 1..=LIST_MAX) => Ok(limit),
        _ => Err(ApiError::param("limit", format!("limit must be from 1 to {LIST_MAX}"))),
    }
}
