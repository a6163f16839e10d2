//! Recognises the forms in which a result can be wrapped: MCP's structures, and JSON or Python in a string.

use serde_json::Value;

/// An MCP content block, and not a record that happens to have a type and a text.
pub(super) fn is_block(value: &Value) -> bool {
    let is_text = value["text"].is_string() || value["type"] != "text";
    is_text
        && value.get("id").is_none()
        && matches!(value["type"].as_str(), Some("text" | "image" | "audio" | "resource" | "resource_link"))
}

pub(super) fn is_tool_result(value: &Value) -> bool {
    let has_blocks = value["content"].as_array().is_some_and(|blocks| blocks.iter().all(is_block));
    has_blocks && value.as_object().is_some_and(|members| members.keys().all(|name| is_result_member(name)))
}

fn is_result_member(name: &str) -> bool {
    matches!(name, "content" | "structuredContent" | "isError" | "is_error" | "resultType" | "meta" | "_meta")
}

/// `serde_json` stops at 128 levels, and only its message tells that from a syntax error. A value that is too large
/// to parse counts too.
pub(super) fn exceeds_parser_depth(text: &str) -> bool {
    if crate::evidence::json_size::is_too_large(text.as_bytes()) {
        return serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok();
    }
    serde_json::from_str::<Value>(text).is_err_and(|error| error.to_string().starts_with("recursion limit"))
}

/// Rewrites a dictionary as Python prints it. The result is not valid if one of its strings has a quotation mark.
pub(super) fn python_to_json(text: &str) -> Option<String> {
    let to_json = |(index, part): (usize, &str)| match index % 2 {
        0 => part.replace("True", "true").replace("False", "false").replace("None", "null"),
        _ => part.to_owned(),
    };
    text.starts_with("{'").then(|| text.split('\'').enumerate().map(to_json).collect::<Vec<_>>().join("\""))
}
