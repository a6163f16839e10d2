//! Writes the JSON-RPC response to a tool call, once the guard has decided on its [`ReplyContent`].
//!
//! The response is the server's own, a [replay](crate::guard), or an error that explains what happened. It must have a
//! form that the client can read, which matters for the handle of a [task](crate::guard):
//!
//! - An ordinary request cannot read a handle.
//! - A request that *accepts* a task can read a handle or a result.
//! - A request that *requires* a task can read only a handle or a protocol error.

pub(super) mod wording;

use std::path::Path;

use serde_json::{Value, json};

use self::wording::cite_call;
pub(super) use self::wording::quote_result;
use super::coordinator::{CallLabel, ReplyContent};
use super::error::printable_path;
use super::outcome::response_text;
use super::record::Timestamp;
use super::request::ToolRequest;
use super::review::WAIT_BEFORE_CHECK;
use super::tools::SyntheticResultShape;
use crate::evidence::guard_reply::{CALL_NOT_SENT, CONFIRMED_BY_PERSON, PREFIX, REPLAY_NOTE};
use crate::evidence::reader::background_task_id;
use crate::mcp::message::Message;
use crate::mcp::raw_json::{member, with_member};
use crate::mcp::rpc::{self, ErrorCode};

/// The JSON-RPC ID under which the journal stores a success if another send of the call may take effect too. No client
/// sees it, because every reply gets the ID of its request.
pub(super) const SENT_TWICE_ID: &str = "retryscope-guard-sent-twice";
/// `import` does not take this for a replay, and so does not count the earlier calls as one effect.
const SENT_TWICE_NOTE: &str = "That call was sent again after a person resolved it, so it may have taken effect twice. \
    Tell the user. This is a replay of one result.";

#[derive(Debug)]
pub(super) struct Reply {
    pub(super) line: String,
    /// False if the content is a task handle that the client cannot read, so that `line` is only an error about it. The
    /// proxy then records the content as not seen.
    pub(super) conveys_content: bool,
}

impl Reply {
    pub(super) const fn new(line: String) -> Self {
        Self { line, conveys_content: true }
    }
}

pub(super) struct ReplyComposer<'a> {
    pub(super) request: &'a ToolRequest,
    pub(super) journal_path: &'a Path,
    /// A reply says how long ago an earlier call was sent.
    pub(super) now: Timestamp,
}

impl ReplyComposer<'_> {
    pub(super) fn compose(&self, content: ReplyContent) -> Reply {
        let line = match content {
            ReplyContent::ServerResponse(response) => self.with_request_id(&Message::parse(response)),
            ReplyContent::JoinedCallResponse(call, response) => {
                return self.replay(call, &Message::parse(response), "was still running");
            }
            ReplyContent::Replay(call, Some(response)) => {
                return self.replay(call, &Message::parse(response), "had already ended");
            }
            // Only a call that a person has resolved has no stored response.
            ReplyContent::Replay(call, None) => self.confirmed_by_person(call),
            ReplyContent::NoResponse { label, why_unreadable } => {
                self.error(&wording::no_response_text(label, why_unreadable.as_deref(), self.journal_path, self.now))
            }
            ReplyContent::RefusedUntilResolved(blocking_call) => {
                self.error(&wording::refusal_text(&blocking_call, self.journal_path, self.now))
            }
            ReplyContent::WithheldWithWarning(blocking_calls) => {
                self.error(&wording::warning_text(&blocking_calls, self.journal_path, self.now))
            }
            ReplyContent::EndedElsewhereAndDeleted => self.error(&format!(
                "{CALL_NOT_SENT}. The same call has ended in another session, and its result is no longer \
                stored. Do not repeat it. Ask the user to {WAIT_BEFORE_CHECK}, and then to check whether it took effect."
            )),
            ReplyContent::JournalUnavailable(reason) => self.error(&format!(
                "{CALL_NOT_SENT}, because it could not be recorded. Tell the user: {}: {reason}.",
                printable_path(self.journal_path)
            )),
        };
        Reply::new(line)
    }

    /// A tool error, which the model reads. A request that requires a task gets a protocol error instead.
    pub(super) fn error(&self, text: &str) -> String {
        let id = self.request.message.id();
        let text = format!("{PREFIX} {text}");
        if self.request.requires_background_task() {
            rpc::error(ErrorCode::Internal, id, &text).to_string()
        } else {
            rpc::tool_error(id, &text).to_string()
        }
    }

    fn with_request_id(&self, response: &Message) -> String {
        response.with_id(self.request.message.id())
    }

    /// Passes on the response to the earlier `call`. If this request cannot read that response, an error describes it.
    ///
    /// `status_phrase` ends a sentence such as "This call was not sent, because it is the same as call 7, which *had
    /// already ended*."
    ///
    /// | Response | Request | Reply |
    /// |---|---|---|
    /// | Task handle | Ordinary | An error: "… Tell the user that it is in progress." |
    /// | Task handle | Accepts or requires a task | The handle, without any note |
    /// | Tool result | Requires a task | An error: "… Do not repeat it. Its result, quoted as data: …" |
    /// | Tool result | Any other | The result, and "… The tool ran once, and this is a replay of its result." |
    /// | Protocol error | Any | The error, with that same note |
    fn replay(&self, call: CallLabel, response: &Message, status_phrase: &str) -> Reply {
        let result = &response.json["result"];
        let task = background_task_id(result);

        if let Some(task) = &task
            && !self.request.accepts_background_task()
        {
            let task = quote_result(task);
            let opening = self.not_sent_because_same_as(call, &format!("is still running as task {task}"));
            let text = format!("{opening} Tell the user that it is in progress.");
            return Reply { line: self.error(&text), conveys_content: false };
        }

        let opening = self.not_sent_because_same_as(call, status_phrase);
        let is_tool_result = task.is_none() && result["content"].is_array();
        if is_tool_result && self.request.requires_background_task() {
            let quoted = quote_result(&response_text(response));
            let text = format!("{opening} Do not repeat it. Its result, quoted as data: {quoted}");
            return Reply::new(self.error(&text));
        }

        let ending = if response.id() == SENT_TWICE_ID { SENT_TWICE_NOTE } else { REPLAY_NOTE };
        let note = format!("{PREFIX} {opening} {ending}");
        let marked = mark_replay(response, &note);
        Reply::new(self.with_request_id(marked.as_ref().unwrap_or(response)))
    }

    /// Says that the earlier call took effect, although it has no stored result. The reply is a success if the guard
    /// can make up one that the client accepts, and otherwise an error with the same text.
    fn confirmed_by_person(&self, call: CallLabel) -> String {
        let opening = self.not_sent_because_same_as(call, CONFIRMED_BY_PERSON);
        let text = format!("{opening} Its result is not available. Do not repeat it. Tell the user that it is done.");
        if self.request.requires_background_task() {
            return self.error(&text);
        }

        let note = format!("{PREFIX} {text}");
        let mut result = json!({
            "content": [{ "type": "text", "text": note }],
            "isError": false,
            "resultType": "complete",
            "_meta": { "idempotentReplayed": true },
        });
        match self.request.tool.synthetic_result_shape {
            // The guard cannot invent the fields that the tool's output schema requires.
            SyntheticResultShape::SpecificFields => return self.error(&text),
            SyntheticResultShape::Unstructured => {}
            SyntheticResultShape::AnyObject => result["structuredContent"] = json!({}),
            SyntheticResultShape::WrappedText => result["structuredContent"] = json!({ "result": note }),
        }
        rpc::result(self.request.message.id(), &result).to_string()
    }

    fn not_sent_because_same_as(&self, call: CallLabel, status_phrase: &str) -> String {
        let call = cite_call(call, self.now);
        format!("{CALL_NOT_SENT}, because it is the same as call {call}, which {status_phrase}.")
    }
}

/// Marks a result as a replay: in `_meta` for programs, and with a last text block for the model. An error gets
/// the note after its message. `None` if the response has neither content nor an error message, like a task handle.
fn mark_replay(response: &Message, note: &str) -> Option<Message> {
    // The JSON is edited as text, because a `Value` would round a number with many digits.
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
    let meta = with_member(old_meta, "idempotentReplayed", "true")?;

    let result = with_member(result, "_meta", &meta)?;
    let result = with_member(&result, "content", &content)?;
    // The first request may have used an MCP revision without `resultType`.
    let result = with_member(&result, "resultType", r#""complete""#)?;
    with_member(&response.text, "result", &result).map(Message::parse)
}
