//! Codex: the rollout files of a session, and the event stream of `codex exec --json`.

use serde_json::{Value, json};

use super::{Entry, Parsed, ToolCall, ToolResult, content, messages, responses};
use crate::import::format::Format;
use crate::import::input::time::SECOND_NS;

pub(super) fn parse(line: &Value) -> Option<Parsed> {
    let payload = &line["payload"];
    let entries = match line["type"].as_str()? {
        "response_item" => {
            let parsed = responses::parse(payload).or_else(|| messages::parse(payload));
            parsed.map(|parsed| parsed.entries).unwrap_or_default()
        }
        "event_msg" if payload["type"] == "mcp_tool_call_end" => mcp_call_end(payload),
        "event_msg" if payload["type"] == "view_image_tool_call" => {
            vec![repeated_call(&payload["call_id"], "view_image".to_owned(), Value::Null)]
        }
        "item.started" | "item.completed" => stream_item(&line["item"], line["type"] == "item.completed"),
        "turn.started" => vec![Entry::User],
        "session_meta" | "event_msg" | "turn_context" | "thread.started" => Vec::new(),
        _ => return None,
    };
    Some(Parsed { format: Some(Format::Codex), entries })
}

/// The session id, on a line that starts a session.
pub(super) fn session(line: &Value) -> Option<&str> {
    match line["type"].as_str()? {
        "session_meta" => line["payload"]["id"].as_str(),
        "thread.started" => line["thread_id"].as_str(),
        _ => None,
    }
}

/// A call that an earlier line may have logged under the same id.
fn repeated_call(id: &Value, name: String, input: Value) -> Entry {
    Entry::Call(ToolCall { id: content::id(id), name, input, may_be_logged: true })
}

fn mcp_name(call: &Value) -> String {
    format!("mcp__{}__{}", content::id(&call["server"]), content::id(&call["tool"]))
}

fn mcp_call_end(event: &Value) -> Vec<Entry> {
    let id = &event["call_id"];
    let invocation = &event["invocation"];
    let mut result = match event["result"].get("Err") {
        Some(error) => ToolResult { is_error: true, ..ToolResult::new(id, error) },
        None => ToolResult::new(id, &event["result"]["Ok"]),
    };
    let seconds = event["duration"]["secs"].as_u64().and_then(|seconds| seconds.checked_mul(SECOND_NS));
    result.duration = seconds.and_then(|seconds| seconds.checked_add(event["duration"]["nanos"].as_u64()?));
    vec![repeated_call(id, mcp_name(invocation), invocation["arguments"].clone()), Entry::Result(result)]
}

fn stream_item(item: &Value, is_completed: bool) -> Vec<Entry> {
    let id = &item["id"];
    let (call, output) = match item["type"].as_str() {
        Some("agent_message") => return vec![Entry::Assistant(content::message_text(item))],
        Some("command_execution") => (
            repeated_call(id, "shell".to_owned(), json!({ "command": item["command"] })),
            json!({ "output": item["aggregated_output"], "metadata": { "exit_code": item["exit_code"] } }),
        ),
        Some("mcp_tool_call") => {
            let output = if item["error"].is_null() { &item["result"] } else { &item["error"] };
            (repeated_call(id, mcp_name(item), item["arguments"].clone()), output.clone())
        }
        _ => return Vec::new(),
    };
    let result = is_completed.then(|| Entry::result(id, &output, item["status"] == "failed"));
    [call].into_iter().chain(result).collect()
}
