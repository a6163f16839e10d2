//! Agent transcripts. A reader turns one record into [`Entry`] values, and a [`Conversation`] turns those into tasks.

mod codex;
pub(super) mod content;
mod conversation;
mod copilot;
mod messages;
mod responses;
mod runs;

use std::collections::{HashMap, HashSet};

use serde_json::{Map, Value};

use self::conversation::Conversation;
use self::runs::Runs;
use super::error::{ImportError, Usage};
use super::format::Format;
use super::input::time;
use super::input::walk::Place;
use super::options::Options;
use super::task::Task;
use crate::evidence::Fingerprint;

/// One step of a conversation.
#[derive(Debug)]
enum Entry {
    /// The user speaks, which starts a new turn.
    User,
    Assistant(String),
    Call(ToolCall),
    Result(ToolResult),
}

#[derive(Debug)]
struct ToolCall {
    id: String,
    name: String,
    input: Value,
    /// Whether another record may have logged the same call already.
    may_be_logged: bool,
}

#[derive(Debug, Default)]
struct ToolResult {
    id: String,
    text: String,
    is_error: bool,
    /// How long the tool ran, in nanoseconds.
    duration: Option<u64>,
}

impl Entry {
    fn call(id: &Value, name: &Value, input: &Value) -> Self {
        Self::Call(ToolCall {
            id: content::id(id),
            name: content::id(name),
            input: input.clone(),
            may_be_logged: false,
        })
    }

    fn result(id: &Value, output: &Value, is_error: bool) -> Self {
        let result = ToolResult::new(id, output);
        Self::Result(ToolResult { is_error: is_error || result.is_error, ..result })
    }
}

/// The entries in one record.
struct Parsed {
    /// `None` if the record fits several formats.
    format: Option<Format>,
    entries: Vec<Entry>,
}

/// Where and when an entry was logged.
#[derive(Clone, Copy, Debug)]
struct Stamp {
    line: usize,
    time: Option<u64>,
}

/// The conversations in one file.
#[derive(Debug, Default)]
pub(super) struct Transcripts {
    conversations: Vec<Conversation>,
    positions: HashMap<Fingerprint, usize>,
    /// Claude Code repeats earlier lines when it resumes a session.
    seen_lines: HashSet<Fingerprint>,
    /// The session of a log that names it only on its first line.
    session: Option<String>,
    runs: Runs,
    pub is_recognised: bool,
}

impl Transcripts {
    /// Reads a message or log line. Returns how much of it is kept.
    pub(super) fn add_message(
        &mut self,
        record: Map<String, Value>,
        place: Place<'_>,
        options: &Options,
    ) -> Result<Usage, ImportError> {
        let record = Value::Object(record);
        let parsed = codex::parse(&record).or_else(|| copilot::parse(&record)).or_else(|| responses::parse(&record));
        let Some(Parsed { format, entries }) = parsed.map(Ok).or_else(|| messages::parse(&record)).transpose()? else {
            return Ok(Usage::default());
        };
        self.is_recognised = true;
        if let Some(session) = codex::session(&record).or_else(|| copilot::session(&record)) {
            self.session = Some(session.to_owned());
        }
        if record["uuid"]
            .as_str()
            .is_some_and(|uuid| !self.seen_lines.insert(Fingerprint::of((uuid, &record["message"]))))
        {
            return Ok(Usage::default());
        }
        let session = record["sessionId"].as_str().or(record["session_id"].as_str()).or(self.session.as_deref());
        // A subagent has a conversation of its own.
        let agent = (&record["agentId"], &record["parent_tool_use_id"], record["isSidechain"] == true);
        let position = *self
            .positions
            .entry(Fingerprint::of((place.container, session, agent)))
            .or_insert(self.conversations.len());
        if position == self.conversations.len() {
            self.conversations.push(Conversation::new(session.unwrap_or(place.container_path), place.container));
        }
        let stamp = Stamp { line: place.line, time: time::any_timestamp(&record["timestamp"]) };
        let calls = entries.iter().filter(|entry| matches!(entry, Entry::Call(_))).count();
        let conversation = &mut self.conversations[position];
        let bytes_before = conversation.stored_bytes;
        for entry in entries {
            conversation.add(entry, stamp, format, options);
        }
        Ok(Usage { records: calls, text_bytes: conversation.stored_bytes - bytes_before })
    }

    pub(super) fn add_run(&mut self, record: Map<String, Value>, line: usize, options: &Options) {
        let format = self.runs.add(Value::Object(record), line, options);
        self.is_recognised |= format.is_some();
    }

    /// Names the conversation in a container, once the container's session id is known.
    pub(super) fn name(&mut self, container: usize, session: &str) {
        if let Some(conversation) = self.conversations.last_mut().filter(|last| last.container == container) {
            conversation.id = session.into();
        }
    }

    /// Passes each task to `emit`. Returns the number of tool calls.
    pub(super) fn analyze(self, options: &Options, emit: &mut dyn FnMut(Task)) -> usize {
        // A tracing tool also records the messages, which repeat its tool runs.
        let from_runs = self.runs.into_conversations(options);
        let conversations = if from_runs.is_empty() { self.conversations } else { from_runs };
        let selected = conversations.into_iter().filter(|conversation| options.selects_trace(&conversation.id));
        selected.map(|conversation| conversation.analyze(emit)).sum()
    }
}
