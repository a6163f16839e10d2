//! Handles the server's messages.
//!
//! A *send* is a guarded tool call that the server has received, under an id that the guard chose.

use serde_json::Value;

use super::{OpenSend, Proxy, Relayed, warn};
use crate::evidence::reader::Call;
use crate::guard::outcome::{check_output, classify};
use crate::guard::record::{Outcome, now};
use crate::mcp::message::Message;

impl Proxy<'_> {
    pub(super) fn on_server_line(&mut self, line: String) {
        let message = Message::parse(line);
        for response in message.items().filter(|item| item.get("method").is_none()) {
            self.note_unguarded_end(&response["id"]);
        }
        if message.is_response() { self.on_response(message) } else { self.on_other_message(message) }
    }

    fn on_response(&mut self, response: Message) {
        for warning in self.catalog.learn(&response.json["result"], self.options) {
            warn(&warning);
        }
        let is_strict = false;
        if let Some(Relayed::Write { sent_at }) = self.relayed.remove(response.id())
            && classify(&response, Call::default(), is_strict) == Outcome::Success
        {
            self.coordinator.note_success(&mut self.journal, sent_at);
        }
        if let Some(send) = self.sends.remove(response.id()) {
            self.finish(&send, Some(&response));
            self.poll();
        } else if self.is_own(response.id()) {
            self.continue_discovery(&response);
        } else if let Some(request) = self.task_requests.remove(response.id()) {
            self.on_task_response(request, response);
        } else {
            self.send_to_client(response.text);
        }
    }

    fn on_other_message(&mut self, message: Message) {
        match message.json["method"].as_str() {
            Some("notifications/tools/list_changed") => self.forget_tools(),
            Some("notifications/progress") if self.redirect_progress(&message) => return,
            Some("notifications/tasks" | "notifications/tasks/status") => return self.on_task_notification(message),
            // A request from the server, such as a question to the user, may come from any tool that is running.
            Some(method) if method != "ping" && message.is_request() => {
                self.sends.values_mut().for_each(|send| send.may_have_started = true);
            }
            _ => {}
        }
        self.send_to_client(message.text);
    }

    pub(super) fn finish(&mut self, send: &OpenSend, response: Option<&Message>) {
        let outcome = response.map_or(Outcome::Unknown, |response| {
            // A running tool may ask the client something, and return the client's error as its own. That looks like a
            // rejection, although the tool may already have had an effect.
            let may_be_passed_on = send.may_have_started && !response.json["error"].is_null();
            let lacks_type = send.request.requires_result_type() && response.json["result"]["resultType"].is_null();
            let outcome = match classify(response, send.request.for_reader(), self.options.strict) {
                Outcome::Rejected if may_be_passed_on => Outcome::Failed,
                Outcome::Success if lacks_type => Outcome::DisputedSuccess,
                outcome => outcome,
            };
            check_output(outcome, response, send.request.tool.output_schema.as_deref())
        });
        if let (Outcome::Task { id, .. }, Some(schema)) = (&outcome, &send.request.tool.output_schema) {
            self.task_schemas.insert(id, schema);
        }

        let text = response.map(|response| response.text.as_str());
        let actions = self.coordinator.finish(&mut self.journal, send.ticket, outcome, text, now());
        self.perform(actions);
    }

    /// Ends every send, because the server has gone.
    pub(super) fn abandon_sends(&mut self) {
        for send in std::mem::take(&mut self.sends).into_values() {
            self.finish(&send, None);
        }
    }

    /// Makes room for new calls.
    pub(super) fn abandon_overdue_sends(&mut self) {
        let now = now();
        let overdue: Vec<_> = self.sends.extract_if(|_, send| send.is_cancelled || now >= send.overdue_at).collect();
        for (_, send) in overdue {
            self.finish(&send, None);
        }
    }

    /// Sends the progress of a guarded call to the requests that now wait for it. Returns whether it was such progress.
    fn redirect_progress(&mut self, progress: &Message) -> bool {
        let token = &progress.json["params"]["progressToken"];
        let send = self.sends.values().find(|send| !token.is_null() && send.request.progress_token() == token);
        let Some(send) = send else { return false };
        let for_token = |other: &Value| {
            let mut copy = progress.json.clone();
            copy["params"]["progressToken"] = other.clone();
            if other == token { progress.text.clone() } else { copy.to_string() }
        };
        let tokens = self.coordinator.waiting_for(send.ticket.call).map(|request| request.progress_token());
        let lines: Vec<String> = tokens.filter(|token| !token.is_null()).map(for_token).collect();
        for line in lines {
            self.send_to_client(line);
        }
        true
    }
}
