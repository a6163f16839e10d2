//! Recognises the forms in which a result can be wrapped: MCP's structures, and JSON or Python in a string.

use serde_json::Value;

/// Whether a value is an MCP content block, such as `{"type": "text", "text": "Paid"}`.
pub(super) fn is_content_block(value: &Value) -> bool {
    let has_block_shape = match value["type"].as_str() {
        Some("text") => value["text"].is_string(),
        Some("image" | "audio" | "resource" | "resource_link") => true,
        _ => false,
    };
    // A value with an id is a stored object that happens to have such a type.
    has_block_shape && value.get("id").is_none()
}

/// Whether a value is an MCP tool result: a list of content blocks, and only known members.
pub(super) fn is_tool_result(value: &Value) -> bool {
    let has_blocks = value["content"].as_array().is_some_and(|blocks| blocks.iter().all(is_content_block));
    has_blocks && value.as_object().is_some_and(|members| members.keys().all(|name| is_result_member(name)))
}

fn is_result_member(name: &str) -> bool {
    matches!(name, "content" | "structuredContent" | "isError" | "is_error" | "resultType" | "meta" | "_meta")
}

/// Whether a value only wraps its `result` member. A successful JSON-RPC response does that, and so does the Python SDK
/// if a tool returns something other than an object: `{"result": "Paid"}`.
pub(super) fn is_result_envelope(value: &Value) -> bool {
    let Value::Object(members) = value else { return false };
    let has_result = members.contains_key("result") && value["error"].is_null();
    has_result && (members.len() == 1 || members.contains_key("jsonrpc"))
}

/// Whether a text cannot be parsed because of its size or its depth, and not because of a syntax error.
pub(super) fn exceeds_parser_limits(text: &str) -> bool {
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
pub(super) fn python_to_json(text: &str) -> Option<String> {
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
