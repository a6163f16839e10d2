//! Records the tool calls in an agent's transcript that only read.
//!
//! Suppose that `create_issue` times out, and the agent calls `list_issues` and then `create_issue` again. The report
//! of that possible duplicate should say that the agent checked first. [`Conversation::reads_between`] finds the check.
//!
//! A shell line or a piece of code in which the import recognises no write, such as `make`, is kept as a read too. That
//! is only a guess, so this file also tracks how each such *unrecognised command* ended.

use super::{Conversation, Write};
use crate::evidence::Fingerprint;
use crate::evidence::access;
use crate::import::memory;
use crate::import::purpose::Purpose;
use crate::import::task::{CallOutcome, Found, Lookup};
use crate::import::tool::ToolUse;
use crate::import::transcript::{EntryOrigin, ToolResult};

/// How many reads between the calls of a task are kept.
const LOOKUPS_MAX: usize = 100;

/// How many unrecognised commands timed out and ran again.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::import) struct Reruns {
    pub all: usize,
    /// Those that are no open call, such as a build.
    pub unchecked: usize,
}

#[derive(Debug)]
pub(super) struct Read {
    /// The read as the report shows it. `lookup.at` is a [step](super).
    pub lookup: Lookup,
    /// False for a call such as `sleep 3`.
    may_be_lookup: bool,
    /// A hash of the command, if the read is an unrecognised command.
    unrecognised_command: Option<Fingerprint>,
    /// A hash of the prefix that the tools of one MCP server share, such as `browser` in `browser_click`.
    server: Fingerprint,
    /// The time in nanoseconds, if the transcript has it.
    pub start_timestamp: Option<u64>,
}

impl Conversation {
    /// Stores a read when it is called. Returns the index to pass to [`Self::end_read`] with its result.
    ///
    /// `is_checked` says that a rerun makes the call open, as for a script, but not for a build.
    pub(super) fn add_read(
        &mut self,
        name_with_server: &str,
        tool: &ToolUse,
        is_checked: bool,
        origin: EntryOrigin,
    ) -> usize {
        self.memory_usage.text_bytes += memory::bytes_for_long_names([tool.tool_name.as_str()]);

        // If `make` timed out and now runs again, any write hidden in it may happen twice. Count such reruns, so that
        // the import can warn about them.
        let unrecognised_command = unrecognised_command(tool);
        if let Some(command) = unrecognised_command {
            let had_timed_out = self.timed_out_commands.remove(&command);
            if had_timed_out {
                self.reruns.all += 1;
                self.reruns.unchecked += usize::from(!is_checked);
            }
        }

        let lookup = Lookup {
            at: self.current_step,
            operation: tool.tool_name.as_str().into(),
            is_by_key: false,
            found: Found::Unknown,
        };
        let server = Fingerprint::of(access::server_name(name_with_server));
        let may_be_lookup = tool.purpose != Purpose::Idle;
        self.reads.push(Read { lookup, may_be_lookup, unrecognised_command, server, start_timestamp: origin.time_ns });
        self.reads.len() - 1
    }

    /// Records how a read ended.
    ///
    /// `result.is_error` is the log's own flag, and `result.outcome()` interprets the text. They can disagree: a search
    /// of a log file may print "Request timed out" without failing. So a timeout or a success needs both to agree.
    pub(super) fn end_read(&mut self, index: usize, result: &ToolResult) {
        let read = &mut self.reads[index];
        let has_timed_out = result.is_error && result.outcome() == CallOutcome::TimedOut;
        if result.is_error {
            // The lookup got no answer. A timeout counts as a lost message, and any other error as a failed service.
            read.lookup.found = if has_timed_out { Found::Lost } else { Found::Failed };
        }

        let Some(command) = read.unrecognised_command else { return };
        if has_timed_out {
            self.timed_out_commands.insert(command);
        } else if !result.is_error && result.outcome().is_success() {
            // Record that the command may have changed something for the other tools of its server. For example,
            // `browser_click` fails, the agent closes a dialog by running code with `browser_evaluate`, and it clicks
            // again. That change explains the second click, which would otherwise look like a possible duplicate.
            self.changes.command_success_steps_by_server.entry(read.server).or_default().push(self.current_step);
        }
    }

    /// The reads by which the agent may have checked whether `first` took effect, before it sent `last`.
    pub(super) fn reads_between(&self, first: &Write, last: &Write) -> Vec<&Read> {
        // A write's `sent_at` and `ended_at` are steps, like `lookup.at`.
        let first_end = first.call.ended_at().unwrap_or(first.call.sent_at);
        let start = self.reads.partition_point(|read| read.lookup.at < first_end);
        let between =
            self.reads[start..].iter().take(LOOKUPS_MAX).take_while(|read| read.lookup.at < last.call.sent_at);
        between.filter(|read| read.may_be_lookup).collect()
    }
}

/// A hash of the shell line or code that a read runs. `None` if it runs none, or if the user has declared what it does,
/// as with `--read-tool`.
fn unrecognised_command(tool: &ToolUse) -> Option<Fingerprint> {
    if tool.is_declared_read_or_write { None } else { tool.command_hash }
}
