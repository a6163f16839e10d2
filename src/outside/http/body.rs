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
use std::time::Duration;

use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, Full, LengthLimitError, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::{CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue};
use hyper::{Request, Response, StatusCode};
use serde_json::Value;

use super::error::ApiError;

/// The largest request body that the mock API reads.
pub const BODY_BYTES_MAX: usize = 64 * 1024;
/// How long a client may take to send a request body.
pub const BODY_TIMEOUT: Duration = Duration::from_secs(10);

pub type BoxError = Box<dyn std::error::Error + Send + Sync>;
/// A request whose body is in memory.
pub type BufferedRequest = Request<Bytes>;
/// A response whose body is in memory.
pub type BufferedResponse = Response<Full<Bytes>>;
/// A response whose body may be streamed.
pub type Reply = Response<ReplyBody>;
pub(crate) type ReplyBody = UnsyncBoxBody<Bytes, BoxError>;

/// Buffers a request body of at most `bytes_max` bytes, within [`BODY_TIMEOUT`].
pub async fn read_body(body: Incoming, bytes_max: usize) -> Result<Bytes, ApiError> {
    match tokio::time::timeout(BODY_TIMEOUT, Limited::new(body, bytes_max).collect()).await {
        Ok(Ok(body)) => Ok(body.to_bytes()),
        Ok(Err(error)) if error.is::<LengthLimitError>() => {
            let message = format!("the request body has more than {bytes_max} bytes");
            Err(ApiError::other(StatusCode::PAYLOAD_TOO_LARGE, message))
        }
        Ok(Err(_)) => Err(ApiError::bad("the request body is truncated or malformed")),
        Err(_) => {
            let message = format!("the request body did not arrive within {} s", BODY_TIMEOUT.as_secs());
            Err(ApiError::other(StatusCode::REQUEST_TIMEOUT, message))
        }
    }
}

/// The error with which a handler makes the server reset the connection.
pub fn reset() -> io::Error {
    io::ErrorKind::ConnectionReset.into()
}

pub fn into_reply(response: BufferedResponse) -> Reply {
    // Reading a body from memory cannot fail, so this only converts the error's type.
    response.map(|body| body.map_err(|never| match never {}).boxed_unsync())
}

/// Adds `Connection: close`, so that the rest of the request body need not be read.
pub fn closing(mut response: BufferedResponse) -> BufferedResponse {
    set_header(&mut response, "connection", "close");
    response
}

pub fn json(status: StatusCode, body: &Value) -> BufferedResponse {
    let mut response = Response::new(Full::new(Bytes::from(body.to_string())));
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

/// Sets a header, unless the value is invalid in a header. `name` must be in lower case.
pub fn set_header(response: &mut BufferedResponse, name: &'static str, value: &str) {
    if let Ok(value) = HeaderValue::from_str(value) {
        response.headers_mut().insert(HeaderName::from_static(name), value);
    }
}

pub(crate) fn body_as_text(body: &[u8]) -> Result<&str, ApiError> {
    std::str::from_utf8(body).map_err(|_| ApiError::bad("the request body is not valid UTF-8"))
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
