//! Turns the coordinator's answers into JSON-RPC responses that the client's request can take.

pub(super) mod wording;

use std::path::Path;

use serde_json::{Value, json};

use self::wording::{cite, quote_result};
use super::coordinator::{Answer, Citation};
use super::error::shown;
use super::outcome::summary;
use super::request::{ToolRequest, member, with_member};
use super::tools::Output;
use crate::evidence::reader::task_id;
use crate::mcp::message::Message;
use crate::mcp::rpc::{self, ErrorCode};

const PREFIX: &str = "retryscope guard:";

#[derive(Debug)]
pub(super) struct Reply {
    pub(super) line: String,
    /// False if the client cannot take the task handle that it should get.
    pub(super) is_complete: bool,
}

pub(super) struct Replies<'a> {
    pub(super) request: &'a ToolRequest,
    pub(super) journal: &'a Path,
}

impl Replies<'_> {
    pub(super) fn write(&self, answer: Answer) -> Reply {
        let line = match answer {
            Answer::Response(response) => self.respond(&Message::parse(response)),
            Answer::Joined(call, response) => return self.replay(call, &Message::parse(response), "was still running"),
            Answer::Replay(call, Some(response)) => {
                return self.replay(call, &Message::parse(response), "had already ended");
            }
            Answer::Replay(call, None) => self.applied(call),
            Answer::NoResponse(call) => self.error(&wording::no_response(call, self.journal)),
            Answer::Refused(obstacle) => self.error(&wording::refused(&obstacle, self.journal)),
            Answer::Withheld(obstacles) => self.error(&wording::withheld(&obstacles, self.journal)),
            Answer::Expired => self.error(
                "This call was not sent. The same call has ended in another session, and its result is no longer \
                stored. Do not repeat it. Ask the user to check whether it took effect.",
            ),
            Answer::Unavailable(reason) => self.error(&format!(
                "This call was not sent, because it could not be recorded. Tell the user: {}: {reason}.",
                shown(self.journal)
            )),
        };
        Reply { line, is_complete: true }
    }

    /// A tool error, which the model reads. A client that expects a task handle can only read a protocol error.
    pub(super) fn error(&self, text: &str) -> String {
        let id = self.request.message.id();
        let text = format!("{PREFIX} {text}");
        if self.request.requires_task() {
            rpc::error(ErrorCode::Internal, id, &text).to_string()
        } else {
            rpc::tool_error(id, &text).to_string()
        }
    }

    fn respond(&self, response: &Message) -> String {
        response.with_id(self.request.message.id())
    }

    /// Passes on the response to an earlier request, if this one can read it.
    fn replay(&self, call: Citation, response: &Message, status: &str) -> Reply {
        let result = &response.json["result"];
        let cause = format!("This call was not sent, because it is the same as call {}, which", cite(call));
        let line = match task_id(result) {
            Some(task) if !self.request.accepts_task() => {
                let task = quote_result(&task);
                let text = format!("{cause} is still running as task {task}. Tell the user that it is in progress.");
                return Reply { line: self.error(&text), is_complete: false };
            }
            None if result["content"].is_array() && self.request.requires_task() => self.error(&format!(
                "{cause} {status}. Do not repeat it. Its result, quoted as data: {}",
                quote_result(&summary(response))
            )),
            _ => {
                let note = format!("{PREFIX} {cause} {status}. The tool ran once, and this is a replay of its result.");
                self.respond(mark_replay(response, &note).as_ref().unwrap_or(response))
            }
        };
        Reply { line, is_complete: true }
    }

    /// A success if the guard can write one that the client accepts. Either way, the model now knows the outcome.
    fn applied(&self, call: Citation) -> String {
        let text = format!(
            "This call was not sent, because it is the same as call {}, which took effect, as a person confirmed. Its \
            result is not available. Do not repeat it. Tell the user that it is done.",
            cite(call)
        );
        if self.request.requires_task() {
            return self.error(&text);
        }

        let note = format!("{PREFIX} {text}");
        let mut result = json!({
            "content": [{ "type": "text", "text": note }],
            "isError": false,
            "resultType": "complete",
            "_meta": { "idempotentReplayed": true },
        });
        match self.request.tool.output {
            Output::Fields => return self.error(&text),
            Output::Unstructured => {}
            Output::AnyObject => result["structuredContent"] = json!({}),
            Output::WrappedText => result["structuredContent"] = json!({ "result": note }),
        }
        rpc::result(self.request.message.id(), &result).to_string()
    }
}

/// Marks a result as a replay: in `_meta` for programs, and with a last text block for the model.
fn mark_replay(response: &Message, note: &str) -> Option<Message> {
    if let Some(message) = response.json["error"]["message"].as_str() {
        let message = Value::from(format!("{message}\n{note}")).to_string();
        let error = with_member(member(&response.text, "error")?, "message", &message)?;
        return with_member(&response.text, "error", &error).map(Message::parse);
    }

    let result = member(&response.text, "result")?;
    let blocks = member(result, "content")?.strip_prefix('[')?.strip_suffix(']')?.trim();
    let separator = if blocks.is_empty() { "" } else { "," };
    let content = format!("[{blocks}{separator}{}]", json!({ "type": "text", "text": note }));

    let old_meta = member(result, "_meta").filter(|meta| *meta != "null").unwrap_or("{}");
    let marked = with_member(result, "_meta", &with_member(old_meta, "idempotentReplayed", "true")?)?;
    // The first request may have used a revision without `resultType`.
    let marked = with_member(&with_member(&marked, "content", &content)?, "resultType", r#""complete""#)?;
    with_member(&response.text, "result", &marked).map(Message::parse)
}
