//! Counts the tool calls that no reader understood, so that none is dropped silently.
//!
//! Each record is searched for objects that look like a tool call. If it has more than the readers found, the others
//! are *unread*, unless a call with the same id is read from another record.

use std::collections::HashSet;

use serde_json::{Map, Value};

use super::{Entry, Parsed};
use crate::evidence::{Fingerprint, words};

/// Endings of the `type` of a tool call, without punctuation.
const CALL_TYPES: [&str; 5] = ["tooluse", "toolcall", "functioncall", "toolinvocation", "dynamictool"];
/// Members whose value is a tool call or a list of them.
pub(in crate::import) const CALL_KEYS: &str =
    "toolUse toolCall tool_call tool_calls toolCalls functionCall function_call toolInvocations";
/// Members that hold a call's data, or repeat earlier messages.
const SKIPPED_KEYS: &str = "input args arguments action output result response toolUseResult tool_use_result tools \
    normalizedMessages replacement_history additional_kwargs attachment";
const ID_KEYS: [&str; 8] =
    ["call_id", "toolCallId", "tool_call_id", "toolUseId", "tool_use_id", "callID", "callId", "id"];
/// A call in an unknown format has a member that names its tool, and one with its arguments.
const TOOL_KEYS: &str = "tool toolName tool_name function_name action";
const ARGUMENT_KEYS: &str =
    "args arguments input params parameters toolInput tool_input tool_args action_input observation";
/// How models write a call as text.
const CALL_TAGS: [&str; 5] = ["<tool_call>", "<function_calls>", "<function=", "<use_mcp_tool>", "<execute_command>"];

/// How surely an object must be a tool call to count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Evidence {
    /// Its type or its place says so.
    Declared,
    /// It may also just have a tool and arguments, as an expected call in a benchmark's task does.
    Resembles,
}

#[derive(Debug, Default)]
pub(super) struct UnreadCalls {
    read_ids: HashSet<Fingerprint>,
    /// A stream may announce a call before the record that is read.
    unread_ids: HashSet<Fingerprint>,
    without_id: usize,
    /// The tags in text, and the objects outside all records, that resemble a call. They count if no call was read.
    resembling: usize,
}

impl UnreadCalls {
    /// Compares a record with what was read from it.
    pub(super) fn add(&mut self, record: &Value, parsed: Option<&Parsed>) {
        let entries = parsed.map_or(&[][..], |parsed| &parsed.entries);
        let mut read = 0;
        for entry in entries {
            if let Entry::Call(call) = entry {
                self.read_ids.insert(Fingerprint::of(call.id.as_str()));
                read += 1;
            } else if let Entry::Assistant(text) = entry {
                self.resembling +=
                    text.lines().filter(|line| CALL_TAGS.iter().any(|tag| line.starts_with(tag))).count();
            }
        }

        // A known format also describes its calls in other lines, and a result may hold any data.
        let is_known = parsed.is_some_and(|parsed| parsed.format.is_some())
            || entries.iter().any(|entry| matches!(entry, Entry::Result(_)));
        self.add_calls(&find_calls(record, if is_known { Evidence::Declared } else { Evidence::Resembles }), read);
    }

    /// Takes an object with a member in which no record was expected.
    pub(super) fn add_skipped(&mut self, member: &Value) {
        self.add_calls(&find_calls(member, Evidence::Declared), 0);
        let mut resembling = Vec::new();
        collect_calls(member, false, Evidence::Resembles, "tools", &mut resembling);
        self.resembling += resembling.len();
    }

    /// `found` are the objects in one record that look like calls, and `read` is how many calls a reader took from it.
    fn add_calls(&mut self, found: &[&Value], read: usize) {
        if found.len() > read {
            let ids = found.iter().filter_map(|call| ID_KEYS.iter().find_map(|key| call[key].as_str()));
            let ids: Vec<Fingerprint> = ids.map(Fingerprint::of).collect();
            self.without_id += found.len() - ids.len().max(read);
            self.unread_ids.extend(ids);
        }
    }

    pub(super) fn count(&self) -> usize {
        let count = self.without_id + self.unread_ids.difference(&self.read_ids).count();
        if self.read_ids.is_empty() { count.max(self.resembling) } else { count }
    }
}

/// Whether an object with these members resembles a tool call.
pub(in crate::import) fn has_call_keys<'a>(mut keys: impl Iterator<Item = &'a String> + Clone) -> bool {
    keys.clone().any(|key| words::lists(TOOL_KEYS, key)) && keys.any(|key| words::lists(ARGUMENT_KEYS, key))
}

/// Whether JSON text may have a tool call in it. This is much cheaper than parsing it.
pub(in crate::import) fn may_have_call(json: &[u8]) -> bool {
    // Without their first letters, `ool` and `unction` match both `tool` and `Tool`, `function` and `Function`.
    ["ool", "TOOL", "unction", "action", "arguments"]
        .iter()
        .any(|part| memchr::memmem::find(json, part.as_bytes()).is_some())
}

/// The tool's name and the id of each call in a model's output, which may be JSON in a string.
pub(super) fn requested_calls(output: &Value) -> Vec<(String, String)> {
    let parsed = output.as_str().and_then(crate::evidence::json_size::parse);
    let output = parsed.as_ref().unwrap_or(output);
    // LangChain keeps the provider's own form of the calls in `additional_kwargs`, which `find_calls` would skip.
    let found =
        [output, &output["additional_kwargs"]].into_iter().flat_map(|part| find_calls(part, Evidence::Declared));
    let describe = |call: &Value| {
        let name = [&call["function"]["name"], &call["name"], &call["toolName"]].into_iter().find_map(Value::as_str)?;
        let id = ID_KEYS.iter().find_map(|key| call[key].as_str()).map_or_else(|| call.to_string(), str::to_owned);
        Some((name.to_owned(), id))
    };
    found.filter_map(describe).collect()
}

fn find_calls(value: &Value, evidence: Evidence) -> Vec<&Value> {
    let mut found = Vec::new();
    collect_calls(value, false, evidence, SKIPPED_KEYS, &mut found);
    found
}

/// `is_call` says that the value's place declares it a call. The members that `skipped` lists are not searched.
fn collect_calls<'a>(value: &'a Value, is_call: bool, evidence: Evidence, skipped: &str, found: &mut Vec<&'a Value>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| collect_calls(item, is_call, evidence, skipped, found)),
        Value::Object(members) if (is_call && !members.is_empty()) || has_call_type(value) => found.push(value),
        Value::Object(members) if evidence == Evidence::Resembles && resembles_call(members) => found.push(value),
        Value::Object(members) => {
            let nested = members.iter().filter(|(_, member)| member.is_array() || member.is_object());
            for (key, member) in nested.filter(|(key, _)| !words::lists(skipped, key)) {
                collect_calls(member, words::lists(CALL_KEYS, key), evidence, skipped, found);
            }
        }
        _ => {}
    }
}

fn resembles_call(members: &Map<String, Value>) -> bool {
    let is_string = |key: &str| members.get(key).is_some_and(Value::is_string);
    // The definition of an MCP prompt has a list of arguments.
    let is_function = is_string("name") && members.get("arguments").is_some_and(|arguments| !arguments.is_array());
    is_function || (has_call_keys(members.keys()) && TOOL_KEYS.split(' ').any(is_string))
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
