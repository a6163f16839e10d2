//! Adds a tool call to a conversation, where it waits for its result.
//!
//! | Example | Waits as |
//! |---|---|
//! | `create_issue`, or `Bash` with `curl -d a=1 URL` | `Writes` |
//! | `get_issue`, or `Bash` with no recognised write | `Read` |
//! | `BashOutput` with the id of a running command that writes | `Poll` |
//! | `Edit` | `Change`, which may explain why the agent repeats a write |
//! | `TodoWrite` | `Note`, which explains no repeat |
//!
//! If the user gives `--match`, the calls that it names are the writes, and any other write is only a `Change`.
//! Many logs have no timestamps, so an increasing number, the *step*, serves as a call's time.

use std::ops::Range;
use std::sync::Arc;

use retryscope_core::model::json::unquoted_text;
use serde_json::{Map, Value};

use super::{Conversation, Read, WaitingCall, Write};
use crate::evidence::{Fingerprint, spelling, words};
use crate::import::access::{self, Access};
use crate::import::failure::Receipt;
use crate::import::format::Format;
use crate::import::memory::{self, CALL_WEIGHT};
use crate::import::options::TrackedOptions;
use crate::import::task::{Call, Found, Lookup};
use crate::import::tool::{ToolUse, ToolUses, named_arguments};
use crate::import::transcript::{LoggedAs, Stamp, ToolCall};

/// The arguments with which an agent polls a running command.
const HANDLE_FIELDS: [&str; 5] = ["session_id", "cell_id", "bash_id", "shell_id", "task_id"];
/// Words in the names of tools with which an agent only keeps notes.
const NOTE_WORDS: &str = "todo todos plan intent memory";

impl Conversation {
    pub(super) fn add_call(&mut self, call: ToolCall, stamp: Stamp, format: Format, options: &TrackedOptions) {
        // The model's request and the harness's event may describe the same call.
        if self.is_already_logged(&call) {
            return;
        }
        // A session may also log an earlier call again, with its id.
        let identity = call.identity(stamp);
        if let Some(identity) = identity {
            let is_new = self.seen_identities.insert(identity);
            if !is_new {
                return;
            }
        }

        let ToolCall { id, mut name, input, logged_as } = call;
        let name_hash = Fingerprint::of(name.as_str());
        self.latest_call_id.clone_from(&id);
        self.usage.records += CALL_WEIGHT;
        self.usage.text_bytes += memory::excess_name_bytes([id.as_str()]);
        self.call_identities.push(identity);
        self.tool_names.insert(name_hash);
        spelling::unify_in_place(&mut name);
        if name.is_empty() {
            self.nameless_calls += 1;
        }

        let waiting = self.classify_and_store(&name, named_arguments(input), stamp, format, options);
        match logged_as {
            LoggedAs::HarnessEvent => self.note_event(&id, name_hash, &waiting),
            LoggedAs::Request | LoggedAs::RepeatableRequest => self.note_request(&id),
        }
        self.waiting_calls.entry(id).or_default().push(waiting);
    }

    fn classify_and_store(
        &mut self,
        name: &str,
        input: Map<String, Value>,
        stamp: Stamp,
        format: Format,
        options: &TrackedOptions,
    ) -> WaitingCall {
        if let Some(writes) = self.polled_writes(&input) {
            return WaitingCall::Poll(writes);
        }

        let has_match_option = options.has_match_option();
        let is_selected_by_user = has_match_option && is_named_by_match_option(name, &input, options);
        let is_excluded_by_user = has_match_option && !is_selected_by_user;
        let ToolUses { uses, limits } = ToolUses::of_call(name, input, options);
        if !is_excluded_by_user {
            self.limits.extend(limits.into_iter().map(|limit| (limit, stamp.line)));
        }

        // A *use* is one operation of a call. Only a command with several writes has more than one, and all of those
        // write. So the first use shows whether the call writes.
        let first_use = &uses[0];
        if first_use.access == Access::Read && first_use.is_command() {
            // A command such as `gh auth login` is no write, but may explain why a failed write later succeeds.
            self.command_steps.push(self.step);
        }
        if !is_selected_by_user {
            if first_use.access == Access::Read {
                return self.add_read(name, first_use, stamp);
            }
            if first_use.access == Access::Idempotent || is_excluded_by_user {
                let keeps_notes = words::list_contains_any(NOTE_WORDS, &words::split(name));
                return if keeps_notes { WaitingCall::Note } else { WaitingCall::Change };
            }
        }

        // Only a message after this write can be the agent's report of its outcome.
        self.last_messages.remove(&self.turn);
        let first = self.writes.len();
        // Each write of a command line takes as much memory as a call of its own.
        self.usage.records += CALL_WEIGHT * (uses.len() - 1);
        for tool in uses {
            self.add_write(tool, stamp, format);
        }
        WaitingCall::Writes(first..self.writes.len())
    }

    fn add_read(&mut self, name: &str, tool: &ToolUse, stamp: Stamp) -> WaitingCall {
        self.usage.text_bytes += memory::excess_name_bytes([tool.operation.as_str()]);

        // A command may be a write that we do not recognise, unless the user has said that it only reads. Its
        // fingerprint shows whether the agent runs it again after a timeout.
        let may_hide_write = tool.is_command() && !tool.is_access_from_user;
        let command = match &tool.payload.arguments {
            Some(arguments) if may_hide_write => arguments.payload.map(|fingerprints| fingerprints.stable),
            _ => None,
        };
        if let Some(command) = command {
            let had_timed_out = self.timed_out_commands.remove(&command);
            if had_timed_out {
                self.rerun_commands += 1;
            }
        }

        let lookup =
            Lookup { at: self.step, operation: tool.operation.as_str().into(), by_key: false, found: Found::Unknown };
        let server = Fingerprint::of(access::server_name(name));
        self.reads.push(Read { lookup, command, server, start_timestamp: stamp.time });
        WaitingCall::Read(self.reads.len() - 1)
    }

    fn add_write(&mut self, tool: ToolUse, stamp: Stamp, format: Format) {
        self.usage.text_bytes +=
            memory::excess_name_bytes([&tool.operation, tool.payload.key.text().unwrap_or_default()]);
        self.usage.text_bytes += tool.payload.arguments.as_ref().map_or(0, |arguments| arguments.stored_bytes());
        let tool_call_index = self.call_identities.len() - 1;

        let operation: Arc<str> = tool.operation.into();
        self.latest_call_by_operation.insert(Arc::clone(&operation), tool_call_index);
        // In "charge, refund, charge", the charges get different undo counts, so the second may be intended.
        // The operation's own undos do not count: a refund may undo a charge, but not an earlier refund.
        let earlier_undo_count = self.undo_count - self.undo_count_by_operation.get(&operation).unwrap_or(&0);
        self.writes.push(Write {
            call: Call {
                sent_at: self.step,
                is_logged_by_client: true,
                key: tool.payload.key,
                arguments: tool.payload.arguments,
                line: stamp.line,
                ..Call::default()
            },
            tool_call_index,
            operation,
            // A call that looks harmless gets here only if `--match` names it as a write.
            access: tool.access.max(Access::MayWrite),
            tool_kind: tool.kind,
            place_in_command: tool.place_in_command,
            receipt: Receipt::Content,
            parent_script: None,
            is_covered_by_events: false,
            task_name: tool.payload.task_name,
            format,
            turn: self.turn,
            earlier_undo_count,
            start_timestamp: stamp.time,
            end_timestamp: None,
        });
    }

    /// The writes of the running command that a tool's input names.
    fn polled_writes(&self, input: &Map<String, Value>) -> Option<Range<usize>> {
        // An input with a command starts something new, even if it names a running session.
        if self.running_commands.is_empty() || input.contains_key("command") || input.contains_key("cmd") {
            return None;
        }
        HANDLE_FIELDS.iter().find_map(|name| self.running_commands.get(&unquoted_text(input.get(*name)?))).cloned()
    }
}

fn is_named_by_match_option(tool: &str, input: &Map<String, Value>, options: &TrackedOptions) -> bool {
    let arguments = Value::Object(input.clone());
    let names = [tool, access::base_name(tool)];
    options.any_match_pattern(|pattern| names.iter().any(|name| pattern.matches_tool(name, &arguments)))
}
