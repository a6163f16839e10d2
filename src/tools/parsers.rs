//! Entry points to the private parsers, for the fuzz targets and the test that their work grows linearly.

use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use serde_json::{Value, json};

use crate::evidence::reader::{self, CallInfo, RawResponse, ResponseKind};
use crate::guard::Pattern;
use crate::http::multipart::Multipart;
use crate::http::sse;
use crate::import::sql;

/// Reads `text` as an HTTP body, an RPC result and a log entry, none of them flagged as an error.
pub fn read_response(text: &str) {
    let body = body_of(text);
    let tool_result = tool_result(text, false);
    let responses = [
        RawResponse::Http { status: 200, body: Some(&body) },
        RawResponse::Rpc(&body),
        RawResponse::Rpc(&tool_result),
        RawResponse::Logged { text, is_error: false },
    ];
    for response in responses {
        std::hint::black_box(kind_of(response, &body));
    }
}

/// Whether `text` is read as a success although it is a failed tool result, a logged error or a client's error.
pub fn reads_flagged_error_as_success(text: &str) -> bool {
    let body = body_of(text);
    let tool_result = tool_result(text, true);
    let responses =
        [RawResponse::Rpc(&tool_result), RawResponse::Logged { text, is_error: true }, RawResponse::ClientError(text)];
    responses.into_iter().any(|response| kind_of(response, &body) == ResponseKind::Success)
}

fn body_of(text: &str) -> Value {
    serde_json::from_str(text).unwrap_or_else(|_| text.into())
}

fn tool_result(text: &str, is_error: bool) -> Value {
    json!({"id": 1, "result": {"isError": is_error, "content": [{"type": "text", "text": text}]}})
}

fn kind_of(response: RawResponse<'_>, body: &Value) -> ResponseKind {
    // Some rules compare the response with the call's own arguments, so give the call a title that sounds like an
    // error.
    let arguments = json!({"title": "Login timed out", "body": body});
    reader::classify(response, CallInfo { tool: Some("create_issue"), arguments: Some(&arguments) }).kind
}

/// The programs of a shell command that have side effects.
pub fn shell_writes(line: &str) -> Vec<String> {
    crate::import::programs_that_write(line)
}

/// Whether a database script has a write. This also runs the other functions that read a script.
pub fn sql_has_write(script: &str) -> bool {
    std::hint::black_box((sql::is_understood(script), sql::operation_and_table(script)));
    sql::is_write(script)
}

/// The schema with which the guard checks a `pattern`, or `None` if the pattern is not portable.
pub fn pattern_schema(source: &str) -> Option<Value> {
    Pattern::parse(source).map(|pattern| pattern.to_schema())
}

/// The content of each part of a multipart body, or `None` if the content type is invalid or names no boundary.
pub fn multipart_contents<'a>(content_type: &[u8], body: &'a [u8]) -> Option<Vec<&'a [u8]>> {
    let headers = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_bytes(content_type).ok()?)]);
    Some(Multipart::read(&headers, body)?.parts.iter().map(|part| part.content).collect())
}

/// A stream of server-sent events, as the parser reads it.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct EventStream {
    /// The name and the data of each event that has either.
    pub events: Vec<(String, String)>,
    /// The bytes that a proxy would forward.
    pub forwarded: Vec<u8>,
}

/// Parses a stream that arrives in pieces of `chunk_bytes`.
pub fn parse_events(stream: &[u8], chunk_bytes: usize) -> EventStream {
    let mut parser = sse::Parser::default();
    let mut parsed = EventStream::default();
    for event in stream.chunks(chunk_bytes).flat_map(|chunk| parser.feed(chunk)) {
        parsed.forwarded.extend(event.raw);
        if !event.name.is_empty() || !event.data.is_empty() {
            parsed.events.push((event.name, event.data));
        }
    }
    parsed.forwarded.extend(parser.pending());
    parsed
}
