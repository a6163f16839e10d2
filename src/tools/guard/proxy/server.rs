//! Routes each of the server's messages to the client, or to the part of the guard that waits for it.
//!
//! A response is routed by its id, which depends on whether the request was [relayed or guarded](crate::guard):
//!
//! | The request | Went to the server | Its response |
//! |---|---|---|
//! | A read, such as `read_file` | Relayed, with the client's id | Goes to the client |
//! | A write that is safe to repeat, such as `delete_file` | Relayed too | Is noted, and goes to the client |
//! | Any other write, such as `send_email` | As a send, with the guard's id | Is stored in the journal first |
//!
//! A send ends with its response. Its outcome is unknown if the guard cannot read that response, or stops waiting. The
//! server's requests and notifications normally go to the client, and the guard learns from some of them.

use serde_json::Value;

use super::id_scanner::response_id;
use super::{OpenSend, Proxy, RelayedRequest, log_problem};
use crate::guard::clock::Clock;
use crate::guard::coordinator::{ProxyAction, ReplyContent};
use crate::guard::outcome::{classify, revise_if_sdk_may_throw};
use crate::guard::record::SendOutcome;
use crate::guard::request::ToolRequest;
use crate::mcp::message::Message;

const HELD_RESPONSES_MAX: usize = 64;
const HELD_BYTES_MAX: usize = 256 * 1024;

impl Proxy<'_> {
    pub(super) fn on_server_line(&mut self, line: String) {
        let message = Message::parse(line);
        if self.should_hold(&message) {
            self.held_responses.push(message);
            self.is_decision_due = true;
            return;
        }
        self.release_held_responses();

        // The client does not know the guard's ids, so it would go on waiting if it got such a line as it is.
        if let Some(error) = message.parse_error()
            && let Some(id) = response_id(&message.text)
            && (self.open_sends.contains_key(&id) || self.tool_discovery.awaits(&id))
        {
            let problem = format!("it is not valid JSON: {error}");
            log_problem(&format!("cannot read a response, because {problem}"));
            return self.end_guard_request_unread(&id, &problem);
        }

        // The response to a relayed write may be inside a JSON-RPC batch.
        let responses = message.items().filter(|item| item.get("method").is_none());
        for response in responses {
            self.outdate_results_if_relayed_write_ended(&response["id"]);
        }

        if message.is_response() { self.on_single_response(message) } else { self.on_other_message(message) }
    }

    /// Whether a send's response must wait for the client's queued messages, which may have cancelled its request.
    /// Otherwise the reply would count as read, and a failover to another server would pass for a broadcast.
    fn should_hold(&self, message: &Message) -> bool {
        let has_room = self.held_responses.len() < HELD_RESPONSES_MAX && message.text.len() <= HELD_BYTES_MAX;
        has_room && message.is_response() && self.open_sends.contains_key(message.id()) && self.has_client_backlog()
    }

    /// Call this before any later message of the server is handled, or any send is abandoned.
    pub(super) fn release_held_responses(&mut self) {
        for response in std::mem::take(&mut self.held_responses) {
            self.on_single_response(response);
        }
    }

    fn on_single_response(&mut self, response: Message) {
        for warning in self.tool_catalog.add_tool_list_page(&response.json["result"], self.options) {
            log_problem(&warning);
        }

        if let Some(RelayedRequest::IdempotentWrite { sent_at, tool_kind }) =
            self.relayed_requests.remove(response.id())
        {
            self.lift_warnings_if_successful(&response, sent_at, tool_kind);
        }

        // A send also has one of the guard's ids, so sends must be checked first.
        if let Some(send) = self.open_sends.remove(response.id()) {
            self.finish_send(&send, &response);
            self.is_decision_due = true;
        } else if self.is_guard_request_id(response.id()) {
            // Besides sends, the guard makes its own `tools/list` requests.
            self.continue_discovery(&response);
        } else if let Some(request) = self.background_task_requests.remove(response.id()) {
            // The response may show how a write has ended.
            self.on_task_response(request, response);
        } else {
            self.send_to_client(response.text);
        }
    }

    /// Handles a request or a notification. A batch has no `method`, and so goes to the client whole.
    fn on_other_message(&mut self, message: Message) {
        match message.json["method"].as_str() {
            Some("notifications/tools/list_changed") => {
                self.forget_tools();
                self.send_to_client(message.text);
            }
            Some("notifications/progress") => self.on_progress(message),
            Some("notifications/tasks" | "notifications/tasks/status") => self.on_task_notification(message),
            // A request from the server, such as a question to the user, suggests that a tool has started to run. A
            // later error such as "invalid request" then no longer proves that the send had no effect. The guard cannot
            // tell which tool is asking, so it marks every send.
            Some(method) if method != "ping" && message.is_request() => {
                for send in self.open_sends.values_mut() {
                    send.has_server_made_request = true;
                }
                self.send_to_client(message.text);
            }
            _ => {
                self.send_to_client(message.text);
            }
        }
    }

    /// Passes on a progress notification, whose token says which request it is about.
    ///
    /// For example, a request with the token "a" is sent and times out, and its retry waits with the token "b". The
    /// server still reports progress for "a". So each waiting request gets a copy with its own token.
    fn on_progress(&mut self, progress: Message) {
        let token = &progress.json["params"]["progressToken"];
        let send = self.open_sends.values().find(|send| !token.is_null() && send.request.progress_token() == token);
        let Some(send) = send else {
            self.send_to_client(progress.text);
            return;
        };

        let waiting_tokens =
            self.coordinator.requests_waiting_for(send.send_id.call).map(|request| request.progress_token());
        let lines: Vec<String> = waiting_tokens
            .filter(|token| !token.is_null())
            .map(|token| with_progress_token(&progress, token))
            .collect();
        for line in lines {
            self.send_to_client(line);
        }
    }

    /// Records the outcome of a send, and replies to the waiting requests.
    fn finish_send(&mut self, send: &OpenSend, response: &Message) {
        let outcome = self.read_outcome(send, response);
        // The tool has started a background task, whose result must be checked against the schema later.
        if let (SendOutcome::BackgroundTask { id, .. }, Some(schema)) = (&outcome, &send.request.tool.output_schema) {
            self.background_task_schemas.insert(id, schema);
        }

        let marked = if outcome.state().is_success() { self.mark_if_sent_twice(send, response) } else { None };
        let text = Some(marked.as_deref().unwrap_or(&response.text));
        let actions = self.coordinator.finish_send(
            &mut self.journal,
            send.send_id,
            send.request.tool_kind,
            outcome,
            text,
            self.clock.now(),
        );
        self.perform(actions);
    }

    /// Ends the send or the listing that has this id, if any, because the guard cannot read its response. `problem`
    /// says why, in a clause such as "it is not valid JSON".
    pub(super) fn end_guard_request_unread(&mut self, id: &Value, problem: &str) {
        if let Some(send) = self.open_sends.remove(id) {
            self.abandon_send(&send, Some(problem));
            self.is_decision_due = true;
        } else if self.tool_discovery.awaits(id) {
            self.end_discovery();
        }
    }

    /// Records that the outcome of a send is unknown, and tells the waiting requests, with any `problem` of its response.
    fn abandon_send(&mut self, send: &OpenSend, problem: Option<&str>) {
        let tool_kind = send.request.tool_kind;
        let mut actions = self.coordinator.finish_send(
            &mut self.journal,
            send.send_id,
            tool_kind,
            SendOutcome::Unknown,
            None,
            self.clock.now(),
        );
        for action in &mut actions {
            if let ProxyAction::Reply { answer: ReplyContent::NoResponse { why_unreadable, .. }, .. } = action {
                *why_unreadable = problem.map(str::to_owned);
            }
        }
        self.perform(actions);
    }

    /// Ends every send, because the server has gone.
    pub(super) fn abandon_all_sends(&mut self) {
        self.release_held_responses();
        for send in std::mem::take(&mut self.open_sends).into_values() {
            self.abandon_send(&send, None);
        }
    }

    /// Stops waiting for responses that are no longer expected, so that their sends do not count towards the limit
    /// `OPEN_CALLS_MAX`.
    pub(super) fn abandon_cancelled_and_overdue_sends(&mut self) {
        self.release_held_responses();
        let now = self.clock.now();
        let abandoned: Vec<_> =
            self.open_sends.extract_if(|_, send| send.is_cancelled || now >= send.response_overdue_at).collect();
        for (_, send) in abandoned {
            self.abandon_send(&send, None);
        }
    }

    fn read_outcome(&self, send: &OpenSend, response: &Message) -> SendOutcome {
        // `Rejected` means that the call had no effect. But a running tool may ask the client something, get a
        // rejection, and return it as its own. That counts as `Failed`, which does not rule out an effect.
        let may_echo_client_error = send.has_server_made_request && !response.json["error"].is_null();
        let outcome = match classify(response, send.request.tool_and_arguments(), self.options.strict) {
            SendOutcome::Rejected if may_echo_client_error => SendOutcome::Failed,
            outcome => outcome,
        };
        revise_for_client_sdk(outcome, &send.request, response, self.clock)
    }
}

fn with_progress_token(progress: &Message, token: &Value) -> String {
    if progress.json["params"]["progressToken"] == *token {
        return progress.text.clone();
    }
    let mut copy = progress.json.clone();
    copy["params"]["progressToken"] = token.clone();
    copy.to_string()
}

/// Applies [`revise_if_sdk_may_throw`], and the rule that depends on the request's MCP revision.
fn revise_for_client_sdk(
    outcome: SendOutcome,
    request: &ToolRequest,
    response: &Message,
    clock: &dyn Clock,
) -> SendOutcome {
    let outcome = revise_if_sdk_may_throw(outcome, response, request.tool.output_schema.as_deref(), clock);

    // If the request uses revision 2026-07-28, the Python SDK also throws on a result without `resultType`.
    let lacks_result_type = request.requires_result_type() && response.json["result"]["resultType"].is_null();
    if outcome == SendOutcome::Success && lacks_result_type { SendOutcome::SuccessButSdkMayThrow } else { outcome }
}
