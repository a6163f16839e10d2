//! Drops the tasks that would report the same *finding*, such as a possible duplicate, a second time.
//!
//! Such tasks come from *scripts*: shell lines or other code that a tool runs. Repeating a script is one mistake, but
//! it can give several tasks.

use std::collections::HashSet;

use super::{ToolCallIndex, Write};
use crate::import::finding::FindingKind;
use crate::import::task::Task;

/// Passes the tasks to `emit`, except those that overlap with another.
pub(super) fn emit_distinct(tasks: impl Iterator<Item = (Task, TaskOrigin)>, emit: &mut dyn FnMut(Task)) {
    // Running `curl -d a=1 URL; curl -d b=2 URL` twice gives a task for `a` and a task for `b`, with the same tool
    // calls. Keep only the first. But if just one of them has a finding, keep both, so that the finding is not lost.
    let mut seen = HashSet::new();
    let distinct = tasks.filter(|(task, origin)| seen.insert((origin.tool_calls.clone(), has_finding(task))));

    emit_preferring_real_writes(distinct, emit);
}

/// A script that calls another tool gives two tasks for one payment. Each number here is a tool call's index:
///
/// ```text
/// 4  exec "tools.pay(...)"    a script, from whose source code the import guesses a write
/// 5  pay                      the real write, which supersedes that guess
/// 6  exec "tools.pay(...)"    the retry
/// 7  pay                      its real write
/// ```
///
/// The task of the real writes 5 and 7 is always emitted. The task of the guesses 4 and 6 would count the payment
/// again, so it is emitted only if it adds a finding.
fn emit_preferring_real_writes(tasks: impl Iterator<Item = (Task, TaskOrigin)>, emit: &mut dyn FnMut(Task)) {
    let mut reported_scripts = HashSet::new();
    let mut guessed_findings = Vec::new();
    for (task, origin) in tasks {
        if !origin.parent_scripts.is_empty() && has_finding(&task) {
            reported_scripts.extend(origin.parent_scripts);
        }

        if !origin.has_only_superseded_guesses {
            emit(task);
        } else if has_finding(&task) {
            let scripts = origin.tool_calls;
            guessed_findings.push((task, scripts));
        }
    }

    // Guesses can add a finding, because the log may lack some real writes. For example, a script calls `reserve`,
    // which is logged, and then `pay`, which hangs and is never logged.
    for (task, scripts) in guessed_findings {
        let is_already_reported = scripts.iter().any(|script| reported_scripts.contains(script));
        if !is_already_reported {
            emit(task);
        }
    }
}

fn has_finding(task: &Task) -> bool {
    FindingKind::of(task).is_some()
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
