//! Errors in the shape of <https://docs.stripe.com/api/errors>.

use hyper::StatusCode;
use retryscope_core::trace::{Refusal, Response};
use serde_json::{Map, Value, json};

use crate::http::{self, ApiError, BufferedResponse};

/// `details` are further fields of the error object.
pub(in crate::lab) fn response(error: &ApiError, details: &Map<String, Value>) -> BufferedResponse {
    let refusal = if let Some(Response::Refused(refusal)) = error.answer { Some(refusal) } else { None };
    let kind = match refusal {
        Some(Refusal::KeyReused | Refusal::AlreadyUsed | Refusal::InProgress) => "idempotency_error",
        _ if error.status.is_server_error() => "api_error",
        _ if error.status == StatusCode::PAYMENT_REQUIRED => "card_error",
        _ => "invalid_request_error",
    };
    let code = match refusal {
        Some(Refusal::InProgress) => Some("idempotency_key_in_use"),
        Some(Refusal::RateLimited { .. }) => Some("rate_limit"),
        _ => None,
    };

    let mut object = details.clone();
    object.insert("type".to_owned(), kind.into());
    object.insert("message".to_owned(), error.message.as_str().into());
    if let Some(code) = code {
        object.insert("code".to_owned(), code.into());
    }
    if let Some(param) = error.param {
        object.insert("param".to_owned(), param.into());
    }

    // Stripe answers 400 if a key is reused with other arguments.
    let status = if refusal == Some(Refusal::KeyReused) { StatusCode::BAD_REQUEST } else { error.status };
    let mut response = http::json(status, &json!({ "error": object }));
    if let Some(should_retry) = error.answer.and_then(should_retry) {
        http::set_header(&mut response, "stripe-should-retry", &should_retry.to_string());
    }
    response
}

/// `None` leaves the decision to the SDK.
const fn should_retry(response: Response) -> Option<bool> {
    match response {
        Response::Refused(Refusal::InProgress) => Some(true),
        // Resending cannot help if the service objects to the key or to its absence, or replays a stored error.
        Response::Refused(
            Refusal::KeyReused | Refusal::AlreadyUsed | Refusal::KeyMissing | Refusal::KeysUnsupported,
        )
        | Response::Error { replayed: true } => Some(false),
        _ => None,
    }
}
