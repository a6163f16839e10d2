//! Reads from an error message or a tool's result how a call ended. [`classifier`] decides what an error proves.
//!
//! A log differs from live traffic in one respect. Models often repeat a call that a tool has declined in words, so such an
//! error is [`Outcome::Declined`]: a rejection, unless the identical call later succeeds.

pub(super) mod command;
mod unconfirmed;

use serde_json::{Map, Value};

pub(super) use self::unconfirmed::Receipt;
use super::task::Outcome;
use crate::evidence::classifier::{self, Failure, text};
use crate::evidence::{self, words};
use crate::model::json::plain;

/// The members of a JSON result that may describe a failure in words.
const MESSAGE_FIELDS: [&str; 11] =
    ["message", "msg", "detail", "reason", "status", "state", "outcome", "result", "output", "stdout", "stderr"];
/// Words with which a tool confirms its work.
const CONFIRMATIONS: &str = "success successfully created saved sent posted added updated published done ok";
/// How harnesses report a call that they did not run.
const NOT_RUN: [&str; 8] = [
    "<tool_use_error>",
    "The user doesn't want to",
    "Permission to use",
    "PreToolUse:",
    "requires approval",
    "requested permissions",
    "User did not allow",
    "rejected by user",
];
/// How much of a line is examined, in characters.
const LINE_CHARS_MAX: usize = 300;

/// `message` is searched for the HTTP status of a rejection.
fn to_outcome(failure: Failure, message: &str) -> Outcome {
    match failure {
        Failure::Rejected | Failure::LooksRejected | Failure::NotSent if follows_work(message) => Outcome::SERVER_ERROR,
        Failure::Rejected | Failure::InProgress => text::error_status(message)
            .filter(|status| is_rejection(*status))
            .map_or(Outcome::REJECTED, Outcome::Status),
        // Time alone lifts a rate limit, so a later success does not contradict it.
        Failure::LooksRejected if text::names_rate_limit(message) => Outcome::REJECTED,
        Failure::LooksRejected => Outcome::Declined,
        Failure::NotSent => Outcome::NotSent,
        Failure::TimedOut => Outcome::TimedOut,
        Failure::Disconnected => Outcome::Reset,
        Failure::ServerError(status) => Outcome::Status(status),
        Failure::Unrecognised => Outcome::SERVER_ERROR,
    }
}

/// Whether a request with this status added no effect. If it found another in progress, that one has its own record.
pub(super) fn is_rejection(status: u16) -> bool {
    matches!(classifier::http(status, b""), Some(Failure::Rejected | Failure::InProgress))
}

fn named_failure(message: &str) -> Option<Outcome> {
    text::named_failure(message).map(|failure| to_outcome(failure, message))
}

/// The outcome of a request that has an error instead of a status. `None` if the message does not say.
pub(super) fn of_transport_error(message: &str) -> Option<Outcome> {
    match classifier::error_text(message) {
        Failure::LooksRejected | Failure::Unrecognised => None,
        failure => Some(to_outcome(failure, message)),
    }
}

/// The outcome of a failed span that is not an HTTP request. `None` if the message does not say.
pub(super) fn of_span_error(message: &str) -> Option<Outcome> {
    let failure = classifier::error_text(message);
    // Any other sentence was written by whoever handled the call, so a response arrived.
    let has_response = || {
        let lower = message.to_lowercase();
        let is_from_client =
            ["connect", "network", "fetch failed", "error running tool"].iter().any(|part| lower.contains(part));
        lower.split([' ', '_']).nth(1).is_some() && !is_from_client
    };
    (failure != Failure::Unrecognised || has_response()).then(|| to_outcome(failure, message))
}

/// The outcome of a tool call, from its result and from whether the log flags that as an error.
pub(super) fn of_tool_result(result: &str, is_flagged: bool) -> Outcome {
    let body = evidence::payload::parse(result.as_bytes()).filter(|body| body.is_object() || body.is_array());
    if let Some(status) = body.as_ref().and_then(status_field) {
        return Outcome::Status(status);
    }
    match body {
        Some(body) if !is_flagged && !reports_error(&body) => failure_in_fields(&body).unwrap_or(Outcome::SUCCESS),
        Some(body) => of_json_error(&body),
        None if is_flagged => of_error(result),
        None => unflagged_failure(result).unwrap_or(Outcome::SUCCESS),
    }
}

/// A worded refusal that comes with the id of an object may have followed that object's creation.
fn of_json_error(body: &Value) -> Outcome {
    let message = error_message(body);
    let may_have_created =
        evidence::object_id(body).is_some() && classifier::error_text(&message) == Failure::LooksRejected;
    if may_have_created && !was_not_run(&message) { Outcome::SERVER_ERROR } else { of_error(&message) }
}

/// Whether a message reports a finished step before its refusal, as in "refund issued, but the address is invalid".
fn follows_work(message: &str) -> bool {
    let line = first_line(message).to_lowercase().replace(" but ", ", but ").replace(". ", ", ");
    let clauses: Vec<&str> = line.split([',', ';']).collect();
    let refusal = clauses.iter().enumerate().find_map(|(index, clause)| {
        let failure = classifier::error_text(clause);
        (failure == Failure::LooksRejected || !failure.is_ambiguous()).then_some((index, failure))
    });
    let Some((index, failure)) = refusal else { return false };
    // In "Quota exceeded. Status 429", the participle only describes the rejection.
    let may_be_later_step = failure == Failure::LooksRejected
        || clauses[index].split_whitespace().next().is_some_and(|word| word == "but" || word == "then");
    clauses[..index].iter().any(|clause| {
        let statement = words::split(clause.rsplit(':').next().unwrap_or_default());
        let is_negative = statement.iter().any(|word| is_error_word(word) || word == "not" || word == "no");
        let is_confirmed = statement.iter().any(|word| words::lists(CONFIRMATIONS, word));
        let ends_with_participle = statement.last().is_some_and(|word| word.ends_with("ed"));
        !is_negative && (is_confirmed || (ends_with_participle && may_be_later_step))
    })
}

/// Whether an error may be that of a step after the tool's own work, as "could not send the receipt" is for `pay`.
pub(super) fn names_other_step(message: &str, tool: &str) -> bool {
    /// What any tool does to reach its service.
    const OWN_STEPS: &str =
        "connect reach resolve call execute run open establish complete process request authenticate";
    let line = first_line(message).to_lowercase();
    let tool = words::split(tool);
    let is_other = |step: &str| {
        let step = words::split(step.split([':', ';', ',']).next().unwrap_or_default());
        step.len() > 1 && !step.iter().any(|word| tool.contains(word) || words::lists(OWN_STEPS, word))
    };
    let attempted = ["could not ", "failed to ", "unable to "].into_iter().filter_map(|verb| line.split_once(verb));
    let has_earlier_step = line.contains(" after ") && !line.contains("retry after") && !line.contains("again after");
    has_earlier_step || attempted.map(|(_, step)| step).any(is_other)
}

/// A result without the phrases that it quotes from the call's arguments.
pub(super) fn without_echoes(result: &str, arguments: &Map<String, Value>) -> String {
    let phrases = arguments.values().filter_map(Value::as_str).filter(|text| text.trim().contains(' '));
    phrases.fold(result.to_owned(), |result, phrase| result.replace(phrase, ""))
}

/// The outcome of a tool call that is known to have failed.
fn of_error(message: &str) -> Outcome {
    let is_named = text::named_failure(message).is_some();
    match classifier::error_text(message) {
        failure if is_named => to_outcome(failure, message),
        _ if was_not_run(message) => Outcome::REJECTED,
        // A word such as "closed" or "cancelled" says too little to name the failure.
        Failure::Disconnected | Failure::TimedOut if !message.to_lowercase().contains("timeout") => {
            Outcome::SERVER_ERROR
        }
        failure => to_outcome(failure, message),
    }
}

fn was_not_run(message: &str) -> bool {
    let opening = first_line(message);
    // Claude Code also wraps an exception from a running tool in `<tool_use_error>`.
    NOT_RUN.iter().any(|phrase| opening.contains(phrase)) && !opening.contains("Error calling tool")
}

fn first_line(text: &str) -> &str {
    let line = text.trim_start().lines().next().unwrap_or_default();
    line.char_indices().nth(LINE_CHARS_MAX).map_or(line, |(end, _)| &line[..end])
}

/// The failure that a text reports in its first sentence or its last line. Error words elsewhere are only quoted.
fn unflagged_failure(result: &str) -> Option<Outcome> {
    let opening = first_line(result);
    if opening.starts_with("<!") || opening.starts_with("<html") {
        // A proxy's error page.
        return named_failure(result);
    }
    let sentence = opening.split(". ").next().unwrap_or_default();
    if is_confirmation(sentence) && !words::split(opening).iter().any(|word| word == "but") {
        return None;
    }
    if starts_as_error(sentence) {
        return Some(of_error(result));
    }
    let unquoted = sentence.split(['"', '`']).step_by(2).collect::<Vec<_>>().join(" ");
    let last_line = first_line(result.trim_end().lines().next_back().unwrap_or_default());
    named_failure(&unquoted).or_else(|| unconfirmed::of_sentence(&unquoted)).or_else(|| {
        let is_short = last_line.split_whitespace().nth(8).is_none() && !last_line.contains('"');
        let is_report = !is_confirmation(last_line) && (is_short || starts_as_error(last_line));
        is_report.then(|| named_failure(last_line)).flatten()
    })
}

/// The first words of a text, up to a colon.
fn opening_words(text: &str) -> impl Iterator<Item = String> {
    let opening = text.split(':').next().unwrap_or_default();
    opening.split(|letter: char| !letter.is_alphabetic()).filter(|word| !word.is_empty()).take(3).map(str::to_lowercase)
}

fn is_error_word(word: &str) -> bool {
    word.ends_with("error") || word.ends_with("exception") || words::lists("traceback failed timeout fatal", word)
}

fn is_confirmation(text: &str) -> bool {
    let mut before_error = opening_words(text).take_while(|word| !is_error_word(word) && word != "not");
    before_error.any(|word| words::lists(CONFIRMATIONS, &word))
}

fn starts_as_error(text: &str) -> bool {
    let opening: Vec<String> = opening_words(text).collect();
    let reports_inability = match opening.as_slice() {
        [first, second, ..] => words::lists("unable couldn sorry", first) || (first == "could" && second == "not"),
        _ => false,
    };
    reports_inability || opening.iter().any(|word| is_error_word(word))
}

/// A failure that a JSON result only mentions. A result with an id or a success flag describes what the call made.
fn failure_in_fields(body: &Value) -> Option<Outcome> {
    if unconfirmed::is_confirmed(body) {
        return None;
    }
    let in_message = MESSAGE_FIELDS.iter().filter_map(|name| body[name].as_str()).find_map(unflagged_failure);
    in_message.or_else(|| {
        body.as_object()?.iter().find_map(|(name, member)| match member {
            Value::Object(_) if reports_error(member) => Some(of_json_error(member)),
            Value::String(text) if !text.is_empty() && names_error(name) => Some(of_error(text)),
            _ => None,
        })
    })
}

/// Whether a member is named like `errorMessage` or `exception`.
fn names_error(name: &str) -> bool {
    words::split(name).iter().any(|word| word == "error" || word == "exception")
}

fn reports_error(body: &Value) -> bool {
    let is_flagged = ["isError", "is_error", "timed_out", "timedOut"].iter().any(|name| body[name] == true);
    is_flagged || evidence::has_error(body) || ["timeout", "timed_out"].iter().any(|status| body["status"] == *status)
}

/// The strings and set flags in a JSON error. Other names, such as `"timed_out": false`, say nothing about it.
fn error_message(body: &Value) -> String {
    match body {
        Value::Object(members) => {
            let parts = members.iter().map(|(name, value)| match value {
                Value::Bool(true) => name.clone(),
                _ => error_message(value),
            });
            parts.collect::<Vec<_>>().join(" ")
        }
        Value::Array(items) => items.iter().map(error_message).collect::<Vec<_>>().join(" "),
        other => other.as_str().unwrap_or_default().to_owned(),
    }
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
        "3"
        | "INVALID_ARGUMENT"
        | "7"
        | "PERMISSION_DENIED"
        | "9"
        | "FAILED_PRECONDITION"
        | "11"
        | "OUT_OF_RANGE"
        | "12"
        | "UNIMPLEMENTED"
        | "16"
        | "UNAUTHENTICATED" => Outcome::REJECTED,
        _ => Outcome::SERVER_ERROR,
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
            ("Error: invalid timeout value", Outcome::Declined),
            ("Error: the total is 512, but 500 was paid", Outcome::SERVER_ERROR),
            ("Error: the flight is cancelled", Outcome::SERVER_ERROR),
            (r#"{"id":7,"title":"Login timed out","timeout":30,"error":null}"#, Outcome::SUCCESS),
            ("Charged 500 dollars", Outcome::SUCCESS),
            (r#"{"timed_out":false,"timeout":30}"#, Outcome::SUCCESS),
            (r#"{"stdout":"","stderr":"curl: (28) Operation timed out"}"#, Outcome::TimedOut),
            (r#"{"result":"timeout"}"#, Outcome::TimedOut),
            ("Error 408: Request Timeout", Outcome::TimedOut),
            ("The operation took too long", Outcome::TimedOut),
            ("Error: upstream connect error", Outcome::SERVER_ERROR),
            ("Error: \u{8bf7}\u{6c42}\u{8d85}\u{65f6}\u{4e86}\u{554a}", Outcome::SERVER_ERROR),
        ] {
            assert_eq!(of_tool_result(result, false), expected, "{result}");
        }
    }
}
