//! Handles the client's messages.
//!
//! A *guarded* call is a write that is checked against the journal, and sent under an id of the guard's own. Calls to
//! read-only or idempotent tools are normally *relayed*: passed on unchanged.

use std::rc::Rc;

use serde_json::{Value, json};

use super::{OPEN_CALLS_MAX, Proxy, Relayed, warn};
use crate::guard::outcome::read_reason;
use crate::guard::record::{Timestamp, now};
use crate::guard::reply::Replies;
use crate::guard::request::ToolRequest;
use crate::mcp::message::Message;
use crate::mcp::pipes::Line;
use crate::mcp::rpc::{self, ErrorCode};

/// How many requests that passed unchanged are tracked. Beyond that, the guard is only more cautious.
const RELAYED_MAX: usize = 4_096;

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
        if message.json["method"] == "initialize" {
            self.questions.note_handshake(&message);
        }
        if message.is_response() && self.is_own(message.id()) {
            self.on_answer(&message);
        } else if message.tool().is_some() {
            if let Some(message) = self.hold_until_listed(message, at) {
                self.on_tool_call(message, at);
            }
        } else if self.hides_write(&message) {
            self.refuse_hidden_write(&message);
        } else {
            let mut is_held_back = false;
            for item in message.items().filter(|item| item["method"] == "notifications/cancelled") {
                is_held_back = self.cancel(&item["params"]);
            }
            // The server never saw the client's id for a guarded call, so it ignores a cancellation within a batch.
            if !is_held_back || message.json.is_array() {
                let is_list = message.json["method"] == "tools/list";
                self.relay(message, if is_list { Relayed::ToolList } else { Relayed::Other });
            }
        }
    }

    fn relay(&mut self, message: Message, kind: Relayed) {
        self.note_unguarded_sends(&message);
        if message.is_request() && self.relayed.len() < RELAYED_MAX {
            self.relayed.insert(message.id().clone(), kind);
        }
        self.transport.send_to_server(message.text);
    }

    pub(super) fn on_tool_call(&mut self, message: Message, at: Timestamp) {
        let name = message.tool().unwrap_or_default();
        if !self.catalog.is_guarded(name, self.options) {
            let only_reads = self.catalog.only_reads(name, self.options);
            return self.relay(message, if only_reads { Relayed::Other } else { Relayed::Write { sent_at: at } });
        }
        let tool = self.catalog.get(name).cloned().unwrap_or_default();
        let Some(request) = self.take_answer(ToolRequest::new(message, tool, self.options, at)) else { return };
        if self.sends.len() >= OPEN_CALLS_MAX {
            self.abandon_overdue_sends();
        }
        if self.sends.len().max(self.coordinator.pending_count()) >= OPEN_CALLS_MAX {
            warn(&format!("refused {}: {OPEN_CALLS_MAX} calls are still open", request.name()));
            let text = format!("This call was not sent, because {OPEN_CALLS_MAX} calls are still open. Wait for them.");
            self.send_to_client(Replies { request: &request, journal: self.journal_path }.error(&text));
            return;
        }
        self.submit(Rc::new(request));
    }

    /// Returns whether the cancellation names a guarded request, whose id the server never saw.
    fn cancel(&mut self, params: &Value) -> bool {
        let id = &params["requestId"];
        self.relayed.remove(id);
        self.cancel_task_request(id);
        if self.discovery.cancel(id) || self.questions.cancel(id) {
            return true;
        }
        let reason = &params["reason"];
        let is_guarded = self.coordinator.cancel(&mut self.journal, &id.to_string(), read_reason(reason), now());
        if is_guarded {
            self.forward_stops(reason);
        }
        is_guarded
    }

    /// Cancels the calls that a person has stopped. After a timeout a call goes on, because the server would not send
    /// the result of a cancelled one.
    pub(super) fn forward_stops(&mut self, reason: &Value) {
        for (id, send) in self.sends.iter_mut().filter(|(_, send)| !send.is_cancelled) {
            if self.coordinator.is_stopped(&mut self.journal, send.ticket.call, now()) {
                send.is_cancelled = true;
                let params = json!({ "requestId": id, "reason": reason.as_str().unwrap_or("stopped by the user") });
                let notification = json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": params });
                self.transport.send_to_server(notification.to_string());
            }
        }
    }

    /// Whether the server might find a guarded call in a batch, a notification or text that the guard cannot parse.
    fn hides_write(&self, message: &Message) -> bool {
        let is_write = |item: &Value| {
            let is_guarded = |name| self.catalog.is_guarded(name, self.options);
            item["method"] == "tools/call" && item["params"]["name"].as_str().is_none_or(is_guarded)
        };
        message.is_unreadable_tool_call() || message.items().any(is_write)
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
