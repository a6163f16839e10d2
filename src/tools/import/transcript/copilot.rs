//! The session events of GitHub Copilot CLI.

use serde_json::Value;

use super::content::{identifier, message_text};
use super::{Entry, ParsedRecord, framing};
use crate::import::format::LogFormat;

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

/// The session id, on a line that starts a session.
pub(super) fn session_id(line: &Value) -> Option<&str> {
    if line["type"] == "session.start" { line["data"]["sessionId"].as_str() } else { None }
}
