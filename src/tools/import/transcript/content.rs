//! Extracts text from message content and tool results, which APIs wrap in many ways.
//!
//! A *block* is one item of content, such as `{"type": "text", "text": "ok"}`. An *envelope* is an object around the
//! content, such as `{"content": [...], "isError": true}`. Both are *wrappers*, and may be nested.

use retryscope_core::model::json::unquoted_text;
use serde_json::{Value, json};

use super::ToolResult;
use crate::evidence::{guard_reply, json_size};
use crate::import::failure::command::EXIT_TIMED_OUT;
use crate::import::input::time;
use crate::import::limit::RESULT_DEPTH_MAX;
use crate::import::{failure, shell};

/// An id or name. Empty if absent.
pub(super) fn identifier(value: &Value) -> String {
    if value.is_null() { String::new() } else { unquoted_text(value) }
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

/// A tool's result without its envelope.
pub(in crate::import) struct UnwrappedResult {
    /// If a wrapper flags an error, or the exit code is not zero, the text starts with `Error: `.
    pub text: String,
    /// Whether `text` still has wrappers, because there were more than `RESULT_DEPTH_MAX`.
    pub is_too_deep: bool,
}

pub(in crate::import) fn unwrapped_result(output: &Value) -> UnwrappedResult {
    let no_call_id = Value::Null;
    let ToolResult { text, is_error, is_too_deep, .. } = ToolResult::from_output(&no_call_id, output);
    UnwrappedResult { text: if is_error { format!("Error: {text}") } else { text }, is_too_deep }
}

impl ToolResult {
    /// Unwraps an MCP result, a `LangChain` tool message, or the JSON in which Codex reports a command.
    pub(super) fn from_output(call_id: &Value, output: &Value) -> Self {
        let mut metadata = WrapperMetadata::default();
        let Innermost { value, mut text, is_too_deep } = remove_wrappers(output, &mut metadata, RESULT_DEPTH_MAX);

        let exit_code = metadata
            .exit_code
            .or_else(|| ["exit_code", "exitCode", "returncode"].iter().find_map(|name| value[name].as_i64()))
            .or_else(|| exit_code_in(&text));
        // The call's outcome is later read from its text, so the text must mention the timeout.
        if exit_code == Some(EXIT_TIMED_OUT) && !text.contains("timed out") {
            text.insert_str(0, "timed out: ");
        }

        Self {
            id: identifier(call_id),
            text,
            is_error: metadata.is_error || exit_code.is_some_and(|code| code != 0),
            exit_code,
            duration_ns: metadata.duration_ns,
            is_too_deep,
            ..Self::default()
        }
    }
}

/// The content inside all the wrappers.
struct Innermost {
    value: Value,
    text: String,
    is_too_deep: bool,
}

/// Adds the facts in each wrapper that it removes to `metadata`.
fn remove_wrappers(raw: &Value, metadata: &mut WrapperMetadata, wrappers_left: usize) -> Innermost {
    let parsed = raw.as_str().and_then(parse_embedded);
    let value = parsed.as_ref().unwrap_or(raw);

    let content = wrapper_content(value);
    if let Some(content) = content
        && wrappers_left > 0
    {
        metadata.add(value);
        return remove_wrappers(content, metadata, wrappers_left - 1);
    }

    // The text normally comes from `raw`, so that it keeps its original spelling. But the guard's note must become
    // a line of its own, even if the blocks were logged as a string.
    let last_block = value.as_array().and_then(|blocks| blocks.last()).and_then(block_text);
    let is_guard_replay = last_block.and_then(Value::as_str).is_some_and(guard_reply::is_replay_note);
    let text = text_of_innermost(if is_guard_replay { value } else { raw });
    Innermost { is_too_deep: content.is_some(), text, value: parsed.unwrap_or_else(|| raw.clone()) }
}

#[derive(Default)]
struct WrapperMetadata {
    is_error: bool,
    exit_code: Option<i64>,
    duration_ns: Option<u64>,
}

impl WrapperMetadata {
    /// Any wrapper can flag an error. The exit code and duration of an outer wrapper take precedence.
    fn add(&mut self, wrapper: &Value) {
        self.is_error |= wrapper["isError"] == true
            || wrapper["is_error"] == true
            || wrapper["success"] == false
            || wrapper["status"] == "error";
        self.exit_code = self.exit_code.or(wrapper["metadata"]["exit_code"].as_i64());
        if self.duration_ns.is_none()
            && let Some(seconds) = wrapper["metadata"]["duration_seconds"].as_f64()
        {
            self.duration_ns = time::milliseconds_to_ns(seconds * 1e3);
        }
    }
}

/// A wrapper may itself be in a string, as JSON or as Python prints it.
fn parse_embedded(text: &str) -> Option<Value> {
    let json = if text.starts_with(['{', '[']) { json_size::parse_within_limits(text) } else { None };
    json.or_else(|| parse_python_repr(text))
}

fn text_of_innermost(output: &Value) -> String {
    let is_block = |block: &Value| block["type"].is_string() || block["text"].is_string();
    let are_blocks_with_text = |items: &[Value]| items.iter().all(is_block) && !message_text(output).is_empty();
    match output {
        Value::Null => String::new(),
        Value::Array(items) if are_blocks_with_text(items) => message_text(output),
        other => unquoted_text(other),
    }
}

/// An MCP result as Python prints it: `meta=None content=[TextContent(type='text', text='...')] isError=True`.
fn parse_python_repr(text: &str) -> Option<Value> {
    /// The marker of the text block must fit within this many bytes. A later one is only a quotation.
    const START_BYTES: usize = 60;
    let start = text.get(..START_BYTES).unwrap_or(text);
    let marker =
        ["type='text', text=", "{'type': 'text', 'text': "].into_iter().find(|marker| start.contains(marker))?;
    let mut literals = shell::string_literals(text.split_once(marker)?.1).into_iter();
    let mut inner = literals.next()?;
    if let Some(note) = literals.find(|literal| guard_reply::is_replay_note(literal)) {
        inner = format!("{inner}\n{note}");
    }
    Some(json!({"content": inner, "isError": text.contains("isError=True") || text.contains("'isError': True")}))
}

/// The content of a value that is only a wrapper: an envelope, a content block, or a list of one block.
///
/// | Value | Content |
/// |---|---|
/// | `{"type": "text", "text": "ok"}`, alone or as a list of one | `"ok"` |
/// | `{"content": "ok"}` or `{"output": "ok", "success": true}` | `"ok"` |
/// | `[{"json": {"id": 7}}]` or `{"kwargs": {"id": 7}}` | `{"id": 7}` |
/// | `{"content": [], "structuredContent": {"id": 7}}` | `{"id": 7}` |
/// | `{"id": 7, "content": "Hi"}`, a string, or a list of two blocks | `None` |
fn wrapper_content(output: &Value) -> Option<&Value> {
    if let Some([block]) = output.as_array().map(Vec::as_slice) {
        return if block["json"].is_object() { Some(&block["json"]) } else { block_text(block) };
    }
    match block_text(output) {
        // With an id, as in `{"id": 7, "type": "text", "text": "Hi"}`, the object is the tool's own data.
        Some(text) if output.get("id").is_none() => Some(text),
        _ => envelope_content(output),
    }
}

fn block_text(block: &Value) -> Option<&Value> {
    // For example, `text` or `output_text`.
    let is_text = block["type"].as_str().is_some_and(|kind| kind.ends_with("text"));
    block.get("text").filter(|text| is_text && text.is_string())
}

fn envelope_content(output: &Value) -> Option<&Value> {
    let members = output.as_object()?;

    // An MCP result has blocks, and may also have `structuredContent`. The blocks are preferred, but they may be
    // missing, or be a summary that omits an ambiguous outcome such as a timeout.
    if let Some(structured) = members.get("structuredContent").filter(|structured| structured.is_object()) {
        let has_no_blocks = output["content"][0].is_null();
        if has_no_blocks || failure::is_structured_content_ambiguous(structured, output) {
            return Some(structured);
        }
    }

    // LangChain serialises a message as a constructor call, with the message's fields in `kwargs`.
    let is_langchain_object = members.contains_key("lc") && output["type"] == "constructor";
    if is_langchain_object && output["kwargs"].get("content").is_some() {
        return members.get("kwargs");
    }

    // `{"content": ...}` or `{"kwargs": ...}` alone is an envelope. But `{"id": 7, "content": "Hi"}` is a tool's own
    // data, so an object with further members needs another sign.
    let has_no_other_data = members.len() == 1 || (members.len() == 2 && members.contains_key("success"));
    let is_codex_command = output["metadata"].get("exit_code").is_some();
    let is_mcp_result = output["content"].is_array() || members.contains_key("isError");
    let is_tool_message = members.contains_key("tool_call_id");
    let is_envelope = has_no_other_data || is_codex_command || is_mcp_result || is_tool_message;
    if is_envelope { ["output", "content", "kwargs"].iter().find_map(|name| members.get(*name)) } else { None }
}

/// The exit code that a shell tool prints on a line of its own.
fn exit_code_in(text: &str) -> Option<i64> {
    const PREFIXES: [&str; 5] =
        ["Exit code: ", "Exit code ", "Exit Code: ", "Process exited with code ", "<exit_code>"];
    const HEADER_LINES: usize = 6;
    const FOOTER_LINES: usize = 4;

    // Tools print it in a header or a footer. The lines in between are the command's own output.
    let lines =
        text.lines().filter(|line| !line.is_empty()).take(HEADER_LINES).chain(text.lines().rev().take(FOOTER_LINES));
    lines
        .filter_map(|line| PREFIXES.iter().find_map(|prefix| line.strip_prefix(prefix)))
        .find_map(|code| code.trim().trim_end_matches("</exit_code>").parse().ok())
}
