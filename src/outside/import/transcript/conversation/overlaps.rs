//! Drops the tasks that would report the same *finding*, such as a possible duplicate, a second time.
//!
//! Tasks can overlap because one tool call, such as a shell line or a script, may make several writes. Here, a tool
//! call is identified by its index in the conversation.
//!
//! Codex's `exec` tool runs a script that can call other tools, so one payment can appear twice. Suppose that tool call
//! 4 is `exec "tools.pay(...)"`, and tool call 5 is the `pay` that this script makes:
//!
//! | Task | Comes from | `tool_calls` | `parent_scripts` |
//! |---|---|---|---|
//! | The *guess* | The script's source code | `[4]` | `[]` |
//! | The *real call* | Codex's log entry for `pay` | `[5]` | `[4]` |

use std::collections::HashSet;

use super::Write;
use crate::import::finding::FindingKind;
use crate::import::task::Task;

/// A task, and where its writes came from.
pub(super) struct Candidate {
    task: Task,
    has_finding: bool,
    /// The tool call of each write.
    tool_calls: Vec<usize>,
    /// For each real call, the index of the script that made it.
    parent_scripts: Vec<usize>,
    /// Whether the task is a guess, and the log also has real calls of each of its scripts.
    is_guess_beside_real_calls: bool,
}

impl Candidate {
    /// Notes where the writes came from, before `build_task` consumes them.
    pub(super) fn new(writes: Vec<Write>, build_task: impl FnOnce(Vec<Write>) -> Task) -> Self {
        let tool_calls = writes.iter().map(|write| write.tool_call_index).collect();
        let parent_scripts = writes.iter().filter_map(|write| write.parent_script).collect();
        let is_guess_beside_real_calls = writes.iter().all(|write| write.is_guess_beside_real_calls);
        let task = build_task(writes);
        Self {
            has_finding: FindingKind::of(&task).is_some(),
            task,
            tool_calls,
            parent_scripts,
            is_guess_beside_real_calls,
        }
    }
}

pub(super) fn emit_distinct(candidates: impl Iterator<Item = Candidate>, emit: &mut dyn FnMut(Task)) {
    // Running `curl -d a=1 URL; curl -d b=2 URL` twice gives a task for `a` and a task for `b`. Both tasks point at the
    // same two tool calls, so only the first is kept. `has_finding` is compared too, so that a harmless `a` cannot hide
    // a finding for `b`.
    let mut seen = HashSet::new();
    let distinct = candidates.filter(|candidate| seen.insert((candidate.tool_calls.clone(), candidate.has_finding)));
    emit_preferring_real_calls(distinct, emit);
}

/// Real calls are more reliable than guesses, but a real call that never ends is not logged. So a guess is emitted only
/// if it has a finding, and the real calls of its scripts have no finding.
fn emit_preferring_real_calls(candidates: impl Iterator<Item = Candidate>, emit: &mut dyn FnMut(Task)) {
    let mut reported_scripts = HashSet::new();
    let mut guesses_with_finding = Vec::new();
    for candidate in candidates {
        if candidate.has_finding {
            reported_scripts.extend(candidate.parent_scripts.iter().copied());
        }
        if !candidate.is_guess_beside_real_calls {
            emit(candidate.task);
        } else if candidate.has_finding {
            guesses_with_finding.push(candidate);
        }
    }

    for guess in guesses_with_finding {
        // The tool calls of a guess are the scripts themselves.
        let is_reported = guess.tool_calls.iter().any(|script| reported_scripts.contains(script));
        if !is_reported {
            emit(guess.task);
        }
    }
}
