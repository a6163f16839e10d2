//! Asks the user whether an earlier call took effect, instead of refusing its retry.
//!
//! For example, `send_email` returns a 502, and the model calls it again. The guard shows a form through MCP's
//! *elicitation*. If the user chooses "It did not happen", the retry is sent. The user's decision is the *choice*.
//!
//! - Up to MCP 2025-11-25, the guard sends `elicitation/create`. It holds the retry in a [`Question`] until the client
//!   responds ([`Proxy::on_question_response`]).
//! - From 2026-07-28, MCP is [stateless](crate::mcp). The guard returns `input_required`, and stores no question. The
//!   client repeats the call with the earlier call's id and the choice attached ([`Proxy::apply_attached_choice`]).

use std::collections::HashMap;
use std::rc::Rc;

use serde_json::{Value, json};

use super::{OPEN_CALLS_MAX, Proxy, log_problem};
use crate::guard::coordinator::{BlockingCall, QuestionStatus, ReplyContent, ReplyReceipt, SendId};
use crate::guard::record::{Resolution, Timestamp};
use crate::guard::reply::wording;
use crate::guard::request::ToolRequest;
use crate::mcp::message::Message;
use crate::mcp::raw_json::{member, with_member, without_members};
use crate::mcp::{META_CAPABILITIES, rpc};

/// The name of the question in `inputRequests`, and the start of its `requestState`.
const QUESTION_NAME: &str = "retryscope-guard";

#[derive(Debug, Default)]
pub(super) struct Questions {
    /// Whether the client has said in its `initialize` request that it can show forms.
    handshake_allows_forms: bool,
    /// The unanswered questions, by the id of the guard's `elicitation/create` request.
    open: HashMap<Value, Question>,
}

#[derive(Debug)]
struct Question {
    /// The call whose outcome is unknown. A call can be sent more than once, so this also says which send is meant.
    send_in_doubt: SendId,
    asked_at: Timestamp,
    held_requests: Vec<HeldRequest>,
}

/// A request that waits for the user's choice.
#[derive(Debug)]
struct HeldRequest {
    request: Rc<ToolRequest>,
    /// The reply if the user does not decide.
    refusal: ReplyContent,
    /// What to record in the journal once the client has the reply.
    receipt: ReplyReceipt,
}

impl Questions {
    pub(super) fn note_handshake(&mut self, initialize: &Message) {
        self.handshake_allows_forms = can_show_form(&initialize.json["params"]["capabilities"]);
    }

    /// Returns whether a request with this id was held. Its question stays open, so the user can still decide.
    pub(super) fn drop_held_request(&mut self, id: &Value) -> bool {
        let mut dropped = 0;
        for question in self.open.values_mut() {
            dropped += question.held_requests.extract_if(.., |held| held.request.message.id() == id).count();
        }
        dropped > 0
    }

    fn open_question_id(&self, send_in_doubt: SendId) -> Option<Value> {
        self.open.iter().find(|(_, question)| question.send_in_doubt == send_in_doubt).map(|(id, _)| id.clone())
    }

    /// Each held request counts towards the limit, and so does each question whose requests were all cancelled.
    fn is_full(&self) -> bool {
        self.open.values().map(|question| question.held_requests.len().max(1)).sum::<usize>() >= OPEN_CALLS_MAX
    }
}

impl Proxy<'_> {
    /// Replies with `content`, unless a call with an unknown outcome blocks the request and the user can be asked about
    /// that call.
    pub(super) fn ask_user_or_reply(&mut self, request: Rc<ToolRequest>, content: ReplyContent, receipt: ReplyReceipt) {
        // A client that has closed the guard's input cannot answer a question, but may still read a reply.
        if !self.is_client_open {
            return self.reply(&request, content, receipt);
        }
        // A stateless client repeats the call even after "Leave it open", so asking again would never end.
        if request.has_user_declined_to_decide {
            return self.reply(&request, content, receipt);
        }
        let Some(blocking_call) = content.call_to_ask_about() else { return self.reply(&request, content, receipt) };
        let record = &blocking_call.earlier.record;
        let send_in_doubt = SendId { call: record.id, send_number: record.latest_send_number };
        let params = form_params(blocking_call, self.clock.now());

        // Only a stateless client puts its capabilities into each request.
        let capabilities = &request.message.meta()[META_CAPABILITIES];
        let is_stateless = capabilities.is_object();
        let is_supported =
            if is_stateless { can_show_form(capabilities) } else { self.questions.handshake_allows_forms };
        if !is_supported || self.questions.is_full() {
            return self.reply(&request, content, receipt);
        }

        let SendId { call, send_number } = send_in_doubt;
        log_problem(&format!("holding {}: asking the user whether call {call} took effect", request.tool_name()));
        if is_stateless {
            let result = json!({
                "resultType": "input_required",
                "inputRequests": { QUESTION_NAME: { "method": "elicitation/create", "params": params } },
                "requestState": format!("{QUESTION_NAME} {call} {send_number}"),
            });
            self.send_to_client(rpc::result(request.message.id(), &result).to_string());
        } else {
            self.hold_for_question(send_in_doubt, &params, HeldRequest { request, refusal: content, receipt });
        }
    }

    /// Holds the request until the user has decided about `send_in_doubt`.
    ///
    /// Parallel requests should cause only one question. So the request joins an open question if that question is
    /// recent and another request still waits for it. Otherwise the guard asks again, because the client may have
    /// dropped the old question without saying so.
    fn hold_for_question(&mut self, send_in_doubt: SendId, params: &Value, held: HeldRequest) {
        let open_id = self.questions.open_question_id(send_in_doubt);
        if let Some(question) = open_id.as_ref().and_then(|id| self.questions.open.get_mut(id)) {
            let is_recent = self.clock.now() < question.asked_at + self.settings.wait_max_micros();
            if is_recent && !question.held_requests.is_empty() {
                question.held_requests.push(held);
                return;
            }
        }

        let mut held_requests = open_id.map_or_default(|id| self.withdraw_question(&id));
        held_requests.push(held);
        let id = self.new_guard_request_id();
        let line = json!({ "jsonrpc": "2.0", "id": id, "method": "elicitation/create", "params": params });
        self.send_to_client(line.to_string());
        self.questions.open.insert(id, Question { send_in_doubt, asked_at: self.clock.now(), held_requests });
    }

    /// Tells the client to close a question. Returns the requests that waited for it.
    fn withdraw_question(&mut self, id: &Value) -> Vec<HeldRequest> {
        let params = json!({ "requestId": id, "reason": "the question is no longer current" });
        let line = json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": params });
        self.send_to_client(line.to_string());
        self.questions.open.remove(id).map_or_default(|question| question.held_requests)
    }

    /// Lets the held requests go on if `guard resolve`, another client or a late result has settled their question.
    pub(super) fn close_settled_questions(&mut self) {
        let open: Vec<_> =
            self.questions.open.iter().map(|(id, question)| (id.clone(), question.send_in_doubt)).collect();
        for (id, send_in_doubt) in open {
            // Even if the status goes unused, reading it retries any journal updates that have failed.
            let status = self.coordinator.question_status(&mut self.journal, send_in_doubt, self.clock.now());
            // The guard is shutting down, so a held request must not start a write whose result nobody would get.
            if !self.is_client_open || !self.is_server_output_open {
                continue;
            }
            match status {
                QuestionStatus::Open => {}
                QuestionStatus::Settled => {
                    for held in self.withdraw_question(&id) {
                        self.submit(held.request);
                    }
                }
                // Without the earlier call's record, a resubmitted retry would pass as a new write.
                QuestionStatus::CallDeleted => {
                    for held in self.withdraw_question(&id) {
                        self.reply(&held.request, ReplyContent::EndedElsewhereAndDeleted, held.receipt);
                    }
                }
            }
        }
    }

    /// Takes the response to `elicitation/create`.
    pub(super) fn on_question_response(&mut self, response: &Message) {
        let Some(question) = self.questions.open.remove(response.id()) else { return };
        let Some(choice) = read_choice(&response.json["result"]) else {
            for held in question.held_requests {
                self.reply(&held.request, held.refusal, held.receipt);
            }
            return;
        };

        let recorded = self.record_choice(question.send_in_doubt, choice);
        for held in question.held_requests {
            match &recorded {
                // Decide on the request again. Its timeout still counts from its first arrival, as the client's does.
                Ok(()) => self.submit(held.request),
                Err(failure) => self.reply(&held.request, failure.clone(), held.receipt),
            }
        }
    }

    /// Records the choice that a stateless client may have attached, and returns the request without that choice.
    /// If the choice cannot be recorded, this replies with an error and returns `None`.
    pub(super) fn apply_attached_choice(&mut self, mut request: ToolRequest) -> Option<ToolRequest> {
        let params = &request.message.json["params"];
        let Some(send_in_doubt) = params["requestState"].as_str().and_then(parse_send_in_doubt) else {
            return Some(request);
        };
        let choice = read_choice(&params["inputResponses"][QUESTION_NAME]);

        if let Some(text) = without_attached_choice(&request.message.text) {
            request.message = Message::parse(text);
        }
        request.has_user_declined_to_decide = choice.is_none();

        if let Some(choice) = choice
            && let Err(failure) = self.record_choice(send_in_doubt, choice)
        {
            let reply = self.log_and_compose_reply(&request, failure);
            self.send_to_client(reply.line);
            return None;
        }
        Some(request)
    }

    /// Fails if the journal is broken or no longer has the earlier call. The error is the reply for the held requests.
    fn record_choice(&mut self, send_in_doubt: SendId, choice: Resolution) -> Result<(), ReplyContent> {
        self.coordinator.resolve(&mut self.journal, send_in_doubt, choice, self.clock.now())
    }
}

/// The server did not ask the question, so it must not receive the choice.
fn without_attached_choice(request: &str) -> Option<String> {
    let params = without_members(member(request, "params")?, &["requestState", "inputResponses"])?;
    with_member(request, "params", &params)
}

/// A client lists its modes, `form` and `url`. `"elicitation": {}` dates from before the modes, and means `form`.
fn can_show_form(capabilities: &Value) -> bool {
    capabilities["elicitation"]
        .as_object()
        .is_some_and(|modes| modes.contains_key("form") || !modes.contains_key("url"))
}

/// A client may fill in forms by itself. So there is no default, and the first choice is the harmless "Leave it open".
fn form_params(blocking_call: &BlockingCall, now: Timestamp) -> Value {
    let outcome = json!({
        "type": "string",
        "title": "Did the call take effect?",
        "enum": ["leave-open", "applied", "not-applied"],
        "enumNames": ["Leave it open", "It happened", "It did not happen"],
    });
    json!({
        "message": wording::question_text(blocking_call, now),
        "requestedSchema": { "type": "object", "properties": { "outcome": outcome }, "required": ["outcome"] },
    })
}

/// `None` for a form that was dismissed, and for "Leave it open".
fn read_choice(result: &Value) -> Option<Resolution> {
    match (result["action"].as_str()?, result["content"]["outcome"].as_str()?) {
        ("accept", "applied") => Some(Resolution::Applied),
        ("accept", "not-applied") => Some(Resolution::NotApplied),
        _ => None,
    }
}

/// Reads a `requestState` such as `retryscope-guard 7 1`. `None` if the guard did not write it.
fn parse_send_in_doubt(request_state: &str) -> Option<SendId> {
    let (call, send) = request_state.strip_prefix(QUESTION_NAME)?.trim_start().split_once(' ')?;
    Some(SendId { call: call.parse().ok()?, send_number: send.parse().ok()? })
}
