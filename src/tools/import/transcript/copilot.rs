//! The session events of GitHub Copilot CLI.

use std::collections::HashMap;

use serde_json::Value;

use super::content::{identifier, message_text};
use super::{Entry, ParsedRecord, framing};
use crate::evidence::Fingerprint;
use crate::import::format::LogFormat;
use crate::import::tool::parse_named_arguments;

pub(super) fn parse(line: &Value) -> Option<ParsedRecord> {
    let data = line.get("data")?;
    let id = &data["toolCallId"];
    let entry = match line["type"].as_str()? {
        "session.start" => None,
        "user.message" => Some(Entry::UserMessage),
        "assistant.message" => Some(Entry::AssistantMessage(message_text(&data["content"]))),
        "tool.execution_start" => Some(Entry::call(id, &data["toolName"], &data["arguments"])),
        "tool.execution_complete" => {
            let outputs = [&data["error"]["message"], &data["error"], &data["result"]["content"], &data["result"]];
            let output = outputs.into_iter().find(|output| !output.is_null());
            let output = output.unwrap_or(&Value::Null);
            let is_error = data["success"] == false;
            let unframed = output.as_str().and_then(|text| {
                let without_label = if is_error { framing::without_copilot_label(text) } else { None };
                without_label.or_else(|| framing::without_copilot_footer(text))
            });
            Some(Entry::result(id, unframed.as_ref().unwrap_or(output), is_error))
        }
        "system.notification" if data["kind"]["type"] == "shell_completed" => {
            let handle = identifier(&data["kind"]["shellId"]);
            data["kind"]["exitCode"].as_i64().map(|exit_code| Entry::CommandExit {
                poll_argument: "shellId",
                handle,
                exit_code,
            })
        }
        _ => return None,
    };
    Some(ParsedRecord { format: Some(LogFormat::Copilot), entries: entry.into_iter().collect() })
}

/// A message may repeat the calls that it requests as the provider's raw blocks, under other ids. This removes one such
/// copy for each request.
pub(super) fn without_raw_copies(mut line: Value) -> Value {
    let content = |arguments: &Value| Fingerprint::of(parse_named_arguments(arguments.clone()));
    let mut requests: HashMap<Fingerprint, Vec<Value>> = HashMap::new();
    for request in line["data"]["toolRequests"].as_array().into_iter().flatten() {
        requests.entry(content(&request["arguments"])).or_default().push(request["name"].clone());
    }
    if let Some(Value::Array(blocks)) = line.pointer_mut("/data/serverTools/rawContentBlocks") {
        blocks.retain(|block| {
            let names = block.get("input").or(block.get("arguments")).and_then(|it| requests.get_mut(&content(it)));
            names.and_then(|names| names.pop_if(|name| block["name"].is_null() || block["name"] == *name)).is_none()
        });
    }
    line
}

/// The session id, on a line that starts a session.
pub(super) fn session_id(line: &Value) -> Option<&str> {
    if line["type"] == "session.start" { line["data"]["sessionId"].as_str() } else { None }
}
