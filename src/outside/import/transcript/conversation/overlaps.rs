//! Drops the tasks that would report the same *finding*, such as a possible duplicate, a second time.
//!
//! Tasks can overlap because one tool call, such as a shell line or a script, may make several writes. Here, a tool
//! call is identified by its index in the conversation.
//!
//! The script `exec "tools.pay(...)"` can also show one payment twice: as a write that the import *guesses* from its
//! source, and as the *real call* of `pay`, which Codex logs too.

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
    /// If scripts made those tool calls, the tool calls that ran the scripts.
    parent_scripts: Vec<usize>,
    /// Whether all writes were guessed from the source of scripts whose real calls are in the log too.
    is_guess_beside_real_calls: bool,
}

impl Candidate {
    pub(super) fn new(writes: Vec<Write>, build_task: impl FnOnce(Vec<Write>) -> Task) -> Self {
        let tool_calls = writes.iter().map(|write| write.tool_call_index).collect();
        let parent_scripts = writes.iter().filter_map(|write| write.parent_script).collect();
        let is_guess_beside_real_calls = writes.iter().all(|write| write.is_from_script_with_logged_calls);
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
    // Running `curl -d a=1 URL; curl -d b=2 URL` twice gives a task for `a` and one for `b`. Both findings would point
    // at the same two tool calls. So of such tasks, keep only the first with a finding and the first without one.
    let mut seen = HashSet::new();
    let distinct = candidates.filter(|candidate| seen.insert((candidate.tool_calls.clone(), candidate.has_finding)));
    emit_preferring_real_calls(distinct, emit);
}

/// Real calls are more reliable, but one that never ends is not logged. So a guess is emitted only if it has a finding,
/// and the real calls of its scripts have none.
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
