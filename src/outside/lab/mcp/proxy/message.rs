//! Reads proxied messages leniently, and turns tool results into [`evidence`].

use std::collections::BTreeMap;

use hyper::StatusCode;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};

use crate::evidence::{self, Outcome, payload};
use crate::lab::api::{ApiError, truncate_key};
use crate::lab::call::Call;

const TOOL_CALL: &str = "tools/call";
/// The method names and prefixes that clients send, in any revision.
const METHODS: [&str; 3] = ["initialize", "ping", "server/discover"];
const METHOD_PREFIXES: [&str; 7] =
    ["completion/", "logging/", "notifications/", "prompts/", "resources/", "subscriptions/", "tools/"];

/// A JSON-RPC message or batch, with its original text.
#[derive(Debug)]
pub(in crate::lab) struct Message {
    pub(super) text: String,
    /// A part that cannot be parsed is `Null`.
    pub(super) json: Value,
}

impl Message {
    pub(super) fn parse(text: String) -> Self {
        let parse = |text: &str| serde_json::from_str::<Value>(text.trim_start_matches('\u{feff}')).ok();
        // A lone surrogate or deep nesting in the result must not hide the id.
        let by_field = || Some(raw_fields(&text)?.into_iter().map(|(name, raw)| (name, parse(raw.get()))).collect());
        Self { json: parse(&text).or_else(by_field).unwrap_or_default(), text }
    }

    pub(super) fn from_bytes(bytes: &[u8]) -> Self {
        Self::parse(String::from_utf8_lossy(bytes).into_owned())
    }

    pub(super) fn id(&self) -> &Value {
        &self.json["id"]
    }

    /// The text with another id. The other fields keep their bytes, so no number loses precision.
    pub(super) fn with_id(&self, id: &Value) -> String {
        let replace = || {
            let id = to_raw_value(id).ok()?;
            let mut fields = raw_fields(&self.text)?;
            fields.insert("id".to_owned(), &id);
            serde_json::to_string(&fields).ok()
        };
        (self.id() != id).then(replace).flatten().unwrap_or_else(|| self.text.clone())
    }

    fn items(&self) -> impl Iterator<Item = &Value> {
        self.json.as_array().map_or(std::slice::from_ref(&self.json), Vec::as_slice).iter()
    }

    /// Whether the message alone shows that it is MCP, and not another JSON-RPC protocol.
    pub(super) fn is_mcp(&self) -> bool {
        let is_known =
            |name: &str| METHODS.contains(&name) || METHOD_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
        let is_mcp = |item: &Value| {
            let is_task_method = |name: &str| name.starts_with("tasks/") && item["params"].get("taskId").is_some();
            item["jsonrpc"].is_string()
                && item["method"].as_str().is_none_or(|name| is_known(name) || is_task_method(name))
        };
        self.items().all(is_mcp)
    }

    pub(super) fn is_response(&self) -> bool {
        self.json.get("result").or_else(|| self.json.get("error")).is_some()
    }

    pub(super) fn is_request(&self) -> bool {
        self.json["method"].is_string() && !self.id().is_null()
    }

    /// The tool's name, if this is a well-formed `tools/call` request.
    pub(super) fn tool(&self) -> Option<&str> {
        if self.is_request() && self.json["method"] == TOOL_CALL { self.json["params"]["name"].as_str() } else { None }
    }

    /// Whether the server may find a tool call in a message that the proxy cannot intercept.
    pub(super) fn hides_tool_call(&self) -> bool {
        let is_unreadable_call = self.json.is_null() && self.text.contains(TOOL_CALL);
        self.tool().is_none() && (is_unreadable_call || self.items().any(|item| item["method"] == TOOL_CALL))
    }

    pub(super) fn cancelled_id(&self) -> Option<&Value> {
        (self.json["method"] == "notifications/cancelled").then(|| &self.json["params"]["requestId"])
    }

    pub(super) fn arguments(&self) -> Value {
        self.json["params"]["arguments"].as_object().cloned().unwrap_or_default().into()
    }

    pub(super) fn meta(&self) -> &Value {
        &self.json["params"]["_meta"]
    }

    /// A harness may send the idempotency key or the `--key` field in `_meta`, out of the model's reach.
    pub(super) fn apply_meta_key(&self, call: &mut Call, key_name: Option<&str>) {
        let key = payload::find_key(self.meta());
        let name = key_name.and_then(|name| payload::find_field(self.meta(), name));
        call.identity = call.identity.with_key(key.as_deref()).with_name(name.as_deref());
        call.key = key.or(call.key.take()).or(name).as_deref().map(truncate_key);
    }

    /// A tool result's structured content, or else its text, parsed if it is JSON.
    pub(super) fn output(&self) -> Value {
        let result = &self.json["result"];
        let output = match (&result["structuredContent"], result["content"].as_array().map(Vec::as_slice)) {
            // The Python SDK wraps a return value that is not an object.
            (Value::Object(fields), _) if fields.len() == 1 && fields.contains_key("result") => &fields["result"],
            (Value::Null, Some([block])) => block.get("text").unwrap_or(block),
            (Value::Null, _) => result.get("content").unwrap_or(result),
            (structured, _) => structured,
        };
        output.as_str().and_then(|text| payload::parse(text.as_bytes())).unwrap_or_else(|| output.clone())
    }

    /// Classifies the response to a tool call.
    pub(super) fn evidence(&self) -> evidence::Response {
        let result = &self.json["result"];
        // A task handle is the result itself in the 2026-07-28 extension, and is nested in 2025-11-25.
        let task = if result["resultType"] == "task" { result } else { &result["task"] };
        if let Some(id) = task.get("taskId") {
            return evidence::Response::new(Outcome::Accepted).with_body(&json!({ "id": id }));
        }
        let output = self.output();
        let outcome = match result["resultType"].as_str().unwrap_or("complete") {
            _ if !self.json["error"].is_null() => error_outcome(&self.json["error"]),
            "input_required" => Outcome::Interim,
            "complete" if result["isError"] == true || evidence::has_error(&output) => Outcome::Ambiguous,
            "complete" if result["_meta"]["idempotentReplayed"] == true => Outcome::Replay,
            "complete" if result.is_object() => Outcome::Success,
            _ => Outcome::Unreadable,
        };
        evidence::Response::new(outcome).with_body(&output)
    }
}

fn raw_fields(text: &str) -> Option<BTreeMap<String, &RawValue>> {
    serde_json::from_str(text.trim_start_matches('\u{feff}')).ok()
}

fn error_outcome(error: &Value) -> Outcome {
    match error["code"].as_i64() {
        // An invalid request (JSON-RPC 2.0, section 5.1), or invalid headers, capabilities or version (MCP 2026-07-28).
        Some(-32_700 | -32_602..=-32_600 | -32_022..=-32_020) => Outcome::Rejected,
        _ => Outcome::Ambiguous,
    }
}

pub(super) fn no_response() -> ApiError {
    ApiError::other(StatusCode::BAD_GATEWAY, "the MCP server sent no usable response")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_result_without_an_error_is_a_success() {
        for (response, outcome) in [
            (r#"{"result":{"content":[],"ts":1735126000123456789}}"#, Outcome::Success),
            (r#"{"result":{"resultType":"complete"},"error":null}"#, Outcome::Success),
            (r#"{"result":{"_meta":{"idempotentReplayed":true}}}"#, Outcome::Replay),
            (r#"{"result":{"isError":true}}"#, Outcome::Ambiguous),
            (r#"{"result":{"content":[{"type":"text","text":"{\"error\":\"down\"}"}]}}"#, Outcome::Ambiguous),
            (r#"{"result":{"resultType":"input_required"}}"#, Outcome::Interim),
            (r#"{"result":{"resultType":"task","taskId":"t"}}"#, Outcome::Accepted),
            (r#"{"result":{"task":{"taskId":"t"}}}"#, Outcome::Accepted),
            (r#"{"result":{"resultType":"future"}}"#, Outcome::Unreadable),
            (r#"{"result":{"text":"\ud800"}}"#, Outcome::Unreadable),
            (r#"{"error":{"code":-32602}}"#, Outcome::Rejected),
            (r#"{"error":{"code":-32022}}"#, Outcome::Rejected),
            (r#"{"error":{"code":-32603}}"#, Outcome::Ambiguous),
        ] {
            let message = Message::parse(response.to_owned());
            assert!(message.is_response(), "{response}");
            assert_eq!(message.evidence().outcome, outcome, "{response}");
        }
    }

    #[test]
    fn changing_the_id_preserves_the_parameters() {
        let message = Message::parse(r#"{"id":1,"params":{"z": 1.10, "a": 123456789012345678901234}}"#.to_owned());
        assert_eq!(message.with_id(&json!("b")), message.text.replace(r#""id":1"#, r#""id":"b""#));
    }
}
