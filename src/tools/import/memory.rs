//! Keeps an import below 2 GB, by limiting what is read and how many findings are listed.
//!
//! Memory is measured by *weight*. Each record has a *base weight*, and every 512 bytes of text add 1. The limit
//! applies to the total:
//!
//! | Record | Base weight | Bytes of text | Total weight |
//! |---|--:|--:|--:|
//! | An ordinary span or event | 1 | 0 | 1 |
//! | A tool call with long arguments | 2 | 1,024 | 4 |
//!
//! The sizes here are estimates. `benches/import_memory.py` checks them against the real program at its limits.

use super::error::ImportError;
use super::finding::ITEMS_PER_FINDING_MAX;
use super::task::{Call, Task};
use super::tool::ToolUse;

/// The most ordinary spans or events that one import keeps. A tool call takes more memory, so fewer of those fit.
pub const RECORDS_MAX: usize = WEIGHT_MAX;
/// The limit on the total weight, which includes text.
pub(super) const WEIGHT_MAX: usize = 1_200_000;
/// The most bytes of arguments and other text that one import keeps.
pub(super) const TEXT_BYTES_MAX: usize = 512 << 20;
const TEXT_BYTES_PER_WEIGHT: usize = 512;
/// The base weight of a span, event or call already covers this many bytes of its ids, path and key.
const INCLUDED_NAME_BYTES: usize = 160;
/// The base weight of a tool call already covers this many bytes in each of its lists of hashes.
const INCLUDED_HASH_BYTES: usize = 128;
/// The base weight of a tool call or a HAR entry.
pub(super) const CALL_WEIGHT: usize = 2;
/// The base weight of a conversation, without its calls.
pub(super) const CONVERSATION_WEIGHT: usize = 2;
/// The base weight of a traced step of Langfuse or `LangSmith`, which may need a conversation of its own.
pub(super) const TRACED_STEP_WEIGHT: usize = 4;
/// The most memory that the listed findings and their output may take.
pub(super) const FINDINGS_BYTES_MAX: usize = 512 << 20;
/// The most memory that the listed open calls and their output may take.
pub(super) const OPEN_CALLS_BYTES_MAX: usize = 384 << 20;
/// A finding's text is held in the task, in its masked form, in the finding, and in an output buffer. The buffer counts
/// twice, because it may be half empty.
const TEXT_COPIES: usize = 5;

/// How much an import keeps in memory.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MemoryUsage {
    /// Summed over all records.
    pub base_weight: usize,
    pub text_bytes: usize,
}

impl MemoryUsage {
    pub(super) const fn since(self, before: Self) -> Self {
        Self { base_weight: self.base_weight - before.base_weight, text_bytes: self.text_bytes - before.text_bytes }
    }

    /// Counts a tool call in a transcript, without its arguments and its result.
    pub(super) fn count_tool_call(&mut self, id: &str) {
        self.base_weight += CALL_WEIGHT;
        self.text_bytes += bytes_for_long_names([id]);
    }

    /// Counts the writes of one tool call, of which a shell command can have several. Its base weight covers one.
    pub(super) fn count_writes(&mut self, writes: &[ToolUse]) {
        self.base_weight += CALL_WEIGHT * (writes.len() - 1);
        for write in writes {
            self.text_bytes += bytes_for_long_names([&write.tool_name, write.payload.key.text().unwrap_or_default()]);
            self.text_bytes += write.payload.arguments.as_ref().map_or(0, |arguments| arguments.stored_bytes());
            self.text_bytes += bytes_for_many_hashes(write.outline.stored_bytes());
        }
    }

    pub(super) const fn add(&mut self, more: Self) -> Result<(), ImportError> {
        self.base_weight += more.base_weight;
        self.text_bytes += more.text_bytes;
        let total_weight = self.base_weight + self.text_bytes / TEXT_BYTES_PER_WEIGHT;
        if total_weight > WEIGHT_MAX || self.text_bytes > TEXT_BYTES_MAX {
            Err(ImportError::TooManyRecords)
        } else {
            Ok(())
        }
    }
}

/// The bytes by which one record's ids, path and key exceed [`INCLUDED_NAME_BYTES`]. Only those count as text.
pub(super) fn bytes_for_long_names<'a>(names: impl IntoIterator<Item = &'a str>) -> usize {
    names.into_iter().map(str::len).sum::<usize>().saturating_sub(INCLUDED_NAME_BYTES)
}

/// The bytes by which the hashes of a payload's values, or of a result's ids, exceed [`INCLUDED_HASH_BYTES`].
pub(super) const fn bytes_for_many_hashes(bytes: usize) -> usize {
    bytes.saturating_sub(INCLUDED_HASH_BYTES)
}

/// How many of these tasks can be listed as findings. The first task that exceeds the budget is still included.
pub(super) fn findings_that_fit<'a>(tasks: impl Iterator<Item = &'a Task>, budget_bytes: usize) -> usize {
    let mut used = 0;
    let mut count = 0;
    for task in tasks {
        if used > budget_bytes {
            break;
        }
        used += finding_bytes(task);
        count += 1;
    }
    count
}

/// A finding can be a hundred times larger than its lines in the log, because it holds their arguments as parsed JSON.
fn finding_bytes(task: &Task) -> usize {
    const TASK_BYTES: usize = 3_000;
    let texts = [Some(&*task.operation), task.trace_or_session_id.as_deref(), task.last_message.as_deref()];
    TASK_BYTES
        + bytes_of_all_copies(&texts)
        + task.calls.iter().take(ITEMS_PER_FINDING_MAX).map(call_bytes).sum::<usize>()
        + task.lookups.iter().map(|lookup| bytes_of_all_copies(&[Some(&lookup.operation)])).sum::<usize>()
}

/// The memory for listing a task's only call.
pub(super) fn lone_call_bytes(task: &Task) -> usize {
    call_bytes(&task.calls[0]) + bytes_of_all_copies(&[Some(&task.operation), task.trace_or_session_id.as_deref()])
}

fn call_bytes(call: &Call) -> usize {
    const CALL_BYTES: usize = 1_000;
    let argument_bytes = match &call.arguments {
        Some(arguments) => arguments.tree_bytes() + TEXT_COPIES * arguments.stored_bytes(),
        None => 0,
    };
    CALL_BYTES + argument_bytes + bytes_of_all_copies(&[call.key.text(), call.result_excerpt.as_deref()])
}

fn bytes_of_all_copies(texts: &[Option<&str>]) -> usize {
    TEXT_COPIES * texts.iter().flatten().map(|text| text.len()).sum::<usize>()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_record_beyond_a_limit_is_refused() {
        let of = |base_weight, text_bytes| MemoryUsage { base_weight, text_bytes };
        for (at_limit, one_more) in [
            (of(1_200_000, 0), of(1, 0)),
            (of(1, 512 << 20), of(0, 1)),
            (of(1_000_000, 200_000 * 512), of(1, 0)),
            (of(1_000_000, 200_000 * 512), of(0, 512)),
        ] {
            let mut usage = MemoryUsage::default();
            usage.add(at_limit).unwrap();
            assert!(usage.add(one_more).unwrap_err().to_string().contains("the limit of 1,200,000"));
        }
    }
}
