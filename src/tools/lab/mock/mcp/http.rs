//! The mock MCP server's Streamable HTTP transport. POST carries messages, GET resumes a stream, DELETE ends a session.
//!
//! A client starts with the *handshake*: it posts `initialize`, and gets a session id to send with later requests. A
//! [stateless] request has no handshake and no sessions. In both cases, a tool call
//! is answered with one JSON body or with a stream of server-sent events.

mod tool_call;

use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use hyper::header::{ACCEPT, HeaderMap, ORIGIN};
use hyper::{Method, StatusCode, Uri};
use serde_json::Value;

use self::tool_call::{ResponseFormat, choose_format, respond_with_json, respond_with_stream};
use super::server::{HANDSHAKE_VERSIONS, McpServer, NextStep};
use super::sessions::Session;
use super::stateless;
use crate::http::{self, BufferedRequest, BufferedResponse, Reply, empty_response, into_reply, sse};
use crate::mcp::http::{SESSION_HEADER, VERSION_HEADER};
use crate::mcp::rpc::{self, ErrorCode, ValidatedMessage};

/// The MCP endpoint.
pub(crate) const PATH: &str = "/mcp";
const LAST_EVENT_HEADER: &str = "last-event-id";

/// A request that the transport refuses.
struct Rejection {
    status: StatusCode,
    body: Value,
}

impl Rejection {
    fn new(status: StatusCode, message: &str) -> Self {
        Self { status, body: rpc::error(ErrorCode::InvalidRequest, &Value::Null, message) }
    }

    const fn bad_request(body: Value) -> Self {
        Self { status: StatusCode::BAD_REQUEST, body }
    }

    fn response(&self) -> BufferedResponse {
        let mut response = http::json(self.status, &self.body);
        if self.status == StatusCode::METHOD_NOT_ALLOWED {
            http::set_header(&mut response, "allow", "POST, GET, DELETE");
        }
        response
    }
}

/// Handles a request to [`PATH`]. An error resets the connection.
pub(crate) async fn handle(server: &McpServer, request: &BufferedRequest) -> io::Result<Reply> {
    let headers = request.headers();
    if !has_local_origin(headers) {
        return Ok(into_reply(invalid_request(StatusCode::FORBIDDEN, "Origin must be a loopback host")));
    }

    let has_sessions = !has_stateless_version_header(headers);
    let result = match *request.method() {
        Method::POST => match parse_post(server, request) {
            Ok((session, message)) => return respond(server, session, &message, headers).await,
            Err(rejection) => Err(rejection),
        },
        Method::GET if has_sessions && headers.contains_key(LAST_EVENT_HEADER) => resume(server, headers),
        Method::DELETE if has_sessions => end_session(server, headers),
        // The mock sends no unsolicited messages, so a plain GET has no stream.
        _ => Err(Rejection::new(
            StatusCode::METHOD_NOT_ALLOWED,
            "use POST; in a session, DELETE and GET with Last-Event-ID work too",
        )),
    };
    Ok(result.unwrap_or_else(|rejection| into_reply(rejection.response())))
}

/// An HTTP error with a JSON-RPC body.
pub(crate) fn invalid_request(status: StatusCode, message: &str) -> BufferedResponse {
    Rejection::new(status, message).response()
}

/// Validates a POST, and finds or creates its session.
fn parse_post(server: &McpServer, request: &BufferedRequest) -> Result<(Arc<Session>, ValidatedMessage), Rejection> {
    let headers = request.headers();
    let media_type = header(headers, "content-type").and_then(|value| value.split(';').next()).unwrap_or_default();
    if !media_type.trim().eq_ignore_ascii_case("application/json") {
        return Err(Rejection::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "Content-Type must be application/json"));
    }
    if headers.contains_key(ACCEPT) && !accepts(headers, "application/json") && !accepts(headers, sse::MEDIA_TYPE) {
        return Err(Rejection::new(
            StatusCode::NOT_ACCEPTABLE,
            "Accept must list application/json or text/event-stream",
        ));
    }

    let message = rpc::parse(request.body()).map_err(Rejection::bad_request)?;
    let session = session_for(server, &message, headers)?;
    Ok((session, message))
}

/// Returns the session that handles a message, or rejects the message.
///
/// A stateless JSON-RPC request must declare its revision both in its body and in the version header. A JSON-RPC
/// notification may use either. The first matching row applies:
///
/// | The message | Its session |
/// |---|---|
/// | Is stateless by its body | A single-use one. A request is rejected if its headers disagree with its body. |
/// | Has an unknown version in its header | None, because it is rejected |
/// | Is `initialize`, without a session id | A new one |
/// | Is stateless only by its header | A single-use one for a notification. A request is rejected. |
/// | Is anything else | The one that its session id names |
fn session_for(server: &McpServer, message: &ValidatedMessage, headers: &HeaderMap) -> Result<Arc<Session>, Rejection> {
    if stateless::is_declared_in_body(message) {
        return validated_single_use_session(message, headers);
    }

    refuse_unknown_version(message, headers)?;
    // Look for a handshake before trusting the version header. A client may try the stateless revision, fall back to
    // `initialize`, and leave 2026-07-28 in that header.
    let is_handshake = message.method == "initialize" && !headers.contains_key(SESSION_HEADER);
    if is_handshake {
        return Ok(Session::with_random_id());
    }
    if has_stateless_version_header(headers) {
        return validated_single_use_session(message, headers);
    }
    find_session(server, headers)
}

/// Validates a stateless message. The server handles every message in a [`Session`], so this returns a temporary one.
fn validated_single_use_session(message: &ValidatedMessage, headers: &HeaderMap) -> Result<Arc<Session>, Rejection> {
    stateless::validate_http(headers, message).map_err(Rejection::bad_request)?;
    Ok(Arc::default())
}

fn refuse_unknown_version(message: &ValidatedMessage, headers: &HeaderMap) -> Result<(), Rejection> {
    let Some(version) = headers.get(VERSION_HEADER) else { return Ok(()) };
    let version = String::from_utf8_lossy(version.as_bytes());
    if version == stateless::VERSION || HANDSHAKE_VERSIONS.contains(&&*version) {
        return Ok(());
    }
    Err(Rejection::bad_request(stateless::unsupported_version(message, &version)))
}

async fn respond(
    server: &McpServer,
    session: Arc<Session>,
    message: &ValidatedMessage,
    headers: &HeaderMap,
) -> io::Result<Reply> {
    let was_initialized = session.is_initialized();
    let mut response = match server.dispatch(&session, message) {
        NextStep::Execute(call) => match choose_format(&server.engine, headers) {
            ResponseFormat::EventStream => {
                return Ok(respond_with_stream(server.clone(), session, call, headers.clone()));
            }
            ResponseFormat::Json => respond_with_json(server, &session, call, headers).await?,
        },
        // The stateless revision gives a JSON-RPC error an HTTP error status. The older revisions send it with 200.
        NextStep::Respond(body) if stateless::is_declared_in_body(message) => {
            http::json(stateless::http_status(&body), &body)
        }
        NextStep::Respond(body) => http::json(StatusCode::OK, &body),
        NextStep::Ignore => empty_response(StatusCode::ACCEPTED),
    };

    let completes_handshake = !was_initialized && session.is_initialized();
    if completes_handshake {
        http::set_header(&mut response, SESSION_HEADER, &session.id);
        server.sessions.lock().insert(session);
    }
    Ok(into_reply(response))
}

fn find_session(server: &McpServer, headers: &HeaderMap) -> Result<Arc<Session>, Rejection> {
    let Some(id) = header(headers, SESSION_HEADER) else {
        return Err(Rejection::new(StatusCode::BAD_REQUEST, "Mcp-Session-Id is missing; send initialize first"));
    };
    server.sessions.lock().get(id).ok_or_else(|| Rejection {
        status: StatusCode::NOT_FOUND,
        body: rpc::error(ErrorCode::SessionNotFound, &Value::Null, "Session not found"),
    })
}

fn end_session(server: &McpServer, headers: &HeaderMap) -> Result<Reply, Rejection> {
    let session = find_session(server, headers)?;
    server.sessions.lock().end(&session);
    Ok(into_reply(empty_response(StatusCode::NO_CONTENT)))
}

fn resume(server: &McpServer, headers: &HeaderMap) -> Result<Reply, Rejection> {
    let session = find_session(server, headers)?;
    let (client, body) = sse::channel();
    let not_found = || Rejection::new(StatusCode::NOT_FOUND, "Last-Event-ID names an unknown or expired stream");
    let last_event_id = header(headers, LAST_EVENT_HEADER).ok_or_else(not_found)?;
    session.resume(last_event_id, client, &server.engine).map_err(|_| not_found())?;
    Ok(body.into_reply())
}

/// Guards against DNS rebinding, as the specification requires. Only browsers send `Origin`.
fn has_local_origin(headers: &HeaderMap) -> bool {
    let Some(origin) = headers.get(ORIGIN) else { return true };
    let origin = origin.to_str().ok().and_then(|origin| origin.parse::<Uri>().ok());
    let host = origin.as_ref().and_then(Uri::host).unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}

fn has_stateless_version_header(headers: &HeaderMap) -> bool {
    header(headers, VERSION_HEADER) == Some(stateless::VERSION)
}

fn accepts(headers: &HeaderMap, media_type: &str) -> bool {
    let values = headers.get_all(ACCEPT).iter().filter_map(|value| value.to_str().ok());
    values.flat_map(|value| value.split(',')).any(|range| {
        let range = range.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
        range == media_type || range == "*/*" || range.strip_suffix("/*") == media_type.split('/').next()
    })
}
