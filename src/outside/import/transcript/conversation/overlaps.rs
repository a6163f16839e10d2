//! Drops the tasks that would report the same *finding*, such as a possible duplicate, a second time.
//!
//! Such tasks come from shell lines with several writes, and from scripts. The Codex agent's `exec` tool runs a
//! *script*, which can call other tools. Here, the agent runs a script twice. Each number is a tool call's index:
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

use std::collections::HashSet;

use super::{Conversation, ToolCallIndex, WaitingCall, Write, WriteIndices};
use crate::import::finding::FindingKind;
use crate::import::task::Task;

impl Conversation {
    /// Takes the writes of a call that Codex has just logged, such as call 5. If a script is running, marks the writes
    /// as made by that script.
    pub(super) fn link_to_running_script(&mut self, real_writes: WriteIndices) {
        let Some(guesses) = self.guesses_of_running_script() else { return };
        let script = self.writes[guesses.start].tool_call_index;
        for write in &mut self.writes[real_writes] {
            write.parent_script = Some(script);
        }
        for guess in &mut self.writes[guesses] {
            guess.is_superseded_guess = true;
        }
    }

    fn guesses_of_running_script(&self) -> Option<WriteIndices> {
        let latest_request = self.waiting_calls_by_id.get(&self.events.latest_request_id)?.last()?;
        // While a script runs, the model's latest request is either the script itself (`Writes`), or a request for more
        // of its output (`Poll`). Both variants hold the script's guesses.
        let (WaitingCall::Writes(writes) | WaitingCall::Poll(writes)) = latest_request else { return None };
        // Any code counts as a script here, even a shell line. A direct call of `pay` does not.
        let is_script = self.writes[writes.start].is_shell_or_code();
        if is_script { Some(writes.clone()) } else { None }
    }
}

/// Where the writes of one task came from.
pub(super) struct TaskOrigin {
    /// `[4, 6]` for the guesses, and `[5, 7]` for the real writes.
    tool_calls: Vec<ToolCallIndex>,
    /// `[]` for the guesses, and `[4, 6]` for the real writes.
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
    // Running `curl -d a=1 URL; curl -d b=2 URL` twice gives a task for `a` and a task for `b`. Both tasks have the
    // same tool calls, so only the first task is kept. But a harmless `a` must not hide a finding for `b`, so
    // `has_finding` is compared too.
    let mut seen = HashSet::new();
    let distinct = tasks.filter(|(task, origin)| seen.insert((origin.tool_calls.clone(), has_finding(task))));
    emit_preferring_real_writes(distinct, emit);
}

/// Holds back the tasks of superseded guesses, and emits them only if they add a finding.
fn emit_preferring_real_writes(tasks: impl Iterator<Item = (Task, TaskOrigin)>, emit: &mut dyn FnMut(Task)) {
    let mut scripts_with_real_finding = HashSet::new();
    let mut guesses_with_finding = Vec::new();
    for (task, origin) in tasks {
        let has_real_writes = !origin.parent_scripts.is_empty();
        if has_real_writes && has_finding(&task) {
            scripts_with_real_finding.extend(origin.parent_scripts);
        }

        if !origin.has_only_superseded_guesses {
            emit(task);
        } else if has_finding(&task) {
            // The tool call of a guess is the script itself.
            let scripts = origin.tool_calls;
            guesses_with_finding.push((task, scripts));
        }
    }

    // The real writes may be incomplete. Suppose that a script calls `reserve`, which is logged, and then `pay`, which
    // hangs and is never logged. Only a guess shows that payment. So if the real writes gave no finding, the import
    // falls back on the guesses.
    for (task, scripts) in guesses_with_finding {
        let is_already_reported = scripts.iter().any(|script| scripts_with_real_finding.contains(script));
        if !is_already_reported {
            emit(task);
        }
    }
}

fn has_finding(task: &Task) -> bool {
    FindingKind::of(task).is_some()
}
