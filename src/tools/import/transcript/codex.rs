//! Reads Codex's two logs: the *rollout* file in which it saves a session, and the stream of `codex exec --json`.
//!
//! In a rollout, a `response_item` line has what the model sent or received, and an `event_msg` line has what Codex
//! did. The stream has only events. In both, an *item* is one step, such as a command or a call of an MCP tool:
//!
//! ```text
//! {"type": "item.completed", "item": {"id": "item_1", "type": "command_execution", "command": "ls", "exit_code": 0}}
//! ```

use std::sync::LazyLock;

use regex::Regex;
use serde_json::{Value, json};

use super::{Entry, LoggedAs, ParsedRecord, ToolCall, ToolResult, content, framing, messages, responses};
use crate::import::format::LogFormat;
use crate::import::input::time::SECOND_NS;

/// A script can complete while a command that it has started still runs, or after one has failed. It then prints this.
static UNFINISHED_COMMAND: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#""session_id": *\d|"exit_code": *-?[1-9]|Process running with session ID"#).expect("a valid pattern")
});

#[derive(Debug, Default)]
pub(super) struct CodexReader {
    /// How many runs of `codex exec` the stream has shown so far.
    process_count: usize,
}

impl CodexReader {
    /// Each process numbers its items from `item_0`, also if it resumes a thread. So an id gets the process's number.
    pub(super) fn parse(&mut self, line: &Value) -> Option<ParsedRecord> {
        if line["type"] == "thread.started" {
            self.process_count += 1;
        }

        let mut parsed = parse_line(line)?;
        let is_stream_item = line.get("item").is_some();
        for entry in &mut parsed.entries {
            if is_stream_item && let Entry::Call(ToolCall { id, .. }) | Entry::Result(ToolResult { id, .. }) = entry {
                *id = format!("{id}/{}", self.process_count);
            }
            if let Entry::Result(result) = entry
                && let Some(cause) = framing::without_codex_error_label(&result.text)
            {
                result.text = cause;
                result.is_error = true;
            }
        }
        Some(parsed)
    }
}

fn parse_line(line: &Value) -> Option<ParsedRecord> {
    let payload = &line["payload"];
    let entries = match line["type"].as_str()? {
        "response_item" if is_injected_prompt(payload) => vec![Entry::UserMessage],
        "response_item" => {
            if let Some(output) = payload.get("output").and_then(framing::without_codex_header) {
                let result = ToolResult::from_output(&payload["call_id"], &output);
                let ends_script = output["endsScript"] == true && !UNFINISHED_COMMAND.is_match(&result.text);
                let entries = vec![Entry::Result(ToolResult { ends_script, ..result })];
                return Some(ParsedRecord { format: Some(LogFormat::Codex), entries });
            }
            // The payload is an item of OpenAI's Responses API, or else a chat message.
            let parsed = responses::parse(payload).or_else(|| messages::parse(payload));
            parsed.map_or_default(|parsed| parsed.entries)
        }
        "event_msg" => event_entries(payload),
        "item.started" => started_item(&line["item"]),
        "item.completed" => completed_item(&line["item"]),
        "turn.started" => vec![Entry::UserMessage],
        "session_meta" | "turn_context" | "thread.started" => Vec::new(),
        _ => return None,
    };
    Some(ParsedRecord { format: Some(LogFormat::Codex), entries })
}

/// The session id, on a line that starts a session.
pub(super) fn session_id(line: &Value) -> Option<&str> {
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

fn event_entries(event: &Value) -> Vec<Entry> {
    let id = &event["call_id"];
    match event["type"].as_str() {
        Some("item_started") => started_item(&event["item"]),
        Some("item_completed") => completed_item(&event["item"]),
        Some("view_image_tool_call") => vec![call_entry(id, "view_image", &Value::Null)],
        Some("mcp_tool_call_end") => {
            let result = match event["result"].get("Err") {
                Some(error) => ToolResult { is_error: true, ..ToolResult::from_output(id, error) },
                None => ToolResult::from_output(id, &event["result"]["Ok"]),
            };
            vec![
                mcp_call(id, &event["invocation"]),
                Entry::Result(ToolResult { duration_ns: duration_ns(event), ..result }),
            ]
        }
        Some("exec_command_end") if !is_poll(event) => {
            vec![call_entry(id, "exec_command", &json!({ "command": event["command"] })), result_entry(id, event)]
        }
        _ => Vec::new(),
    }
}

fn started_item(item: &Value) -> Vec<Entry> {
    Vec::from_iter(item_call(item))
}

/// Gives the call as well as its result. If the start was logged too, the import later merges the two calls by id.
fn completed_item(item: &Value) -> Vec<Entry> {
    if item["type"] == "agent_message" {
        return vec![Entry::AssistantMessage(content::message_text(item))];
    }
    let Some(call) = item_call(item) else { return Vec::new() };

    // When a turn ends, Codex also closes the items that are still `in_progress`. Those have no result.
    let has_ended = matches!(item["status"].as_str(), None | Some("completed" | "failed" | "declined"));
    if has_ended { vec![call, result_entry(&item["id"], item)] } else { vec![call] }
}

/// The tool call in an item, if it has one.
///
/// A rollout names its items in camel case (`TurnItem` in Codex's protocol), and the event stream in snake case.
fn item_call(item: &Value) -> Option<Entry> {
    let id = &item["id"];
    Some(match item["type"].as_str()? {
        // A command's item names no tool, so it gets the name of one of Codex's shell tools. Reports show that name.
        "command_execution" => call_entry(id, "shell", &json!({ "command": item["command"] })),
        "CommandExecution" if is_poll(item) => return None,
        "CommandExecution" => call_entry(id, "exec_command", &json!({ "command": item["command"] })),
        "McpToolCall" | "mcp_tool_call" => mcp_call(id, item),
        "DynamicToolCall" => {
            call_entry(id, &responses::qualified_name(&item["namespace"], &item["tool"]), &item["arguments"])
        }
        "CollabAgentToolCall" | "collab_tool_call" => call_entry(id, "agent", &Value::Null),
        "FileChange" | "file_change" => call_entry(id, "apply_patch", &Value::Null),
        // An unknown type that looks like a call gets an empty name, so that the import counts it as unread.
        _ if item.get("arguments").is_some() || item.get("command").is_some() => call_entry(id, "", &Value::Null),
        _ => return None,
    })
}

/// A poll of a running command names that command again, but does not run it.
fn is_poll(command: &Value) -> bool {
    command["source"] == "unified_exec_interaction"
}

fn call_entry(id: &Value, name: &str, input: &Value) -> Entry {
    Entry::Call(ToolCall {
        id: content::identifier(id),
        name: name.to_owned(),
        input: input.clone(),
        logged_as: LoggedAs::HarnessEvent,
    })
}

fn mcp_call(id: &Value, invocation: &Value) -> Entry {
    let name =
        format!("mcp__{}__{}", content::identifier(&invocation["server"]), content::identifier(&invocation["tool"]));
    call_entry(id, &name, &invocation["arguments"])
}

fn result_entry(id: &Value, item: &Value) -> Entry {
    let result = if item["command"].is_null() {
        let outputs = [&item["error"], &item["result"], &item["content_items"]];
        ToolResult::from_output(id, outputs.into_iter().find(|output| !output.is_null()).unwrap_or(&Value::Null))
    } else {
        ToolResult::from_output(id, &framing::command_output(command_output(item), item["exit_code"].as_i64()))
    };

    let was_denied = item["status"] == "declined";
    let is_error = result.is_error || was_denied || item["status"] == "failed" || item["success"] == false;
    Entry::Result(ToolResult { is_error, was_denied, duration_ns: duration_ns(item), ..result })
}

fn command_output(command: &Value) -> String {
    match command["aggregated_output"].as_str() {
        Some(output) => output.to_owned(),
        None => ["stdout", "stderr"].map(|stream| command[stream].as_str().unwrap_or_default()).join("\n"),
    }
}

fn duration_ns(event: &Value) -> Option<u64> {
    let duration = &event["duration"];
    duration["secs"].as_u64()?.checked_mul(SECOND_NS)?.checked_add(duration["nanos"].as_u64()?)
}
