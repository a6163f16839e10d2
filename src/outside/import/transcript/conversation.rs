//! Pairs the tool calls of one conversation with their results, and groups those that may write into tasks.

use std::collections::HashMap;
use std::sync::Arc;

use serde_json::Value;

use super::{Entry, Stamp, ToolCall, ToolResult};
use crate::evidence::Fingerprint;
use crate::evidence::history::{self, LoggedCall};
use crate::import::access::{self, Access};
use crate::import::count::{self, Coverage};
use crate::import::failure;
use crate::import::format::Format;
use crate::import::options::Options;
use crate::import::task::{Call, End, Found, Lookup, Outcome, Task, excerpt, split_into_tasks};
use crate::import::tool::{ToolUse, identified_result, named_arguments};

/// How many reads between the calls of a task are kept.
const LOOKUPS_MAX: usize = 100;

#[derive(Debug)]
pub(super) struct Conversation {
    /// The session id, or else the path of the messages in the file.
    pub id: Arc<str>,
    pub container: usize,
    /// The size of the arguments that are kept.
    pub stored_bytes: usize,
    /// Counts entries. A call's times are steps until its task turns out to have timestamps.
    step: u64,
    turn: usize,
    /// How many calls that undo something have succeeded.
    undo_count: usize,
    call_count: usize,
    writes: Vec<Write>,
    reads: Vec<Read>,
    /// The calls of each id that wait for a result. Ids may be reused, and the latest call gets the result.
    open: HashMap<String, Vec<Pending>>,
    /// The agent's last message in each turn, if no write followed it.
    last_messages: HashMap<usize, Box<str>>,
}

#[derive(Debug)]
struct Write {
    call: Call,
    operation: Arc<str>,
    access: Access,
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
    started_at: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
enum Pending {
    Write(usize),
    Read(usize),
    Ignored,
}

impl Conversation {
    pub(super) fn new(id: &str, container: usize) -> Self {
        Self {
            id: id.into(),
            container,
            stored_bytes: 0,
            step: 0,
            turn: 0,
            undo_count: 0,
            call_count: 0,
            writes: Vec::new(),
            reads: Vec::new(),
            open: HashMap::new(),
            last_messages: HashMap::new(),
        }
    }

    pub(super) fn add(&mut self, entry: Entry, stamp: Stamp, format: Option<Format>, options: &Options) {
        // The run screen needs a few nanoseconds between the events of one call.
        self.step += 10;
        match entry {
            Entry::User => self.turn += 1,
            Entry::Assistant(text) => self.last_messages.extend(excerpt(&text).map(|text| (self.turn, text))),
            Entry::Call(call) if call.may_be_logged && self.open.contains_key(&call.id) => {}
            Entry::Call(call) => {
                let id = call.id.clone();
                let pending = self.add_call(call, stamp, format.unwrap_or(Format::OpenAiChat), options);
                self.open.entry(id).or_default().push(pending);
            }
            Entry::Result(result) => self.add_result(&result, stamp),
        }
    }

    fn add_call(&mut self, call: ToolCall, stamp: Stamp, format: Format, options: &Options) -> Pending {
        self.call_count += 1;
        let input = named_arguments(call.input);
        let patterns = &options.selection.calls;
        let is_matched = !patterns.is_empty() && {
            let arguments = Value::Object(input.clone());
            let names = [call.name.as_str(), access::base_name(&call.name)];
            patterns.iter().any(|pattern| names.iter().any(|name| pattern.matches_tool(name, &arguments)))
        };
        let tool = ToolUse::new(&call.name, input, options);
        if tool.access == Access::Read && !is_matched {
            let lookup =
                Lookup { at: self.step, operation: tool.operation.into(), by_key: false, found: Found::Unknown };
            self.reads.push(Read { lookup, started_at: stamp.time });
            return Pending::Read(self.reads.len() - 1);
        }
        if !is_matched && (tool.access == Access::Idempotent || !patterns.is_empty()) {
            return Pending::Ignored;
        }
        self.last_messages.remove(&self.turn);
        self.stored_bytes += tool.payload.arguments.as_ref().map_or(0, |arguments| arguments.stored_bytes());
        self.writes.push(Write {
            call: Call {
                sent_at: self.step,
                has_client: true,
                key: tool.payload.key,
                arguments: tool.payload.arguments,
                line: stamp.line,
                ..Call::default()
            },
            operation: tool.operation.into(),
            access: tool.access.max(Access::MayWrite),
            task_name: tool.payload.task_name,
            format,
            turn: self.turn,
            undo_count: self.undo_count,
            started_at: stamp.time,
            ended_at: None,
        });
        Pending::Write(self.writes.len() - 1)
    }

    fn add_result(&mut self, result: &ToolResult, stamp: Stamp) {
        let outcome = || failure::of_tool_result(&result.text, result.is_error);
        match self.open.get_mut(&result.id).and_then(Vec::pop) {
            Some(Pending::Write(index)) => {
                let write = &mut self.writes[index];
                let outcome = outcome();
                write.call.end = Some(End { at: self.step, outcome });
                write.call.result = excerpt(&result.text);
                if outcome.is_success() {
                    write.call.response = identified_result(&result.text);
                    self.undo_count += usize::from(access::undoes(&write.operation));
                }
                write.ended_at = stamp.time;
                // A log that stamps a call and its result together does so when the result is in.
                if let Some(duration) = result.duration
                    && write.started_at == stamp.time
                {
                    write.started_at = stamp.time.and_then(|end| end.checked_sub(duration));
                }
            }
            Some(Pending::Read(index)) if result.is_error => {
                let has_timed_out = outcome() == Outcome::TimedOut;
                self.reads[index].lookup.found = if has_timed_out { Found::Lost } else { Found::Failed };
            }
            Some(Pending::Read(_) | Pending::Ignored) | None => {}
        }
    }

    /// Passes each task to `emit`. Returns the number of tool calls.
    pub(super) fn analyze(mut self, emit: &mut dyn FnMut(Task)) -> usize {
        let writes = std::mem::take(&mut self.writes);
        let logged = writes.iter().map(|write| LoggedCall {
            name: write.task_name,
            // Agents repeat other tools on purpose, and the user may ask for the same thing again.
            turn: (write.access == Access::Create).then(|| Fingerprint::of((write.turn, write.undo_count))),
            ..write.call.logged(Fingerprint::of(&write.operation))
        });
        let memberships = history::group(&logged.collect::<Vec<_>>());
        for writes in split_into_tasks(writes, &memberships, |write| &mut write.call) {
            emit(self.task(writes));
        }
        self.call_count
    }

    fn task(&self, mut writes: Vec<Write>) -> Task {
        let first = &writes[0];
        let last = &writes[writes.len() - 1];
        let mut task = Task {
            trace: (!self.id.is_empty()).then(|| Arc::clone(&self.id)),
            access: first.access,
            last_message: self.last_messages.get(&last.turn).cloned(),
            is_tool: true,
            ..Task::new(first.format, Arc::clone(&first.operation), Vec::new())
        };
        let start =
            self.reads.partition_point(|read| read.lookup.at < first.call.ended_at().unwrap_or(first.call.sent_at));
        let between =
            self.reads[start..].iter().take(LOOKUPS_MAX).take_while(|read| read.lookup.at < last.call.sent_at);
        let reads: Vec<&Read> = between.collect();

        task.is_timed = has_timestamps(&writes) && reads.iter().all(|read| read.started_at.is_some());
        let time = |timestamp: Option<u64>, step: u64| if task.is_timed { timestamp.unwrap_or(step) } else { step };
        let lookups =
            reads.iter().map(|read| Lookup { at: time(read.started_at, read.lookup.at), ..read.lookup.clone() });
        task.lookups = lookups.collect();
        for write in &mut writes {
            write.call.sent_at = time(write.started_at, write.call.sent_at);
            write.call.end = write.call.end.map(|end| End { at: time(write.ended_at, end.at), ..end });
        }
        task.calls = writes.into_iter().map(|write| write.call).collect();
        count::count_effects(&mut task, Coverage::default());
        task
    }
}

/// Whether the timestamps give each call a duration and keep the calls in order.
fn has_timestamps(writes: &[Write]) -> bool {
    let has_duration =
        |write: &Write| write.started_at.is_some() && (write.call.end.is_none() || write.ended_at > write.started_at);
    writes.iter().all(has_duration) && writes.is_sorted_by_key(|write| write.started_at)
}
