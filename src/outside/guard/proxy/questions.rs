//! Asks the person in the client whether an unknown call took effect, by elicitation.
//!
//! Up to revision 2025-11-25 the guard sends `elicitation/create` and holds the call. From 2026-07-28 it returns
//! `input_required`, and the client repeats the call with the answer.
//!
//! *Elicitation* is MCP's way for a server to show the user a form.

use std::collections::HashMap;
use std::rc::Rc;

use serde_json::{Value, json};

use super::{OPEN_CALLS_MAX, Proxy, warn};
use crate::guard::coordinator::{Answer, Obstacle, Receipt, SubjectStatus, Ticket};
use crate::guard::record::{Resolution, Timestamp, now};
use crate::guard::reply::wording;
use crate::guard::request::{ToolRequest, member, with_member, without_members};
use crate::mcp::message::Message;
use crate::mcp::{META_CAPABILITIES, rpc};

/// The name of the question in `inputRequests`, and the start of its `requestState`.
const NAME: &str = "retryscope-guard";

#[derive(Debug, Default)]
pub(super) struct Questions {
    /// Whether the client declared elicitation in its handshake.
    is_supported: bool,
    /// By the id of the guard's request.
    open: HashMap<Value, Question>,
}

#[derive(Debug)]
struct Question {
    /// The unknown call that the question is about.
    subject: Ticket,
    asked_at: Timestamp,
    calls: Vec<HeldCall>,
}

/// A call that waits for the answer, and the reply that it gets if there is none.
type HeldCall = (Rc<ToolRequest>, Answer, Receipt);

impl Questions {
    pub(super) fn note_handshake(&mut self, initialize: &Message) {
        self.is_supported = can_show_form(&initialize.json["params"]["capabilities"]);
    }

    /// Drops a waiting call, and returns whether there was one. The person can still answer.
    pub(super) fn cancel(&mut self, id: &Value) -> bool {
        let mut dropped = 0;
        for question in self.open.values_mut() {
            dropped += question.calls.extract_if(.., |(call, ..)| call.message.id() == id).count();
        }
        dropped > 0
    }

    /// The id of the open question about `subject`.
    fn find(&self, subject: Ticket) -> Option<Value> {
        self.open.iter().find(|(_, question)| question.subject == subject).map(|(id, _)| id.clone())
    }

    fn call_count(&self) -> usize {
        self.open.values().map(|question| question.calls.len().max(1)).sum()
    }
}

impl Proxy<'_> {
    /// Asks the person instead of replying, if that can settle the matter.
    pub(super) fn ask_or_reply(&mut self, request: Rc<ToolRequest>, answer: Answer, receipt: Receipt) {
        if request.was_left_open || !self.is_client_open {
            return self.reply(&request, answer, receipt);
        }
        let Some(obstacle) = answer.open_question() else { return self.reply(&request, answer, receipt) };
        let subject = Ticket { call: obstacle.earlier.record.id, send: obstacle.earlier.record.send };
        let params = params(obstacle);

        let capabilities = &request.message.meta()[META_CAPABILITIES];
        let is_stateless = capabilities.is_object();
        let is_supported = if is_stateless { can_show_form(capabilities) } else { self.questions.is_supported };
        if !is_supported || self.questions.call_count() >= OPEN_CALLS_MAX {
            return self.reply(&request, answer, receipt);
        }

        warn(&format!("holding {}: asking the user whether call {} took effect", request.name(), subject.call));
        if is_stateless {
            let result = json!({
                "resultType": "input_required",
                "inputRequests": { NAME: { "method": "elicitation/create", "params": params } },
                "requestState": format!("{NAME} {} {}", subject.call, subject.send),
            });
            self.send_to_client(rpc::result(request.message.id(), &result).to_string());
        } else {
            self.hold_for_question(subject, &params, (request, answer, receipt));
        }
    }

    /// Parallel calls share a question. Any later retry asks again, because the client may have dropped the question
    /// without telling the guard.
    fn hold_for_question(&mut self, subject: Ticket, params: &Value, call: HeldCall) {
        let open_id = self.questions.find(subject);
        if let Some(question) = open_id.as_ref().and_then(|id| self.questions.open.get_mut(id))
            && !question.calls.is_empty()
            && now() < question.asked_at + self.settings.wait_max()
        {
            return question.calls.push(call);
        }

        let mut calls = open_id.map(|id| self.withdraw_question(&id)).unwrap_or_default();
        calls.push(call);
        let id = self.new_id();
        let line = json!({ "jsonrpc": "2.0", "id": id, "method": "elicitation/create", "params": params });
        self.send_to_client(line.to_string());
        self.questions.open.insert(id, Question { subject, asked_at: now(), calls });
    }

    /// Tells the client to close a question. Returns the calls that waited for it.
    fn withdraw_question(&mut self, id: &Value) -> Vec<HeldCall> {
        let params = json!({ "requestId": id, "reason": "the question is no longer current" });
        let line = json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": params });
        self.send_to_client(line.to_string());
        self.questions.open.remove(id).map(|question| question.calls).unwrap_or_default()
    }

    /// Lets the held calls go on if `guard resolve`, another client or a late result has settled their question.
    pub(super) fn close_settled_questions(&mut self) {
        let open: Vec<_> = self.questions.open.iter().map(|(id, question)| (id.clone(), question.subject)).collect();
        for (id, subject) in open {
            let status = self.coordinator.check_subject(&mut self.journal, subject, now());
            if status == SubjectStatus::Open || !self.is_client_open || !self.is_server_open {
                continue;
            }
            for (request, _, receipt) in self.withdraw_question(&id) {
                if status == SubjectStatus::Expired {
                    self.reply(&request, Answer::Expired, receipt);
                } else {
                    self.submit(request);
                }
            }
        }
    }

    /// Takes the response to `elicitation/create`.
    pub(super) fn on_answer(&mut self, response: &Message) {
        let Some(question) = self.questions.open.remove(response.id()) else { return };
        let resolution = resolution(&response.json["result"]);
        let obstacle = resolution.and_then(|resolution| self.resolve(question.subject, resolution));
        for (request, refusal, receipt) in question.calls {
            match &obstacle {
                Some(answer) => self.reply(&request, answer.clone(), receipt),
                // The call keeps its time of arrival, because the client's timeout has been running since.
                None if resolution.is_some() => self.submit(request),
                None => self.reply(&request, refusal, receipt),
            }
        }
    }

    /// Removes the answer to `input_required` from a call, and records it. Returns `None` if the call cannot go on.
    pub(super) fn take_answer(&mut self, mut request: ToolRequest) -> Option<ToolRequest> {
        let params = &request.message.json["params"];
        let Some(subject) = params["requestState"].as_str().and_then(subject) else { return Some(request) };
        let resolution = resolution(&params["inputResponses"][NAME]);

        let text = &request.message.text;
        let params = member(text, "params").and_then(|it| without_members(it, &["requestState", "inputResponses"]));
        if let Some(text) = params.and_then(|params| with_member(text, "params", &params)) {
            request.message = Message::parse(text);
        }

        request.was_left_open = resolution.is_none();
        let Some(answer) = resolution.and_then(|it| self.resolve(subject, it)) else { return Some(request) };
        let reply = self.word_reply(&request, answer);
        self.send_to_client(reply.line);
        None
    }

    /// Returns the answer for the waiting calls if they must not be decided anew.
    fn resolve(&mut self, subject: Ticket, resolution: Resolution) -> Option<Answer> {
        self.coordinator.resolve(&mut self.journal, subject, resolution, now()).err()
    }
}

/// An empty capability means forms, as it did before there were other modes.
fn can_show_form(capabilities: &Value) -> bool {
    capabilities["elicitation"]
        .as_object()
        .is_some_and(|modes| modes.contains_key("form") || !modes.contains_key("url"))
}

/// The choice without consequences comes first and there is no default, in case a client fills in forms by itself.
fn params(obstacle: &Obstacle) -> Value {
    let outcome = json!({
        "type": "string",
        "title": "Did the call take effect?",
        "enum": ["leave-open", "applied", "not-applied"],
        "enumNames": ["Leave it open", "It happened", "It did not happen"],
    });
    json!({
        "message": wording::question(obstacle),
        "requestedSchema": { "type": "object", "properties": { "outcome": outcome }, "required": ["outcome"] },
    })
}

/// `None` for anything but an accepted, definite answer.
fn resolution(result: &Value) -> Option<Resolution> {
    match (result["action"].as_str()?, result["content"]["outcome"].as_str()?) {
        ("accept", "applied") => Some(Resolution::Applied),
        ("accept", "not-applied") => Some(Resolution::NotApplied),
        _ => None,
    }
}

fn subject(request_state: &str) -> Option<Ticket> {
    let (call, send) = request_state.strip_prefix(NAME)?.trim_start().split_once(' ')?;
    Some(Ticket { call: call.parse().ok()?, send: send.parse().ok()? })
}
