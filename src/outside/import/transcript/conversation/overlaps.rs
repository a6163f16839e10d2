//! Drops the tasks that would report the same *finding*, such as a possible duplicate, a second time.
//!
//! Tasks can overlap because one tool call, such as a shell line or a script, may make several writes. Here, a tool
//! call is identified by its index in the conversation.
//!
//! Codex's `exec` tool runs a script that can call other tools. Suppose that the agent runs such a script twice:
//!
//! ```text
//! 4  exec "tools.pay(...)"    a script
//! 5  pay                      the *real call* that script 4 makes
//! 6  exec "tools.pay(...)"    the retry
//! 7  pay                      the real call that script 6 makes
//! ```
//!
//! The import also guesses writes from a script's source code, so this payment gives two tasks:
//!
//! | Task | `tool_calls` | `parent_scripts` |
//! |---|---|---|
//! | The *guess* | `[4, 6]`, the scripts themselves | `[]` |
//! | The real calls | `[5, 7]` | `[4, 6]` |
//!
//! Real calls are more reliable. A guess is *superseded* if the log has a real call for each of its scripts, as here.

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
    is_superseded_guess: bool,
}

impl Candidate {
    /// Notes where the writes came from, before `build_task` consumes them.
    pub(super) fn new(writes: Vec<Write>, build_task: impl FnOnce(Vec<Write>) -> Task) -> Self {
        let tool_calls = writes.iter().map(|write| write.tool_call_index).collect();
        let parent_scripts = writes.iter().filter_map(|write| write.parent_script).collect();
        let is_superseded_guess = writes.iter().all(|write| write.is_superseded_guess);
        let task = build_task(writes);
        Self { has_finding: FindingKind::of(&task).is_some(), task, tool_calls, parent_scripts, is_superseded_guess }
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

/// Emits every task that is not a superseded guess. Then emits the superseded guesses that add a finding.
fn emit_preferring_real_calls(candidates: impl Iterator<Item = Candidate>, emit: &mut dyn FnMut(Task)) {
    let mut reported_scripts = HashSet::new();
    let mut superseded_with_finding = Vec::new();
    for candidate in candidates {
        if candidate.has_finding {
            reported_scripts.extend(candidate.parent_scripts.iter().copied());
        }
        if !candidate.is_superseded_guess {
            emit(candidate.task);
        } else if candidate.has_finding {
            superseded_with_finding.push(candidate);
        }
    }

    // A real call that never ends is not logged. So a guess may show a finding that the real calls miss.
    for guess in superseded_with_finding {
        let is_reported = guess.tool_calls.iter().any(|script| reported_scripts.contains(script));
        if !is_reported {
            emit(guess.task);
        }
    }
}
