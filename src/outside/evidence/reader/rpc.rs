//! JSON-RPC responses to `tools/call`.
//!
//! Both official SDKs report invalid input and invalid output alike: as -32602, or as a result with `isError`. The
//! first comes before the tool runs and the second after it, and only the SDK's wording tells them apart. That wording
//! proves a rejection, so it is parsed exactly, and not matched as a phrase.

use retryscope_core::model::json::plain;
use serde_json::Value;

use super::json::{self, Content};
use super::{Kind, Reading, Rule};

pub(crate) const INVALID_PARAMS: i64 = -32_602;
const INTERNAL_ERROR: i64 = -32_603;
/// The server asks the user to visit a URL, and the client to call again afterwards (MCP 2025-11-25).
const URL_ELICITATION_REQUIRED: i64 = -32_042;

pub(super) fn read(response: &Value, content: Content<'_>) -> Reading {
    let result = &response["result"];
    if !response["error"].is_null() {
        return read_error(&response["error"], content.flagged(true));
    }
    if task_id(result).is_some() {
        return Rule::TaskHandle.into();
    }
    match result["resultType"].as_str().unwrap_or("complete") {
        "input_required" => Rule::InputRequired.into(),
        "complete" if result.is_object() => read_result(result, content),
        _ => Rule::Unreadable.into(),
    }
}

/// A task handle is the result itself in the 2026-07-28 extension, and is nested in 2025-11-25.
pub(crate) fn task_id(result: &Value) -> Option<String> {
    let task = if result["resultType"] == "task" { result } else { &result["task"] };
    task.get("taskId").map(plain)
}

fn read_error(error: &Value, content: Content<'_>) -> Reading {
    let message = error["message"].as_str().unwrap_or_default();
    let by_message = || content.read_text(message).max(content.read(&error["data"]));
    match error["code"].as_i64() {
        Some(URL_ELICITATION_REQUIRED) => Rule::InputRequired.into(),
        // The client's answer to a tool's request for elicitation or sampling, which the tool passed on.
        Some(-32_600) if message.ends_with("not supported") => Rule::WordedRefusal.into(),
        // Parse error, invalid request and unknown method (JSON-RPC 2.0, section 5.1). Invalid headers, capabilities or
        // version (MCP 2026-07-28). A tool can raise these codes too, so a message about a lost outcome overrules them.
        Some(-32_700 | -32_601 | -32_600 | -32_022..=-32_020) => match by_message() {
            reading if reading.kind == Kind::AmbiguousError => reading,
            _ => Rule::InvalidRequest.into(),
        },
        Some(INVALID_PARAMS) if is_input_error(message, content.tool) => Rule::InvalidRequest.into(),
        // The Python SDK passes on the text of an exception, and a `TimeoutError` has none.
        Some(0 | INTERNAL_ERROR) if message.trim().is_empty() && error["data"].is_null() => Rule::HiddenCause.into(),
        Some(INTERNAL_ERROR) => by_message().max(Rule::InternalError.into()),
        // Some SDKs use an HTTP status as the code.
        Some(code) => by_message().max(json::read_status(&code.into()).unwrap_or(Rule::OtherError).into()),
        None => by_message(),
    }
}

fn read_result(result: &Value, content: Content<'_>) -> Reading {
    let is_error = result["isError"] == true;
    if is_error && result["content"][0]["text"].as_str().is_some_and(|text| is_input_error(text, content.tool)) {
        return Rule::InvalidRequest.into();
    }
    if is_error && is_blank(result) {
        return Rule::HiddenCause.into();
    }
    content.read_result(result)
}

/// Whether a result has only empty text, as SDKs return for an exception without a message.
fn is_blank(result: &Value) -> bool {
    let is_blank = |block: &Value| block["text"].as_str().is_some_and(|text| text.trim().is_empty());
    result["structuredContent"].is_null() && result["content"].as_array().into_iter().flatten().all(is_blank)
}

/// Whether an SDK wrote this message before it ran the tool.
///
/// A message that names another tool was passed on by a tool that did run.
pub(super) fn is_input_error(message: &str, tool: Option<&str>) -> bool {
    let mut message = message.trim_start();
    while let Some(rest) = message.strip_prefix("MCP error -32602: ") {
        message = rest;
    }
    let line = message.lines().next().unwrap_or_default();
    // A gateway may add a prefix to the name that the server knows.
    let is_this_tool = |name: &str| !name.is_empty() && tool.is_none_or(|tool| tool.ends_with(name));
    let after_name = |prefix: &str, separator: &str| {
        let (name, rest) = line.strip_prefix(prefix)?.split_once(separator)?;
        Some((is_this_tool(name), rest))
    };

    // TypeScript.
    let invalid_arguments = after_name("Input validation error: Invalid arguments for tool ", ":")
        .or_else(|| after_name("Invalid arguments for tool ", ":"));
    if let Some((is_this_tool, _)) = invalid_arguments {
        return is_this_tool;
    }
    if let Some((is_this_tool, state)) = after_name("Tool ", " ") {
        return is_this_tool && matches!(state, "not found" | "disabled");
    }
    // Python. Pydantic names the model that failed, and the SDK calls the input's model `{function}Arguments`.
    if let Some((is_this_tool, error)) = after_name("Error executing tool ", ": ") {
        return is_this_tool && pydantic_model(error).is_some_and(|model| model.ends_with("Arguments"));
    }
    line.strip_prefix("Unknown tool: ").is_some_and(is_this_tool)
        || line.starts_with("Input validation error: ")
        || line.starts_with("Invalid tools/call request")
        // Pydantic names a check of a function's arguments `call[NAME]`.
        || pydantic_model(line).is_some_and(|model| model.starts_with("call["))
}

/// Whether the Python SDK wrote this line about the result of a tool that has run.
pub(super) fn is_output_error(line: &str) -> bool {
    line.rsplit(": ").next().and_then(pydantic_model).is_some_and(|model| model.ends_with("Output"))
}

/// The model in a line such as `2 validation errors for payArguments`.
fn pydantic_model(line: &str) -> Option<&str> {
    let (count, rest) = line.split_once(" validation error")?;
    count.parse::<u32>().ok()?;
    rest.trim_start_matches('s').strip_prefix(" for ")
}
