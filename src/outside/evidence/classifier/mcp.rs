//! JSON-RPC errors and MCP tool errors.
//!
//! Both official SDKs report invalid input and invalid output alike: as -32602, or as a result with `isError`. The first
//! comes before the tool runs and the second after it, and only the SDK's wording tells them apart.

use serde_json::Value;

use super::{Failure, text};

pub(crate) const INVALID_PARAMS: i64 = -32_602;

/// Classifies the `error` member of a response. `tool` is the name of the called tool, if it is known.
pub(crate) fn rpc_error(error: &Value, tool: Option<&str>) -> Failure {
    let message = error["message"].as_str().unwrap_or_default();
    match error["code"].as_i64() {
        // The client's answer to a tool's request for elicitation or sampling, which the tool passed on.
        Some(-32_600) if message.ends_with("not supported") => Failure::LooksRejected,
        // Parse error, invalid request and unknown method (JSON-RPC 2.0, section 5.1). Invalid headers, capabilities or
        // version (MCP 2026-07-28). URL elicitation required (MCP 2025-11-25).
        Some(-32_700 | -32_601 | -32_600 | -32_022..=-32_020 | -32_042) => Failure::Rejected,
        Some(INVALID_PARAMS) if is_input_error(message, tool) => Failure::Rejected,
        Some(-32_603) => Failure::ServerError(500),
        _ => raised_by_tool(&format!("{message}\n{}", error["data"].as_str().unwrap_or_default())),
    }
}

/// Classifies the `result` member of a `tools/call` response. `None` unless it has `isError`.
pub(crate) fn tool_result(result: &Value, tool: Option<&str>) -> Option<Failure> {
    if result["isError"] != true {
        return None;
    }
    let blocks = result["content"].as_array().into_iter().flatten();
    let message = blocks.filter_map(|block| block["text"].as_str()).collect::<Vec<_>>().join("\n");
    Some(if is_input_error(&message, tool) { Failure::Rejected } else { raised_by_tool(&message) })
}

/// A tool that passes on a refused connection or a 404 may have completed an earlier step.
fn raised_by_tool(message: &str) -> Failure {
    let failure = text::error_text(message);
    if failure.is_ambiguous() { failure } else { Failure::LooksRejected }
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
        || pydantic_model(line).is_some_and(|model| model.starts_with("call["))
}

/// Whether an SDK wrote this message about the result of a tool that has run.
pub(super) fn is_output_error(message: &str) -> bool {
    let line = message.trim_start().lines().next().unwrap_or_default();
    let markers = ["Output validation error", "Invalid tools/call result", "Invalid task creation", "output schema"];
    let model = line.rsplit(": ").next().and_then(pydantic_model);
    markers.iter().any(|marker| line.contains(marker)) || model.is_some_and(|model| model.ends_with("Output"))
}

/// The model in a line such as `2 validation errors for payArguments`.
fn pydantic_model(line: &str) -> Option<&str> {
    let (count, rest) = line.split_once(" validation error")?;
    count.parse::<u32>().ok()?;
    rest.trim_start_matches('s').strip_prefix(" for ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn as_result(message: &str) -> Failure {
        tool_result(&json!({"isError": true, "content": [{"type": "text", "text": message}]}), Some("pay")).unwrap()
    }

    fn as_error(message: &str) -> Failure {
        rpc_error(&json!({"code": INVALID_PARAMS, "message": message}), Some("pay"))
    }

    #[test]
    fn the_input_errors_of_both_sdks_are_rejections() {
        for message in [
            "MCP error -32602: Input validation error: Invalid arguments for tool pay: Required at timeout",
            "MCP error -32602: MCP error -32602: Invalid arguments for tool pay: [\n]",
            "MCP error -32602: Tool pay not found",
            "MCP error -32602: Invalid tools/call request: name is required",
            "Error executing tool pay: 2 validation errors for do_payArguments\namount\n  Field required",
            "Input validation error: 'amount' is a required property",
            "Unknown tool: pay",
        ] {
            assert_eq!(as_result(message), Failure::Rejected, "{message}");
            assert_eq!(as_error(message), Failure::Rejected, "{message}");
        }
    }

    #[test]
    fn any_error_that_can_follow_the_tool_is_ambiguous() {
        for message in [
            "",
            "Invalid params",
            "Invalid request parameters",
            "MCP error -32602: Output validation error: Invalid structured content for tool pay: Required",
            "MCP error -32602: Invalid tools/call result: expected array",
            "MCP error -32602: Input validation error: Invalid arguments for tool send_receipt: Required",
            "Error executing tool pay: 1 validation error for payOutput\nresult",
            "Error executing tool pay: 1 validation error for Receipt\nid",
            "Error executing tool pay: Unknown tool: pay",
            "Error executing tool pay",
            "customer not found",
            "connect ECONNREFUSED 127.0.0.1:25",
            "Request failed with status code 404",
        ] {
            assert!(as_result(message).is_ambiguous(), "{message}");
            assert!(as_error(message).is_ambiguous(), "{message}");
        }
    }

    #[test]
    fn only_the_codes_for_an_unusable_request_are_rejections() {
        for (code, is_ambiguous) in [(-32_601, false), (-32_022, false), (-32_603, true), (-32_000, true), (400, true)]
        {
            let failure = rpc_error(&json!({"code": code, "message": "invalid"}), None);
            assert_eq!(failure.is_ambiguous(), is_ambiguous, "{code}");
        }
        assert!(rpc_error(&json!({"code": -32_600, "message": "Elicitation not supported"}), None).is_ambiguous());
        assert_eq!(tool_result(&json!({"content": [{"type": "text", "text": "timed out"}]}), None), None);
    }
}
