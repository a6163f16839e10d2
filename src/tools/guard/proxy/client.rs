//! Handles the messages that an MCP client sends to the guard. Most are either [guarded or relayed](crate::guard).
//!
//! A call is *held back* while the guard waits for the user's answer to a [question](super::questions), or for the
//! server's [list of tools](super::discovery).

use std::rc::Rc;

use serde_json::{Value, json};

use super::{OPEN_CALLS_MAX, Proxy, RelayedRequest, log_problem};
use crate::evidence::guard_reply::{CALL_NOT_SENT, MESSAGE_NOT_SENT, PREFIX};
use crate::guard::outcome::cancellation_reason;
use crate::guard::record::Timestamp;
use crate::guard::request::ToolRequest;
use crate::mcp::message::{ARGUMENT_LEVELS_MAX, Message};
use crate::mcp::pipes::Line;
use crate::mcp::rpc::{self, ErrorCode};

/// How many relayed requests are tracked until their response. Further ones are still relayed.
const RELAYED_MAX: usize = 4_096;

/// Whether the server may have seen the id of a cancelled request.
#[derive(PartialEq, Eq)]
enum CancelledId {
    /// The request is still held back, or was sent under an id of the guard's own.
    UnknownToServer,
    MaybeRelayed,
}

impl Proxy<'_> {
    /// | The client sends | The guard |
    /// |---|---|
    /// | A line that is too long or is not UTF-8 | Refuses it |
    /// | The response to a question | Records the user's answer |
    /// | One tool call | Guards or relays it, depending on the tool |
    /// | A batch, a notification or invalid JSON that may contain a guarded call | Refuses it |
    /// | The cancellation of a guarded or held-back call | Handles it, and relays it only as part of a batch |
    /// | Anything else | Relays it |
    pub(super) fn on_client_line(&mut self, line: Line, arrived_at: Timestamp) {
        let message = match line {
            Ok(text) => Message::parse(text),
            Err(error_response) => {
                self.send_to_client(error_response.to_string());
                return;
            }
        };

        if message.is_request() {
            // The coordinator remembers ended requests by id, in case the client cancels one late. If the client
            // reuses an id, any further cancellation means the new request.
            self.coordinator.forget_ended_request(&message.id().to_string());
            // If the request polls a task, its response may show how a guarded call ended.
            self.note_task_request(&message, arrived_at);
        }
        if message.json["method"] == "initialize" {
            self.questions.note_handshake(&message);
            self.handshake_client_name = message.json["params"]["clientInfo"]["name"].as_str().map(str::to_owned);
        }

        if message.is_response() && self.is_guard_request_id(message.id()) {
            self.on_question_response(&message);
        } else if message.called_tool_name().is_some() {
            // This leads to `on_tool_call`.
            self.handle_call_once_tools_are_listed(message, arrived_at);
        } else if self.may_hide_guarded_call(&message) {
            self.refuse_hidden_call(&message);
        } else {
            self.on_other_client_message(message);
        }
    }

    /// Acts on any cancellations in the message, and relays it unless it concerns only the guard.
    fn on_other_client_message(&mut self, message: Message) {
        for cancellation in message.items().filter(|item| item["method"] == "notifications/cancelled") {
            let cancelled_id = self.cancel_request(&cancellation["params"]);
            // A batch is always relayed whole. The server ignores the cancellation of an id that it never saw.
            let is_batch = message.json.is_array();
            if cancelled_id == CancelledId::UnknownToServer && !is_batch {
                return;
            }
        }

        let kind =
            if message.json["method"] == "tools/list" { RelayedRequest::ToolList } else { RelayedRequest::Other };
        self.relay(message, kind);
    }

    fn relay(&mut self, message: Message, kind: RelayedRequest) {
        self.outdate_results_if_relaying_write(&message);
        if message.is_request() && self.relayed_requests.len() < RELAYED_MAX {
            self.relayed_requests.insert(message.id().clone(), kind);
        }
        let has_tool_call = message.items().any(|item| item["method"] == "tools/call");
        self.transport.send_to_server(message.text);
        if has_tool_call {
            self.coordinator.note_relayed_call(&mut self.journal, self.clock.now());
        }
    }

    /// Relays or guards a call, depending on what the server's list of tools says about the tool.
    pub(super) fn on_tool_call(&mut self, message: Message, arrived_at: Timestamp) {
        let name = message.called_tool_name().unwrap_or_default();
        if !self.tool_catalog.is_guarded(name, self.options) {
            let only_reads = self.tool_catalog.only_reads(name, self.options);
            let kind = if only_reads {
                RelayedRequest::Other
            } else {
                // If this write succeeds, it may have fixed the errors that the client saw before `sent_at`. No option
                // may make a lookup count as such a fix.
                RelayedRequest::IdempotentWrite {
                    sent_at: arrived_at,
                    tool_kind: self.tool_catalog.kind_without_options(name),
                }
            };
            return self.relay(message, kind);
        }

        let tool = self.tool_catalog.get(name).cloned().unwrap_or_default();
        let tool_kind = self.tool_catalog.kind(name, self.options);
        let request = ToolRequest::new(message, tool, tool_kind, self.options, arrived_at);
        // If the user's answer to a question is attached, record it first. If that fails, the client gets an error.
        let Some(request) = self.apply_attached_choice(request) else { return };

        // The limit applies both to `open_sends`, which await the server's response, and to the pending requests, which
        // await the guard's reply.
        if self.open_sends.len() >= OPEN_CALLS_MAX {
            self.abandon_cancelled_and_overdue_sends();
        }
        if self.open_sends.len() >= OPEN_CALLS_MAX || self.coordinator.pending_count() >= OPEN_CALLS_MAX {
            log_problem(&format!("refused {}: {OPEN_CALLS_MAX} calls are still open", request.tool_name()));
            let text = format!("{CALL_NOT_SENT}, because {OPEN_CALLS_MAX} calls are still open. Wait for them.");
            self.send_to_client(self.composer(&request).error(&text));
            return;
        }
        self.submit(Rc::new(request));
    }

    /// Cancels a request within the guard.
    fn cancel_request(&mut self, params: &Value) -> CancelledId {
        let id = &params["requestId"];
        self.relayed_requests.remove(id);
        self.cancel_task_request(id);
        if self.tool_discovery.drop_held_request(id) || self.questions.drop_held_request(id) {
            return CancelledId::UnknownToServer;
        }

        // A client cancels because it has timed out, or because a person has pressed Stop. The coordinator works out
        // which it was, and marks a stopped call in the journal.
        let reason = &params["reason"];
        let is_guarded =
            self.coordinator.cancel(&mut self.journal, &id.to_string(), cancellation_reason(reason), self.clock.now());
        if is_guarded {
            self.cancel_stopped_calls_at_server(reason.as_str());
            return CancelledId::UnknownToServer;
        }
        CancelledId::MaybeRelayed
    }

    /// Cancels every call that the journal marks as stopped. A call whose client has merely timed out runs on, because
    /// the retry will need its result.
    ///
    /// All open sends are checked, because a person can also stop a call through another guard that shares the journal.
    pub(super) fn cancel_stopped_calls_at_server(&mut self, reason: Option<&str>) {
        for (id, send) in self.open_sends.iter_mut().filter(|(_, send)| !send.is_cancelled) {
            if self.coordinator.should_cancel_at_server(&mut self.journal, send.send_id.call, self.clock.now()) {
                send.is_cancelled = true;
                let params = json!({ "requestId": id, "reason": reason.unwrap_or("stopped by the user") });
                let notification = json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": params });
                self.transport.send_to_server(notification.to_string());
            }
        }
    }

    /// Whether the server might find a guarded call in a batch, a notification or text that the guard cannot parse.
    /// The guard checks only single, valid requests for repeats, so relaying such a message could duplicate a write.
    fn may_hide_guarded_call(&self, message: &Message) -> bool {
        if message.is_unreadable_tool_call() {
            return true;
        }
        let mut calls = message.items().filter(|item| item["method"] == "tools/call");
        calls.any(|call| {
            call["params"]["name"].as_str().is_none_or(|name| self.tool_catalog.is_guarded(name, self.options))
        })
    }

    fn refuse_hidden_call(&mut self, message: &Message) {
        let problem = if message.has_too_deep_params() {
            format!("the arguments of a tool call may be nested at most {ARGUMENT_LEVELS_MAX} levels deep")
        } else {
            "send each tool call as one valid JSON-RPC request, outside any batch".to_owned()
        };
        log_problem(&format!("a message was not sent: {problem}"));
        let text = format!("{PREFIX} {MESSAGE_NOT_SENT}; {problem}.");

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
