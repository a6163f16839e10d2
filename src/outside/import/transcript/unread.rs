//! Counts the tool calls that are in an unknown format, so that none is dropped silently.
//!
//! A *record* is one JSON line or message, and a *reader* is the parser for one log format. This module searches each
//! record for objects that look like a tool call. If it finds three, and the reader returned two, one call is *unread*.
//!
//! The evidence for a call varies in strength. A *weak sign* counts only if the readers find no call in the whole file.
//!
//! | Evidence | Example | In a record | Elsewhere in the file |
//! |---|---|---|---|
//! | A *declared* call | `{"type": "tool_use"}` | Counts | Counts |
//! | A *lookalike* | `{"tool": "pay", "args": {}}` | Counts, unless the record has a known format or a result | Is a weak sign |
//! | A tag in the model's text | `<tool_call>` | Is a weak sign | Is ignored |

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
    /// The ids of the calls that may be unread.
    candidate_ids: HashSet<Fingerprint>,
    unread_without_id: usize,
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

        // Lookalikes would give false alarms in two kinds of record. A known format may mention a call again, as in a
        // progress line. A tool's result may hold any data.
        let is_known_format = parsed.is_some_and(|parsed| parsed.format.is_some());
        let has_result = entries.iter().any(|entry| matches!(entry, Entry::Result(_)));
        let search = if is_known_format || has_result { Search::DECLARED } else { Search::WITH_LOOKALIKES };
        self.add_unread(&find_calls(record, search), read_count);
    }

    /// Searches a part of the file that is not a record, such as a `"metadata"` object beside the list of messages.
    /// `member` is that one field, wrapped in an object: `{"metadata": ...}`.
    pub(super) fn add_non_record(&mut self, member: &Value) {
        self.add_unread(&find_calls(member, Search::DECLARED), 0);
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

    /// The number of unread calls, once the whole file has been added.
    pub(super) fn count(&self) -> usize {
        let unread_with_id = self.candidate_ids.difference(&self.read_ids).count();
        let unread = unread_with_id + self.unread_without_id;
        // An unread call may also have counted as a weak sign, so the two numbers are not added up.
        if self.read_ids.is_empty() { unread.max(self.weak_signs) } else { unread }
    }
}
