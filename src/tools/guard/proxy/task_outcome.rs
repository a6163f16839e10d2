//! How has a tool call ended, if the server ran it as a [task](crate::guard)?
//!
//! The server describes a task in a *status report*. A retry may later need the response that the call would have had
//! without a task, so the guard builds that response from the report, and then classifies it:
//!
//! | The report has | Outcome | Meaning |
//! |---|---|---|
//! | The result "sent" | `Success` | The call took effect. |
//! | The status `failed`, with "no such folder" | `Failed` | The error is the call's result, and can answer a retry. |
//! | The status `cancelled`, with "by request" | `Stopped` | The call has no result, so a retry gets a warning. |
//! | Either status, with "upstream timed out" | `Unknown` | A person must check whether the call took effect. |
//!
//! With `--strict`, every error gives `Unknown`.

use std::collections::VecDeque;
use std::rc::Rc;

use serde_json::Value;

use super::{OPEN_CALLS_MAX, Proxy};
use crate::evidence::reader::{CallInfo, INVALID_PARAMS};
use crate::guard::coordinator::BackgroundTaskEnd;
use crate::guard::outcome::{classify, revise_if_sdk_may_throw};
use crate::guard::output_schema::OutputSchema;
use crate::guard::record::SendOutcome;
use crate::mcp::message::Message;
use crate::mcp::raw_json::{member, with_member};
use crate::mcp::rpc::{self, ErrorCode};

impl Proxy<'_> {
    /// `report` is JSON text. Returns `None` if the task is still running, or has completed with a result that the
    /// report does not include.
    pub(super) fn read_status_report(&self, task_id: &str, report: &str) -> Option<BackgroundTaskEnd> {
        // If the report includes the tool's own result or error, wrap that in a JSON-RPC response.
        for name in ["result", "error"] {
            if let Some(value) = member(report, name).filter(|value| *value != "null") {
                let response = with_member(r#"{"jsonrpc":"2.0","id":null}"#, name, value)?;
                return Some(self.read_tool_response(task_id, &Message::parse(response)));
            }
        }

        // Otherwise only the status and its message say how the task has ended.
        let fields = Message::parse(report.to_owned()).json;
        let status = fields["status"].as_str()?;
        if !matches!(status, "failed" | "cancelled") {
            return None;
        }

        let response = error_response_for_status(status, fields["statusMessage"].as_str());
        let mut end = self.read_tool_response(task_id, &response);
        // The error for a cancelled task reads like a failure of the tool, with or without a stated cause. Correct that
        // to `Stopped`. An `Unknown` outcome stays, because it still needs a person.
        let reads_like_failure =
            matches!(end.outcome, SendOutcome::Failed | SendOutcome::ErrorWithoutCause | SendOutcome::VagueError);
        if status == "cancelled" && reads_like_failure {
            end.outcome = SendOutcome::Stopped;
        }
        Some(end)
    }

    /// Reads the call's outcome from the final result or error of its task.
    pub(super) fn read_tool_response(&self, task_id: &str, response: &Message) -> BackgroundTaskEnd {
        // The tool's name and arguments are not at hand here, so the response is judged on its own.
        let outcome = classify(response, CallInfo::default(), self.options.strict);

        let error = &response.json["error"];
        let is_protocol_error = !error.is_null();
        // `classify` takes `INVALID_PARAMS` for a rejection only with a known message, such as "Unknown tool". Here any
        // message counts.
        let reads_like_rejection = outcome == SendOutcome::Rejected || error["code"] == INVALID_PARAMS;
        let outcome = if is_protocol_error && reads_like_rejection {
            // The error says that the call never ran, yet the server has started a task for it. Only a person can
            // settle that contradiction.
            SendOutcome::Unknown
        } else {
            revise_if_sdk_may_throw(outcome, response, self.background_task_schemas.get(task_id), self.clock)
        };
        BackgroundTaskEnd { outcome, response: response.text.clone() }
    }
}

/// Builds the error that the tool would have returned if it had thrown an exception. Its code, `Internal`, gives the
/// outcome `Failed`, unless the message says more, as "timed out" does.
fn error_response_for_status(status: &str, status_message: Option<&str>) -> Message {
    let cause = status_message.map_or_default(|cause| format!(": {cause}"));
    let response = rpc::error(ErrorCode::Internal, &Value::Null, &format!("the task has the status {status}{cause}"));
    Message::parse(response.to_string())
}

/// The output schemas of the latest tasks, by task ID. They outlive the task, whose result can be fetched again.
#[derive(Debug, Default)]
pub(super) struct BackgroundTaskSchemas(VecDeque<(String, Rc<OutputSchema>)>);

impl BackgroundTaskSchemas {
    pub(super) fn insert(&mut self, task_id: &str, schema: &Rc<OutputSchema>) {
        self.0.push_front((task_id.to_owned(), Rc::clone(schema)));
        self.0.truncate(OPEN_CALLS_MAX);
    }

    fn get(&self, task_id: &str) -> Option<&OutputSchema> {
        let (_, schema) = self.0.iter().find(|(id, _)| id == task_id)?;
        Some(schema)
    }
}
