//! How has a tool call ended, if the server ran it as a *task*, MCP's background job?
//!
//! The server describes a task in a *status report*. A retry may later need the response that the call would have had
//! without a task, so the guard builds that response from the report, and then classifies it. By default:
//!
//! | The report has | Outcome | Did the call take effect? |
//! |---|---|---|
//! | The result "sent" | `Success` | Yes |
//! | The status `failed`, with "no such folder" | `Failed` | Perhaps, so a repeat gets a warning |
//! | The status `cancelled`, with "by request" | `Stopped` | Perhaps, so a repeat gets a warning |
//! | Either status, with "upstream timed out" | `Unknown` | A person must check |

use std::collections::VecDeque;
use std::rc::Rc;

use serde_json::Value;

use super::{OPEN_CALLS_MAX, Proxy};
use crate::evidence::reader::{CallInfo, INVALID_PARAMS};
use crate::guard::coordinator::BackgroundTaskEnd;
use crate::guard::outcome::{classify, revise_if_sdk_may_throw};
use crate::guard::output_schema::OutputSchema;
use crate::guard::record::SendOutcome;
use crate::guard::request::raw_json::{member, with_member};
use crate::mcp::message::Message;
use crate::mcp::rpc::{self, ErrorCode};

impl Proxy<'_> {
    /// `report` is JSON text. Returns `None` if the task is still running, or has completed with a result that the
    /// report does not include.
    pub(super) fn read_status_report(&self, task_id: &str, report: &str) -> Option<BackgroundTaskEnd> {
        for name in ["result", "error"] {
            if let Some(value) = member(report, name).filter(|value| *value != "null") {
                let response = with_member(r#"{"jsonrpc":"2.0","id":null}"#, name, value)?;
                return Some(self.read_tool_response(task_id, &Message::parse(response)));
            }
        }

        let fields = Message::parse(report.to_owned()).json;
        let status = fields["status"].as_str()?;
        if !matches!(status, "failed" | "cancelled") {
            return None;
        }

        let response = error_response_for_status(status, fields["statusMessage"].as_str());
        let mut end = self.read_tool_response(task_id, &response);
        // A cancelled task counts as stopped by a person, unless its message says more, as "timed out" does.
        let is_unspecific_error = matches!(end.outcome, SendOutcome::Failed | SendOutcome::ErrorWithoutCause);
        if status == "cancelled" && is_unspecific_error {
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
        let reads_like_rejection = outcome == SendOutcome::Rejected || error["code"] == INVALID_PARAMS;
        let outcome = if is_protocol_error && reads_like_rejection {
            // Such an error normally proves that the server refused a call without running it. But the server has
            // already accepted this call and started its task, so the call may have taken effect.
            SendOutcome::Unknown
        } else {
            // The client's SDK may throw on a result that breaks the tool's output schema. A missing field gives
            // `Unknown`, and a lesser flaw turns `Success` into `SuccessButSdkMayThrow`.
            revise_if_sdk_may_throw(outcome, response, self.background_task_schemas.get(task_id))
        };
        BackgroundTaskEnd { outcome, response: response.text.clone() }
    }
}

/// A task that failed or was cancelled may still have taken effect, so this error must not look like a rejection. It
/// has the code `Internal`, as if the tool had thrown an exception. That code alone gives the outcome `Failed`.
fn error_response_for_status(status: &str, status_message: Option<&str>) -> Message {
    let cause = status_message.map(|cause| format!(": {cause}")).unwrap_or_default();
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
