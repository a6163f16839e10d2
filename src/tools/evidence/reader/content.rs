//! Removes the wrappers around a body or a tool's result, and passes the inside to [`text`] or [`json`].
//!
//! For example, `[{"type": "text", "text": "{\"error\": \"timed out\"}"}]` is a list of MCP content blocks, around a
//! string, around JSON that reports a timeout.
//!
//! Each part gives a [`Classification`], and `max` keeps the worst. A successful call can return data that mentions
//! some other timeout. If that may be the case, the error is marked as a [guess](Classification::is_guess).

use serde_json::Value;

use super::context::{Context, TextOrigin};
use super::{Classification, Reason, ResponseKind, foreign_field, json, text};
use crate::evidence::payload;

pub(super) fn classify(value: &Value, context: Context<'_>) -> Classification {
    let is_unflagged_result = context.origin != TextOrigin::Service && !context.is_inside_error;
    match value {
        // Python's `return {"error": str(e)}` after a timeout.
        Value::Object(members) if is_unflagged_result && members.len() == 1 && value["error"] == "" => {
            Reason::VagueError.into()
        }
        Value::String(text) => classify_text(text, context),
        // `[{"type": "text", "text": …}]`.
        Value::Array(blocks) if !blocks.is_empty() && blocks.iter().all(is_content_block) => {
            classify_blocks(blocks, context)
        }
        // One such block without its list.
        Value::Object(_) if value["type"] == "text" && is_content_block(value) => {
            context.descend(|inner| classify(&value["text"], inner))
        }
        // `{"content": […], "isError": true}`.
        Value::Object(_) if is_tool_result(value) => classify_tool_result(value, context),
        // `{"result": …}`.
        Value::Object(_) if is_result_envelope(value) => context.descend(|inner| classify(&value["result"], inner)),
        _ => json::classify(value, context),
    }
}

/// Reads a text, which may be JSON, a printed Python dictionary or prose.
pub(super) fn classify_text(text: &str, context: Context<'_>) -> Classification {
    let text = text.trim_start_matches('\u{feff}').trim();
    let as_json = classify_as_json(text, context).or_else(|| classify_as_json(&python_to_json(text)?, context));
    let classification = as_json.unwrap_or_else(|| refine(text::classify(text, context), text, context));

    let names_no_other_cause =
        matches!(classification.reason, Reason::LooksLikeRefusal | Reason::OtherError | Reason::ConfirmedWork);
    if names_no_other_cause && foreign_field::is_named_in(text, context.arguments) {
        return Reason::BadUpstreamResponse.into();
    }
    classification
}

/// Corrects `by_wording`, the classification of the words in `message`, by any JSON at the end of that message.
///
/// | The words report | The JSON | Result |
/// |---|---|---|
/// | An error without a cause | A 4xx refusal | That refusal |
/// | An error without a cause | Anything else | The worse of the two |
/// | An ordinary error, or one that may have had an effect | Anything | The worse of the two |
/// | Anything else, such as a success or a timeout | Anything | `by_wording` |
///
/// An error often ends with the body that caused it, as in `API error: {"status": 503}`. Only the first and the last
/// line of a message are searched for phrases. If the body spans several lines, that search misses the 503, which
/// leaves the call's outcome unknown. It finds only an ordinary error. So the body is parsed as well.
fn refine(by_wording: Classification, message: &str, context: Context<'_>) -> Classification {
    // "Error POSTing to endpoint" does not say what went wrong, so it has been read as a possible timeout.
    let is_cause_hidden = by_wording.reason == Reason::ErrorWithoutCause;
    let body_may_say_more =
        by_wording.kind == ResponseKind::OrdinaryError || by_wording.reason.hides_cause_or_outcome();
    if !body_may_say_more {
        return by_wording;
    }
    let Some(body_start) = message.find('{') else { return by_wording };
    let Some(by_body) = classify_as_json(&message[body_start..], context.inside_error()) else {
        return by_wording;
    };

    // In `Error POSTing to endpoint: {"status": 422}`, the body reveals the cause, and it was no timeout.
    // A 5xx would be `ServerError` instead.
    let has_4xx_status = matches!(by_body.reason, Reason::ToolReports4xx(_));
    if is_cause_hidden && has_4xx_status {
        return by_body;
    }

    // Returned data can be worded like an error too, as the log line `2026-01-01 ERROR db: {"status": 503}` is. The 503
    // need not be about this call then, so it is marked as a guess.
    let is_about_this_call = text::reports_error(message, context);
    let by_body = if is_about_this_call { by_body } else { by_body.into_guess_if_ambiguous() };

    by_wording.with_other_part(by_body)
}

/// Reads a string inside a service's own JSON, such as the value of `"error"`.
///
/// In a log, the text "Invalid arguments for tool pay" normally comes from the harness, and proves that the tool never
/// ran. Inside a service's JSON, the same text comes from the service, which may already have had an effect. So the
/// string is marked as written by the service.
pub(super) fn classify_string_in_json(text: &str, context: Context<'_>) -> Classification {
    classify_text(text, context.with_origin(TextOrigin::Service))
}

/// `None` unless the text is a JSON object, array or string. JSON that is too large or too deep to parse gives
/// `TooLargeToRead`.
fn classify_as_json(text: &str, context: Context<'_>) -> Option<Classification> {
    if !text.starts_with(['{', '[', '"']) {
        return None;
    }
    match payload::parse(text.as_bytes()) {
        Some(value) => Some(context.descend(|inner| classify(&value, inner))),
        None => exceeds_parser_limits(text).then(|| context.classify_unread_part()),
    }
}

/// Parses JSON or a printed Python dictionary.
pub(super) fn parse(text: &str) -> Option<Value> {
    payload::parse(text.as_bytes()).or_else(|| payload::parse(python_to_json(text)?.as_bytes()))
}

/// Reads both forms of an MCP tool result: its content blocks and its structured content.
pub(super) fn classify_tool_result(result: &Value, context: Context<'_>) -> Classification {
    let has_error_flag = result["isError"] == true || result["is_error"] == true;
    let context = if has_error_flag { context.inside_error() } else { context };
    context.descend(|inner| {
        let by_blocks = match &result["content"] {
            Value::Array(blocks) => classify_blocks(blocks, inner),
            _ => inner.classify_by_error_flag(),
        };
        match &result["structuredContent"] {
            Value::Null => by_blocks,
            structured => by_blocks.max(classify(structured, inner)),
        }
    })
}

/// Reads only the first and the last text block. Those between them are taken for data.
fn classify_blocks(blocks: &[Value], context: Context<'_>) -> Classification {
    let mut texts = blocks.iter().filter_map(|block| block["text"].as_str());
    let Some(first) = texts.next() else { return context.classify_by_error_flag() };
    context.descend(|inner| match texts.next_back() {
        Some(last) => classify_two_blocks(first, last, inner),
        None => classify_text(first, inner),
    })
}

/// The worse classification of the two blocks. An ambiguous error becomes a guess if it may be returned data.
fn classify_two_blocks(first: &str, last: &str, context: Context<'_>) -> Classification {
    let by_first = classify_text(first, context);
    let worst = by_first.max(classify_text(last, context));
    // The result is flagged as an error, so a timeout in either block is about this call.
    if context.is_inside_error {
        return worst;
    }

    // The Python SDK returns a list as one block for each row. So both blocks may be stored rows, such as
    // `{"id": 4, "error": "timed out"}`.
    if first.starts_with('{') && last.starts_with('{') {
        return worst.into_guess_if_ambiguous();
    }

    // Suppose that the last block is "Error: timed out". After the first block "Payment failed", the timeout is the
    // cause of that failure. After "Here is the log", the timeout may be a line of the log.
    let opens_with_error = match by_first.reason {
        // In "Error: the ticket may have been created", only the effect is a guess.
        Reason::PossibleEffect | Reason::BadUpstreamResponse => text::reports_error(first, context),
        _ => by_first.kind.is_error() && !by_first.is_guess(),
    };
    if opens_with_error { worst } else { worst.into_guess_if_ambiguous() }
}

/// Whether a value is an MCP content block, such as `{"type": "text", "text": "Paid"}`.
fn is_content_block(value: &Value) -> bool {
    let has_block_shape = match value["type"].as_str() {
        Some("text") => value["text"].is_string(),
        Some("image" | "audio" | "resource" | "resource_link") => true,
        _ => false,
    };
    // A value with an id is a stored object that happens to have such a type.
    has_block_shape && value.get("id").is_none()
}

/// Whether a value is an MCP tool result: a list of content blocks, and only known members.
fn is_tool_result(value: &Value) -> bool {
    let has_blocks = value["content"].as_array().is_some_and(|blocks| blocks.iter().all(is_content_block));
    has_blocks && value.as_object().is_some_and(|members| members.keys().all(|name| is_result_member(name)))
}

fn is_result_member(name: &str) -> bool {
    matches!(name, "content" | "structuredContent" | "isError" | "is_error" | "resultType" | "meta" | "_meta")
}

/// Whether a value only wraps its `result` member. A successful JSON-RPC response does that, and so does the Python SDK
/// if a tool returns something other than an object: `{"result": "Paid"}`.
fn is_result_envelope(value: &Value) -> bool {
    let Value::Object(members) = value else { return false };
    let has_result = members.contains_key("result") && value["error"].is_null();
    has_result && (members.len() == 1 || members.contains_key("jsonrpc"))
}

/// Whether a text cannot be parsed because of its size or its depth, and not because of a syntax error.
fn exceeds_parser_limits(text: &str) -> bool {
    if crate::evidence::json_size::is_too_large(text.as_bytes()) {
        // `IgnoredAny` checks the syntax without building the value.
        return serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok();
    }
    // `serde_json` stops at 128 levels, and only the error's message distinguishes that from a syntax error.
    serde_json::from_str::<Value>(text).is_err_and(|error| error.to_string().starts_with("recursion limit"))
}

/// Turns a printed Python dictionary, such as `{'ok': False}`, into JSON. `None` for any other text.
///
/// The result is not valid if one of the strings contains a quotation mark.
fn python_to_json(text: &str) -> Option<String> {
    if !text.starts_with("{'") {
        return None;
    }
    let parts = text.split('\'').enumerate().map(|(index, part)| {
        let is_inside_string = index % 2 == 1;
        if is_inside_string {
            part.to_owned()
        } else {
            part.replace("True", "true").replace("False", "false").replace("None", "null")
        }
    });
    Some(parts.collect::<Vec<_>>().join("\""))
}
