//! One agent's tool calls, paired with their results.
//!
//! Each call waits under its id, until a result with that id ends it. Writes are kept in full. Of reads and local
//! edits, only enough is kept to say what the agent did between two writes.
//!
//! Many logs have no timestamps, so each entry gets a *step*: an increasing number that serves as its time. A *turn*
//! starts whenever the user speaks.
//!
//! | Step | Entry | What is kept |
//! |---|---|---|
//! | 10 | The user asks for a charge | Turn 1 starts |
//! | 20 | A call of `charge` with the id `a` | A [`Write`], which waits under `a` |
//! | 30 | The result for `a` is "timed out" | The outcome of that write |
//! | 40 | A call of `list_charges` with the id `b` | A [`Read`], which waits under `b` |
//!
//! A *command* is a shell line or a piece of code that a tool runs. It may have several writes. A command in which no
//! write is recognised, such as `make`, is an *unrecognised command*, and is kept as a read.
//!
//! [`Conversation::add`] passes each entry to `calls` or `results`. At the end, `tasks` groups the writes.

mod calls;
mod changes;
mod events;
mod outcome;
mod overlaps;
mod polls;
mod reads;
mod repeats;
mod results;
mod tasks;
mod unconfirmed;
mod undos;
mod writes;

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;

use self::changes::Changes;
use self::events::Events;
use self::undos::Undos;
use super::orphans::Orphan;
use super::{Entry, Stamp};
use crate::evidence::Fingerprint;
use crate::import::access::Access;
use crate::import::failure::{Receipt, command};
use crate::import::format::Format;
use crate::import::limit::Limit;
use crate::import::memory::{self, CONVERSATION_WEIGHT, MemoryUsage};
use crate::import::options::TrackedOptions;
use crate::import::task::{Call, Lookup, excerpt};
use crate::import::tool_kind::ToolKind;

/// Without timestamps, steps serve as nanoseconds. The gap leaves room for the trace to show a call's arrival at the
/// service, between the call and its result.
const STEPS_PER_ENTRY: u64 = 10;

#[derive(Debug, Default)]
pub(super) struct Conversation {
    /// The session id, or else the path of the messages in the file.
    pub id: Arc<str>,
    /// The id of the JSON object or array that holds the messages.
    pub container: usize,
    pub has_session_id: bool,
    /// The memory that counts towards the limit of an import. This never decreases.
    pub memory: MemoryUsage,
    step: u64,
    turn: usize,

    // What the agent did and said.
    /// One item for each tool call: a hash by which to recognise the call in a copy of the session. `None` if a
    /// different call could look the same.
    pub call_identities: Vec<Option<Fingerprint>>,
    writes: Vec<Write>,
    reads: Vec<Read>,
    /// The agent's last message in each turn, if no write followed it.
    last_messages: HashMap<usize, Box<str>>,

    // For skipping a call that is logged twice. Codex logs the model's request for a call, and an *event* for its run.
    seen_identities: HashSet<Fingerprint>,
    events: Events,

    // For pairing results with calls.
    /// The calls of each id that wait for a result. Ids may be reused, and the latest call gets the result. An id stays
    /// in the map after its calls have ended.
    waiting_calls: HashMap<String, Vec<WaitingCall>>,
    latest_call_id: String,
    /// The tools that were called. Some formats use a tool's name in place of an id.
    tool_names: HashSet<Fingerprint>,
    /// The range in `writes` of each command that was left running, by the handle with which the agent can poll it.
    running_commands: HashMap<String, Range<usize>>,
    /// The `tool_call_index` of the latest write with each `Write::operation`.
    latest_call_by_tool: HashMap<Arc<str>, usize>,

    // For deciding whether anything changed between a write and its repeat.
    changes: Changes,
    undos: Undos,

    // For telling the user what the import may have missed.
    /// The unrecognised commands that have timed out, and have not run again yet.
    timed_out_commands: HashSet<Fingerprint>,
    /// How many unrecognised commands ran again after a timeout.
    pub rerun_commands: usize,
    /// The limits on size and depth that were reached, each with its line in the file.
    pub limits: Vec<(Limit, usize)>,
    /// The results that no call was waiting for.
    pub orphans: Vec<Orphan>,
    /// How many calls name no tool, and so cannot be matched with a retry.
    pub nameless_calls: usize,
}

/// A tool call that may write, or one of the writes in a command.
#[derive(Debug)]
struct Write {
    /// Its times are steps.
    call: Call,
    /// An index into `call_identities`. The writes of one command share it.
    tool_call_index: usize,
    /// What was called, such as the tool `create_issue`. Several tasks may share it.
    operation: Arc<str>,
    access: Access,
    tool_kind: ToolKind,
    /// `None` unless the write is part of a command.
    place_in_command: Option<command::PlaceInCommand>,
    /// How far its result confirms the work. Only a success sets this.
    receipt: Receipt,
    /// Codex only: the `tool_call_index` of the script that made this call, such as `exec "tools.pay(...)"`.
    parent_script: Option<usize>,
    /// Whether this write was guessed from the source of such a script, whose real calls are in the log too.
    is_from_script_with_logged_calls: bool,
    /// The value of `--task-field`.
    task_name: Option<Fingerprint>,
    format: Format,
    turn: usize,
    /// How many earlier writes of other operations have undone something.
    earlier_undo_count: usize,
    start_timestamp: Option<u64>,
    end_timestamp: Option<u64>,
}

impl Write {
    const fn is_command(&self) -> bool {
        self.place_in_command.is_some()
    }
}

#[derive(Debug)]
struct Read {
    /// Its time is a step.
    lookup: Lookup,
    /// A hash of the command, if the read is an unrecognised command that `--read-tool` does not name.
    unrecognised_command: Option<Fingerprint>,
    /// A hash of the tool's prefix, such as `mcp__shop` in `mcp__shop__search`.
    server: Fingerprint,
    start_timestamp: Option<u64>,
}

/// A tool call that has no result yet. The numbers are indices into the conversation's `writes` or `reads`.
#[derive(Clone, Debug)]
enum WaitingCall {
    Writes(Range<usize>),
    /// A call that asks for the result of a running command, which has these writes.
    Poll(Range<usize>),
    Read(usize),
    /// An edit, or a write that `--match` excludes.
    Change,
    /// A call with which the agent only keeps notes, such as `TodoWrite`.
    Note,
}

impl Conversation {
    pub(super) fn new(id: &str, container: usize) -> Self {
        Self {
            id: id.into(),
            container,
            memory: MemoryUsage { weight: CONVERSATION_WEIGHT, text_bytes: memory::bytes_for_long_names([id]) },
            ..Self::default()
        }
    }

    /// `format` is `None` if the entry's record fits several formats.
    pub(super) fn add(&mut self, entry: Entry, stamp: Stamp, format: Option<Format>, options: &TrackedOptions) {
        self.step += STEPS_PER_ENTRY;
        self.has_session_id |= stamp.has_session_id;
        match entry {
            Entry::UserMessage => self.turn += 1,
            Entry::AssistantMessage(text) => self.set_last_message(&text),
            Entry::Call(call) => self.add_call(call, stamp, format.unwrap_or(Format::OpenAiChat), options),
            Entry::Result(result) => self.add_result(&result, stamp),
        }
    }

    fn set_last_message(&mut self, text: &str) {
        let Some(message) = excerpt(text) else { return };
        let bytes = message.len() + size_of::<(usize, Box<str>)>();
        let replaced = self.last_messages.insert(self.turn, message);
        self.memory.text_bytes += bytes.saturating_sub(replaced.map_or(0, |message| message.len()));
    }

    pub(super) fn call_ids(&self) -> impl Iterator<Item = &str> {
        self.waiting_calls.keys().map(String::as_str)
    }

    pub(super) fn has_call(&self, id: &str) -> bool {
        self.waiting_calls.contains_key(id)
    }
}
