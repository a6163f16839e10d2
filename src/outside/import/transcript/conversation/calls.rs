//! Classifies a tool call, and lets it wait in the conversation for its result.
//!
//! | Example | Waits as | Is needed to |
//! |---|---|---|
//! | `BashOutput`, which asks about a running command | `Poll` | learn how that command's writes ended |
//! | `create_issue`, or `Bash` with `curl -d a=1 URL` | `Writes` | find duplicates |
//! | `get_issue`, or `Bash` with no recognised write | `Read` | show whether the agent checked before a retry |
//! | `TodoWrite` | `Note` | recognise its result, which is ignored |
//! | `Edit`, which is safe to repeat | `Change` | explain why the agent repeats a write |
//!
//! With `--match PATTERN`, the user chooses which calls to check. A matching call always waits as `Writes`. A write
//! that does not match is treated like an edit.

use serde_json::{Map, Value};

use super::{Conversation, WaitingCall};
use crate::evidence::{Fingerprint, spelling, words};
use crate::import::access::{self, Access};
use crate::import::format::Format;
use crate::import::memory::{self, CALL_WEIGHT};
use crate::import::options::TrackedOptions;
use crate::import::tool::{ToolUses, named_arguments};
use crate::import::transcript::{LoggedAs, Stamp, ToolCall};

/// Words in the names of tools with which an agent only keeps notes.
const NOTE_WORDS: &str = "todo todos plan intent memory";

impl Conversation {
    pub(super) fn add_call(&mut self, call: ToolCall, stamp: Stamp, format: Format, options: &TrackedOptions) {
        // Codex logs one call both as the model's request and as an *event*, its own report of running the tool.
        if self.is_already_logged(&call) {
            return;
        }
        // A resumed session may copy earlier calls. An id such as `call_1` can be reused, so a copy is recognised by
        // its *identity*: a hash that also covers the tool and its input. A call has no identity if the log has too
        // little to tell a copy from a new call.
        let identity = call.identity(stamp);
        if let Some(identity) = identity {
            let is_new = self.seen_identities.insert(identity);
            if !is_new {
                return;
            }
        }
        // Once all files are read, the import uses this list to find copies in other conversations.
        self.call_identities.push(identity);

        let ToolCall { id, mut name, input, logged_as } = call;
        // The call counts towards the import's memory limit.
        self.memory.weight += CALL_WEIGHT;
        self.memory.text_bytes += memory::bytes_for_long_names([id.as_str()]);

        // Some results have no call id. They simply follow their call, or name only its tool. So remember the latest
        // id and the tool's name.
        let name_hash = Fingerprint::of(name.as_str());
        self.latest_call_id.clone_from(&id);
        self.tool_names.insert(name_hash);

        spelling::normalize_in_place(&mut name);
        if name.is_empty() {
            self.nameless_calls += 1;
        }

        let waiting = self.classify_and_store(&name, named_arguments(input), stamp, format, options);
        // Remember the call, so that `is_already_logged` recognises a second entry for it.
        match logged_as {
            LoggedAs::HarnessEvent => self.remember_new_event(&id, name_hash, &waiting),
            // A snapshot is a request in a format that logs a message again whenever the message changes.
            LoggedAs::Request | LoggedAs::RequestSnapshot => self.remember_new_request(&id),
        }
        self.calls_by_id.entry(id).or_default().push(waiting);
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

        let selection = Selection::of(name, &input, options);
        let ToolUses { uses, limits: reached_parser_limits } = ToolUses::of_call(name, input, options);
        // A command that is too large to parse in full may hide a write, so the user is warned.
        if selection != Selection::Excluded {
            self.limits.extend(reached_parser_limits.into_iter().map(|limit| (limit, stamp.line)));
        }

        // `uses` lists what the call does, and is never empty. If it has several items, they are all writes. So the
        // first item shows whether the call writes.
        let first_use = &uses[0];
        if first_use.access == Access::Read && first_use.is_command() {
            // A command such as `gh auth login` is not a write, but may explain why a failed write later succeeds.
            self.changes.command_starts.push(self.step);
        }

        match (selection, first_use.access) {
            (Selection::Matched, _) | (Selection::NoMatchOption, Access::MayWrite | Access::Create) => {
                WaitingCall::Writes(self.add_writes(uses, stamp, format))
            }
            (_, Access::Read) => WaitingCall::Read(self.add_read(name, first_use, stamp)),
            (Selection::Excluded, _) | (_, Access::Idempotent) => {
                let keeps_notes = words::list_contains_any(NOTE_WORDS, &words::split(name));
                if keeps_notes { WaitingCall::Note } else { WaitingCall::Change }
            }
        }
    }
}

/// What `--match` says about a call.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Selection {
    NoMatchOption,
    Matched,
    Excluded,
}

impl Selection {
    fn of(tool: &str, input: &Map<String, Value>, options: &TrackedOptions) -> Self {
        if !options.has_match_option() {
            return Self::NoMatchOption;
        }
        let arguments = Value::Object(input.clone());
        let names = [tool, access::base_name(tool)];
        let is_matched =
            options.any_match_pattern(|pattern| names.iter().any(|name| pattern.matches_tool(name, &arguments)));
        if is_matched { Self::Matched } else { Self::Excluded }
    }
}
