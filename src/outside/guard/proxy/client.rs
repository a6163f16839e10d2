//! Handles the client's messages.

use std::rc::Rc;

use serde_json::Value;

use super::{OPEN_CALLS_MAX, Proxy, warn};
use crate::guard::record::{Timestamp, now};
use crate::guard::request::ToolRequest;
use crate::mcp::message::Message;
use crate::mcp::pipes::Line;
use crate::mcp::rpc::{self, ErrorCode};

impl Proxy<'_> {
    pub(super) fn on_client_line(&mut self, line: Line, at: Timestamp) {
        let message = match line {
            Ok(text) => Message::parse(text),
            Err(response) => {
                self.send_to_client(response.to_string());
                return;
            }
        };
        if message.is_request() {
            self.coordinator.reuse_id(&message.id().to_string());
            self.note_task_request(&message, at);
        }
        if message.tool().is_some() {
            if let Some(message) = self.hold_until_listed(message, at) {
                self.on_tool_call(message, at);
            }
        } else if self.hides_write(&message) {
            self.refuse_hidden_write(&message);
        } else {
            let mut is_held_back = false;
            for item in message.items().filter(|item| item["method"] == "notifications/cancelled") {
                is_held_back = self.cancel(&item["params"]["requestId"]);
            }
            // The server never saw the client's id for a guarded call, so it ignores a cancellation within a batch.
            if !is_held_back || message.json.is_array() {
                self.transport.send_to_server(message.text);
            }
        }
    }

    pub(super) fn on_tool_call(&mut self, message: Message, at: Timestamp) {
        let name = message.tool().unwrap_or_default();
        if !self.catalog.is_guarded(name, self.options) {
            self.transport.send_to_server(message.text);
            return;
        }
        let tool = self.catalog.get(name).cloned().unwrap_or_default();
        let request = ToolRequest::new(message, tool, self.options);
        if self.sends.len() >= OPEN_CALLS_MAX {
            self.abandon_overdue_sends();
        }
        if self.sends.len().max(self.coordinator.pending_count()) >= OPEN_CALLS_MAX {
            let text = format!("This call was not sent, because {OPEN_CALLS_MAX} calls are still open. Wait for them.");
            self.send_to_client(self.replies(&request).error(&text));
            return;
        }
        let id = request.message.id().to_string();
        let call = request.to_call(self.options, at);
        let action = self.coordinator.submit(&mut self.journal, id, Rc::new(request), call, now());
        self.perform(action);
    }

    /// Returns whether to hold the cancellation back. A server that got it would not send the result of the write.
    fn cancel(&mut self, id: &Value) -> bool {
        self.cancel_task_request(id);
        self.discovery.cancel(id) || self.coordinator.cancel(&mut self.journal, &id.to_string(), now())
    }

    /// Whether the server might find a guarded call in a batch, a notification or text that the guard cannot parse.
    fn hides_write(&self, message: &Message) -> bool {
        let is_write = |item: &Value| {
            let is_guarded = |name| self.catalog.is_guarded(name, self.options);
            item["method"] == "tools/call" && item["params"]["name"].as_str().is_none_or(is_guarded)
        };
        // Some encoders escape the slash.
        let is_unreadable_call = message.json.is_null() && message.text.replace('\\', "").contains("tools/call");
        is_unreadable_call || message.items().any(is_write)
    }

    fn refuse_hidden_write(&mut self, message: &Message) {
        const PROBLEM: &str = "send each tool call as one valid JSON-RPC request, outside any batch";
        warn(&format!("a message was not sent: {PROBLEM}"));
        let text = format!("retryscope guard: This message was not sent; {PROBLEM}.");
        let code = if message.json.is_null() { ErrorCode::Parse } else { ErrorCode::InvalidRequest };
        let requests = message.items().filter(|item| item.is_null() || !item["id"].is_null());
        let mut errors: Vec<Value> = requests.map(|item| rpc::error(code, &item["id"], &text)).collect();
        let response = if message.json.is_array() && !errors.is_empty() { Some(errors.into()) } else { errors.pop() };
        if let Some(response) = response {
            self.send_to_client(response.to_string());
        }
    }
}
