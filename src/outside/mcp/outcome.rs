//! Turns the response to a tool call into [`evidence`].

use hyper::StatusCode;
use hyper::header::HeaderMap;
use serde_json::{Value, json};

use super::message::Message;
use crate::evidence::{self, Outcome};
use crate::http::client::header_pairs;

impl Message {
    /// Classifies the response to a tool call.
    pub(crate) fn evidence(&self) -> evidence::Response {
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

fn error_outcome(error: &Value) -> Outcome {
    match error["code"].as_i64() {
        // An invalid request (JSON-RPC 2.0, section 5.1), or invalid headers, capabilities or version (MCP 2026-07-28).
        Some(-32_700 | -32_602..=-32_600 | -32_022..=-32_020) => Outcome::Rejected,
        _ => Outcome::Ambiguous,
    }
}

/// A 2xx status is no evidence by itself: only the JSON-RPC response says whether the tool ran.
pub(crate) fn classify(status: StatusCode, headers: &HeaderMap, message: Option<&Message>) -> evidence::Response {
    let by_status = evidence::Response::http(status.as_u16(), header_pairs(headers), Some(b"{}"));
    match message.map(Message::evidence) {
        _ if !status.is_success() => by_status,
        Some(mut evidence) => {
            if evidence.outcome == Outcome::Success && by_status.outcome == Outcome::Replay {
                evidence.outcome = Outcome::Replay;
            }
            evidence
        }
        None if status == StatusCode::ACCEPTED => evidence::Response::new(Outcome::Accepted),
        None => evidence::Response::new(Outcome::Ambiguous),
    }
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
}
