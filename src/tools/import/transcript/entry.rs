//! The *entries* of an agent's conversation: its messages, tool calls and results, in one form for every log format.
//!
//! A [record](super) may hold several entries. For example, a message in which the model says
//! "Paying now" and calls `pay` gives an `Entry::AssistantMessage` and an `Entry::Call`.

use std::borrow::Cow;

use serde_json::Value;

use super::content;
use crate::evidence::Fingerprint;
use crate::import::failure;
use crate::import::failure::command::{ReadPieces, ShellOutput};
use crate::import::format::LogFormat;
use crate::import::input::time;
use crate::import::task::CallOutcome;

/// A call id of at least this length is taken to be random, and so unique. A counter such as `call_1` is shorter.
pub(super) const RANDOM_ID_BYTES_MIN: usize = 20;

#[derive(Debug)]
pub(super) enum Entry {
    /// The user speaks, which starts a new turn.
    UserMessage,
    AssistantMessage(String),
    /// The user has stopped the agent, perhaps while a call was running.
    Interruption,
    Call(ToolCall),
    Result(ToolResult),
    /// A harness's notice that a command in the background has ended.
    CommandExit {
        /// The argument in which a poll would pass the handle.
        poll_argument: &'static str,
        handle: String,
        exit_code: i64,
    },
}

#[derive(Debug)]
pub(super) struct ToolCall {
    pub id: String,
    pub name: String,
    pub input: Value,
    pub logged_as: LoggedAs,
}

/// The kind of record that logs a call. It decides whether a second record with the same id is a new call. For example,
/// a `Request` and then a `HarnessEvent` are one call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LoggedAs {
    /// The model's request.
    Request,
    /// The model's request, in a format that logs a message again whenever it changes.
    RequestSnapshot,
    /// The harness's report of a call that the model or one of its scripts made.
    HarnessEvent,
}

#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct ToolResult {
    pub id: String,
    pub text: String,
    pub is_error: bool,
    /// Whether the user or the harness did not allow the call to run.
    pub was_denied: bool,
    pub exit_code: Option<i64>,
    /// Whether it has no id, and answers the call just before it.
    pub is_for_latest_call: bool,
    pub duration_ns: Option<u64>,
    /// When the call ended, if its record has the time of its start instead.
    pub finished_at_ns: Option<u64>,
    /// Whether it has too many nested wrappers, such as `{"content": ...}`, to remove them all from `text`.
    pub is_too_deep: bool,
    /// Whether it is only a notice of a command's exit code, without the output.
    pub lacks_output: bool,
    /// Whether Codex says that a script has completed. A script has no exit code.
    pub ends_script: bool,
    pub read_pieces: ReadPieces,
}

impl ToolCall {
    /// A hash by which the call is recognised if a resumed session logs it again.
    /// `None` if another call could look the same.
    pub(super) fn identity(&self, origin: EntryOrigin) -> Option<Fingerprint> {
        // An id is unique only if it is long and the log names a session. (Logs of agent benchmarks name no session,
        // and reuse even long ids.) Any other id is combined with the id of its line.
        let is_id_unique = self.id.len() >= RANDOM_ID_BYTES_MIN && origin.has_session_id;
        if !is_id_unique && origin.line_id.is_none() {
            return None;
        }
        let line_id = if is_id_unique { None } else { origin.line_id };
        Some(Fingerprint::of((line_id, &self.id, &self.name, &self.input)))
    }
}

impl ToolResult {
    pub(super) fn of_command(text: String, exit_code: Option<i64>) -> Self {
        Self { text, exit_code, is_error: exit_code.is_some_and(|code| code != 0), ..Self::default() }
    }

    /// How the call ended, judged by this result alone.
    pub(super) fn outcome(&self) -> CallOutcome {
        if let Some(ending) = failure::GuardedEnding::of(&self.text, self.is_error, None) {
            ending.outcome
        } else if self.has_exit_code_of_signal() {
            let by_text = failure::outcome_of_error(&self.text, self.exit_code);
            if by_text.is_ambiguous() { by_text } else { CallOutcome::AmbiguousError }
        } else if self.is_error {
            failure::outcome_of_error(&self.text, self.exit_code)
        } else {
            failure::outcome_of_unflagged_result(&self.text)
        }
    }

    /// Claude Code uses these words for a declined prompt, and also for a running call that the user has stopped.
    pub(super) fn is_declined_by_user(&self) -> bool {
        self.is_error && self.text.starts_with("The user doesn't want to proceed with this tool use")
    }

    /// Whether a command was killed. The text need not say so, because a client's header is not part of it.
    pub(super) fn has_exit_code_of_signal(&self) -> bool {
        ShellOutput { text: "", ..self.as_command_output() }.was_killed()
    }

    /// The text for a report. A command that failed silently has only its exit code to show.
    pub(super) fn shown_text(&self) -> Cow<'_, str> {
        match self.exit_code {
            Some(code) if code != 0 && self.text.trim().is_empty() => format!("Exit code {code}").into(),
            _ => self.text.as_str().into(),
        }
    }

    /// Treats the result as everything that a command printed.
    pub(super) fn as_command_output(&self) -> ShellOutput<'_> {
        ShellOutput { exit_code: self.exit_code, ..ShellOutput::new(&self.text, self.is_error, &self.read_pieces) }
    }
}

impl Entry {
    pub(super) fn call(id: &Value, name: &Value, input: &Value) -> Self {
        Self::Call(ToolCall {
            id: content::identifier(id),
            name: content::identifier(name),
            input: input.clone(),
            logged_as: LoggedAs::Request,
        })
    }

    pub(super) fn result(id: &Value, output: &Value, is_error: bool) -> Self {
        let result = ToolResult::from_output(id, output);
        Self::Result(ToolResult { is_error: is_error || result.is_error, ..result })
    }
}

/// The entries in one record.
pub(super) struct ParsedRecord {
    /// `None` if the record fits several formats.
    pub format: Option<LogFormat>,
    pub entries: Vec<Entry>,
}

/// Where and when an entry was logged.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct EntryOrigin {
    pub line: usize,
    pub time_ns: Option<u64>,
    /// Recognises a copy of the line in any file. `None` if the line has no `uuid`.
    pub line_id: Option<Fingerprint>,
    pub has_session_id: bool,
    /// Whether a summary has replaced earlier messages, and no call has been logged since.
    pub follows_summary: bool,
}

impl EntryOrigin {
    /// Fills in the line's number, time and id.
    pub(super) fn of_line(record: &Value, line: usize) -> Self {
        let time_ns = time::parse_any_timestamp(&record["timestamp"]);
        // The id includes the time, because unrelated lines can share a `uuid`.
        let line_id = record["uuid"].as_str().map(|uuid| Fingerprint::of((uuid, time_ns)));
        Self { line, time_ns, line_id, ..Self::default() }
    }
}
