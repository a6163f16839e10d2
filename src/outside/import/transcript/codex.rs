//! Codex: the rollout files of a session, and the event stream of `codex exec --json`.

use serde_json::{Value, json};

use super::{CallRecord, Entry, Parsed, ToolCall, ToolResult, content, messages, responses};
use crate::import::format::Format;
use crate::import::input::time::SECOND_NS;

pub(super) fn parse(line: &Value) -> Option<Parsed> {
    let payload = &line["payload"];
    let entries = match line["type"].as_str()? {
        "response_item" if is_injected_prompt(payload) => vec![Entry::User],
        "response_item" => {
            let parsed = responses::parse(payload).or_else(|| messages::parse(payload));
            parsed.map(|parsed| parsed.entries).unwrap_or_default()
        }
        "event_msg" => event(payload),
        "item.started" => started_item(&line["item"]),
        "item.completed" => completed_item(&line["item"]),
        "turn.started" => vec![Entry::User],
        "session_meta" | "turn_context" | "thread.started" => Vec::new(),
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

/// Codex logs a scheduled prompt, or a message from another thread, as the output of a tool that nobody called.
fn is_injected_prompt(item: &Value) -> bool {
    item["type"] == "function_call_output"
        && item["call_id"].is_null()
        && item["name"].is_string()
        && item["namespace"].is_string()
}

fn event(event: &Value) -> Vec<Entry> {
    let id = &event["call_id"];
    match event["type"].as_str() {
        Some("item_started") => started_item(&event["item"]),
        Some("item_completed") => completed_item(&event["item"]),
        Some("view_image_tool_call") => vec![call(id, "view_image", &Value::Null)],
        Some("mcp_tool_call_end") => {
            let result = match event["result"].get("Err") {
                Some(error) => ToolResult { is_error: true, ..ToolResult::new(id, error) },
                None => ToolResult::new(id, &event["result"]["Ok"]),
            };
            vec![mcp_call(id, &event["invocation"]), Entry::Result(ToolResult { duration: duration(event), ..result })]
        }
        Some("exec_command_end") if !is_poll(event) => {
            vec![call(id, "exec_command", &json!({ "command": event["command"] })), result(id, event)]
        }
        _ => Vec::new(),
    }
}

fn started_item(item: &Value) -> Vec<Entry> {
    Vec::from_iter(item_call(item))
}

fn completed_item(item: &Value) -> Vec<Entry> {
    if item["type"] == "agent_message" {
        return vec![Entry::Assistant(content::message_text(item))];
    }
    item_call(item).map_or_else(Vec::new, |call| vec![call, result(&item["id"], item)])
}

/// A rollout names its items in camel case (`TurnItem` in Codex's protocol), and the event stream in snake case.
fn item_call(item: &Value) -> Option<Entry> {
    let id = &item["id"];
    Some(match item["type"].as_str()? {
        "command_execution" => call(id, "shell", &json!({ "command": item["command"] })),
        "CommandExecution" if is_poll(item) => return None,
        "CommandExecution" => call(id, "exec_command", &json!({ "command": item["command"] })),
        "McpToolCall" | "mcp_tool_call" => mcp_call(id, item),
        "DynamicToolCall" => call(id, &content::id(&item["tool"]), &item["arguments"]),
        "CollabAgentToolCall" | "collab_tool_call" => call(id, "agent", &Value::Null),
        "FileChange" => call(id, "apply_patch", &Value::Null),
        // A call without a name is reported as not read.
        _ if item.get("arguments").is_some() || item.get("command").is_some() => call(id, "", &Value::Null),
        _ => return None,
    })
}

/// A poll of a running command names that command again, but does not run it.
fn is_poll(command: &Value) -> bool {
    command["source"] == "unified_exec_interaction"
}

fn call(id: &Value, name: &str, input: &Value) -> Entry {
    Entry::Call(ToolCall {
        id: content::id(id),
        name: name.to_owned(),
        input: input.clone(),
        record: CallRecord::Event,
    })
}

fn mcp_call(id: &Value, invocation: &Value) -> Entry {
    let name = format!("mcp__{}__{}", content::id(&invocation["server"]), content::id(&invocation["tool"]));
    call(id, &name, &invocation["arguments"])
}

fn result(id: &Value, item: &Value) -> Entry {
    let result = if item["command"].is_null() {
        let outputs = [&item["error"], &item["result"], &item["content_items"]];
        ToolResult::new(id, outputs.into_iter().find(|output| !output.is_null()).unwrap_or(&Value::Null))
    } else {
        ToolResult::new(id, &json!({ "output": printed(item), "metadata": { "exit_code": item["exit_code"] } }))
    };

    let was_denied_by_user = item["status"] == "declined";
    let is_error = result.is_error || was_denied_by_user || item["status"] == "failed" || item["success"] == false;
    Entry::Result(ToolResult { is_error, was_denied_by_user, duration: duration(item), ..result })
}

fn printed(command: &Value) -> String {
    match command["aggregated_output"].as_str() {
        Some(output) => output.to_owned(),
        None => ["stdout", "stderr"].map(|stream| command[stream].as_str().unwrap_or_default()).join("\n"),
    }
}

/// In nanoseconds.
fn duration(event: &Value) -> Option<u64> {
    let duration = &event["duration"];
    duration["secs"].as_u64()?.checked_mul(SECOND_NS)?.checked_add(duration["nanos"].as_u64()?)
}
