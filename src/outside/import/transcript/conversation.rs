//! Pairs the tool calls of one conversation with their results.
//!
//! Each call waits under its id as a [`Pending`], until a result with that id ends it. Writes are kept in full. Of
//! reads and local edits, only enough is kept to say what the agent did between two writes.
//!
//! A *step* is the position of an entry, and stands in for a time. A *turn* starts whenever the user speaks. An
//! *orphan* is a result for which no call was waiting.

mod events;
mod outcome;
mod repeats;
mod tasks;

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;

use retryscope_core::model::json::plain;
use serde_json::{Map, Value};

use self::events::Events;
use super::orphans::Orphan;
use super::{CallRecord, Entry, Stamp, ToolCall, ToolResult};
use crate::evidence::{Fingerprint, words};
use crate::import::access::{self, Access};
use crate::import::failure::{self, Receipt, command::Step};
use crate::import::format::Format;
use crate::import::limit::Limit;
use crate::import::memory::{self, CALL_WEIGHT, CONVERSATION_WEIGHT, Usage};
use crate::import::options::TrackedOptions;
use crate::import::task::{Call, End, Found, Lookup, Outcome, excerpt};
use crate::import::tool::{ToolUse, ToolUses, identified_result, named_arguments};
use crate::import::tool_kind::ToolKind;

/// The arguments with which an agent polls a running command.
const HANDLE_FIELDS: [&str; 5] = ["session_id", "cell_id", "bash_id", "shell_id", "task_id"];
/// Words in the names of tools with which an agent only keeps notes.
const NOTE_WORDS: &str = "todo todos plan intent memory";

#[derive(Debug)]
pub(super) struct Conversation {
    /// The session id, or else the path of the messages in the file.
    pub id: Arc<str>,
    pub container: usize,
    pub is_in_session: bool,
    /// How many commands that are not recognised as writes ran again after a timeout.
    pub rerun_commands: usize,
    /// The commands that are not recognised as writes, have timed out, and have not run again yet.
    timed_out_commands: HashSet<Fingerprint>,
    /// The limits that its calls reached, each with the call's line.
    pub limits: Vec<(Limit, usize)>,
    /// The results that no call was waiting for.
    pub orphans: Vec<Orphan>,
    /// The tools that were called. Some formats use a tool's name in place of an id.
    tool_names: HashSet<Fingerprint>,
    /// How many calls name no tool, and so cannot be matched with a retry.
    pub nameless_calls: usize,
    /// What it counts towards the limits of an import. This never decreases.
    pub usage: Usage,
    /// Counts entries. A call's times are steps until its task turns out to have timestamps.
    step: u64,
    turn: usize,
    /// How many calls that undo something have succeeded.
    undo_count: usize,
    /// The same for each operation.
    undo_counts: HashMap<Arc<str>, usize>,
    /// For each tool call, what identifies it in a copy of the conversation.
    pub identities: Vec<Option<Fingerprint>>,
    known_calls: HashSet<Fingerprint>,
    writes: Vec<Write>,
    /// The number of the latest tool call that made each operation.
    latest_calls: HashMap<Arc<str>, usize>,
    reads: Vec<Read>,
    /// The steps at which a write, an edit or another change succeeded.
    change_steps: Vec<u64>,
    /// The steps of commands that are not recognised as writes.
    command_steps: Vec<u64>,
    /// The steps at which such a command, or a piece of code, succeeded, by the server that ran it.
    server_command_steps: HashMap<Fingerprint, Vec<u64>>,
    /// The calls of each id that wait for a result. Ids may be reused, and the latest call gets the result.
    open: HashMap<String, Vec<Pending>>,
    latest_id: String,
    events: Events,
    /// The writes of each command that was left running, by its handle.
    running: HashMap<String, Range<usize>>,
    /// The agent's last message in each turn, if no write followed it.
    last_messages: HashMap<usize, Box<str>>,
}

#[derive(Debug)]
struct Write {
    call: Call,
    /// The index of its tool call. A command line may have several writes.
    number: usize,
    operation: Arc<str>,
    access: Access,
    kind: ToolKind,
    command: Option<Step>,
    receipt: Receipt,
    /// The index of the tool call whose script made it.
    script: Option<usize>,
    /// Whether it was guessed from the source of a script whose writes the log also has as events.
    has_events: bool,
    task_name: Option<Fingerprint>,
    format: Format,
    turn: usize,
    undo_count: usize,
    started_at: Option<u64>,
    ended_at: Option<u64>,
}

#[derive(Debug)]
struct Read {
    /// Its time is a step.
    lookup: Lookup,
    /// Identifies the command, if it is one.
    command: Option<Fingerprint>,
    server: Fingerprint,
    started_at: Option<u64>,
}

#[derive(Clone, Debug)]
enum Pending {
    Writes(Range<usize>),
    /// Asks for the result of these writes.
    Poll(Range<usize>),
    Read(usize),
    /// An edit, or a write that `--match` excludes.
    Change,
    Ignored,
}

impl Conversation {
    pub(super) fn new(id: &str, container: usize) -> Self {
        Self {
            id: id.into(),
            container,
            is_in_session: false,
            rerun_commands: 0,
            timed_out_commands: HashSet::new(),
            limits: Vec::new(),
            orphans: Vec::new(),
            tool_names: HashSet::new(),
            nameless_calls: 0,
            usage: Usage { records: CONVERSATION_WEIGHT, text_bytes: memory::name_bytes([id]) },
            step: 0,
            turn: 0,
            undo_count: 0,
            undo_counts: HashMap::new(),
            identities: Vec::new(),
            known_calls: HashSet::new(),
            writes: Vec::new(),
            latest_calls: HashMap::new(),
            reads: Vec::new(),
            change_steps: Vec::new(),
            command_steps: Vec::new(),
            server_command_steps: HashMap::new(),
            open: HashMap::new(),
            latest_id: String::new(),
            events: Events::default(),
            running: HashMap::new(),
            last_messages: HashMap::new(),
        }
    }

    pub(super) fn add(&mut self, entry: Entry, stamp: Stamp, format: Option<Format>, options: &TrackedOptions) {
        // Without timestamps, steps serve as nanoseconds. A gap of 10 leaves room for a request to arrive between its
        // call and its result.
        self.step += 10;
        self.is_in_session |= stamp.is_in_session;
        match entry {
            Entry::User => self.turn += 1,
            Entry::Assistant(text) => self.set_last_message(&text),
            Entry::Call(call) if self.is_logged(&call) => {}
            Entry::Call(call) => {
                // A session may log an earlier call again, with its id.
                if let Some(identity) = call.identity(stamp) {
                    let is_new = self.known_calls.insert(identity);
                    if !is_new {
                        return;
                    }
                }

                let id = call.id.clone();
                let record = call.record;
                let tool = Fingerprint::of(&call.name);
                self.latest_id.clone_from(&id);
                let pending = self.add_call(call, stamp, format.unwrap_or(Format::OpenAiChat), options);
                match record {
                    CallRecord::Event => self.note_event(&id, tool, &pending),
                    CallRecord::Request | CallRecord::Copy => self.note_request(&id),
                }
                self.open.entry(id).or_default().push(pending);
            }
            Entry::Result(result) => self.add_result(&result, stamp),
        }
    }

    fn set_last_message(&mut self, text: &str) {
        let Some(message) = excerpt(text) else { return };
        let bytes = message.len() + size_of::<(usize, Box<str>)>();
        let replaced = self.last_messages.insert(self.turn, message);
        self.usage.text_bytes += bytes.saturating_sub(replaced.map_or(0, |message| message.len()));
    }

    fn add_call(&mut self, mut call: ToolCall, stamp: Stamp, format: Format, options: &TrackedOptions) -> Pending {
        self.usage.records += CALL_WEIGHT;
        self.usage.text_bytes += memory::name_bytes([call.id.as_str()]);
        self.identities.push(call.identity(stamp));
        self.tool_names.insert(Fingerprint::of(call.name.as_str()));
        crate::evidence::spelling::unify_in_place(&mut call.name);
        self.nameless_calls += usize::from(call.name.is_empty());

        let input = named_arguments(call.input);
        if let Some(writes) = self.polled_writes(&input) {
            return Pending::Poll(writes);
        }

        let patterns = &options.given.selection.calls;
        let is_matched = !patterns.is_empty() && {
            let arguments = Value::Object(input.clone());
            let names = [call.name.as_str(), access::base_name(&call.name)];
            options.names_call(|pattern| names.iter().any(|name| pattern.matches_tool(name, &arguments)))
        };
        let ToolUses { uses, limits } = ToolUse::all(&call.name, input, options);
        if is_matched || patterns.is_empty() {
            self.limits.extend(limits.into_iter().map(|limit| (limit, stamp.line)));
        }

        // A call has several uses only if they are all writes, so the first decides. `--match` overrides the guess.
        let access = uses[0].access;
        // A use's `step` is its place in a command line, so only a command or code has one.
        if access == Access::Read && uses[0].step.is_some() {
            self.command_steps.push(self.step);
        }
        if !is_matched {
            if access == Access::Read {
                return self.add_read(&call.name, &uses[0], stamp);
            }
            if access == Access::Idempotent || !patterns.is_empty() {
                let keeps_notes = words::lists_any(NOTE_WORDS, &words::split(&call.name));
                return if keeps_notes { Pending::Ignored } else { Pending::Change };
            }
        }

        self.last_messages.remove(&self.turn);
        let first = self.writes.len();
        // Each write of a command line takes as much memory as a call of its own.
        self.usage.records += CALL_WEIGHT * (uses.len() - 1);
        for tool in uses {
            self.add_write(tool, stamp, format);
        }
        Pending::Writes(first..self.writes.len())
    }

    fn add_read(&mut self, name: &str, tool: &ToolUse, stamp: Stamp) -> Pending {
        self.usage.text_bytes += memory::name_bytes([tool.operation.as_str()]);

        // A command may be a write that we do not recognise, unless the user has said that it only reads.
        let may_hide_write = tool.step.is_some() && !tool.is_declared;
        let command = match &tool.payload.arguments {
            Some(arguments) if may_hide_write => arguments.payload.map(|payload| payload.stable),
            _ => None,
        };
        if let Some(command) = command {
            let had_timed_out = self.timed_out_commands.remove(&command);
            self.rerun_commands += usize::from(had_timed_out);
        }

        let lookup =
            Lookup { at: self.step, operation: tool.operation.as_str().into(), by_key: false, found: Found::Unknown };
        let server = Fingerprint::of(access::server_name(name));
        self.reads.push(Read { lookup, command, server, started_at: stamp.time });
        Pending::Read(self.reads.len() - 1)
    }

    fn add_write(&mut self, tool: ToolUse, stamp: Stamp, format: Format) {
        self.usage.text_bytes += memory::name_bytes([&tool.operation, tool.payload.key.text().unwrap_or_default()]);
        self.usage.text_bytes += tool.payload.arguments.as_ref().map_or(0, |arguments| arguments.stored_bytes());
        let number = self.identities.len() - 1;

        let operation: Arc<str> = tool.operation.into();
        self.latest_calls.insert(Arc::clone(&operation), number);
        // A refund may undo a charge, but not an earlier refund.
        let undo_count = self.undo_count - self.undo_counts.get(&operation).unwrap_or(&0);
        self.writes.push(Write {
            call: Call {
                sent_at: self.step,
                has_client: true,
                key: tool.payload.key,
                arguments: tool.payload.arguments,
                line: stamp.line,
                ..Call::default()
            },
            number,
            operation,
            // A call that looks harmless gets here only if `--match` names it as a write.
            access: tool.access.max(Access::MayWrite),
            kind: tool.kind,
            command: tool.step,
            receipt: Receipt::Content,
            script: None,
            has_events: false,
            task_name: tool.payload.task_name,
            format,
            turn: self.turn,
            undo_count,
            started_at: stamp.time,
            ended_at: None,
        });
    }

    /// The writes of the running command that a tool's input names.
    fn polled_writes(&self, input: &Map<String, Value>) -> Option<Range<usize>> {
        // An input with a command starts something new, even if it names a running session.
        if self.running.is_empty() || input.contains_key("command") || input.contains_key("cmd") {
            return None;
        }
        HANDLE_FIELDS.iter().find_map(|name| self.running.get(&plain(input.get(*name)?))).cloned()
    }

    fn add_result(&mut self, result: &ToolResult, stamp: Stamp) {
        if !result.is_for_latest_call && self.is_orphan(&result.id) {
            return self.add_orphan(result, stamp);
        }

        let id = if result.is_for_latest_call { &self.latest_id } else { &result.id };
        match self.open.get_mut(id).and_then(Vec::pop) {
            Some(Pending::Writes(writes)) => {
                if let Some(handle) = result.output().running_handle() {
                    self.running.insert(handle.to_owned(), writes.clone());
                }
                self.end_writes(writes, result, stamp);
            }
            // An agent that has already repeated the command learns its result too late.
            Some(Pending::Poll(writes)) if result.exit_code.is_some() && !self.is_followed_by_same(writes.start) => {
                self.end_writes(writes, result, stamp);
            }
            Some(Pending::Read(index)) if result.is_error => {
                let has_timed_out = failure::of_tool_result(&result.text, true) == Outcome::TimedOut;
                self.reads[index].lookup.found = if has_timed_out { Found::Lost } else { Found::Failed };
                if has_timed_out && let Some(command) = self.reads[index].command {
                    self.timed_out_commands.insert(command);
                }
            }
            Some(Pending::Read(index)) => {
                let Read { command, server, .. } = self.reads[index];
                if command.is_some() && failure::of_tool_result(&result.text, false).is_success() {
                    self.server_command_steps.entry(server).or_default().push(self.step);
                }
            }
            Some(Pending::Change) if failure::of_tool_result(&result.text, result.is_error).is_success() => {
                self.change_steps.push(self.step);
            }
            _ => {}
        }
    }

    /// A second result for a call's id is only a repeated line. But if the id is empty or a tool's name, many calls
    /// share it, so a result with no call waiting belongs to a call that the log lacks.
    fn is_orphan(&self, id: &str) -> bool {
        self.open.get(id).is_none_or(|waiting| waiting.is_empty() && self.is_shared_id(id))
    }

    fn is_shared_id(&self, id: &str) -> bool {
        id.is_empty() || self.tool_names.contains(&Fingerprint::of(id))
    }

    fn add_orphan(&mut self, result: &ToolResult, stamp: Stamp) {
        let is_ambiguous = failure::of_tool_result(&result.text, result.is_error).is_ambiguous();
        // A summary replaces earlier messages, which explains the missing call. An unknown outcome still matters.
        if stamp.follows_summary && !is_ambiguous {
            return;
        }
        self.usage.text_bytes += size_of::<Orphan>() + memory::name_bytes([result.id.as_str()]);
        let has_time = stamp.time.is_some();
        self.orphans.push(Orphan { id: result.id.clone(), line: stamp.line, is_ambiguous, has_time });
    }

    pub(super) fn call_ids(&self) -> impl Iterator<Item = &str> {
        self.open.keys().map(String::as_str)
    }

    pub(super) fn has_call(&self, id: &str) -> bool {
        self.open.contains_key(id)
    }

    /// The orphans that cannot belong to one of this conversation's unanswered calls.
    pub(super) fn unexplained_orphans(&self) -> impl Iterator<Item = &Orphan> {
        let unanswered = || self.open.iter().filter(|(_, waiting)| !waiting.is_empty());
        let mut calls_left: usize = unanswered().map(|(_, waiting)| waiting.len()).sum();
        let has_call_without_id = unanswered().any(|(id, _)| self.is_shared_id(id));
        self.orphans.iter().filter(move |orphan| {
            let has_same_id = self.open.get(&orphan.id).is_some_and(|waiting| !waiting.is_empty());
            let is_explained = calls_left > 0 && (has_same_id || has_call_without_id || self.is_shared_id(&orphan.id));
            calls_left -= usize::from(is_explained);
            !is_explained
        })
    }

    fn is_followed_by_same(&self, index: usize) -> bool {
        let write = &self.writes[index];
        self.latest_calls[&write.operation] > write.number
    }

    fn end_writes(&mut self, writes: Range<usize>, result: &ToolResult, stamp: Stamp) {
        if result.is_too_deep {
            self.limits.push((Limit::ResultDepth, stamp.line));
        }
        // The output of several commands does not say which of them made an object.
        let is_single = writes.len() == 1;
        for write in &mut self.writes[writes] {
            let outcome = write.outcome(result);
            write.call.end = Some(End { at: self.step, outcome });
            write.call.result = excerpt(&result.text);
            self.usage.text_bytes += write.call.result.as_deref().map_or(0, str::len);
            if outcome.is_success() {
                let text = if write.command.is_some() { result.output().printed() } else { &result.text };
                let response = identified_result(&result.text);
                write.receipt = Receipt::of(text, response.is_some());
                write.call.response = if is_single { response } else { None };
            }
            // A script may succeed although its calls failed.
            if outcome.is_success() && !write.has_events {
                self.change_steps.push(self.step);
                if access::undoes(&write.operation) {
                    self.undo_count += 1;
                    *self.undo_counts.entry(Arc::clone(&write.operation)).or_default() += 1;
                }
            }

            write.ended_at = stamp.time;
            // A log that stamps a call and its result together does so when the result is in.
            if let Some(duration) = result.duration
                && write.started_at == stamp.time
            {
                write.started_at = stamp.time.and_then(|end| end.checked_sub(duration));
            }
        }
    }
}
