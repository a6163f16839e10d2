//! Drops the tasks that would report the same [finding](crate::import::Finding) a second time.
//!
//! Such tasks come from *scripts*: shell lines or other code that a tool runs. Repeating a script is one mistake, but
//! it can give several tasks, in two ways.
//!
//! First, a script may have several writes. Running `curl -d a=1 URL; curl -d b=2 URL` twice gives a task for `a` and a
//! task for `b`.
//!
//! Second, a script may call another tool, so that the import sees one payment twice. These four numbered tool calls
//! give a task of the guesses 4 and 6, and a task of the real writes 5 and 7:
//!
//! ```text
//! 4  exec "tools.pay(...)"    a script, from whose source code the import guesses a write
//! 5  pay                      the real write, which supersedes that guess
//! 6  exec "tools.pay(...)"    the retry
//! 7  pay                      its real write
//! ```

use std::collections::HashSet;

use super::{ToolCallIndex, Write};
use crate::import::finding::FindingKind;
use crate::import::task::Task;

/// Where the writes of one task came from.
pub(super) struct TaskOrigin {
    /// The tool call of each write: `[4, 6]` for the guesses, and `[5, 7]` for the real writes.
    tool_calls: Vec<ToolCallIndex>,
    /// The scripts that made those tool calls: `[4, 6]` for the real writes. It is empty if the model made the calls.
    parent_scripts: Vec<ToolCallIndex>,
    /// True for the task of 4 and 6: each write is a guess from a script for which the log also has a real write.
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
    emit_preferring_real_writes(drop_tasks_with_same_tool_calls(tasks), emit);
}

/// Keeps the task for `a` and drops the task for `b`, because both show the same mistake: the line ran twice. If just
/// one of them has a finding, both are kept, so that the finding is not lost.
fn drop_tasks_with_same_tool_calls(
    tasks: impl Iterator<Item = (Task, TaskOrigin)>,
) -> impl Iterator<Item = (Task, TaskOrigin)> {
    let mut seen = HashSet::new();
    tasks.filter(move |(task, origin)| seen.insert((origin.tool_calls.clone(), has_finding(task))))
}

/// Emits the tasks, but a task of superseded guesses only if it has a finding and its scripts' real writes have none.
///
/// That can happen if the log lacks some real writes. For example, a script calls `reserve`, which is logged, and then
/// `pay`, which hangs and is never logged. Only the guesses then show that `pay` was repeated.
fn emit_preferring_real_writes(tasks: impl Iterator<Item = (Task, TaskOrigin)>, emit: &mut dyn FnMut(Task)) {
    let mut scripts_with_real_finding = HashSet::new();
    // The guesses with a finding wait here until all real writes have been seen.
    let mut guessed_findings = Vec::new();
    for (task, origin) in tasks {
        // If the real writes 5 and 7 have a finding, this notes the scripts 4 and 6.
        if has_finding(&task) {
            scripts_with_real_finding.extend(origin.parent_scripts);
        }

        if !origin.has_only_superseded_guesses {
            emit(task);
        } else if has_finding(&task) {
            // The tool call of a guess is the script itself.
            let scripts = origin.tool_calls;
            guessed_findings.push((task, scripts));
        }
    }

    for (task, scripts) in guessed_findings {
        let is_already_reported = scripts.iter().any(|script| scripts_with_real_finding.contains(script));
        if !is_already_reported {
            emit(task);
        }
    }
}

fn has_finding(task: &Task) -> bool {
    FindingKind::of(task).is_some()
}
