//! Helpers for reading HTTP bodies and building responses.
//!
//! A handler usually builds a `BufferedResponse`, with `json` or `empty_response`. The server sends only the type
//! `Reply`, which can also hold a stream. So a handler ends in one of these ways:
//!
//! | The handler returns | The client gets |
//! |---|---|
//! | `Ok(into_reply(response))` | The response |
//! | `Ok(into_reply(closing(response)))` | The response, and then the connection closes |
//! | `Err(reset())` | A connection reset, without a response |

use std::io;

use http_body_util::BodyExt as _;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::body::Bytes;
use hyper::header::{CONTENT_ENCODING, CONTENT_LENGTH, HeaderMap};
use hyper::{Request, Response, StatusCode};
use retryscope_core::trace;
use retryscope_io::http::{ApiError, BufferedResponse, set_header};

/// The largest request body that the mock API reads.
pub const BODY_BYTES_MAX: usize = 64 * 1024;

pub(crate) type BoxError = Box<dyn std::error::Error + Send + Sync>;
/// A request whose body is in memory.
pub(crate) type BufferedRequest = Request<Bytes>;
/// A response whose body may be streamed.
pub(crate) type Reply = Response<ReplyBody>;
pub(crate) type ReplyBody = UnsyncBoxBody<Bytes, BoxError>;

/// The error with which a handler makes the server reset the connection.
pub(crate) fn reset() -> io::Error {
    io::ErrorKind::ConnectionReset.into()
}

pub(crate) fn into_reply(response: BufferedResponse) -> Reply {
    // Reading a body from memory cannot fail, so this only converts the error's type.
    response.map(|body| body.map_err(|never| match never {}).boxed_unsync())
}

/// Adds `Connection: close`, so that the rest of the request body need not be read.
pub(crate) fn closing(mut response: BufferedResponse) -> BufferedResponse {
    set_header(&mut response, "connection", "close");
    response
}

pub(crate) fn body_as_text(body: &[u8]) -> Result<&str, ApiError> {
    std::str::from_utf8(body).map_err(|_| ApiError::bad("the request body is not valid UTF-8"))
}

/// The error for a refusal or failure of the simulated service.
pub(crate) fn service_error(response: trace::Response) -> ApiError {
    let status = response.status().and_then(|status| StatusCode::from_u16(status).ok());
    let message = match response {
        trace::Response::Refused(refusal) => refusal.to_string(),
        _ => "the service failed".to_owned(),
    };
    ApiError { answer: Some(response), ..ApiError::other(status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), message) }
}

pub(crate) fn empty_response(status: StatusCode) -> BufferedResponse {
    let mut response = BufferedResponse::default();
    *response.status_mut() = status;
    response
}

/// Removes the headers that describe the bytes of a body that is being replaced.
pub(crate) fn remove_body_headers(headers: &mut HeaderMap) {
    headers.remove(CONTENT_LENGTH);
    headers.remove(CONTENT_ENCODING);
}
