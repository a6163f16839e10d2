//! Counts the tool calls in a file's transcripts that the import could not check, so that it can tell the user.
//!
//! A file may log tool calls in two ways. A *conversation* has them in chat messages. Platforms such as Langfuse export
//! each action of an agent as a *traced step*. If an export has both, the import checks the steps, and treats the
//! conversation as a copy of the steps.
//!
//! There are three kinds of gap: a call that could not be read, a result whose call is missing, and a command such as
//! `make` that ran again after a timeout, but has no recognised write.

use super::{ConversationCountsByCall, Transcripts};
use crate::import::options::TrackedOptions;

impl Transcripts {
    /// How many calls the file mentions without the import being able to read them.
    pub(in crate::import) fn unread_call_count(&self) -> usize {
        // For example, the model asks for `pay`, but no traced step ran that tool.
        let untraced_calls = self.traced_steps.untraced_call_count();
        let messages_are_copy_of_steps = self.traced_steps.has_tools();
        if messages_are_copy_of_steps {
            return untraced_calls;
        }

        // For example, a message has `{"type": "tool_use", "id": "a"}`, which names no tool.
        let nameless_calls = self.conversations.all.iter().map(|conversation| conversation.nameless_call_count).sum();
        // For example, a message has `{"tool": "pay", "args": {}}`, which looks like a call.
        let calls_in_unknown_format = self.unread.count();
        // The three counts may include the same calls, so they are not added up.
        untraced_calls.max(nameless_calls).max(calls_in_unknown_format)
    }

    /// The line numbers of the orphans to warn about. An *orphan* is a result whose call is not in its conversation.
    /// A session can continue in another file, so the call is first looked up in `calls`, which covers all files.
    pub(in crate::import) fn orphan_result_lines(
        &self,
        calls: &ConversationCountsByCall,
        options: &TrackedOptions,
    ) -> Vec<usize> {
        let mut lines = self.traced_steps.orphan_result_lines(options);
        for conversation in self.conversations_except_trace_copies() {
            // With `--trace ID`, the user can restrict the import to one session.
            if options.selects_trace(&conversation.session_name) {
                let orphans = conversation.orphans_to_report();
                let without_call = orphans.filter(|orphan| !calls.has_call_elsewhere(conversation, orphan));
                lines.extend(without_call.map(|orphan| orphan.line));
            }
        }
        lines
    }

    /// How many results lack their call in the conversations that have no session id. No other file can continue such
    /// a conversation, so the call cannot be elsewhere. [`Self::orphan_result_lines`] may list the same results.
    pub(in crate::import) fn sessionless_results_without_call(&self) -> usize {
        let sessionless = self.conversations.all.iter().filter(|conversation| !conversation.has_session_id);
        sessionless.map(|conversation| conversation.orphans_to_report().count()).sum()
    }

    /// How many commands, such as `make`, timed out and ran again. The import sees no write in these commands, but
    /// there may be one.
    pub(in crate::import) fn rerun_command_count(&self, options: &TrackedOptions) -> usize {
        // Traced steps have no count of reruns. So every conversation is used here, even a copy of the steps.
        let selected =
            self.conversations.all.iter().filter(|conversation| options.selects_trace(&conversation.session_name));
        selected.map(|conversation| conversation.rerun_command_count).sum()
    }
}
