//! One agent's tool calls, paired with their results.
//!
//! Each call waits under its id, until a result with that id ends it. Writes are kept in full. For reads and local
//! edits, the import keeps only enough to say what the agent did between two writes.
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
//! [`Conversation::add`] passes each entry to the module `calls` or `results`. At the end, the module `tasks` groups
//! the writes.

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
use self::events::HarnessEvents;
use self::undos::Undos;
use super::orphans::OrphanResult;
use super::{Entry, EntryOrigin};
use crate::evidence::Fingerprint;
use crate::import::access::Access;
use crate::import::failure::{ResultConfirmation, command};
use crate::import::format::LogFormat;
use crate::import::limit::Limit;
use crate::import::memory::{self, CONVERSATION_WEIGHT, MemoryUsage};
use crate::import::options::TrackedOptions;
use crate::import::task::{Call, Lookup, excerpt};
use crate::import::tool_kind::ToolKind;

/// Entries are 10 steps apart. That leaves room for a call's inferred arrival at the service, between the call at 20
/// and its result at 30. In a log without timestamps, a step counts as a nanosecond.
const STEPS_PER_ENTRY: u64 = 10;

/// A tool call's position in its conversation: 0 for the first call, 1 for the second, and so on.
type ToolCallIndex = usize;

/// The writes of one tool call, as indices into a conversation's `writes`.
type WriteRange = Range<usize>;

#[derive(Debug, Default)]
pub(super) struct Conversation {
    /// The session id, or else the JSON path of the messages, such as `[3]` for the fourth chat in a list.
    pub session_name: Arc<str>,
    /// Identifies the JSON object or array that holds the messages. A Langfuse export, for example, has none.
    pub container_id: Option<usize>,
    pub has_session_id: bool,
    /// The memory that counts towards the limit of an import. This never decreases.
    pub memory_usage: MemoryUsage,
    current_step: u64,
    turn: usize,

    // What the agent did and said.
    /// One hash for each tool call, by which a copy in a resumed session is recognised. An item is `None` if the log
    /// has too little to tell a copy from a new call.
    pub call_identities: Vec<Option<Fingerprint>>,
    writes: Vec<Write>,
    reads: Vec<Read>,
    /// The agent's last message in each turn, if no write followed it.
    last_messages: HashMap<usize, Box<str>>,

    // For skipping a call that is logged twice. For example, the Codex agent logs the model's request for a call, and
    // also an *event* when it runs the tool.
    seen_identities: HashSet<Fingerprint>,
    events: HarnessEvents,

    // For pairing results with calls.
    /// Every call id so far, with the calls that still wait for a result under that id. The list is empty once they
    /// have all ended. If several calls wait under one id, the latest call gets the next result.
    waiting_calls_by_id: HashMap<String, Vec<WaitingCall>>,
    latest_call_id: String,
    /// The tools that were called. Some formats use a tool's name in place of an id.
    tool_names: HashSet<Fingerprint>,
    /// The commands that were left running in the background. The map's key is a handle such as `bash_1`.
    running_commands: HashMap<String, WriteRange>,
    /// The latest call that wrote under each name, such as `Bash: curl`. It shows whether the agent ran a program again
    /// while an earlier run was still in the background.
    latest_call_by_tool_name: HashMap<Arc<str>, ToolCallIndex>,

    // For deciding whether anything changed between a write and its repeat.
    changes: Changes,
    undos: Undos,

    // For telling the user what the import may have missed.
    /// The unrecognised commands that have timed out, and have not run again yet.
    timed_out_commands: HashSet<Fingerprint>,
    /// How many unrecognised commands ran again after a timeout.
    pub rerun_command_count: usize,
    /// The limits on size and depth that were reached, each with its line in the file.
    pub limits_reached: Vec<(Limit, usize)>,
    /// The results that no call was waiting for.
    pub orphan_results: Vec<OrphanResult>,
    /// How many calls name no tool, and so cannot be matched with a retry.
    pub nameless_call_count: usize,
}

/// A tool call that may write, or one of the writes in a command.
#[derive(Debug)]
struct Write {
    /// Its times are steps.
    call: Call,
    /// The tool call that made this write.
    tool_call_index: ToolCallIndex,
    /// Such as `create_issue`. For a command, the name includes the program, as in `Bash: curl`.
    tool_name: Arc<str>,
    /// `Create` for a tool such as `create_issue`, or `MayWrite` if the harm of a repeat is less certain.
    access: Access,
    /// How the tool reaches its service, such as by HTTP or SQL. This decides which fix the import recommends.
    tool_kind: ToolKind,
    /// `None` unless the write is part of a command.
    place_in_command: Option<command::PlaceInCommand>,
    /// How clearly a successful result confirms the work. `{"id": 7}` confirms it, and `{"status": "pending"}` does
    /// not. `None` until the write succeeds.
    confirmation: Option<ResultConfirmation>,
    /// A hash of the argument that identifies the task, such as an order id. The user names it with `--task-field`.
    task_field_hash: Option<Fingerprint>,
    format: LogFormat,
    turn: usize,
    /// How often other tools had undone something. In "charge, refund, charge", the charges have the counts 0 and 1.
    earlier_undo_count: usize,
    start_timestamp: Option<u64>,
    end_timestamp: Option<u64>,

    // The import can read one payment twice from a Codex script such as `exec "tools.pay(...)"`. It guesses the payment
    // from the script's source code, and Codex may also log the real call of `pay`.
    /// Set on the guess, once the log shows any real write of its script.
    is_superseded_guess: bool,
    /// Set on the real write. It names the script that made the write.
    parent_script: Option<ToolCallIndex>,
}

impl Write {
    const fn is_shell_or_code(&self) -> bool {
        self.place_in_command.is_some()
    }
}

#[derive(Debug)]
struct Read {
    /// Its time is a step.
    lookup: Lookup,
    /// A hash of the command, if the read is an unrecognised command. `None` also if the user has declared with
    /// `--read-tool` that the command only reads.
    unrecognised_command: Option<Fingerprint>,
    /// A hash of the tool's prefix, such as `mcp__shop` in `mcp__shop__search`.
    server: Fingerprint,
    start_timestamp: Option<u64>,
}

/// A tool call that has no result yet. The numbers are indices into the conversation's `writes` or `reads`.
#[derive(Clone, Debug)]
enum WaitingCall {
    Writes(WriteRange),
    /// A call that asks for the result of a running command, which has these writes.
    Poll(WriteRange),
    Read(usize),
    /// A local edit, or a write that the user's `--match` filter excludes from the check.
    OtherChange,
    /// A call with which the agent only keeps notes, such as `TodoWrite`.
    NoteTaking,
}

impl Conversation {
    pub(super) fn new(session_name: &str, container_id: Option<usize>) -> Self {
        Self {
            session_name: session_name.into(),
            container_id,
            memory_usage: MemoryUsage {
                // The fixed cost of an empty conversation. One unit of weight is about 512 bytes.
                base_weight: CONVERSATION_WEIGHT,
                text_bytes: memory::bytes_for_long_names([session_name]),
            },
            ..Self::default()
        }
    }

    /// `format` is `None` if the entry's record fits several formats.
    pub(super) fn add(
        &mut self,
        entry: Entry,
        origin: EntryOrigin,
        format: Option<LogFormat>,
        options: &TrackedOptions,
    ) {
        self.current_step += STEPS_PER_ENTRY;
        self.has_session_id |= origin.has_session_id;
        match entry {
            Entry::UserMessage => self.turn += 1,
            Entry::AssistantMessage(text) => self.set_last_message(&text),
            Entry::Call(call) => self.add_call(call, origin, format.unwrap_or(LogFormat::OpenAiChat), options),
            Entry::Result(result) => self.add_result(&result, origin),
        }
    }

    fn set_last_message(&mut self, text: &str) {
        let Some(message) = excerpt(text) else { return };
        let bytes = message.len() + size_of::<(usize, Box<str>)>();
        let replaced = self.last_messages.insert(self.turn, message);
        self.memory_usage.text_bytes += bytes.saturating_sub(replaced.map_or(0, |message| message.len()));
    }

    pub(super) const fn tool_call_count(&self) -> usize {
        self.call_identities.len()
    }

    pub(super) fn call_ids(&self) -> impl Iterator<Item = &str> {
        self.waiting_calls_by_id.keys().map(String::as_str)
    }

    pub(super) fn has_call(&self, id: &str) -> bool {
        self.waiting_calls_by_id.contains_key(id)
    }
}
