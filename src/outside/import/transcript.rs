//! Agent transcripts. A reader turns one record into [`Entry`] values, and a [`Conversation`] turns those into tasks.
//!
//! A *record* is one message or log line. A *conversation* is one agent's messages in one file, and a *session* may
//! have several: a subagent has its own. A *run* is a step that Langfuse or `LangSmith` traced. The *harness* is the
//! program that runs the model's tool calls.

mod codex;
pub(super) mod content;
mod conversation;
mod copies;
mod copilot;
mod messages;
mod orphans;
mod responses;
mod runs;
mod sessions;
pub(super) mod unread;

use std::collections::{HashMap, HashSet};

use serde_json::{Map, Value};

use self::conversation::Conversation;
use self::copies::ConversationId;
pub(super) use self::copies::Owners;
pub(super) use self::orphans::CallIndex;
use self::runs::Runs;
pub(super) use self::sessions::join_retries;
use self::unread::UnreadCalls;
use super::failure::command::Output;
use super::format::Format;
use super::input::time;
use super::input::walk::Place;
use super::limit::Reached;
use super::memory::Usage;
use super::options::TrackedOptions;
use super::task::Task;
use crate::evidence::Fingerprint;

/// Vendors' random ids are longer, and counters such as `call_1` shorter.
const RANDOM_ID_BYTES_MIN: usize = 20;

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
    record: CallRecord,
}

/// The kind of record that logs a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CallRecord {
    /// The model's request.
    Request,
    /// The model's request, which another record may have logged already.
    Copy,
    /// The harness's report of a call that the model or one of its scripts made.
    Event,
}

#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
struct ToolResult {
    id: String,
    text: String,
    is_error: bool,
    /// Whether the user did not allow the call to run.
    was_denied_by_user: bool,
    exit_code: Option<i64>,
    /// Whether it has no id, and answers the call just before it.
    is_for_latest_call: bool,
    /// How long the tool ran, in nanoseconds.
    duration: Option<u64>,
    /// Whether its text is still in a wrapper, because it had too many.
    is_too_deep: bool,
}

impl ToolCall {
    /// What identifies the call in a copy of its session. `None` if another call could look the same.
    fn identity(&self, stamp: Stamp) -> Option<Fingerprint> {
        // A random id is unique by itself. A counter such as `call_1` also needs the id of its line.
        let is_random = self.id.len() >= RANDOM_ID_BYTES_MIN && stamp.is_in_session;
        let line = if is_random { None } else { Some(stamp.uuid?) };
        Some(Fingerprint::of((line, &self.id, &self.name, &self.input)))
    }
}

impl ToolResult {
    fn output(&self) -> Output<'_> {
        Output { text: &self.text, is_error: self.is_error, exit_code: self.exit_code, is_whole: true }
    }
}

impl Entry {
    fn call(id: &Value, name: &Value, input: &Value) -> Self {
        Self::Call(ToolCall {
            id: content::id(id),
            name: content::id(name),
            input: input.clone(),
            record: CallRecord::Request,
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
#[derive(Clone, Copy, Debug, Default)]
struct Stamp {
    line: usize,
    time: Option<u64>,
    /// The line's own id, with its time.
    uuid: Option<Fingerprint>,
    /// Whether the log names a session. A benchmark's trajectories do not, and they reuse call ids.
    is_in_session: bool,
    /// Whether the log has had no call since a summary of earlier messages.
    follows_summary: bool,
}

/// The conversations in one file.
#[derive(Debug, Default)]
pub(super) struct Transcripts {
    conversations: Vec<Conversation>,
    positions: HashMap<Fingerprint, usize>,
    /// Claude Code repeats earlier lines when it resumes a session.
    seen_lines: HashSet<Fingerprint>,
    /// The conversation of each line that has a `uuid`.
    line_positions: HashMap<Fingerprint, usize>,
    /// The session of a log that names it only on its first line.
    session: Option<String>,
    follows_summary: bool,
    runs: Runs,
    unread: UnreadCalls,
    pub is_recognised: bool,
}

impl Transcripts {
    /// Reads a message or log line. Returns how much of it is kept.
    pub(super) fn add_message(
        &mut self,
        record: Map<String, Value>,
        place: Place<'_>,
        options: &TrackedOptions,
    ) -> Usage {
        /// The entries of one line in `seen_lines` and `line_positions`.
        const LINE_INDEX_BYTES: usize = 64;

        let record = messages::unwrap_progress(Value::Object(record));
        let parsed = codex::parse(&record)
            .or_else(|| copilot::parse(&record))
            .or_else(|| responses::parse(&record))
            .or_else(|| messages::parse(&record));
        self.unread.add(&record, parsed.as_ref());
        self.follows_summary |= orphans::is_summary(&record);
        let Some(Parsed { format, entries }) = parsed else { return Usage::default() };
        self.is_recognised = true;
        if let Some(session) = codex::session(&record).or_else(|| copilot::session(&record)) {
            self.session = Some(session.to_owned());
        }

        let uuid = record["uuid"].as_str();
        if let Some(uuid) = uuid {
            let is_new_line = self.seen_lines.insert(Fingerprint::of((uuid, &record["message"])));
            if !is_new_line {
                return Usage::default();
            }
        }

        let known_conversations = self.conversations.len();
        let position = self.position(&record, place);
        if let Some(uuid) = uuid {
            self.line_positions.insert(Fingerprint::of(uuid), position);
        }

        let time = time::any_timestamp(&record["timestamp"]);
        let stamp = Stamp {
            line: place.line,
            time,
            uuid: uuid.map(|uuid| Fingerprint::of((uuid, time))),
            is_in_session: self.session(&record).is_some(),
            follows_summary: self.follows_summary,
        };
        if entries.iter().any(|entry| matches!(entry, Entry::Call(_))) {
            self.follows_summary = false;
        }

        let conversation = &mut self.conversations[position];
        // A new conversation starts with some usage, which counts towards this record.
        let before = if position < known_conversations { conversation.usage } else { Usage::default() };
        for entry in entries {
            conversation.add(entry, stamp, format, options);
        }
        let after = conversation.usage;
        let index_bytes = if uuid.is_some() { LINE_INDEX_BYTES } else { 0 };
        Usage {
            records: after.records - before.records,
            text_bytes: after.text_bytes - before.text_bytes + index_bytes,
        }
    }

    /// Takes an object with a member that no reader was given.
    pub(super) fn add_skipped(&mut self, member: &Value) {
        self.unread.add_skipped(member);
    }

    fn session<'a>(&'a self, record: &'a Value) -> Option<&'a str> {
        record["sessionId"].as_str().or(record["session_id"].as_str()).or(self.session.as_deref())
    }

    /// The index of a record's conversation, which is added if it is new.
    fn position(&mut self, record: &Value, place: Place<'_>) -> usize {
        let session = self.session(record);
        // A *sidechain* is Claude Code's name for a subagent's messages.
        let is_sidechain = record["isSidechain"] == true;
        // A subagent has a conversation of its own.
        let key = Fingerprint::of((
            place.container,
            session,
            &record["agentId"],
            &record["parent_tool_use_id"],
            is_sidechain,
        ));
        if let Some(position) = self.positions.get(&key) {
            return *position;
        }

        // A resumed session gets a new id, but its first line continues the old one.
        let parent = if is_sidechain { None } else { record["parentUuid"].as_str() };
        let resumed = parent.and_then(|parent| self.line_positions.get(&Fingerprint::of(parent)).copied());
        let position = resumed.unwrap_or(self.conversations.len());
        if resumed.is_none() {
            let conversation = Conversation::new(session.unwrap_or(place.container_path), place.container);
            self.conversations.push(conversation);
        }
        self.positions.insert(key, position);
        position
    }

    pub(super) fn has_calls(&self) -> bool {
        self.runs.has_tools() || self.conversations.iter().any(|conversation| !conversation.identities.is_empty())
    }

    /// How many tool calls have a shape that no reader understands.
    pub(super) fn unread_calls(&self) -> usize {
        // A tracing tool's copies of the messages do not matter.
        let in_messages = || self.unread.count().max(self.conversations.iter().map(|it| it.nameless_calls).sum());
        let in_runs = self.runs.untraced_calls();
        if self.runs.has_tools() { in_runs } else { in_runs.max(in_messages()) }
    }

    /// How many calls are known only by their results, in conversations that no other file can continue.
    pub(super) fn calls_with_only_results(&self) -> usize {
        let standalone = self.conversations.iter().filter(|conversation| !conversation.is_in_session);
        standalone.map(|conversation| conversation.unexplained_orphans().count()).sum()
    }

    /// The line of each result whose call is in none of the logs.
    pub(super) fn results_without_call(&self, calls: &CallIndex, options: &TrackedOptions) -> Vec<usize> {
        let mut lines = self.runs.results_without_call(options);
        for conversation in &self.conversations {
            let repeats_runs = self.runs.has_tools() && !conversation.is_in_session;
            if options.selects_trace(&conversation.id) && !repeats_runs {
                let orphans = conversation.unexplained_orphans();
                lines.extend(orphans.filter(|orphan| !calls.has_call(conversation, orphan)).map(|orphan| orphan.line));
            }
        }
        lines
    }

    pub(super) fn rerun_commands(&self, options: &TrackedOptions) -> usize {
        let selected = self.conversations.iter().filter(|conversation| options.selects_trace(&conversation.id));
        selected.map(|conversation| conversation.rerun_commands).sum()
    }

    pub(super) fn add_run(&mut self, record: Map<String, Value>, line: usize, options: &TrackedOptions) -> Usage {
        let usage = self.runs.add(Value::Object(record), line, options);
        self.is_recognised |= usage.is_some();
        usage.unwrap_or_default()
    }

    /// Names the conversation in a container, once the container's session id is known.
    pub(super) fn name(&mut self, container: usize, session: &str) {
        if let Some(conversation) = self.conversations.last_mut().filter(|last| last.container == container) {
            conversation.id = session.into();
        }
    }

    /// Passes each task of the file with index `file` to `emit`, and adds to `limits`. Returns the number of tool
    /// calls.
    pub(super) fn analyze(
        self,
        file: usize,
        owners: &Owners,
        options: &TrackedOptions,
        limits: &mut Vec<Reached>,
        emit: &mut dyn FnMut(Task),
    ) -> usize {
        let mut conversations = self.conversations;
        if self.runs.has_tools() {
            // A tracing tool also records the messages, which repeat its tool runs.
            conversations.retain(|conversation| conversation.is_in_session);
            conversations.extend(self.runs.into_conversations(options));
        }

        let mut tool_calls = 0;
        for (position, conversation) in conversations.into_iter().enumerate() {
            if options.selects_trace(&conversation.id) {
                limits.extend(conversation.limits.iter().map(|&(limit, line)| Reached { limit, file, line }));
                tool_calls += conversation.analyze(ConversationId { file, position }, owners, emit);
            }
        }
        tool_calls
    }
}
