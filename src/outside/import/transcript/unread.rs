//! Counts the tool calls that no reader understood, so that none is dropped silently.

use std::collections::HashSet;

use serde_json::Value;

use super::Entry;
use crate::evidence::{Fingerprint, words};

/// Endings of the `type` of a tool call, without punctuation.
const CALL_TYPES: [&str; 5] = ["tooluse", "toolcall", "functioncall", "toolinvocation", "dynamictool"];
/// Members whose value is a tool call or a list of them.
pub(in crate::import) const CALL_KEYS: &str =
    "toolUse toolCall tool_call tool_calls toolCalls functionCall function_call toolInvocations";
/// Members that hold a call's data, or repeat earlier messages.
const SKIPPED_KEYS: &str = "input args arguments action output result response toolUseResult tool_use_result tools \
    normalizedMessages replacement_history additional_kwargs attachment";
const ID_KEYS: [&str; 6] = ["call_id", "toolCallId", "toolUseId", "callID", "callId", "id"];

#[derive(Debug, Default)]
pub(super) struct UnreadCalls {
    read_ids: HashSet<Fingerprint>,
    /// A stream may announce a call before the record that is read.
    unread_ids: HashSet<Fingerprint>,
    without_id: usize,
}

impl UnreadCalls {
    /// Compares a record with the entries that were read from it.
    pub(super) fn add(&mut self, record: &Value, entries: &[Entry]) {
        let mut read = 0;
        for entry in entries {
            if let Entry::Call(call) = entry {
                self.read_ids.insert(Fingerprint::of(call.id.as_str()));
                read += 1;
            }
        }
        let mut found = Vec::new();
        find_calls(record, false, &mut found);
        if found.len() > read {
            let ids = found.iter().filter_map(|call| ID_KEYS.iter().find_map(|key| call[key].as_str()));
            let ids: Vec<Fingerprint> = ids.map(Fingerprint::of).collect();
            self.without_id += found.len() - ids.len().max(read);
            self.unread_ids.extend(ids);
        }
    }

    pub(super) fn count(&self) -> usize {
        self.without_id + self.unread_ids.difference(&self.read_ids).count()
    }
}

/// The tool's name and the id of each call in a model's output, which may be JSON in a string.
pub(super) fn requested_calls(output: &Value) -> Vec<(String, String)> {
    let parsed = output.as_str().and_then(|text| serde_json::from_str(text).ok());
    let mut found = Vec::new();
    let output = parsed.as_ref().unwrap_or(output);
    // LangChain keeps the provider's own form of the calls there.
    for part in [output, &output["additional_kwargs"]] {
        find_calls(part, false, &mut found);
    }
    let describe = |call: &Value| {
        let name = [&call["function"]["name"], &call["name"], &call["toolName"]].into_iter().find_map(Value::as_str)?;
        let id = ID_KEYS.iter().find_map(|key| call[key].as_str()).map_or_else(|| call.to_string(), str::to_owned);
        Some((name.to_owned(), id))
    };
    found.into_iter().filter_map(describe).collect()
}

fn find_calls<'a>(value: &'a Value, is_call: bool, found: &mut Vec<&'a Value>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| find_calls(item, is_call, found)),
        Value::Object(members) if (is_call && !members.is_empty()) || has_call_type(value) => found.push(value),
        Value::Object(members) => {
            let nested = members.iter().filter(|(_, member)| member.is_array() || member.is_object());
            for (key, member) in nested.filter(|(key, _)| !words::lists(SKIPPED_KEYS, key)) {
                find_calls(member, words::lists(CALL_KEYS, key), found);
            }
        }
        _ => {}
    }
}

fn has_call_type(object: &Value) -> bool {
    let Some(kind) = object["type"].as_str().or(object["part_kind"].as_str()) else { return false };
    // The AI SDK's `tool-NAME` and opencode's `tool` hold a call and its result.
    if kind.starts_with("tool") && object.get("state").is_some() {
        return true;
    }
    let letters = kind.to_ascii_lowercase().replace(['_', '-', '.'], "");
    CALL_TYPES.iter().any(|ending| letters.ends_with(ending))
}
