//! Follows a call that returned a task handle, by reading the client's own polls. All these messages pass unchanged.
//!
//! In revision 2025-11-25, `tasks/result` returns the result. In the 2026-07-28 extension, `tasks/get` and
//! `notifications/tasks` include it.
//!
//! A *task* here is MCP's background job: the server returns its id (the handle), and the client polls for the result.

use std::collections::VecDeque;
use std::rc::Rc;

use retryscope_core::model::json::plain;
use serde_json::Value;

use super::{OPEN_CALLS_MAX, Proxy};
use crate::evidence::reader::{Call, INVALID_PARAMS};
use crate::guard::coordinator::TaskEnd;
use crate::guard::outcome::{check_output, classify, is_unknown_task, task_lifetime};
use crate::guard::output_schema::OutputSchema;
use crate::guard::record::{Outcome, Timestamp, now};
use crate::guard::request::{member, with_member};
use crate::mcp::message::Message;
use crate::mcp::rpc::{self, ErrorCode};

#[derive(Debug)]
pub(super) struct TaskRequest {
    task: String,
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

/// The output schemas of the latest tasks, by task ID. They outlive the task, whose result can be fetched again.
#[derive(Debug, Default)]
pub(super) struct TaskSchemas(VecDeque<(String, Rc<OutputSchema>)>);

impl TaskSchemas {
    pub(super) fn insert(&mut self, task: &str, schema: &Rc<OutputSchema>) {
        self.0.push_front((task.to_owned(), Rc::clone(schema)));
        self.0.truncate(OPEN_CALLS_MAX);
    }

    fn get(&self, task: &str) -> Option<&OutputSchema> {
        let (_, schema) = self.0.iter().find(|(id, _)| id == task)?;
        Some(schema)
    }
}

impl Proxy<'_> {
    pub(super) fn note_task_request(&mut self, request: &Message, arrived_at: Timestamp) {
        let method = match request.json["method"].as_str() {
            Some("tasks/get") => Method::Get,
            Some("tasks/result") => Method::Result,
            Some("tasks/cancel") => Method::Cancel,
            _ => return,
        };
        let Some(task) = request.json["params"].get("taskId").map(plain) else { return };
        if method == Method::Cancel {
            self.coordinator.stop_task(&mut self.journal, task.clone());
        }
        if self.task_requests.len() < OPEN_CALLS_MAX {
            self.task_requests.insert(request.id().clone(), TaskRequest { task, method, arrived_at });
        }
    }

    /// A client that stops waiting for a task's result may retry the call.
    pub(super) fn cancel_task_request(&mut self, id: &Value) {
        if let Some(request) = self.task_requests.remove(id) {
            self.coordinator.abandon_task(&mut self.journal, request.task, now());
        }
    }

    pub(super) fn on_task_response(&mut self, request: TaskRequest, response: Message) {
        let end = if request.method == Method::Result {
            let end = self.task_end(&request.task, &response);
            Some(if is_about_missing_task(&response, &request.task) {
                TaskEnd { outcome: Outcome::Unknown, ..end }
            } else {
                end
            })
        } else if let Some(status) = member(&response.text, "result") {
            self.read_task_status(&request.task, status)
        } else {
            if is_unknown_task(&response) {
                self.coordinator.lose_task(&mut self.journal, request.task, response.text.clone());
            }
            self.send_to_client(response.text);
            return;
        };

        if let Some(end) = end {
            let id = response.id().to_string();
            let receipt = self.coordinator.finish_task(&mut self.journal, request.task, end, id, request.arrived_at);
            let is_complete = true;
            self.deliver(response.text, receipt, is_complete);
        } else {
            if request.method != Method::Cancel {
                let lifetime = task_lifetime(&response.json["result"]);
                self.coordinator.poll_task(&mut self.journal, request.task, lifetime, now());
            }
            self.send_to_client(response.text);
        }
    }

    pub(super) fn on_task_notification(&mut self, notification: Message) {
        let task = plain(&notification.json["params"]["taskId"]);
        if let Some(end) = member(&notification.text, "params").and_then(|status| self.read_task_status(&task, status))
        {
            // A notification answers no request, so the request id is empty.
            let receipt = self.coordinator.finish_task(&mut self.journal, task, end, String::new(), now());
            let is_complete = true;
            self.deliver(notification.text, receipt, is_complete);
        } else {
            self.send_to_client(notification.text);
        }
    }

    /// `None` while the task runs, or until its result is fetched.
    fn read_task_status(&self, task: &str, status: &str) -> Option<TaskEnd> {
        for name in ["result", "error"] {
            if let Some(value) = member(status, name).filter(|value| *value != "null") {
                let response = with_member(r#"{"jsonrpc":"2.0","id":null}"#, name, value)?;
                return Some(self.task_end(task, &Message::parse(response)));
            }
        }

        // A task may have taken effect before it failed, or after it was cancelled.
        let fields = Message::parse(status.to_owned()).json;
        let state = fields["status"].as_str().filter(|state| ["failed", "cancelled"].contains(state))?;
        let cause = fields["statusMessage"].as_str().map(|cause| format!(": {cause}")).unwrap_or_default();
        let response =
            rpc::error(ErrorCode::Internal, &Value::Null, &format!("the task has the status {state}{cause}"));
        let end = self.task_end(task, &Message::parse(response.to_string()));
        let is_stop = state == "cancelled" && matches!(end.outcome, Outcome::Failed | Outcome::HiddenCause);
        Some(if is_stop { TaskEnd { outcome: Outcome::Stopped, ..end } } else { end })
    }

    fn task_end(&self, task: &str, response: &Message) -> TaskEnd {
        let error = &response.json["error"];
        let outcome = classify(response, Call::default(), self.options.strict);

        // Such an error may be about the poll, as for an expired task, whose result is then lost.
        let may_be_about_poll = error["code"] == INVALID_PARAMS || (outcome == Outcome::Rejected && !error.is_null());
        let outcome = if may_be_about_poll {
            Outcome::Unknown
        } else {
            check_output(outcome, response, self.task_schemas.get(task))
        };
        TaskEnd { outcome, response: response.text.clone() }
    }
}

/// `tasks/result` also passes on the tool's own errors, such as "file not found", so the error must name the task.
fn is_about_missing_task(response: &Message, task: &str) -> bool {
    let message = response.json["error"]["message"].as_str().unwrap_or_default();
    let names_id = message.split([' ', '"', '\'', ':']).any(|word| word == task);
    (names_id || message.to_lowercase().contains("task not found")) && is_unknown_task(response)
}
