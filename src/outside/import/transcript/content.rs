//! Extracts text from message content and tool results, which APIs wrap in many ways.

use serde_json::Value;

use super::ToolResult;
use crate::import::input::time;
use crate::model::json::plain;

/// An id or name. Empty if absent.
pub(super) fn id(value: &Value) -> String {
    if value.is_null() { String::new() } else { plain(value) }
}

/// The text in a string or a list of content blocks, without the model's reasoning.
pub(super) fn message_text(content: &Value) -> String {
    match content {
        Value::String(text) => text.clone(),
        Value::Array(blocks) => {
            let texts: Vec<String> = blocks.iter().map(message_text).filter(|text| !text.is_empty()).collect();
            texts.join("\n")
        }
        Value::Object(_) if content["thought"] != true && content["type"] != "reasoning" => {
            content["text"].as_str().unwrap_or_default().to_owned()
        }
        _ => String::new(),
    }
}

/// A tool's result without its envelope. If the envelope flags an error, the text starts with one.
pub(in crate::import) fn unwrapped_result(output: &Value) -> String {
    let result = ToolResult::new(&Value::Null, output);
    if result.is_error { format!("Error: {}", result.text) } else { result.text }
}

/// A tool's result as text. A structured result stays JSON.
fn result_text(output: &Value) -> String {
    let is_block = |block: &Value| block["type"].is_string() || block["text"].is_string();
    match output {
        Value::Null => String::new(),
        Value::Array(blocks) if blocks.iter().all(is_block) && !message_text(output).is_empty() => message_text(output),
        Value::Array(blocks) if blocks.len() == 1 && blocks[0]["json"].is_object() => blocks[0]["json"].to_string(),
        other => plain(other),
    }
}

impl ToolResult {
    /// Unwraps an MCP result, a `LangChain` tool message, or the JSON in which Codex reports a command.
    pub(super) fn new(call_id: &Value, output: &Value) -> Self {
        /// The exit code of `timeout(1)`, which Codex uses too.
        const TIMED_OUT: i64 = 124;
        let parsed =
            output.as_str().filter(|text| text.starts_with('{')).and_then(|text| serde_json::from_str(text).ok());
        let mut output = parsed.as_ref().unwrap_or(output);
        let mut result = Self { id: id(call_id), ..Self::default() };
        let mut exit_code = None;
        while let Some(inner) = unwrapped(output) {
            result.is_error |= output["isError"] == true || output["success"] == false || output["status"] == "error";
            exit_code = exit_code.or(output["metadata"]["exit_code"].as_i64());
            let seconds = output["metadata"]["duration_seconds"].as_f64();
            result.duration = result.duration.or_else(|| time::from_milliseconds(seconds? * 1e3));
            output = inner;
        }
        result.text = result_text(output);
        let in_field = || ["exit_code", "exitCode", "returncode"].iter().find_map(|name| output[name].as_i64());
        let exit_code = exit_code.or_else(in_field).or_else(|| exit_code_in(&result.text));
        result.exit_code = exit_code;
        result.is_error |= exit_code.is_some_and(|code| code != 0);
        if exit_code == Some(TIMED_OUT) && !result.text.contains("timed out") {
            result.text.insert_str(0, "timed out: ");
        }
        result
    }
}

/// The payload of an object that is only an envelope.
fn unwrapped(output: &Value) -> Option<&Value> {
    let members = output.as_object()?;
    let is_envelope = members.len() == 1
        || output["metadata"].get("exit_code").is_some()
        || output["content"].is_array()
        || ["isError", "tool_call_id"].iter().any(|name| members.contains_key(*name))
        || (members.len() == 2 && members.contains_key("success"));
    if is_envelope { ["output", "content", "kwargs"].iter().find_map(|name| members.get(*name)) } else { None }
}

/// The exit code that a shell tool prints on a line of its own.
fn exit_code_in(text: &str) -> Option<i64> {
    const PREFIXES: [&str; 5] =
        ["Exit code: ", "Exit code ", "Exit Code: ", "Process exited with code ", "<exit_code>"];
    let lines = text.lines().filter(|line| !line.is_empty()).take(6).chain(text.lines().rev().take(4));
    lines
        .filter_map(|line| PREFIXES.iter().find_map(|prefix| line.strip_prefix(prefix)))
        .find_map(|code| code.trim().trim_end_matches("</exit_code>").parse().ok())
}
