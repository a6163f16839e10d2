//! Counts the tool calls in a file's transcripts that the import could not check, so that it can tell the user.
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
    pub(in crate::import) fn calls_in_unknown_shape(&self) -> usize {
        let untraced_calls = self.traced_steps.untraced_calls();
        // If tools were traced, the messages only repeat the traced steps.
        if self.traced_steps.has_tools() {
            return untraced_calls;
        }
        let nameless_calls = self.conversations.iter().map(|conversation| conversation.nameless_calls).sum();
        // The three counts may include the same calls, so they are not added up.
        untraced_calls.max(nameless_calls).max(self.unread.count())
    }

    /// How many orphans are in conversations without a session id, which no other file can continue. A file that has
    /// such orphans, and no readable call, is refused.
    pub(in crate::import) fn calls_with_only_results(&self) -> usize {
        let standalone = self.conversations.iter().filter(|conversation| !conversation.has_session_id);
        standalone.map(|conversation| conversation.unexplained_orphans().count()).sum()
    }

    /// The line of each orphan whose call is in none of the logs. This is for a warning, once all files have been read.
    pub(in crate::import) fn lines_of_results_without_call(
        &self,
        calls: &CallIndex,
        options: &TrackedOptions,
    ) -> Vec<usize> {
        let mut lines = self.traced_steps.lines_of_results_without_call(options);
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

    /// How many commands were rerun. Traced steps are not searched for reruns, so even the messages that only repeat
    /// those steps count here.
    pub(in crate::import) fn rerun_commands(&self, options: &TrackedOptions) -> usize {
        let selected = self.conversations.iter().filter(|conversation| options.selects_trace(&conversation.id));
        selected.map(|conversation| conversation.rerun_commands).sum()
    }
}
