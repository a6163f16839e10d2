//! Handles the server's messages.
//!
//! A *guarded* call is a write that the guard checks for repeats, and a *send* is its message to the server, under an
//! id that the guard chose. The response to a send goes to the coordinator, which records it and says who gets a reply.
//! The client's other requests, including idempotent writes, were *relayed* unchanged, and so are their responses.
//!
//! A *task* here is MCP's background job. The server responds with the task's id, and the result is fetched later.
//!
//! The server's own requests and notifications normally go to the client too. The guard learns from some of them: after
//! `notifications/tools/list_changed`, for example, it forgets which tools write.

use serde_json::Value;

use super::{OpenSend, Proxy, RelayedRequest, log_problem};
use crate::evidence::reader::CallInfo;
use crate::guard::outcome::{classify, revise_if_sdk_may_throw};
use crate::guard::record::{SendOutcome, Timestamp, now};
use crate::mcp::message::Message;

impl Proxy<'_> {
    pub(super) fn on_server_line(&mut self, line: String) {
        let message = Message::parse(line);
        // Before routing the line, note which relayed writes have ended. It holds one message or a batch of messages.
        let responses = message.items().filter(|item| item.get("method").is_none());
        for response in responses {
            // After a relayed "delete file", the stored result of an earlier "create file" is out of date, and must
            // not be replayed to a second "create file". Even a write that reports an error may have had that effect.
            self.outdate_results_if_relayed_write_ended(&response["id"]);
        }
        // A batch goes to `on_other_message`, which forwards it whole.
        if message.is_response() { self.on_response(message) } else { self.on_other_message(message) }
    }

    fn on_response(&mut self, response: Message) {
        // If the response is a list of tools, the catalog learns which of them write.
        for warning in self.tool_catalog.add_tool_list_page(&response.json["result"], self.options) {
            log_problem(&warning);
        }

        if let Some(RelayedRequest::IdempotentWrite { sent_at }) = self.relayed_requests.remove(response.id()) {
            self.lift_warnings_if_successful(&response, sent_at);
        }

        // A send also has one of the guard's ids, so sends must be checked first.
        if let Some(send) = self.open_sends.remove(response.id()) {
            self.finish_send(&send, Some(&response));
            self.reconsider_waiting_requests();
        } else if self.is_guard_request_id(response.id()) {
            // Besides sends, the guard makes its own `tools/list` requests.
            self.continue_discovery(&response);
        } else if let Some(request) = self.background_task_requests.remove(response.id()) {
            self.on_task_response(request, response);
        } else {
            self.send_to_client(response.text);
        }
    }

    /// Lifts the warnings on failed calls once a relayed write succeeds.
    ///
    /// If a client repeats a guarded call that failed, such as "write file", it
    /// normally gets a warning first. But a successful write, such as "create folder", may have removed the cause of
    /// the failure. The repeat then needs no warning.
    fn lift_warnings_if_successful(&mut self, response: &Message, sent_at: Timestamp) {
        let call_without_details = CallInfo::default();
        // Only success matters here, and `--strict` only changes how errors are read.
        let is_strict = false;
        if classify(response, call_without_details, is_strict) == SendOutcome::Success {
            self.coordinator.note_relayed_success(&mut self.journal, sent_at);
        }
    }

    fn on_other_message(&mut self, message: Message) {
        match message.json["method"].as_str() {
            Some("notifications/tools/list_changed") => {
                self.forget_tools();
                self.send_to_client(message.text);
            }
            Some("notifications/progress") => self.on_progress(message),
            Some("notifications/tasks" | "notifications/tasks/status") => self.on_task_notification(message),
            // A request from the server, such as a question to the user, suggests that a tool has started to run. The
            // request does not say which tool, so every send is marked.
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

    /// Records the outcome of a send, and replies to the waiting requests. `None` means that no response will be read.
    pub(super) fn finish_send(&mut self, send: &OpenSend, response: Option<&Message>) {
        let outcome = match response {
            Some(response) => self.read_outcome(send, response),
            None => SendOutcome::Unknown,
        };
        // The tool has started a background task, whose result must be checked against the schema later.
        if let (SendOutcome::BackgroundTask { id, .. }, Some(schema)) = (&outcome, &send.request.tool.output_schema) {
            self.background_task_schemas.insert(id, schema);
        }

        let text = response.map(|response| response.text.as_str());
        let actions = self.coordinator.finish_send(&mut self.journal, send.send_id, outcome, text, now());
        self.perform(actions);
    }

    fn read_outcome(&self, send: &OpenSend, response: &Message) -> SendOutcome {
        let request = &send.request;
        // A running tool may ask the client something, get an error, and return that error as its own.
        let may_echo_client_error = send.has_server_made_request && !response.json["error"].is_null();
        let lacks_result_type = request.requires_result_type() && response.json["result"]["resultType"].is_null();
        let outcome = match classify(response, request.tool_and_arguments(), self.options.strict) {
            // `Rejected` means that the call had no effect, whereas `Failed` does not rule out an effect.
            SendOutcome::Rejected if may_echo_client_error => SendOutcome::Failed,
            // The Python SDK throws on a result without `resultType`, so the model may see an error.
            SendOutcome::Success if lacks_result_type => SendOutcome::SuccessButSdkMayThrow,
            outcome => outcome,
        };

        // An SDK also throws if the result's content is malformed, or does not fit the tool's output schema.
        revise_if_sdk_may_throw(outcome, response, request.tool.output_schema.as_deref())
    }

    /// Ends every send, because the server has gone.
    pub(super) fn abandon_sends(&mut self) {
        for send in std::mem::take(&mut self.open_sends).into_values() {
            self.finish_send(&send, None);
        }
    }

    /// Gives up on the cancelled and the overdue sends, so that they no longer count towards `OPEN_CALLS_MAX`.
    pub(super) fn abandon_overdue_sends(&mut self) {
        let now = now();
        let overdue: Vec<_> =
            self.open_sends.extract_if(|_, send| send.is_cancelled || now >= send.response_overdue_at).collect();
        for (_, send) in overdue {
            self.finish_send(&send, None);
        }
    }

    /// Passes on a progress notification, whose token says which request it is about.
    ///
    /// A send carries the token of one request. That request may have timed out, and its retry has another token. So
    /// each request that now waits for the call gets a copy of the notification, with that request's own token.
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
}

fn with_progress_token(progress: &Message, token: &Value) -> String {
    if progress.json["params"]["progressToken"] == *token {
        return progress.text.clone();
    }
    let mut copy = progress.json.clone();
    copy["params"]["progressToken"] = token.clone();
    copy.to_string()
}
