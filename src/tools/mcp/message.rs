//! Reads another program's MCP messages leniently, keeping their text so that a proxy can forward them unchanged.

use serde_json::Value;

use super::raw_json::{self, BYTE_ORDER_MARK};
use crate::evidence::{json_text, payload};

/// `serde_json` parses up to 127 levels, of which `params` takes one. The object `arguments` is the first of these.
pub(crate) const ARGUMENT_LEVELS_MAX: usize = 126;
const TOOL_CALL: &str = "tools/call";
/// The method names and prefixes that clients send, in any revision of MCP.
const METHODS: [&str; 3] = ["initialize", "ping", "server/discover"];
const METHOD_PREFIXES: [&str; 7] =
    ["completion/", "logging/", "notifications/", "prompts/", "resources/", "subscriptions/", "tools/"];

/// A JSON-RPC message or batch, with its original text.
#[derive(Debug)]
pub(crate) struct Message {
    pub(crate) text: String,
    /// A part that cannot be parsed is `Null`.
    pub(crate) json: Value,
}

impl Message {
    pub(crate) fn parse(text: String) -> Self {
        Self { json: parse_leniently(&text), text }
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Self {
        Self::parse(String::from_utf8_lossy(bytes).into_owned())
    }

    pub(crate) fn id(&self) -> &Value {
        &self.json["id"]
    }

    /// The text with another id. The other fields keep their bytes, so no number loses precision.
    pub(crate) fn with_id(&self, id: &Value) -> String {
        if self.id() == id {
            return self.text.clone();
        }

        let object = self.text.trim_start_matches(BYTE_ORDER_MARK);
        json_text::set_or_remove(object, &["id".to_owned()], Some(&id.to_string())).unwrap_or_else(|| self.text.clone())
    }

    /// Why no part of the text can be parsed. `None` if some part can.
    pub(crate) fn parse_error(&self) -> Option<serde_json::Error> {
        if self.json.is_null() { parse_json(&self.text).err() } else { None }
    }

    /// The message itself, or each message of a batch.
    pub(crate) fn items(&self) -> impl Iterator<Item = &Value> {
        match &self.json {
            Value::Array(batch) => batch.iter(),
            single => std::slice::from_ref(single).iter(),
        }
    }

    /// Whether the message is JSON-RPC with only MCP's methods. A response has no method, so any response passes.
    pub(crate) fn is_mcp(&self) -> bool {
        self.items().all(is_mcp_item)
    }

    pub(crate) fn is_response(&self) -> bool {
        self.json.get("result").or_else(|| self.json.get("error")).is_some()
    }

    pub(crate) fn is_request(&self) -> bool {
        self.json["method"].is_string() && !self.id().is_null()
    }

    /// The tool's name, if this is a well-formed `tools/call` request.
    pub(crate) fn called_tool_name(&self) -> Option<&str> {
        if self.is_request() && self.json["method"] == TOOL_CALL { self.json["params"]["name"].as_str() } else { None }
    }

    /// Whether this is invalid JSON, for example with `NaN`, in which a lenient server may find a tool call.
    /// Backslashes are ignored, because some encoders write `tools\/call`.
    pub(crate) fn is_unreadable_tool_call(&self) -> bool {
        self.json.is_null() && self.text.replace('\\', "").contains(TOOL_CALL)
    }

    /// Whether the server may find a tool call that the proxy cannot intercept, as in a batch or in invalid JSON.
    pub(crate) fn hides_tool_call(&self) -> bool {
        self.called_tool_name().is_none()
            && (self.is_unreadable_tool_call() || self.items().any(|item| item["method"] == TOOL_CALL))
    }

    /// Whether the message is a valid JSON object whose `params` are nested too deeply to be parsed.
    pub(crate) fn has_too_deep_params(&self) -> bool {
        raw_json::member(&self.text, "params").is_some_and(|params| raw_json::depth(params) > ARGUMENT_LEVELS_MAX + 1)
    }

    pub(crate) fn cancelled_id(&self) -> Option<&Value> {
        (self.json["method"] == "notifications/cancelled").then(|| &self.json["params"]["requestId"])
    }

    pub(crate) fn arguments(&self) -> Value {
        self.json["params"]["arguments"].as_object().cloned().unwrap_or_default().into()
    }

    pub(crate) fn meta(&self) -> &Value {
        &self.json["params"]["_meta"]
    }

    /// A tool result's structured content, or else its text, parsed if it is JSON.
    pub(crate) fn tool_return_value(&self) -> Value {
        let output = tool_output(&self.json["result"]);
        output.as_str().and_then(|text| payload::parse(text.as_bytes())).unwrap_or_else(|| output.clone())
    }
}

fn is_mcp_item(item: &Value) -> bool {
    if !item["jsonrpc"].is_string() {
        return false;
    }
    // A response has no method to check.
    let Some(method) = item["method"].as_str() else { return true };
    // Another API may have a `tasks/get` too, so such a method counts only with MCP's parameter.
    if method.starts_with("tasks/") {
        return item["params"].get("taskId").is_some();
    }
    METHODS.contains(&method) || METHOD_PREFIXES.iter().any(|prefix| method.starts_with(prefix))
}

/// The part of a tool's result that holds its return value.
///
/// | The result has | The output is |
/// |---|---|
/// | `"structuredContent": {"result": 7}` | `7` |
/// | `"structuredContent": {"id": 7}` | `{"id": 7}` |
/// | Only `"content": [{"text": "done"}]` | `"done"` |
/// | Only `content`, with one block that has no text | That block |
/// | Only `content`, with no block or several | The list of blocks |
/// | Neither field | The whole result |
fn tool_output(result: &Value) -> &Value {
    let structured = &result["structuredContent"];
    if !structured.is_null() {
        // The Python SDK wraps a return value that is not an object, as in `{"result": 7}`.
        let is_wrapped =
            structured.as_object().is_some_and(|fields| fields.len() == 1 && fields.contains_key("result"));
        return if is_wrapped { &structured["result"] } else { structured };
    }

    let Some(content) = result.get("content") else { return result };
    match content.as_array().map(Vec::as_slice) {
        Some([only_block]) => only_block.get("text").unwrap_or(only_block),
        _ => content,
    }
}

fn parse_leniently(text: &str) -> Value {
    if let Ok(json) = parse_json(text) {
        return json;
    }

    // JavaScript writes half a surrogate pair if it cuts a string in the middle of an emoji.
    if text.contains("\\u")
        && let Ok(json) = parse_json(&payload::repair_unicode(text.as_bytes()))
    {
        return json;
    }

    // `serde_json` rejects deeply nested JSON. As a last resort, parse each field on its own, so that the id can be
    // read even if the result is too deep.
    let Some(fields) = raw_json::members(text) else { return Value::Null };
    fields.into_iter().map(|(name, raw)| (name, parse_json(raw).unwrap_or(Value::Null))).collect()
}

fn parse_json(text: &str) -> serde_json::Result<Value> {
    json_text::parse(text.trim_start_matches(BYTE_ORDER_MARK))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn an_unreadable_call_is_noticed_with_and_without_an_escaped_slash() {
        for (method, is_call) in [("tools/call", true), (r"tools\/call", true), ("tools/list", false)] {
            let message = Message::parse(format!(r#"{{"id": 1, "method": "{method}", "params": NaN}}"#));
            assert_eq!(message.hides_tool_call(), is_call, "{method}");
        }
    }

    #[test]
    fn changing_the_id_preserves_the_parameters() {
        let message = Message::parse(r#"{"id":1,"params":{"z": 1.10, "a": 123456789012345678901234}}"#.to_owned());
        assert_eq!(message.with_id(&json!("b")), message.text.replace(r#""id":1"#, r#""id":"b""#));
    }
}
