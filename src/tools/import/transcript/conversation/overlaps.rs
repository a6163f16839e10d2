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
use crate::evidence::Fingerprint;
use crate::import::finding::FindingKind;
use crate::import::open_call::unsettled_calls;
use crate::import::task::{Call, Task};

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
/// one of them has a finding, both are kept, so that the finding is not lost. The same holds for an open call.
fn drop_tasks_with_same_tool_calls(
    tasks: impl Iterator<Item = (Task, TaskOrigin)>,
) -> impl Iterator<Item = (Task, TaskOrigin)> {
    let mut seen = HashSet::new();
    tasks.filter(move |(task, origin)| {
        // Another conversation may yet settle an open call by its key, so the keys must be equal too.
        // A write that its line may have resent fails a check, which another open call of that line need not.
        let facts = |index: usize| {
            let call = &task.calls[index];
            (index, call.key.text(), call.context.as_ref().is_some_and(|context| context.may_have_resent))
        };
        let open: Vec<_> = unsettled_calls(task).into_iter().map(facts).collect();
        seen.insert((origin.tool_calls.clone(), has_finding(task), Fingerprint::of(open)))
    })
}

/// Emits the tasks, but a task of superseded guesses only if it has a finding and its scripts' real writes have none.
///
/// That can happen if the log lacks some real writes. For example, a script calls `reserve`, which is logged, and then
/// `pay`, which hangs and is never logged. Only the guesses then show that `pay` was repeated.
/// Likewise, a guess with an open call is emitted, unless a real write of its script ended ambiguously.
fn emit_preferring_real_writes(tasks: impl Iterator<Item = (Task, TaskOrigin)>, emit: &mut dyn FnMut(Task)) {
    let mut scripts_with_real_finding = HashSet::new();
    let mut scripts_with_ambiguous_write: HashSet<ToolCallIndex> = HashSet::new();
    // The guesses with a finding or an open call wait here until all real writes have been seen.
    let mut guesses = Vec::new();
    for (task, origin) in tasks {
        if task.calls.iter().any(Call::is_ambiguous) {
            scripts_with_ambiguous_write.extend(&origin.parent_scripts);
        }
        // If the real writes 5 and 7 have a finding, this notes the scripts 4 and 6.
        if has_finding(&task) {
            scripts_with_real_finding.extend(origin.parent_scripts);
        }

        if !origin.has_only_superseded_guesses {
            emit(task);
        } else if has_finding(&task) || !unsettled_calls(&task).is_empty() {
            // The tool call of a guess is the script itself.
            let scripts = origin.tool_calls;
            guesses.push((task, scripts));
        }
    }

    for (task, scripts) in guesses {
        let is_already_reported = scripts.iter().any(|script| scripts_with_real_finding.contains(script));
        let is_unexplained = |index: &usize| !scripts_with_ambiguous_write.contains(&scripts[*index]);
        if !is_already_reported && (has_finding(&task) || unsettled_calls(&task).iter().any(is_unexplained)) {
            emit(task);
        }
    }
}

fn has_finding(task: &Task) -> bool {
    FindingKind::of(task).is_some()
}
