//! Turns the response to a tool call into [`evidence`].

use hyper::StatusCode;
use hyper::header::HeaderMap;
use serde_json::{Value, json};

use super::message::Message;
use crate::evidence::classifier::{self, Failure};
use crate::evidence::{self, Outcome};
use crate::http::client::header_pairs;

/// The server asks the user to visit a URL, and the client to call again afterwards (MCP 2025-11-25).
const URL_ELICITATION_REQUIRED: i64 = -32_042;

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
            "complete" if result["isError"] == true => {
                classifier::tool_result(result, None).map_or(Outcome::Ambiguous, outcome_of)
            }
            "complete" if evidence::has_error(&output) => Outcome::Ambiguous,
            "complete" if result["_meta"]["idempotentReplayed"] == true => Outcome::Replay,
            "complete" if result.is_object() => Outcome::Success,
            _ => Outcome::Unreadable,
        };
        evidence::Response::new(outcome).with_body(&output)
    }
}

fn error_outcome(error: &Value) -> Outcome {
    if error["code"] == URL_ELICITATION_REQUIRED {
        Outcome::Interim
    } else {
        outcome_of(classifier::rpc_error(error, None))
    }
}

/// Unlike [`Outcome::of`], this does not trust "in progress": the tool may have met that after an effect of its own.
const fn outcome_of(failure: Failure) -> Outcome {
    if failure.is_ambiguous() { Outcome::Ambiguous } else { Outcome::Rejected }
}

/// A 2xx status is no evidence by itself: only the JSON-RPC response says whether the tool ran.
pub(crate) fn classify(status: StatusCode, headers: &HeaderMap, message: Option<&Message>) -> evidence::Response {
    let by_status = evidence::Response::http(status.as_u16(), header_pairs(headers), Some(b"{}"));
    let has_invalid_params = message.is_some_and(|message| message.json["error"]["code"] == classifier::INVALID_PARAMS);
    match message.map(Message::evidence) {
        // MCP 2026-07-28 sends "invalid params" under status 400, even if the tool has run.
        Some(evidence) if status == StatusCode::BAD_REQUEST && has_invalid_params => {
            let mut response = by_status;
            response.outcome = evidence.outcome;
            response
        }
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
            (r#"{"result":{"text":"\ud800"}}"#, Outcome::Success),
            (r#"{"result":{"size":1e400}}"#, Outcome::Unreadable),
            (r#"{"error":{"code":-32602}}"#, Outcome::Ambiguous),
            (r#"{"error":{"code":-32602,"message":"Unknown tool: pay"}}"#, Outcome::Rejected),
            (r#"{"error":{"code":-32000,"message":"HTTP 409"}}"#, Outcome::Ambiguous),
            (r#"{"error":{"code":-32042}}"#, Outcome::Interim),
            (r#"{"error":{"code":-32022}}"#, Outcome::Rejected),
            (r#"{"error":{"code":-32603}}"#, Outcome::Ambiguous),
        ] {
            let message = Message::parse(response.to_owned());
            assert!(message.is_response(), "{response}");
            assert_eq!(message.evidence().outcome, outcome, "{response}");
        }
    }
}
