//! Follows a tool call that runs as a [task](crate::guard). The guard passes the task's messages on unchanged, and
//! records in its journal what they show. For example:
//!
//! 1. The server answers `send_email` with the task id "t1".
//! 2. The client polls with `tasks/get`, and gets a status report: `{"taskId": "t1", "status": "working"}`. The guard
//!    records that the client is still waiting.
//! 3. The client gets the result "sent", and the guard records a success. In the 2026-07-28 extension, that result is
//!    part of the last report. In revision 2025-11-25, the client fetches it with `tasks/result`.

use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::{OPEN_CALLS_MAX, Proxy};
use crate::evidence::reader::INVALID_PARAMS;
use crate::guard::coordinator::BackgroundTaskEnd;
use crate::guard::outcome::{may_mean_not_found, task_lifetime};
use crate::guard::record::{SendOutcome, Timestamp};
use crate::guard::reply::Reply;
use crate::mcp::message::Message;
use crate::mcp::raw_json::member;

/// A client's request about a task. The guard keeps it, because the response will not say which method it answers.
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
            self.coordinator.note_task_abandoned(&mut self.journal, request.task_id, self.clock.now());
        }
    }

    /// Records what the response shows, and passes it to the client.
    pub(super) fn on_task_response(&mut self, request: BackgroundTaskRequest, response: Message) {
        match request.method {
            Method::Result => self.on_result_response(request, response),
            Method::Get | Method::Cancel => self.on_status_response(request, response),
        }
    }

    /// Every response to `tasks/result` ends the call.
    fn on_result_response(&mut self, request: BackgroundTaskRequest, response: Message) {
        let mut end = self.read_tool_response(&request.task_id, &response);
        // "Task not found" is not the tool's own error, so it says nothing about the effect.
        if server_forgot_task(&request, &response) {
            end.outcome = SendOutcome::Unknown;
        }
        self.deliver_task_end(request, end, response);
    }

    fn on_status_response(&mut self, request: BackgroundTaskRequest, response: Message) {
        let Some(report) = member(&response.text, "result") else {
            // The request itself has failed, which says nothing about the call unless the task is gone.
            if server_forgot_task(&request, &response) {
                self.coordinator.note_server_forgot_task(&mut self.journal, request.task_id, response.text.clone());
            }
            self.send_to_client(response.text);
            return;
        };
        if let Some(end) = self.read_status_report(&request.task_id, report) {
            return self.deliver_task_end(request, end, response);
        }

        // The task has no outcome yet. A poll shows that the client is still waiting for it, whereas a
        // cancellation was already recorded by `note_task_request`.
        if request.method == Method::Get {
            let lifetime_micros = task_lifetime(&response.json["result"]);
            self.coordinator.note_task_polled(&mut self.journal, request.task_id, lifetime_micros, self.clock.now());
        }
        self.send_to_client(response.text);
    }

    /// Records the task's end, and passes the response on.
    fn deliver_task_end(&mut self, request: BackgroundTaskRequest, end: BackgroundTaskEnd, response: Message) {
        let id = response.id().to_string();
        let receipt = self.coordinator.finish_task(&mut self.journal, request.task_id, end, id, request.arrived_at);
        self.write_and_record_reply(Reply::new(response.text), receipt);
    }

    /// The server can also send a status report without being asked.
    pub(super) fn on_task_notification(&mut self, notification: Message) {
        let task_id = unquoted_text(&notification.json["params"]["taskId"]);
        if let Some(report) = member(&notification.text, "params")
            && let Some(end) = self.read_status_report(&task_id, report)
        {
            // A notification answers no request, so the request id is empty.
            let receipt =
                self.coordinator.finish_task(&mut self.journal, task_id, end, String::new(), self.clock.now());
            self.write_and_record_reply(Reply::new(notification.text), receipt);
        } else {
            self.send_to_client(notification.text);
        }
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
