//! Links a write in a transcript to the script that made it.
//!
//! The Codex agent can run a script that calls other tools. The import then sees one payment twice:
//!
//! ```text
//! exec "tools.pay(...)"    the script, from whose source code the import guesses a write
//! pay                      the real write, which Codex logs while the script runs
//! ```
//!
//! Real writes are more reliable. So once the log shows any real write of a script, all that script's guesses are
//! *superseded*: they are kept only as a fallback.

use super::{Conversation, WaitingCall, WriteRange};

impl Conversation {
    /// Does nothing if no script is running. `real_writes` are indices into `self.writes`.
    pub(super) fn supersede_guesses_of_running_script(&mut self, real_writes: WriteRange) {
        let Some(guesses) = self.guesses_of_running_script() else { return };
        let script = self.writes[guesses.start].tool_call_index;
        for write in &mut self.writes[real_writes] {
            write.parent_script = Some(script);
        }
        for guess in &mut self.writes[guesses] {
            guess.is_superseded_guess = true;
        }
    }

    fn guesses_of_running_script(&self) -> Option<WriteRange> {
        let latest_request = self.waiting_calls_by_id.get(&self.seen_calls.latest_request_id)?.last()?;
        // A script is running if the model's latest request either started it (`Writes`), or asks for more of its
        // output (`Poll`).
        let (WaitingCall::Writes(writes) | WaitingCall::Poll(writes)) = latest_request else { return None };
        // The request could also be a direct call of a tool such as `pay`.
        let is_script = self.writes[writes.start].is_shell_or_code();
        if is_script { Some(writes.clone()) } else { None }
    }
}
