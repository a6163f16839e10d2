//! Chooses the wire format of an error response.

use super::api::{ApiError, BufferedResponse, set_header};
use super::{plain, stripe};
use crate::trace::{Refusal, Response};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// Problem details (RFC 9457).
    Plain,
    /// Stripe's error object.
    Stripe,
}

impl Dialect {
    pub(crate) fn of(path: &str) -> Self {
        if path.starts_with("/v1/") { Self::Stripe } else { Self::Plain }
    }

    pub(crate) fn error(self, error: &ApiError) -> BufferedResponse {
        let mut response = match self {
            Self::Plain => plain::error(error),
            Self::Stripe => stripe::error::response(error, &serde_json::Map::new()),
        };
        add_error_headers(&mut response, error);
        response
    }
}

/// Adds the headers that an error has in every format.
pub(super) fn add_error_headers(response: &mut BufferedResponse, error: &ApiError) {
    if let Some(methods) = error.allow {
        set_header(response, "allow", methods);
    }
    match error.answer {
        Some(Response::Error { replayed: true }) => mark_replayed(response),
        Some(Response::Refused(Refusal::RateLimited { retry_after_s })) => {
            set_header(response, "retry-after", &retry_after_s.to_string());
        }
        _ => {}
    }
}

pub(super) fn mark_replayed(response: &mut BufferedResponse) {
    set_header(response, "idempotent-replayed", "true");
}
