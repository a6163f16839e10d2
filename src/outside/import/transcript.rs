//! Reads agent transcripts, which log a model's messages, its tool calls and their results.
//!
//! A *record* is one message or log line. The reader for its format (`codex`, `copilot`, `responses` or `messages`)
//! turns it into [`Entry`] values, and a [`Conversation`] turns those into tasks. For example, the record
//! `{"role": "tool", "tool_call_id": "a", "content": "OK"}` becomes an `Entry::Result`, which ends the call `a`.
//!
//! A *conversation* is one agent's messages in one file. A *session* may have several, because each subagent has its
//! own. Here, a *run* is one step of an agent that Langfuse or `LangSmith` traced, and not a simulation.
//!
//! Such a tracing tool logs a call twice: as a tool run, and in the model's messages. Those messages name no session.
//! So in a file with tool runs, the conversations without a session are ignored.
//!
//! The importer passes each record to [`Transcripts::add_message`] or [`Transcripts::add_run`], and finally calls
//! [`Transcripts::analyze`].

mod codex;
pub(super) mod content;
mod conversation;
mod copies;
mod copilot;
mod entry;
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
use self::entry::{Entry, LoggedAs, ParsedRecord, RANDOM_ID_BYTES_MIN, Stamp, ToolCall, ToolResult};
pub(super) use self::orphans::CallIndex;
use self::runs::Runs;
pub(super) use self::sessions::join_retries;
use self::unread::UnreadCalls;
use super::input::time;
use super::input::walk::Place;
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
    /// Claude Code repeats earlier lines when it resumes a session.
    seen_lines: HashSet<Fingerprint>,
    /// The conversation of each line that has a `uuid`.
    conversation_by_line: HashMap<Fingerprint, usize>,
    /// The session of a log that names it only on its first line.
    declared_session_id: Option<String>,
    /// Whether the agent has replaced earlier messages with a summary, and has made no call since. That explains an
    /// *orphan*: a result whose call is not in the conversation.
    follows_summary: bool,
    runs: Runs,
    unread: UnreadCalls,
    pub understood_any_record: bool,
}

impl Transcripts {
    /// Reads a message or log line. Returns the memory that it adds.
    pub(super) fn add_message(
        &mut self,
        record: Map<String, Value>,
        place: Place<'_>,
        options: &TrackedOptions,
    ) -> MemoryUsage {
        /// The memory that one line takes in `seen_lines` and `conversation_by_line`.
        const LINE_INDEX_BYTES: usize = 64;

        let record = messages::unwrap_progress(Value::Object(record));
        let parsed = codex::parse(&record)
            .or_else(|| copilot::parse(&record))
            .or_else(|| responses::parse(&record))
            .or_else(|| messages::parse(&record));
        self.unread.add(&record, parsed.as_ref());
        self.follows_summary |= orphans::is_summary(&record);

        let Some(ParsedRecord { format, entries }) = parsed else { return MemoryUsage::default() };
        self.understood_any_record = true;
        if let Some(session) = codex::session(&record).or_else(|| copilot::session(&record)) {
            self.declared_session_id = Some(session.to_owned());
        }

        let uuid = record["uuid"].as_str();
        if let Some(uuid) = uuid {
            // A log may reuse a `uuid`, so a line is a copy only if its message is equal too.
            let is_new_line = self.seen_lines.insert(Fingerprint::of((uuid, &record["message"])));
            if !is_new_line {
                return MemoryUsage::default();
            }
        }

        let known_conversations = self.conversations.len();
        let position = self.find_or_add_conversation(&record, place);
        let is_new_conversation = position >= known_conversations;
        if let Some(uuid) = uuid {
            self.conversation_by_line.insert(Fingerprint::of(uuid), position);
        }

        let time = time::any_timestamp(&record["timestamp"]);
        let stamp = Stamp {
            line: place.line,
            time,
            // This is compared across files. A copy keeps its time, unlike another line that reuses the `uuid`.
            line_id: uuid.map(|uuid| Fingerprint::of((uuid, time))),
            has_session_id: self.session_id(&record).is_some(),
            follows_summary: self.follows_summary,
        };
        if entries.iter().any(|entry| matches!(entry, Entry::Call(_))) {
            self.follows_summary = false;
        }

        let conversation = &mut self.conversations[position];
        // A new conversation starts with some usage, which counts towards this record.
        let before = if is_new_conversation { MemoryUsage::default() } else { conversation.memory };
        for entry in entries {
            conversation.add(entry, stamp, format, options);
        }
        let mut added = conversation.memory.since(before);
        if uuid.is_some() {
            added.text_bytes += LINE_INDEX_BYTES;
        }
        added
    }

    /// Counts the tool calls in a part of the file that no reader was given. `member` is `{key: value}`.
    pub(super) fn add_skipped(&mut self, member: &Value) {
        self.unread.add_skipped(member);
    }

    fn session_id<'a>(&'a self, record: &'a Value) -> Option<&'a str> {
        record["sessionId"].as_str().or(record["session_id"].as_str()).or(self.declared_session_id.as_deref())
    }

    /// Returns the index of the record's conversation.
    fn find_or_add_conversation(&mut self, record: &Value, place: Place<'_>) -> usize {
        let session = self.session_id(record);
        // A *sidechain* is Claude Code's name for a subagent's messages.
        let is_sidechain = record["isSidechain"] == true;
        // The *container* is the part of the file that holds the messages, such as one item in a list of chats.
        let key = Fingerprint::of((
            place.container,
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
            let conversation = Conversation::new(session.unwrap_or(place.container_path), place.container);
            self.conversations.push(conversation);
            self.conversations.len() - 1
        };
        self.conversation_by_agent.insert(key, position);
        position
    }

    fn judged_conversations(&self) -> impl Iterator<Item = &Conversation> {
        let has_tool_runs = self.runs.has_tools();
        self.conversations.iter().filter(move |conversation| is_judged(conversation, has_tool_runs))
    }

    pub(super) fn has_calls(&self) -> bool {
        self.runs.has_tools() || self.conversations.iter().any(|conversation| !conversation.call_identities.is_empty())
    }

    /// How many tool calls have a shape that no reader understands.
    pub(super) fn calls_in_unknown_shape(&self) -> usize {
        let in_runs = self.runs.untraced_calls();
        // If tools were traced as runs, the messages only repeat those runs.
        if self.runs.has_tools() {
            return in_runs;
        }
        let nameless_calls = self.conversations.iter().map(|conversation| conversation.nameless_calls).sum();
        // The three counts may include the same calls, so they are not added up.
        in_runs.max(self.unread.count()).max(nameless_calls)
    }

    /// How many calls are known only from their results, in conversations that no other file can continue. A file that
    /// has such results, and no readable call, is refused.
    pub(super) fn calls_with_only_results(&self) -> usize {
        let standalone = self.conversations.iter().filter(|conversation| !conversation.has_session_id);
        standalone.map(|conversation| conversation.unexplained_orphans().count()).sum()
    }

    /// The line of each result whose call is in none of the logs. This is for a warning, once all files have been read.
    pub(super) fn lines_of_results_without_call(&self, calls: &CallIndex, options: &TrackedOptions) -> Vec<usize> {
        let mut lines = self.runs.lines_of_results_without_call(options);
        for conversation in self.judged_conversations() {
            if options.selects_trace(&conversation.id) {
                let orphans = conversation.unexplained_orphans();
                lines.extend(
                    orphans.filter(|orphan| !calls.has_call_elsewhere(conversation, orphan)).map(|orphan| orphan.line),
                );
            }
        }
        lines
    }

    /// How many shell commands without a recognised write ran again after a timeout.
    pub(super) fn rerun_commands(&self, options: &TrackedOptions) -> usize {
        let selected = self.conversations.iter().filter(|conversation| options.selects_trace(&conversation.id));
        selected.map(|conversation| conversation.rerun_commands).sum()
    }

    pub(super) fn add_run(&mut self, record: Map<String, Value>, line: usize, options: &TrackedOptions) -> MemoryUsage {
        let usage = self.runs.add(Value::Object(record), line, options);
        self.understood_any_record |= usage.is_some();
        usage.unwrap_or_default()
    }

    /// Sets the id of a conversation from the JSON object around it, such as `{"messages": [...], "session_id": "s1"}`.
    /// This leaves `has_session_id` as it is, which only the records themselves set.
    pub(super) fn name_conversation(&mut self, container: usize, session: &str) {
        if let Some(conversation) = self.conversations.last_mut().filter(|last| last.container == container) {
            conversation.id = session.into();
        }
    }

    /// Passes each task of the file with index `file` to `emit`, and adds to `limits`. Returns the number of tool
    /// calls. If several conversations have a copy of a call, `owners` says which one reports it.
    pub(super) fn analyze(
        self,
        file: usize,
        owners: &Owners,
        options: &TrackedOptions,
        limits: &mut Vec<LimitHit>,
        emit: &mut dyn FnMut(Task),
    ) -> usize {
        let mut conversations = self.conversations;
        let has_tool_runs = self.runs.has_tools();
        conversations.retain(|conversation| is_judged(conversation, has_tool_runs));
        if has_tool_runs {
            conversations.extend(self.runs.into_conversations(options));
        }

        let mut tool_calls = 0;
        for (position, conversation) in conversations.into_iter().enumerate() {
            if options.selects_trace(&conversation.id) {
                limits.extend(conversation.limits.iter().map(|&(limit, line)| LimitHit { limit, file, line }));
                tool_calls += conversation.analyze(ConversationId { file, position }, owners, emit);
            }
        }
        tool_calls
    }
}

/// A tracing tool's messages only repeat its tool runs, so they are ignored. Those messages name no session.
const fn is_judged(conversation: &Conversation, file_has_tool_runs: bool) -> bool {
    conversation.has_session_id || !file_has_tool_runs
}
