//! Counts the tool calls in a file's transcripts that the import could not check, so that it can tell the user.
//!
//! Platforms such as Langfuse export each action of an agent as a *traced step*. One export may hold both traced steps
//! and chat messages for the same tool calls. The import then checks the steps, and treats the messages as a copy.
//!
//! | Gap | Example |
//! |---|---|
//! | An *untraced* call | In a Langfuse export, the model asks for `pay`, but no traced step ran that tool. |
//! | A *nameless* call | `{"type": "tool_use", "id": "a"}` is in a known format, but names no tool. |
//! | An *unread* call | `{"tool": "pay", "args": {}}` looks like a call, but is in no known format. |
//! | An *orphan* | A result answers the call `a`, but its conversation has no such call. |
//! | A *rerun* command | `make` times out and runs again. The import sees no write in it, but there may be one. |

use super::{CallIndex, Transcripts};
use crate::import::options::TrackedOptions;

impl Transcripts {
    /// How many calls are untraced, nameless or unread.
    pub(in crate::import) fn unchecked_call_count(&self) -> usize {
        let untraced_calls = self.traced_steps.untraced_calls();
        // Nameless and unread calls come from chat messages. They do not matter if the messages are only a copy.
        if self.traced_steps.has_tools() {
            return untraced_calls;
        }
        let nameless_calls = self.conversations.iter().map(|conversation| conversation.nameless_calls).sum();
        // The three counts may include the same calls, so they are not added up.
        untraced_calls.max(nameless_calls).max(self.unread.count())
    }

    /// How many orphans are in *standalone* conversations. A standalone conversation has no session id, so no other
    /// file can continue it.
    pub(in crate::import) fn standalone_orphan_count(&self) -> usize {
        let standalone = self.conversations.iter().filter(|conversation| !conversation.has_session_id);
        standalone.map(|conversation| conversation.orphans_to_report().count()).sum()
    }

    /// The line of each orphan whose call is in none of the logs. This is for a warning, once all files have been read.
    pub(in crate::import) fn orphan_result_lines(&self, calls: &CallIndex, options: &TrackedOptions) -> Vec<usize> {
        let mut lines = self.traced_steps.orphan_result_lines(options);
        for conversation in self.conversations_to_check() {
            // The user can limit the import to one trace. In a transcript, a session counts as a trace.
            if options.selects_trace(&conversation.session_name) {
                let orphans = conversation.orphans_to_report();
                lines.extend(
                    orphans.filter(|orphan| !calls.has_call_elsewhere(conversation, orphan)).map(|orphan| orphan.line),
                );
            }
        }
        lines
    }

    /// How many commands were rerun. This count comes only from chat messages, so it includes the messages that are a
    /// copy of traced steps.
    pub(in crate::import) fn rerun_commands(&self, options: &TrackedOptions) -> usize {
        let selected =
            self.conversations.iter().filter(|conversation| options.selects_trace(&conversation.session_name));
        selected.map(|conversation| conversation.rerun_commands).sum()
    }
}
