//! Decides what a failed call proves about its effect. The lab, the probe, the guard and the importer share these rules.
//!
//! A failure is ambiguous unless a protocol, or an SDK's own wording, shows that it came before any effect. A message
//! that only sounds like a rejection is [`Failure::LooksRejected`], which is still ambiguous.
//!
//! | Input | Function |
//! |---|---|
//! | An HTTP status and body | [`http`] |
//! | The `error` member of a JSON-RPC response | [`rpc_error`] |
//! | The `result` member of an MCP `tools/call` response | [`tool_result`] |
//! | An error message from a log or a client library | [`error_text`] |

mod mcp;
pub(crate) mod text;

use serde_json::Value;

pub(crate) use mcp::{INVALID_PARAMS, rpc_error, tool_result};
pub(crate) use text::error_text;

use super::payload;

/// Why a call failed, as far as its response shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Failure {
    /// Refused before any effect.
    Rejected,
    /// Never reached the service.
    NotSent,
    /// Another request for the same operation may be running. This one adds no effect, but that one may have one.
    InProgress,
    /// Somebody stopped waiting. The work may go on, and take effect later.
    TimedOut,
    /// The connection broke after the request was sent.
    Disconnected,
    /// A 5xx status, or its equivalent.
    ServerError(u16),
    /// Worded like a rejection, by code that may have had an effect first.
    LooksRejected,
    /// Any other failure.
    Unrecognised,
}

impl Failure {
    /// Whether the operation may have taken effect, or may still do so.
    pub(crate) const fn is_ambiguous(self) -> bool {
        !matches!(self, Self::Rejected | Self::NotSent)
    }
}

/// The failure that an HTTP response reports. `body` is decompressed, and empty if it is unknown.
///
/// `None` for 2xx and for 301 to 303, which may follow a success. The caller looks for errors inside a 2xx body.
pub(crate) fn http(status: u16, body: &[u8]) -> Option<Failure> {
    Some(match status {
        200..=299 | 301..=303 => return None,
        // A timeout wrapper answers 408 while its handler carries on. 460 and 499 are proxies' names for a hang-up.
        408 | 460 | 499 => Failure::TimedOut,
        // The Idempotency-Key draft uses 409 for a key in use, and some middlewares use 423 or 425.
        409 | 423 | 425 if text::names_settled_conflict(&String::from_utf8_lossy(body)) => Failure::Rejected,
        409 | 423 | 425 => Failure::InProgress,
        400 => bad_request(body),
        // The statuses that RFC 9110, RFC 6585 and RFC 7725 define as a refusal or a redirection of the request itself.
        300 | 304..=308 | 401..=407 | 410..=418 | 421 | 422 | 426 | 428 | 429 | 431 | 451 => Failure::Rejected,
        500..=599 => Failure::ServerError(status),
        _ => Failure::Unrecognised,
    })
}

/// MCP 2026-07-28 sends every "invalid params" error under status 400, even one that a tool raised halfway.
fn bad_request(body: &[u8]) -> Failure {
    let body = payload::parse(body).unwrap_or(Value::Null);
    let error = &body["error"];
    if error["code"] == INVALID_PARAMS { rpc_error(error, None) } else { Failure::Rejected }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_is_a_rejection_only_if_it_is_defined_as_one() {
        for (status, body, expected) in [
            (201, "", None),
            (303, "", None),
            (307, "", Some(Failure::Rejected)),
            (400, "amount is required", Some(Failure::Rejected)),
            (400, r#"{"error":{"code":-32602,"message":"Invalid tools/call result"}}"#, Some(Failure::Unrecognised)),
            (408, "", Some(Failure::TimedOut)),
            (409, "", Some(Failure::InProgress)),
            (409, "A request with this key already exists and is in progress", Some(Failure::InProgress)),
            (409, r#"{"error":"order already exists"}"#, Some(Failure::Rejected)),
            (409, "key reused with different parameters", Some(Failure::Rejected)),
            (424, "", Some(Failure::Unrecognised)),
            (429, "", Some(Failure::Rejected)),
            (444, "", Some(Failure::Unrecognised)),
            (503, "invalid", Some(Failure::ServerError(503))),
            (102, "", Some(Failure::Unrecognised)),
        ] {
            assert_eq!(http(status, body.as_bytes()), expected, "{status} {body}");
        }
    }
}
