//! Reads agent transcripts, which log a model's messages, its tool calls and their results.
//!
//! A *record* is one message or log line. The reader for its format (`codex`, `copilot`, `responses` or `messages`)
//! turns it into [`Entry`] values, and a [`Conversation`] turns those into tasks. For example, the record
//! `{"role": "tool", "tool_call_id": "a", "content": "OK"}` becomes an `Entry::Result`, which ends the call `a`.
//!
//! A *conversation* is one agent's messages in one file. In a session with subagents, each has its own.
//!
//! The platforms Langfuse and `LangSmith` export each action of an agent as a *traced step*. An export may show one
//! tool call twice: as a traced step, and in the model's messages. The import then ignores the messages.
//!
//! The importer passes each record to [`Transcripts::add_message`] or [`Transcripts::add_traced_step`], and finally
//! calls [`Transcripts::analyze`].

mod codex;
pub(super) mod content;
mod conversation;
mod copies;
mod copilot;
mod entry;
mod gaps;
mod messages;
mod orphans;
mod responses;
mod runs;
mod sessions;
pub(super) mod unread;

use std::collections::{HashMap, HashSet};

use serde_json::{Map, Value};

use self::conversation::Conversation;
pub(super) use self::copies::CallOwners;
use self::copies::ConversationId;
use self::entry::{Entry, EntryOrigin, LoggedAs, ParsedRecord, RANDOM_ID_BYTES_MIN, ToolCall, ToolResult};
pub(super) use self::orphans::OrphanCallCounts;
use self::runs::TracedSteps;
pub(super) use self::sessions::join_retries;
use self::unread::UnreadCalls;
use super::input::time;
use super::input::walk::RecordLocation;
use super::limit::LimitHit;
use super::memory::MemoryUsage;
use super::options::TrackedOptions;
use super::task::Task;
use crate::evidence::Fingerprint;

/// The conversations in one file.
#[derive(Debug, Default)]
pub(super) struct Transcripts {
    conversations: Vec<Conversation>,
    /// The index in `conversations` for each agent of each session.
    conversation_by_agent: HashMap<Fingerprint, usize>,
    /// A hash of each line's `uuid` and message. Claude Code logs earlier lines again when it resumes a session, and
    /// those copies must be skipped.
    seen_lines: HashSet<Fingerprint>,
    /// The index in `conversations` for each line's `uuid`. A resumed session names the line from which it continues.
    conversation_by_line: HashMap<Fingerprint, usize>,
    /// The session of a log that names it only on its first line.
    declared_session_id: Option<String>,
    /// Whether the agent has replaced earlier messages with a summary, and has made no call since. A result may then
    /// belong to a call that the summary replaced.
    follows_summary: bool,
    traced_steps: TracedSteps,
    /// Counts the tool calls that no reader understood, so that the import can warn about them.
    unread: UnreadCalls,
    pub understood_any_record: bool,
}

impl Transcripts {
    /// Reads a message or log line. Returns the memory that it adds.
    pub(super) fn add_message(
        &mut self,
        record: Map<String, Value>,
        location: RecordLocation<'_>,
        options: &TrackedOptions,
    ) -> MemoryUsage {
        let record = messages::unwrap_subagent_line(Value::Object(record));
        let parsed = codex::parse(&record)
            .or_else(|| copilot::parse(&record))
            .or_else(|| responses::parse(&record))
            .or_else(|| messages::parse(&record));
        self.unread.add(&record, parsed.as_ref());
        self.follows_summary |= orphans::is_summary(&record);

        let Some(parsed) = parsed else { return MemoryUsage::default() };
        self.understood_any_record = true;
        if let Some(session) = codex::session_id(&record).or_else(|| copilot::session_id(&record)) {
            self.declared_session_id = Some(session.to_owned());
        }

        let is_new_line = self.insert_line(&record);
        if is_new_line { self.add_to_conversation(parsed, &record, location, options) } else { MemoryUsage::default() }
    }

    /// Reads a traced step. Returns the memory that it adds.
    pub(super) fn add_traced_step(
        &mut self,
        record: Map<String, Value>,
        line: usize,
        options: &TrackedOptions,
    ) -> MemoryUsage {
        let usage = self.traced_steps.add(Value::Object(record), line, options);
        self.understood_any_record |= usage.is_some();
        usage.unwrap_or_default()
    }

    /// Takes a JSON field that is outside every record, such as `{"metadata": ...}` beside the list of messages. Any
    /// tool calls in that field are not imported. They are only counted, so that the import can warn about them.
    pub(super) fn count_unread_calls_in(&mut self, member: &Value) {
        self.unread.add_non_record(member);
    }

    /// Takes the session id of a JSON container that has just ended, such as `{"messages": [...], "session_id": "s1"}`.
    /// If the latest conversation came from that container, the id becomes its name.
    pub(super) fn name_conversation(&mut self, container_id: usize, session_id: &str) {
        if let Some(conversation) = self.conversations.last_mut().filter(|last| last.container_id == Some(container_id))
        {
            conversation.session_name = session_id.into();
        }
    }

    /// Passes each task of the file to `emit`, and returns the number of tool calls.
    ///
    /// If several conversations have a copy of a call, `owners` says which one reports it. If a call was too large or
    /// too deeply nested to read in full, the limit that it reached is appended to `limit_hits`.
    pub(super) fn analyze(
        self,
        file_index: usize,
        owners: &CallOwners,
        options: &TrackedOptions,
        limit_hits: &mut Vec<LimitHit>,
        emit: &mut dyn FnMut(Task),
    ) -> usize {
        let mut conversations = self.conversations;
        let has_traced_tools = self.traced_steps.has_tools();
        conversations.retain(|conversation| !is_copy_of_traced_steps(conversation, has_traced_tools));
        if has_traced_tools {
            conversations.extend(self.traced_steps.into_conversations(options));
        }

        let mut tool_calls = 0;
        for (position, conversation) in conversations.into_iter().enumerate() {
            // With `--trace ID`, the user can restrict the import to one session.
            if options.selects_trace(&conversation.session_name) {
                let reached = conversation.limits_reached.iter();
                limit_hits.extend(reached.map(|&(limit, line)| LimitHit { limit, file_index, line }));
                tool_calls += conversation.emit_tasks(ConversationId { file_index, position }, owners, emit);
            }
        }
        tool_calls
    }

    pub(super) fn has_calls(&self) -> bool {
        self.traced_steps.has_tools()
            || self.conversations.iter().any(|conversation| !conversation.call_identities.is_empty())
    }

    /// The conversations in which the import looks for duplicates.
    fn conversations_except_trace_copies(&self) -> impl Iterator<Item = &Conversation> {
        let has_traced_tools = self.traced_steps.has_tools();
        self.conversations.iter().filter(move |conversation| !is_copy_of_traced_steps(conversation, has_traced_tools))
    }

    /// Remembers a line. Returns false for a copy of an earlier line, which has the same `uuid` and the same message.
    fn insert_line(&mut self, record: &Value) -> bool {
        let Some(uuid) = record["uuid"].as_str() else { return true };
        self.seen_lines.insert(Fingerprint::of((uuid, &record["message"])))
    }

    fn add_to_conversation(
        &mut self,
        parsed: ParsedRecord,
        record: &Value,
        location: RecordLocation<'_>,
        options: &TrackedOptions,
    ) -> MemoryUsage {
        /// The memory that one line takes in `seen_lines` and `conversation_by_line`.
        const LINE_INDEX_BYTES: usize = 64;

        let origin = self.entry_origin(record, location.line);
        if parsed.entries.iter().any(|entry| matches!(entry, Entry::Call(_))) {
            self.follows_summary = false;
        }

        let known_conversations = self.conversations.len();
        let position = self.find_or_add_conversation(record, location);
        let conversation = &mut self.conversations[position];
        // An empty conversation already takes memory. If this record created the conversation, that memory counts too.
        let before = if position >= known_conversations { MemoryUsage::default() } else { conversation.memory_usage };
        for entry in parsed.entries {
            conversation.add(entry, origin, parsed.format, options);
        }

        let mut added = conversation.memory_usage.since(before);
        if let Some(uuid) = record["uuid"].as_str() {
            self.conversation_by_line.insert(Fingerprint::of(uuid), position);
            added.text_bytes += LINE_INDEX_BYTES;
        }
        added
    }

    /// Returns the index of the record's conversation.
    fn find_or_add_conversation(&mut self, record: &Value, location: RecordLocation<'_>) -> usize {
        let session = self.session_id(record);
        // A *sidechain* is Claude Code's name for a subagent's messages.
        let is_sidechain = record["isSidechain"] == true;
        let key = Fingerprint::of((
            location.container_id,
            session,
            &record["agentId"],
            &record["parent_tool_use_id"],
            is_sidechain,
        ));
        if let Some(position) = self.conversation_by_agent.get(&key) {
            return *position;
        }

        // A resumed session gets a new id, but the `parentUuid` of its first line names a line of the old session.
        // A subagent starts its own conversation, whatever its parent is.
        let previous_line = if is_sidechain { None } else { record["parentUuid"].as_str() };
        let resumed = previous_line.and_then(|uuid| self.conversation_by_line.get(&Fingerprint::of(uuid)).copied());
        let position = if let Some(position) = resumed {
            position
        } else {
            let conversation =
                Conversation::new(session.unwrap_or(location.container_path), Some(location.container_id));
            self.conversations.push(conversation);
            self.conversations.len() - 1
        };
        self.conversation_by_agent.insert(key, position);
        position
    }

    fn entry_origin(&self, record: &Value, line: usize) -> EntryOrigin {
        let time_ns = time::parse_any_timestamp(&record["timestamp"]);
        EntryOrigin {
            line,
            time_ns,
            // `seen_lines` finds copies only within this file. This id finds a copied call in any file. It includes the
            // time, because unrelated lines can share a `uuid`.
            line_id: record["uuid"].as_str().map(|uuid| Fingerprint::of((uuid, time_ns))),
            has_session_id: self.session_id(record).is_some(),
            follows_summary: self.follows_summary,
        }
    }

    fn session_id<'a>(&'a self, record: &'a Value) -> Option<&'a str> {
        record["sessionId"].as_str().or(record["session_id"].as_str()).or(self.declared_session_id.as_deref())
    }
}

/// Whether a conversation only repeats the tool calls that its file also logs as traced steps.
///
/// A conversation with a session id is taken for an agent's own transcript. A conversation without a session id is
/// taken for the messages that Langfuse or `LangSmith` exported beside the steps.
const fn is_copy_of_traced_steps(conversation: &Conversation, file_has_traced_tools: bool) -> bool {
    file_has_traced_tools && !conversation.has_session_id
}
