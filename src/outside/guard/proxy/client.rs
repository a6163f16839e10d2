//! Handles the client's messages.
//!
//! A *guarded* call is a write that is checked against the journal, and sent under an id of the guard's own. Calls to
//! read-only or idempotent tools are normally *relayed*: passed on unchanged.

use std::rc::Rc;

use serde_json::{Value, json};

use super::{OPEN_CALLS_MAX, Proxy, Relayed, warn};
use crate::guard::outcome::cancellation_reason;
use crate::guard::record::{Timestamp, now};
use crate::guard::reply::ReplyWriter;
use crate::guard::request::ToolRequest;
use crate::mcp::message::Message;
use crate::mcp::pipes::Line;
use crate::mcp::rpc::{self, ErrorCode};

/// How many relayed requests are tracked until their response. Further ones are still relayed.
const RELAYED_MAX: usize = 4_096;

impl Proxy<'_> {
    pub(super) fn on_client_line(&mut self, line: Line, arrived_at: Timestamp) {
        let message = match line {
            Ok(text) => Message::parse(text),
            Err(error_response) => {
                self.send_to_client(error_response.to_string());
                return;
            }
        };

        if message.is_request() {
            // A client may reuse an id. A later cancellation then means this request, and not the earlier one.
            self.coordinator.forget_ended_request(&message.id().to_string());
            // The request may poll an MCP task, which is a background job on the server.
            self.note_task_request(&message, arrived_at);
        }
        if message.json["method"] == "initialize" {
            self.questions.note_handshake(&message);
        }

        if message.is_response() && self.is_guard_id(message.id()) {
            // The guard has asked the user a question through the client, and this is the answer.
            self.on_question_response(&message);
        } else if message.tool().is_some() {
            // The call may have to wait for the server's list of tools, which says whether it writes. `None` means that
            // it waits.
            if let Some(message) = self.hold_until_listed(message, arrived_at) {
                self.on_tool_call(message, arrived_at);
            }
        } else if self.may_hide_guarded_call(&message) {
            self.refuse_hidden_call(&message);
        } else {
            self.on_other_client_message(message);
        }
    }

    /// Acts on any cancellations in the message, and relays it unless it concerns only the guard.
    fn on_other_client_message(&mut self, message: Message) {
        for cancellation in message.items().filter(|item| item["method"] == "notifications/cancelled") {
            let is_unknown_to_server = self.cancel_request(&cancellation["params"]);
            // A batch is always relayed whole. The server ignores the cancellation of an id that it never saw.
            let is_batch = message.json.is_array();
            if is_unknown_to_server && !is_batch {
                return;
            }
        }

        let kind = if message.json["method"] == "tools/list" { Relayed::ToolList } else { Relayed::Other };
        self.relay(message, kind);
    }

    fn relay(&mut self, message: Message, kind: Relayed) {
        // A relayed write may undo guarded calls, so their stored results must no longer be replayed. For example,
        // `delete(a)` is relayed because it is idempotent. After it, an old "created" must not answer another
        // `create(a)`.
        self.outdate_results_if_relaying_write(&message);
        if message.is_request() && self.relayed.len() < RELAYED_MAX {
            self.relayed.insert(message.id().clone(), kind);
        }
        self.transport.send_to_server(message.text);
    }

    pub(super) fn on_tool_call(&mut self, message: Message, arrived_at: Timestamp) {
        let name = message.tool().unwrap_or_default();
        if !self.catalog.is_guarded(name, self.options) {
            let only_reads = self.catalog.only_reads(name, self.options);
            let kind = if only_reads { Relayed::Other } else { Relayed::IdempotentWrite { sent_at: arrived_at } };
            return self.relay(message, kind);
        }

        let tool = self.catalog.get(name).cloned().unwrap_or_default();
        let request = ToolRequest::new(message, tool, self.options, arrived_at);
        // The request may carry the user's answer to the guard's question whether an earlier call took effect. `None`
        // means that recording the choice failed, and that the client has been told.
        let Some(request) = self.apply_attached_choice(request) else { return };

        // Two things are limited: the messages that await the server's response (`sends`), and the client's requests
        // that await the guard's reply (`pending_count`).
        if self.sends.len() >= OPEN_CALLS_MAX {
            self.abandon_overdue_sends();
        }
        if self.sends.len() >= OPEN_CALLS_MAX || self.coordinator.pending_count() >= OPEN_CALLS_MAX {
            warn(&format!("refused {}: {OPEN_CALLS_MAX} calls are still open", request.tool_name()));
            let text = format!("This call was not sent, because {OPEN_CALLS_MAX} calls are still open. Wait for them.");
            self.send_to_client(ReplyWriter { request: &request, journal: self.journal_path }.error(&text));
            return;
        }
        self.submit(Rc::new(request));
    }

    /// Cancels a request within the guard. Returns `true` if the request is guarded or still held back. In both cases,
    /// the server has never seen the request's id.
    fn cancel_request(&mut self, params: &Value) -> bool {
        let id = &params["requestId"];
        self.relayed.remove(id);
        self.cancel_task_request(id);
        // A call may be held back for the list of tools (`discovery`), or for the user's answer to a question.
        if self.discovery.drop_held_call(id) || self.questions.drop_held_call(id) {
            return true;
        }

        let reason = &params["reason"];
        let is_guarded =
            self.coordinator.cancel(&mut self.journal, &id.to_string(), cancellation_reason(reason), now());
        if is_guarded {
            self.forward_stops(reason.as_str());
        }
        is_guarded
    }

    /// Tells the server to cancel the calls that a person has stopped. A client's timeout is not forwarded, because the
    /// server would then drop the result that the retry needs.
    pub(super) fn forward_stops(&mut self, reason: Option<&str>) {
        for (id, send) in self.sends.iter_mut().filter(|(_, send)| !send.is_cancelled) {
            if self.coordinator.is_stopped(&mut self.journal, send.send_id.call, now()) {
                send.is_cancelled = true;
                let params = json!({ "requestId": id, "reason": reason.unwrap_or("stopped by the user") });
                let notification = json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": params });
                self.transport.send_to_server(notification.to_string());
            }
        }
    }

    /// Whether the server might find a guarded call in a batch, a notification or text that the guard cannot parse.
    fn may_hide_guarded_call(&self, message: &Message) -> bool {
        if message.is_unreadable_tool_call() {
            return true;
        }
        let mut calls = message.items().filter(|item| item["method"] == "tools/call");
        calls.any(|call| call["params"]["name"].as_str().is_none_or(|name| self.catalog.is_guarded(name, self.options)))
    }

    fn refuse_hidden_call(&mut self, message: &Message) {
        const PROBLEM: &str = "send each tool call as one valid JSON-RPC request, outside any batch";
        warn(&format!("a message was not sent: {PROBLEM}"));
        let text = format!("retryscope guard: This message was not sent; {PROBLEM}.");

        // Each request gets an error, and so does invalid JSON, which is `null` here. A notification gets none.
        let code = if message.json.is_null() { ErrorCode::Parse } else { ErrorCode::InvalidRequest };
        let requests = message.items().filter(|item| item.is_null() || !item["id"].is_null());
        let mut errors: Vec<Value> = requests.map(|item| rpc::error(code, &item["id"], &text)).collect();
        if errors.is_empty() {
            return;
        }
        let response = if message.json.is_array() { Value::Array(errors) } else { errors.remove(0) };
        self.send_to_client(response.to_string());
    }
}
