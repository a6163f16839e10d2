//! Counts the tool calls that are in an unknown format, so that none is dropped silently.
//!
//! This module searches each [record](super) for [declared calls and lookalikes](super::call_search). If it finds
//! three, and the reader of the log's format returned two, one call is *unread*.

use std::collections::HashSet;

use serde_json::Value;

use super::call_search::{Search, call_id, find_calls};
use super::{Entry, ParsedRecord};
use crate::evidence::Fingerprint;

/// How models write a call as text.
const CALL_TAGS: [&str; 5] = ["<tool_call>", "<function_calls>", "<function=", "<use_mcp_tool>", "<execute_command>"];

#[derive(Debug, Default)]
pub(super) struct UnreadCalls {
    /// The ids of all calls that the readers returned.
    read_ids: HashSet<Fingerprint>,
    /// If a reader missed any call of a record, the ids of all that record's calls are kept here. Those that never
    /// appear in `read_ids` are unread.
    candidate_ids: HashSet<Fingerprint>,
    unread_without_id: usize,
    /// How many things only hint at a call, such as `<tool_call>` in the model's text. They are reported as unread
    /// calls only if the readers return no call from the whole file.
    weak_signs: usize,
}

impl UnreadCalls {
    /// Compares a record with what was read from it. `parsed` is `None` if no reader understood the record.
    pub(super) fn add(&mut self, record: &Value, parsed: Option<&ParsedRecord>) {
        let entries = parsed.map_or(&[][..], |parsed| &parsed.entries);
        let mut read_count = 0;
        for entry in entries {
            if let Entry::Call(call) = entry {
                self.read_ids.insert(Fingerprint::of(call.id.as_str()));
                read_count += 1;
            } else if let Entry::AssistantMessage(text) = entry {
                self.weak_signs +=
                    text.lines().filter(|line| CALL_TAGS.iter().any(|tag| line.starts_with(tag))).count();
            }
        }

        // Ignore lookalikes if they could be false alarms. A recognised format, such as Claude Code's, may mention a
        // call again to report its progress. A plain `{"role": "user", "content": "Hi"}` fits several formats, so it
        // is parsed without a `format`.
        let is_recognised_format = parsed.is_some_and(|parsed| parsed.format.is_some());
        // A tool's result may hold any data.
        let has_result = entries.iter().any(|entry| matches!(entry, Entry::Result(_)));
        let may_have_false_lookalikes = is_recognised_format || has_result;
        let search = if may_have_false_lookalikes { Search::DECLARED } else { Search::WITH_LOOKALIKES };
        self.add_unread(&find_calls(record, search), read_count);
    }

    /// Searches a part of the file that is not a record, such as a `"metadata"` object beside the list of messages.
    /// `member` is that one field, wrapped in an object: `{"metadata": ...}`.
    pub(super) fn add_non_record(&mut self, member: &Value) {
        // No reader looks here, so a declared call is unread.
        let read_count = 0;
        self.add_unread(&find_calls(member, Search::DECLARED), read_count);

        // The widest search adds lookalikes, and also looks under keys that the others skip, such as `output`. Its
        // matches are weak signs, because they could be mere data, such as a benchmark's list of expected calls.
        self.weak_signs += find_calls(member, Search::WIDEST).len();
    }

    /// Takes the objects in one record that look like calls, and the number of calls that the reader returned.
    fn add_unread(&mut self, calls: &[&Value], read_count: usize) {
        let unread_count = calls.len().saturating_sub(read_count);
        if unread_count == 0 {
            return;
        }
        let ids: Vec<Fingerprint> = calls.iter().copied().filter_map(call_id).map(Fingerprint::of).collect();
        let calls_without_id = calls.len() - ids.len();

        // A call with an id is judged at the end of the file, because a later record may repeat it in a known format.
        self.candidate_ids.extend(ids);
        // Calls without an id cannot be told apart, so assume that as many as possible are unread. For example, if the
        // reader missed one call, and two calls have no id, one of the two counts as unread.
        self.unread_without_id += calls_without_id.min(unread_count);
    }

    /// The number of unread calls, once the whole file has been added. `renamed_ids` are the logged ids of the calls
    /// that a reader returned under another id.
    pub(super) fn count(&self, renamed_ids: impl Iterator<Item = Fingerprint>) -> usize {
        let renamed_ids: HashSet<Fingerprint> = renamed_ids.collect();
        let unread_with_id =
            self.candidate_ids.difference(&self.read_ids).filter(|id| !renamed_ids.contains(id)).count();
        let unread = unread_with_id + self.unread_without_id;
        let has_read_any_call = !self.read_ids.is_empty();
        if has_read_any_call {
            return unread;
        }
        // One call can be both unread and a weak sign, so adding the two numbers could count it twice.
        unread.max(self.weak_signs)
    }
}
