//! Error messages in free text. Few logs have a field for a timeout.

use super::{Failure, mcp};
use crate::evidence::words;

/// How much of each end of a long message is read, in bytes.
const MESSAGE_END_BYTES: usize = 1_000;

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
    unreachable|connect eperm|failed to connect|connection attempts failed|err blocked|err cert|certificate verify|\
    unknown host|ns error offline|proxy connection failed|err ssl|handshake fail";
const SERVER_ERRORS: [(&str, u16); 4] = [
    ("gateway timeout|gateway time-out", 504),
    ("bad gateway", 502),
    ("service unavailable|temporarily unavailable|overloaded", 503),
    ("server error|internal error|internalerror|internalservererror|unknown error|unexpected error|went wrong", 500),
];
const REJECTED: &str = "invalid|validation|not found|denied|forbidden|unauthori|not allowed|rejected|declined|\
    required|missing|already|insufficient|rate limit|too many requests|usage:";
/// The present tense states a condition that is not met. "Could not" and "failed to" report an attempt instead.
const UNMET_CONDITION: &str = "must |is not|are not|does not|cannot be|not enough|not available|out of stock|exceeds";
/// Signs that the code failed on a response or a connection, or crashed. "Invalid JSON in the response" follows the effect.
const LATE_FAILURE: &str = "respon|reply|service|server|json|decod|parse|serializ|keyerror|typeerror|attributeerror|\
    indexerror|referenceerror|undefined|not defined|not a function|partial|unknown whether|not known|not clear|\
    not confirmed|invalid character|status code|chunk|stream|socket|connection|closed|deadline|abort";
/// Words that mean a lost response in a transport error, but also occur in ordinary rejections.
const ABANDONED: &str = "timeout|abort|deadline|cancel|interrupted";
const DISCONNECTED: &str = "reset|closed|hang up|disconnect|broke";
/// Signs that somebody was waiting, so that the request had been sent.
const WAITING: &str = "waiting|waited|time limit|time-out|while reading|read tcp";
/// Words around "timeout" that make it the name of a setting.
const BEFORE_SETTING: &str = "invalid missing unsupported";
const AFTER_SETTING: &str = "must should cannot value parameter argument option field";
const RATE_LIMIT: &str = "rate limit|too many requests";
const IN_PROGRESS: &str = "progress|processing|processed|in use|in flight|outstanding|concurrent|pending|lock|running";
const SETTLED_CONFLICT: &str = "exists|different|mismatch|not match|reused";

/// Classifies a message that is known to report an error.
pub(crate) fn error_text(message: &str) -> Failure {
    if mcp::is_input_error(message, None) {
        return Failure::Rejected;
    }
    if mcp::is_output_error(message) {
        return Failure::Unrecognised;
    }
    let text = normalized(message);
    find_named(&text).unwrap_or_else(|| {
        if reports_wait(&text) {
            Failure::TimedOut
        } else if (mentions(&text, REJECTED) || mentions(&text, UNMET_CONDITION)) && !mentions(&text, LATE_FAILURE) {
            Failure::LooksRejected
        } else if mentions(&text, DISCONNECTED) {
            Failure::Disconnected
        } else if mentions(&text, ABANDONED) {
            Failure::TimedOut
        } else {
            Failure::Unrecognised
        }
    })
}

/// The transport failure or HTTP error that a text names outright, even if it is not known to report an error.
pub(crate) fn named_failure(text: &str) -> Option<Failure> {
    find_named(&normalized(text))
}

/// The HTTP error status that a text names.
pub(crate) fn error_status(text: &str) -> Option<u16> {
    find_status(&normalized(text))
}

/// Whether a text names a rate limit, with or without status 429.
pub(crate) fn names_rate_limit(text: &str) -> bool {
    mentions(&normalized(text), RATE_LIMIT)
}

/// Whether a text mentions waiting, or a timeout other than a setting, as in `invalid timeout value` or `timeout=5`.
fn reports_wait(text: &str) -> bool {
    let tokens: Vec<&str> = text
        .split_whitespace()
        .map(|token| token.trim_matches([':', '.', ',', ';', '!', '(', ')', '[', ']']))
        .collect();
    let is_setting = |index: usize| {
        tokens[..index].last().is_some_and(|before| words::lists(BEFORE_SETTING, before))
            || tokens.get(index + 1).is_some_and(|after| words::lists(AFTER_SETTING, after))
            || tokens[index + 1..].starts_with(&["is", "required"])
    };
    mentions(text, WAITING) || tokens.iter().enumerate().any(|(index, token)| *token == "timeout" && !is_setting(index))
}

/// Whether the body of a 409 names a conflict with something finished, and not with a request that is still running.
pub(super) fn names_settled_conflict(body: &str) -> bool {
    let text = normalized(body);
    mentions(&text, SETTLED_CONFLICT) && !mentions(&text, IN_PROGRESS)
}

fn normalized(text: &str) -> String {
    let head = prefix(text, MESSAGE_END_BYTES);
    let tail_start = prefix(text, text.len().saturating_sub(MESSAGE_END_BYTES)).len().max(head.len());
    let text = format!("{head}{}", &text[tail_start..]).to_lowercase().replace(['_', '\u{a0}'], " ");
    // A field that denies a timeout names none.
    text.replace("timed out: false", "")
}

fn prefix(text: &str, bytes: usize) -> &str {
    let end = (0..=bytes.min(text.len())).rev().find(|end| text.is_char_boundary(*end));
    &text[..end.unwrap_or_default()]
}

fn mentions(text: &str, phrases: &str) -> bool {
    phrases.split('|').any(|phrase| text.contains(phrase))
}

/// If a text names several failures, an ambiguous one wins: a client that retried may list them all.
fn find_named(text: &str) -> Option<Failure> {
    let by_status = find_status(text).and_then(|status| super::http(status, text.as_bytes()));
    if by_status.is_some_and(Failure::is_ambiguous) {
        return by_status;
    }
    let server_error = || SERVER_ERRORS.into_iter().find(|(phrases, _)| mentions(text, phrases));
    if mentions(text, RESET) && !mentions(text, TIMED_OUT) {
        Some(Failure::Disconnected)
    } else if mentions(text, CONNECT_TIMEOUT) {
        Some(Failure::NotSent)
    } else if mentions(text, TIMED_OUT) {
        Some(Failure::TimedOut)
    } else if let Some((_, status)) = server_error() {
        Some(Failure::ServerError(status))
    } else if mentions(text, NOT_SENT) {
        Some(if reports_wait(text) { Failure::TimedOut } else { Failure::NotSent })
    } else {
        by_status
    }
}

/// An HTTP error status in a message, as in `status code 503` or `502 Bad Gateway`.
fn find_status(text: &str) -> Option<u16> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_ambiguous_unless_it_names_a_rejection() {
        for (message, expected) in [
            ("EOF", Failure::Unrecognised),
            ("SandboxDenied { timed_out: false }", Failure::LooksRejected),
            ("httpx.ReadError", Failure::Unrecognised),
            ("context canceled", Failure::TimedOut),
            ("MCP error -32001: Request timed out", Failure::TimedOut),
            ("Error 408: invalid", Failure::TimedOut),
            ("curl: (56) Recv failure: Connection reset by peer", Failure::Disconnected),
            ("HTTP/1.1 502 Bad Gateway", Failure::ServerError(502)),
            ("MCP error -32602: Output validation error: Required", Failure::Unrecognised),
            ("the total is 512, but an amount is required", Failure::LooksRejected),
            ("the card is not active", Failure::LooksRejected),
            ("timeout: result is not available", Failure::TimedOut),
            ("operation exceeds the time limit", Failure::TimedOut),
            ("host became unreachable while waiting", Failure::TimedOut),
            ("invalid timeout value", Failure::LooksRejected),
            ("timeout must be positive", Failure::LooksRejected),
            ("connect(timeout=5): connection refused", Failure::NotSent),
            ("could not send the receipt", Failure::Unrecognised),
            ("invalid JSON in the response", Failure::Unrecognised),
            ("stream already closed", Failure::Disconnected),
            ("invalid character '<' looking for beginning of value", Failure::Unrecognised),
            ("connect ECONNREFUSED 127.0.0.1:80", Failure::NotSent),
            ("Request failed with status code 422", Failure::Rejected),
            ("Input validation error: 'timeout of' is not a number", Failure::Rejected),
        ] {
            assert_eq!(error_text(message), expected, "{message}");
        }
    }
}
