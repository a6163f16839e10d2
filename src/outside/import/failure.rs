//! Reads from an error message or a tool's result how a call ended. Few logs have a field for a timeout.

use serde_json::Value;

use super::task::Outcome;
use crate::evidence::{self, words};
use crate::model::json::plain;

/// How much of each end of a long message is read, in bytes.
const MESSAGE_END_BYTES: usize = 1_000;
/// The members of a JSON result that may describe a failure in words.
const MESSAGE_FIELDS: [&str; 8] = ["message", "detail", "reason", "status", "result", "output", "stdout", "stderr"];

// Phrases are separated by `|`, and matched in lower case with `_` read as a space.
const CONNECT_TIMEOUT: &str = "connecttimeout|connect timeout|err connection timed out|connect etimedout";
const RESET: &str = "connection reset|connectionreset|econnreset|reset by peer|socket hang up|broken pipe|brokenpipe|\
    epipe|connection closed|closed connection|connection was closed|side closed|socket closed|connection broken|\
    connection lost|lost connection|connection aborted|connection dropped|server disconnected|client disconnected|\
    remotedisconnected|unexpected eof|empty reply|empty response|transport closed|stream closed";
const TIMED_OUT: &str = "timed out|timed-out|timedout|timeouterror|timeout error|timeoutexception|readtimeout|\
    read timeout|request timeout|timeout of|timeout after|timeout exceeded|deadline exceeded|did not respond|\
    no response|no reply|took too long";
const NOT_SENT: &str = "connection refused|connectionrefused|econnrefused|enotfound|eai again|name not resolved|\
    could not resolve|name resolution|name or service not known|no such host|unknownhost|internet disconnected|\
    unreachable|failed to connect|connection attempts failed|err blocked|err cert|certificate verify|\
    unknown host|ns error offline|proxy connection failed|err ssl|handshake fail";
const SERVER_ERRORS: [(&str, u16); 4] = [
    ("gateway timeout|gateway time-out", 504),
    ("bad gateway", 502),
    ("service unavailable|temporarily unavailable|overloaded", 503),
    ("server error|internal error|internalerror|internalservererror|unknown error|unexpected error|went wrong", 500),
];
const REJECTED: &str = "invalid|validation|not found|denied|forbidden|unauthori|not allowed|rejected|declined|\
    required|missing|already|must be|insufficient|rate limit|too many requests|doesn't want to proceed";
/// Words that mean a lost response in a transport error, but also occur in ordinary rejections.
const ABANDONED: &str = "abort|deadline|cancel";
const DISCONNECTED: &str = "reset|closed|hang up|disconnect|broke";
const NO_RESPONSE: &str = "connect|network|fetch failed|error running tool";

fn normalized(text: &str) -> String {
    let head = prefix(text, MESSAGE_END_BYTES);
    let tail_start = prefix(text, text.len().saturating_sub(MESSAGE_END_BYTES)).len().max(head.len());
    format!("{head}{}", &text[tail_start..]).to_lowercase().replace(['_', '\u{a0}'], " ")
}

fn prefix(text: &str, bytes: usize) -> &str {
    let end = (0..=bytes.min(text.len())).rev().find(|end| text.is_char_boundary(*end));
    &text[..end.unwrap_or_default()]
}

fn mentions(text: &str, phrases: &str) -> bool {
    phrases.split('|').any(|phrase| text.contains(phrase))
}

/// The failure that a normalised message names beyond doubt.
fn named_failure(text: &str) -> Option<Outcome> {
    let status = error_status(text);
    match status {
        Some(408 | 499) => return Some(Outcome::TimedOut),
        Some(status @ 500..) => return Some(Outcome::Status(status)),
        _ => {}
    }
    let phrases = [
        (CONNECT_TIMEOUT, Outcome::NotSent),
        (TIMED_OUT, Outcome::TimedOut),
        (RESET, Outcome::Reset),
        (NOT_SENT, Outcome::NotSent),
    ];
    let server_errors = SERVER_ERRORS.map(|(phrases, status)| (phrases, Outcome::Status(status)));
    let named = phrases.into_iter().chain(server_errors).find(|(phrases, _)| mentions(text, phrases));
    named.map(|(_, outcome)| outcome).or(status.map(Outcome::Status))
}

/// An HTTP error status in a message, as in `status code 503` or `502 Bad Gateway`.
fn error_status(text: &str) -> Option<u16> {
    const BEFORE: &str = "http https status statuscode code error httperror apierror returned responded";
    const AFTER: &str = "server client internal bad service gateway error";
    let text = text.replace("http/1.1", "http").replace("http/2", "http");
    let tokens: Vec<&str> =
        text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    (0..tokens.len()).find_map(|index| {
        let status = tokens[index].parse().ok().filter(|status| (400..=599).contains(status))?;
        let has_cue = tokens.len() == 1
            || index.checked_sub(1).is_some_and(|before| words::lists(BEFORE, tokens[before]))
            || tokens.get(index + 1).is_some_and(|after| words::lists(AFTER, after));
        has_cue.then_some(status)
    })
}

/// The outcome of a request that has an error instead of a status. `None` if the message does not say.
pub(super) fn of_transport_error(message: &str) -> Option<Outcome> {
    let text = normalized(message);
    named_failure(&text).or_else(|| hinted_failure(&text))
}

fn hinted_failure(text: &str) -> Option<Outcome> {
    if mentions(text, DISCONNECTED) {
        Some(Outcome::Reset)
    } else {
        (text.contains("timeout") || mentions(text, ABANDONED)).then_some(Outcome::TimedOut)
    }
}

/// The outcome of a failed span that is not an HTTP request. `None` if the message does not say.
pub(super) fn of_span_error(message: &str) -> Option<Outcome> {
    let text = normalized(message);
    let rejection = || mentions(&text, REJECTED).then_some(Outcome::REJECTED);
    // Any other sentence was written by whoever handled the call, so a response arrived.
    let is_sentence = text.split_whitespace().nth(1).is_some() && !mentions(&text, NO_RESPONSE);
    named_failure(&text)
        .or_else(rejection)
        .or_else(|| hinted_failure(&text))
        .or_else(|| is_sentence.then_some(Outcome::SERVER_ERROR))
}

/// The outcome of a tool call, from its result and from whether the log flags that as an error.
///
/// An error that names no timeout, broken connection or server error is a rejection.
pub(super) fn of_tool_result(result: &str, is_flagged: bool) -> Outcome {
    let body = evidence::payload::parse(result.as_bytes()).filter(|body| body.is_object() || body.is_array());
    if let Some(status) = body.as_ref().and_then(status_field) {
        return Outcome::Status(status);
    }
    let text = normalized(result);
    match body {
        Some(body) if !is_flagged && !reports_error(&body) => failure_in_fields(&body).unwrap_or(Outcome::SUCCESS),
        None if !is_flagged && !starts_as_error(&text) => named_failure(&text).unwrap_or(Outcome::SUCCESS),
        _ => named_failure(&text).unwrap_or_else(|| of_unnamed_tool_error(&text)),
    }
}

/// A failure that a JSON result only mentions. A result with an id describes what the call made.
fn failure_in_fields(body: &Value) -> Option<Outcome> {
    if evidence::object_id(body).is_some() {
        return None;
    }
    MESSAGE_FIELDS
        .iter()
        .filter_map(|name| body[name].as_str())
        .map(normalized)
        .find_map(|text| named_failure(&text).or_else(|| starts_as_error(&text).then(|| of_unnamed_tool_error(&text))))
}

fn of_unnamed_tool_error(text: &str) -> Outcome {
    if mentions(text, REJECTED) {
        Outcome::REJECTED
    } else if mentions(text, "timeout|interrupted|aborted") {
        Outcome::TimedOut
    } else if mentions(text, "connect|network error|fetch failed|upstream") {
        Outcome::Reset
    } else if 2 * text.chars().filter(char::is_ascii_alphabetic).count()
        <= text.chars().filter(|letter| letter.is_alphabetic()).count()
    {
        // The message is empty or in another script, so nothing says that the call was rejected.
        Outcome::SERVER_ERROR
    } else {
        Outcome::REJECTED
    }
}

fn starts_as_error(text: &str) -> bool {
    let opening = text.split([':', '\n']).next().unwrap_or_default();
    let is_keyword = |word: &str| {
        word.ends_with("error") || word.ends_with("exception") || words::lists("traceback failed timeout fatal", word)
    };
    opening.split(|letter: char| !letter.is_alphabetic()).filter(|word| !word.is_empty()).take(3).any(is_keyword)
}

fn reports_error(body: &Value) -> bool {
    let is_flagged = ["isError", "is_error", "timed_out", "timedOut"].iter().any(|name| body[name] == true);
    is_flagged || evidence::has_error(body) || ["timeout", "timed_out"].iter().any(|status| body["status"] == *status)
}

/// An HTTP error status in a JSON result.
fn status_field(body: &Value) -> Option<u16> {
    let names = ["status", "status_code", "statusCode", "http_status", "code"];
    let fields = [body, &body["error"]].into_iter().flat_map(|object| names.map(|name| &object[name]));
    fields.filter_map(|field| plain(field).parse().ok()).find(|status| (400..=599).contains(status))
}

/// The outcome for a gRPC status code, after <https://cloud.google.com/apis/design/errors>.
pub(super) fn of_grpc_status(code: &str) -> Outcome {
    match code {
        "0" | "OK" => Outcome::SUCCESS,
        "1" | "CANCELLED" | "4" | "DEADLINE_EXCEEDED" => Outcome::TimedOut,
        "5" | "NOT_FOUND" => Outcome::Status(404),
        "6" | "ALREADY_EXISTS" | "10" | "ABORTED" => Outcome::Status(409),
        "8" | "RESOURCE_EXHAUSTED" => Outcome::Status(429),
        "14" | "UNAVAILABLE" => Outcome::Status(503),
        "2" | "UNKNOWN" | "13" | "INTERNAL" | "15" | "DATA_LOSS" => Outcome::SERVER_ERROR,
        _ => Outcome::REJECTED,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tool_result_is_classified_without_an_error_flag() {
        for (result, expected) in [
            ("Command timed out after 2m 0.0s", Outcome::TimedOut),
            ("MCP error -32001: Request timed out", Outcome::TimedOut),
            ("Error: timeout", Outcome::TimedOut),
            (r#"{"ok":false,"error":{"type":"timeout"}}"#, Outcome::TimedOut),
            ("curl: (56) Recv failure: Connection reset by peer", Outcome::Reset),
            ("Error: connect ECONNREFUSED 127.0.0.1:80", Outcome::NotSent),
            ("HTTP/1.1 502 Bad Gateway", Outcome::Status(502)),
            (r#"{"status":503}"#, Outcome::Status(503)),
            ("Request failed with status code 422", Outcome::Status(422)),
            ("Error: invalid timeout value", Outcome::REJECTED),
            ("Error: the total is 512, but 500 was paid", Outcome::REJECTED),
            ("Error: the flight is cancelled", Outcome::REJECTED),
            (r#"{"id":7,"title":"Login timed out","timeout":30,"error":null}"#, Outcome::SUCCESS),
            ("Charged 500 dollars", Outcome::SUCCESS),
            (r#"{"timed_out":false,"timeout":30}"#, Outcome::SUCCESS),
            (r#"{"stdout":"","stderr":"curl: (28) Operation timed out"}"#, Outcome::TimedOut),
            (r#"{"result":"timeout"}"#, Outcome::TimedOut),
            ("Error 408: Request Timeout", Outcome::TimedOut),
            ("The operation took too long", Outcome::TimedOut),
            ("Error: upstream connect error", Outcome::Reset),
            ("Error: \u{8bf7}\u{6c42}\u{8d85}\u{65f6}\u{4e86}\u{554a}", Outcome::SERVER_ERROR),
        ] {
            assert_eq!(of_tool_result(result, false), expected, "{result}");
        }
    }
}
