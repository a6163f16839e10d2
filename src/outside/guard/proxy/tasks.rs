//! Learns the outcome of a tool call that runs as a *task*, which is MCP's background job.
//!
//! The server answers such a call with the task's id, and the client polls for the result. The guard reads those
//! messages, tells the coordinator what to record, and passes them on unchanged.
//!
//! `tasks/get`, `tasks/cancel` and `notifications/tasks` give a *status report*, such as
//! `{"taskId": "t1", "status": "working"}`. In the 2026-07-28 extension, the last report includes the tool's result. In
//! revision 2025-11-25, the client fetches the result with `tasks/result`.
//!
//! A response does not say which method it answers. So [`Proxy::note_task_request`] keeps a [`BackgroundTaskRequest`],
//! until the server responds ([`Proxy::on_task_response`]) or the client cancels ([`Proxy::cancel_task_request`]).

use std::collections::VecDeque;
use std::rc::Rc;

use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::{OPEN_CALLS_MAX, Proxy};
use crate::evidence::reader::{CallInfo, INVALID_PARAMS};
use crate::guard::coordinator::BackgroundTaskEnd;
use crate::guard::outcome::{classify, may_mean_not_found, revise_if_sdk_may_throw, task_lifetime};
use crate::guard::output_schema::OutputSchema;
use crate::guard::record::{SendOutcome, Timestamp, now};
use crate::guard::reply::Reply;
use crate::guard::request::raw_json::{member, with_member};
use crate::mcp::message::Message;
use crate::mcp::rpc::{self, ErrorCode};

/// A client's request about a task, which awaits the server's response.
#[derive(Debug)]
pub(super) struct BackgroundTaskRequest {
    task_id: String,
    method: Method,
    arrived_at: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Method {
    Get,
    /// The response is that of the tool call itself.
    Result,
    Cancel,
}

impl Method {
    fn from_request(request: &Message) -> Option<Self> {
        match request.json["method"].as_str()? {
            "tasks/get" => Some(Self::Get),
            "tasks/result" => Some(Self::Result),
            "tasks/cancel" => Some(Self::Cancel),
            _ => None,
        }
    }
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

impl Proxy<'_> {
    pub(super) fn note_task_request(&mut self, request: &Message, arrived_at: Timestamp) {
        let Some(method) = Method::from_request(request) else { return };
        let Some(task_id) = request.json["params"].get("taskId").map(unquoted_text) else { return };
        // A cancellation ends the call at once, whatever the server responds, because the client may never poll again.
        if method == Method::Cancel {
            self.coordinator.note_task_cancelled(&mut self.journal, task_id.clone());
        }
        // Beyond the limit, the request is still relayed, but the guard does not learn from its response.
        if self.background_task_requests.len() < OPEN_CALLS_MAX {
            self.background_task_requests
                .insert(request.id().clone(), BackgroundTaskRequest { task_id, method, arrived_at });
        }
    }

    /// The client cancels its poll, not the task. It has stopped waiting, so its next tool call may be a retry.
    pub(super) fn cancel_task_request(&mut self, id: &Value) {
        if let Some(request) = self.background_task_requests.remove(id) {
            self.coordinator.note_task_abandoned(&mut self.journal, request.task_id, now());
        }
    }

    /// The client always gets the response. The first row that matches says what the guard records:
    ///
    /// | Request | Response | The guard records |
    /// |---|---|---|
    /// | Any | "Task t1 not found" | An unknown outcome |
    /// | `tasks/result` | Any other | The outcome that the response shows |
    /// | `tasks/get`, `tasks/cancel` | Any other error | Nothing |
    /// | `tasks/get`, `tasks/cancel` | A report with a result, an error, `failed` or `cancelled` | That outcome |
    /// | `tasks/get` | Any other report | That the client is still waiting |
    /// | `tasks/cancel` | Any other report | Nothing, as the request has already ended the call |
    pub(super) fn on_task_response(&mut self, request: BackgroundTaskRequest, response: Message) {
        if request.method == Method::Result {
            let mut end = self.read_tool_response(&request.task_id, &response);
            if server_forgot_task(&request, &response) {
                end.outcome = SendOutcome::Unknown;
            }
            return self.deliver_task_end(request, end, response);
        }

        let Some(report) = member(&response.text, "result") else {
            // `tasks/get` or `tasks/cancel` has failed.
            if server_forgot_task(&request, &response) {
                self.coordinator.note_server_forgot_task(&mut self.journal, request.task_id, response.text.clone());
            }
            self.send_to_client(response.text);
            return;
        };
        if let Some(end) = self.read_status_report(&request.task_id, report) {
            return self.deliver_task_end(request, end, response);
        }

        // The task has no outcome yet. A poll shows that the client is still waiting for it.
        if request.method == Method::Get {
            let lifetime_micros = task_lifetime(&response.json["result"]);
            self.coordinator.note_task_polled(&mut self.journal, request.task_id, lifetime_micros, now());
        }
        self.send_to_client(response.text);
    }

    /// Records the task's end, and passes the response on.
    fn deliver_task_end(&mut self, request: BackgroundTaskRequest, end: BackgroundTaskEnd, response: Message) {
        let id = response.id().to_string();
        let receipt = self.coordinator.finish_task(&mut self.journal, request.task_id, end, id, request.arrived_at);
        self.write_and_record_reply(Reply::new(response.text), receipt);
    }

    pub(super) fn on_task_notification(&mut self, notification: Message) {
        let task_id = unquoted_text(&notification.json["params"]["taskId"]);
        if let Some(report) = member(&notification.text, "params")
            && let Some(end) = self.read_status_report(&task_id, report)
        {
            // A notification answers no request, so the request id is empty.
            let receipt = self.coordinator.finish_task(&mut self.journal, task_id, end, String::new(), now());
            self.write_and_record_reply(Reply::new(notification.text), receipt);
        } else {
            self.send_to_client(notification.text);
        }
    }

    /// Builds the response that the tool call would have had without a task, and reads its outcome. `report` is JSON
    /// text. `None` if the task is still running, or has completed with a result that the report does not include.
    fn read_status_report(&self, task_id: &str, report: &str) -> Option<BackgroundTaskEnd> {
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

        // A task that failed or was cancelled may still have taken effect. So the response gets the code `Internal`, as
        // if the tool had thrown an exception. It must not look like a rejection, which would mean no effect.
        let cause = fields["statusMessage"].as_str().map(|cause| format!(": {cause}")).unwrap_or_default();
        let response =
            rpc::error(ErrorCode::Internal, &Value::Null, &format!("the task has the status {status}{cause}"));
        let mut end = self.read_tool_response(task_id, &Message::parse(response.to_string()));
        // A cancelled task normally counts as stopped by a person. But if its message gives a more specific outcome, as
        // "timed out" gives `Unknown`, that outcome is kept.
        if status == "cancelled" && matches!(end.outcome, SendOutcome::Failed | SendOutcome::ErrorWithoutCause) {
            end.outcome = SendOutcome::Stopped;
        }
        Some(end)
    }

    /// Reads the call's outcome from the final result or error of its task.
    fn read_tool_response(&self, task_id: &str, response: &Message) -> BackgroundTaskEnd {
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
            // A result that breaks the tool's output schema makes the client's SDK throw.
            revise_if_sdk_may_throw(outcome, response, self.background_task_schemas.get(task_id))
        };
        BackgroundTaskEnd { outcome, response: response.text.clone() }
    }
}

/// Whether the response says that the server no longer knows the task. The call's result is then lost.
fn server_forgot_task(request: &BackgroundTaskRequest, response: &Message) -> bool {
    let error = &response.json["error"];
    // MCP prescribes this code for an unknown task.
    if error["code"] == INVALID_PARAMS {
        return true;
    }

    // If the server's task store throws, its SDK sends a generic code, with a message such as "Task t1 not found".
    let message = error["message"].as_str().unwrap_or_default();
    match request.method {
        Method::Get | Method::Cancel => may_mean_not_found(message),
        // `tasks/result` also passes on the tool's own errors, and "file not found" must not count.
        Method::Result => mentions_task(message, &request.task_id) && may_mean_not_found(message),
    }
}

fn mentions_task(message: &str, task_id: &str) -> bool {
    let names_id = message.split([' ', '"', '\'', ':']).any(|word| word == task_id);
    names_id || message.to_lowercase().contains("task not found")
}
