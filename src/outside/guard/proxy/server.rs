//! Handles the server's messages.
//!
//! A *guarded* call is a write that the guard checks for repeats, and a *send* is its message to the server, under an
//! id that the guard chose. The response to a send goes to the coordinator, which records it and says who gets a reply.
//! The client's other requests, including idempotent writes, were *relayed* unchanged, and so are their responses.

use serde_json::Value;

use super::{OpenSend, Proxy, Relayed, warn};
use crate::evidence::reader::Call;
use crate::guard::outcome::{classify, revise_if_sdk_may_throw};
use crate::guard::record::{Outcome, now};
use crate::mcp::message::Message;

impl Proxy<'_> {
    pub(super) fn on_server_line(&mut self, line: String) {
        let message = Message::parse(line);
        // A relayed write that ends, with any result, may have undone guarded calls. A line may be a batch of
        // responses.
        for response in message.items().filter(|item| item.get("method").is_none()) {
            self.note_relayed_write_end(&response["id"]);
        }
        if message.is_response() { self.on_response(message) } else { self.on_other_message(message) }
    }

    fn on_response(&mut self, response: Message) {
        // If the response is a list of tools, the catalog learns which of them write.
        for warning in self.catalog.learn(&response.json["result"], self.options) {
            warn(&warning);
        }

        self.finish_relayed_request(&response);

        if let Some(send) = self.sends.remove(response.id()) {
            self.finish_send(&send, Some(&response));
            self.reconsider_waiting_requests();
        } else if self.is_guard_id(response.id()) {
            // Besides sends, the guard makes its own `tools/list` requests.
            self.continue_discovery(&response);
        } else if let Some(request) = self.background_task_requests.remove(response.id()) {
            self.on_task_response(request, response);
        } else {
            self.send_to_client(response.text);
        }
    }

    /// A relayed write that succeeds may have removed the cause of an earlier failure. After "create folder", the
    /// repeat of a failed "write file" needs no warning.
    fn finish_relayed_request(&mut self, response: &Message) {
        let Some(Relayed::IdempotentWrite { sent_at }) = self.relayed.remove(response.id()) else { return };
        // Only success matters here, and `--strict` only changes how errors are read.
        let is_strict = false;
        if classify(response, Call::default(), is_strict) == Outcome::Success {
            self.coordinator.note_relayed_success(&mut self.journal, sent_at);
        }
    }

    fn on_other_message(&mut self, message: Message) {
        match message.json["method"].as_str() {
            Some("notifications/tools/list_changed") => self.forget_tools(),
            Some("notifications/progress") => return self.on_progress(message),
            Some("notifications/tasks" | "notifications/tasks/status") => return self.on_task_notification(message),
            // A request from the server, such as a question to the user, may come from any tool that is running.
            Some(method) if method != "ping" && message.is_request() => {
                for send in self.sends.values_mut() {
                    send.has_server_made_request = true;
                }
            }
            _ => {}
        }
        self.send_to_client(message.text);
    }

    /// Records the outcome of a send, and replies to the waiting requests. `None` means that no response will be read.
    pub(super) fn finish_send(&mut self, send: &OpenSend, response: Option<&Message>) {
        let outcome = match response {
            Some(response) => self.read_outcome(send, response),
            None => Outcome::Unknown,
        };
        // The tool has started a background task, whose result must be checked against the schema later.
        if let (Outcome::BackgroundTask { id, .. }, Some(schema)) = (&outcome, &send.request.tool.output_schema) {
            self.task_schemas.insert(id, schema);
        }

        let text = response.map(|response| response.text.as_str());
        let actions = self.coordinator.finish_send(&mut self.journal, send.send_id, outcome, text, now());
        self.perform(actions);
    }

    fn read_outcome(&self, send: &OpenSend, response: &Message) -> Outcome {
        let request = &send.request;
        let may_be_clients_error = send.has_server_made_request && !response.json["error"].is_null();
        let lacks_result_type = request.requires_result_type() && response.json["result"]["resultType"].is_null();
        let outcome = match classify(response, request.for_reader(), self.options.strict) {
            // A running tool may ask the client something, and return the client's error as its own. That looks like a
            // rejection, although the tool may already have had an effect.
            Outcome::Rejected if may_be_clients_error => Outcome::Failed,
            // The Python SDK throws on a result without `resultType`, so the model may see an error.
            Outcome::Success if lacks_result_type => Outcome::SuccessButSdkMayThrow,
            outcome => outcome,
        };
        revise_if_sdk_may_throw(outcome, response, request.tool.output_schema.as_deref())
    }

    /// Ends every send, because the server has gone.
    pub(super) fn abandon_sends(&mut self) {
        for send in std::mem::take(&mut self.sends).into_values() {
            self.finish_send(&send, None);
        }
    }

    /// Gives up on the cancelled and the overdue sends, so that they no longer count towards `OPEN_CALLS_MAX`.
    pub(super) fn abandon_overdue_sends(&mut self) {
        let now = now();
        let overdue: Vec<_> = self.sends.extract_if(|_, send| send.is_cancelled || now >= send.overdue_at).collect();
        for (_, send) in overdue {
            self.finish_send(&send, None);
        }
    }

    /// Passes on a progress notification. For a guarded call, each request that now waits gets a copy with its own
    /// token. For example, the first request may have timed out, so that only its retry is still listening.
    fn on_progress(&mut self, progress: Message) {
        let token = &progress.json["params"]["progressToken"];
        let send = self.sends.values().find(|send| !token.is_null() && send.request.progress_token() == token);
        let Some(send) = send else {
            self.send_to_client(progress.text);
            return;
        };

        let waiting_tokens = self.coordinator.waiting_for(send.send_id.call).map(|request| request.progress_token());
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
