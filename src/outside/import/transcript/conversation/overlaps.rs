//! Drops the tasks that would report the same *finding*, such as a possible duplicate, a second time.
//!
//! Such tasks come from *scripts*: shell lines or other code that a tool runs. A script may make several writes. In the
//! Codex agent, it may also call other tools. Here, Codex runs a script twice. Each number is a tool call's index:
//!
//! ```text
//! 4  exec "tools.pay(...)"    a script, from whose source code the import *guesses* a write
//! 5  pay                      the *real write* that script 4 makes
//! 6  exec "tools.pay(...)"    the retry
//! 7  pay                      the real write that script 6 makes
//! ```
//!
//! This payment gives two tasks: the guesses 4 and 6, and the real writes 5 and 7. Real writes are more reliable. So
//! once the log shows any real write of a script, that script's guesses are *superseded*: they are only a fallback.
//!
//! Tasks also overlap if a script makes several writes. Running `curl -d a=1 URL; curl -d b=2 URL` twice gives a task
//! for `a` and a task for `b`, with the same tool calls. The user should see one finding for that repeated command.

use std::collections::HashSet;

use super::{Conversation, ToolCallIndex, WaitingCall, Write, WriteRange};
use crate::import::finding::FindingKind;
use crate::import::task::Task;

impl Conversation {
    /// If a script is running, marks `real_writes` as made by that script, and marks its guesses as superseded.
    /// In the example, this links write 5 to script 4.
    pub(super) fn link_to_running_script(&mut self, real_writes: WriteRange) {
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
        let latest_request = self.waiting_calls_by_id.get(&self.events.latest_request_id)?.last()?;
        // A script is running if the model's latest request either started it (`Writes`), or asks for more of its
        // output (`Poll`).
        let (WaitingCall::Writes(writes) | WaitingCall::Poll(writes)) = latest_request else { return None };
        // The request could also be a direct call of a tool such as `pay`.
        let is_script = self.writes[writes.start].is_shell_or_code();
        if is_script { Some(writes.clone()) } else { None }
    }
}

/// Where the writes of one task came from.
pub(super) struct TaskOrigin {
    /// The tool call of each write. In the example, that is `[4, 6]` for the guesses, and `[5, 7]` for the real writes.
    tool_calls: Vec<ToolCallIndex>,
    /// The scripts that made those tool calls: `[4, 6]` for the real writes. It is empty if the model made the calls.
    parent_scripts: Vec<ToolCallIndex>,
    has_only_superseded_guesses: bool,
}

impl TaskOrigin {
    pub(super) fn of(writes: &[Write]) -> Self {
        Self {
            tool_calls: writes.iter().map(|write| write.tool_call_index).collect(),
            parent_scripts: writes.iter().filter_map(|write| write.parent_script).collect(),
            has_only_superseded_guesses: writes.iter().all(|write| write.is_superseded_guess),
        }
    }
}

/// Passes the tasks to `emit`, except those that overlap with another.
pub(super) fn emit_distinct(tasks: impl Iterator<Item = (Task, TaskOrigin)>, emit: &mut dyn FnMut(Task)) {
    let mut seen = HashSet::new();
    let mut reported_scripts = HashSet::new();
    let mut fallbacks = Vec::new();
    for (task, origin) in tasks {
        let has_finding = FindingKind::of(&task).is_some();

        // Of the tasks with the same tool calls, such as `a` and `b`, keep only the first. But if just one of them has
        // a finding, keep both, so that it is not lost.
        let is_first = seen.insert((origin.tool_calls.clone(), has_finding));
        if !is_first {
            continue;
        }

        // A finding for the real writes 5 and 7 also covers the scripts 4 and 6.
        if has_finding {
            reported_scripts.extend(origin.parent_scripts);
        }
        if origin.has_only_superseded_guesses {
            if has_finding {
                // The tool call of a guess is the script itself.
                let scripts = origin.tool_calls;
                fallbacks.push((task, scripts));
            }
            continue;
        }
        emit(task);
    }

    // Fall back on a script's guesses if its real writes gave no finding, because the log may lack some real writes.
    // For example, a script calls `reserve`, which is logged, and then `pay`, which hangs and is never logged.
    for (task, scripts) in fallbacks {
        let is_already_reported = scripts.iter().any(|script| reported_scripts.contains(script));
        if !is_already_reported {
            emit(task);
        }
    }
}
