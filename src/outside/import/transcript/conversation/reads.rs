//! Keeps the tool calls that only read, to show whether an agent checked for an effect before it retried.
//!
//! A command in which the import recognises no write, such as `make`, is kept as a read too. Such an *unrecognised
//! command* may really write. So if it times out and then runs again, it is counted for a warning.

use super::{Conversation, Read, Write};
use crate::evidence::Fingerprint;
use crate::import::task::{Found, Lookup, Outcome};
use crate::import::tool::ToolUse;
use crate::import::transcript::{Stamp, ToolResult};
use crate::import::{access, memory};

/// How many reads between the calls of a task are kept.
const LOOKUPS_MAX: usize = 100;

impl Conversation {
    /// Returns the index of the new read.
    pub(super) fn add_read(&mut self, name: &str, tool: &ToolUse, stamp: Stamp) -> usize {
        self.memory.text_bytes += memory::excess_name_bytes([tool.operation.as_str()]);

        let unrecognised_command = unrecognised_command(tool);
        if let Some(command) = unrecognised_command {
            let had_timed_out = self.timed_out_commands.remove(&command);
            if had_timed_out {
                self.rerun_commands += 1;
            }
        }

        let lookup =
            Lookup { at: self.step, operation: tool.operation.as_str().into(), by_key: false, found: Found::Unknown };
        let server = Fingerprint::of(access::server_name(name));
        self.reads.push(Read { lookup, unrecognised_command, server, start_timestamp: stamp.time });
        self.reads.len() - 1
    }

    pub(super) fn end_read(&mut self, index: usize, result: &ToolResult) {
        let read = &mut self.reads[index];
        if result.is_error {
            let has_timed_out = result.outcome() == Outcome::TimedOut;
            read.lookup.found = if has_timed_out { Found::Lost } else { Found::Failed };
            if has_timed_out && let Some(command) = read.unrecognised_command {
                self.timed_out_commands.insert(command);
            }
        } else if read.unrecognised_command.is_some() && result.outcome().is_success() {
            // Code that `browser_evaluate` ran may have changed the page for the other tools of the `browser` server.
            self.changes.command_successes.entry(read.server).or_default().push(self.step);
        }
    }

    /// The reads by which the agent may have checked whether `first` took effect, before it sent `last`.
    pub(super) fn reads_between(&self, first: &Write, last: &Write) -> Vec<&Read> {
        let first_end = first.call.ended_at().unwrap_or(first.call.sent_at);
        let start = self.reads.partition_point(|read| read.lookup.at < first_end);
        self.reads[start..].iter().take(LOOKUPS_MAX).take_while(|read| read.lookup.at < last.call.sent_at).collect()
    }
}

/// A hash of the command that a read runs. `None` if it runs none, or if `--read-tool` says that it only reads.
fn unrecognised_command(tool: &ToolUse) -> Option<Fingerprint> {
    if !tool.is_command() || tool.is_access_from_user {
        return None;
    }
    let fingerprints = tool.payload.arguments.as_ref()?.payload?;
    Some(fingerprints.stable)
}
