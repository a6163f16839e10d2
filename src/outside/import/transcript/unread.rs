//! Counts the tool calls that are in an unknown format, so that none is dropped silently.
//!
//! A *record* is one JSON line or message, and a *reader* is the parser for one log format. This module searches each
//! record for objects that look like a tool call. If it finds three, and the reader returned two, one call is *unread*.
//!
//! An object looks like a call in one of two ways:
//!
//! - It is *declared* as one, by a type such as `"type": "tool_use"` or by a parent key such as `tool_calls`.
//! - It is a *lookalike*, which only has a tool and arguments, such as `{"tool": "pay", "args": {}}`. It need not be
//!   a call, because a benchmark lists its expected calls in the same way.

use std::collections::HashSet;

use serde_json::{Map, Value};

use super::{Entry, ParsedRecord};
use crate::evidence::Fingerprint;

/// Endings of the `type` of a tool call, without punctuation.
const CALL_TYPES: [&str; 5] = ["tooluse", "toolcall", "functioncall", "toolinvocation", "dynamictool"];
/// JSON keys whose value is a tool call or a list of them.
pub(in crate::import) const CALL_LIST_KEYS: [&str; 8] =
    ["toolUse", "toolCall", "tool_call", "tool_calls", "toolCalls", "functionCall", "function_call", "toolInvocations"];
/// JSON keys whose values are normally not searched for calls. They hold a call's arguments or result, the definitions
/// of tools, or copies of messages.
const SKIPPED_KEYS: [&str; 14] = [
    "input",
    "args",
    "arguments",
    "action",
    "output",
    "result",
    "response",
    "toolUseResult",
    "tool_use_result",
    "tools",
    "normalizedMessages",
    "replacement_history",
    "additional_kwargs",
    "attachment",
];
const ID_KEYS: [&str; 8] =
    ["call_id", "toolCallId", "tool_call_id", "toolUseId", "tool_use_id", "callID", "callId", "id"];
/// A lookalike has one of these keys, and one of the `ARGUMENT_KEYS`. The key `action` names the tool in some formats,
/// and holds the arguments in others.
const TOOL_KEYS: [&str; 5] = ["tool", "toolName", "tool_name", "function_name", "action"];
const ARGUMENT_KEYS: [&str; 10] = [
    "args",
    "arguments",
    "input",
    "params",
    "parameters",
    "toolInput",
    "tool_input",
    "tool_args",
    "action_input",
    // Some logs have the result in place of separate arguments: `{"action": "curl URL", "observation": "ok"}`.
    "observation",
];
/// How models write a call as text.
const CALL_TAGS: [&str; 5] = ["<tool_call>", "<function_calls>", "<function=", "<use_mcp_tool>", "<execute_command>"];

/// The rules of one search for calls.
#[derive(Clone, Copy)]
struct Search {
    includes_lookalikes: bool,
    /// The JSON keys whose values are not searched.
    skipped_keys: &'static [&'static str],
}

impl Search {
    const DECLARED: Self = Self { includes_lookalikes: false, skipped_keys: &SKIPPED_KEYS };
    const WITH_LOOKALIKES: Self = Self { includes_lookalikes: true, skipped_keys: &SKIPPED_KEYS };
    /// Also searches inside arguments and results. Skips only the definitions of tools.
    const WIDEST: Self = Self { includes_lookalikes: true, skipped_keys: &["tools"] };
}

#[derive(Debug, Default)]
pub(super) struct UnreadCalls {
    /// The ids of all calls that the readers returned.
    read_ids: HashSet<Fingerprint>,
    /// The ids of the calls that may be unread.
    candidate_ids: HashSet<Fingerprint>,
    unread_without_id: usize,
    /// The number of weak signs of a call, such as a `<tool_call>` tag in the model's text. These signs count only if
    /// the readers return no call from the whole file.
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

/// Whether an object has a key such as `tool`, and also a key such as `args`.
pub(in crate::import) fn has_tool_and_argument_keys<'a>(mut keys: impl Iterator<Item = &'a String> + Clone) -> bool {
    keys.clone().any(|key| TOOL_KEYS.contains(&key.as_str())) && keys.any(|key| ARGUMENT_KEYS.contains(&key.as_str()))
}

/// Whether JSON text may have a tool call in it. This is much cheaper than parsing it.
pub(in crate::import) fn may_have_call(json: &[u8]) -> bool {
    // Without their first letters, `ool` and `unction` match both `tool` and `Tool`, `function` and `Function`.
    ["ool", "TOOL", "unction", "action", "arguments"]
        .iter()
        .any(|part| memchr::memmem::find(json, part.as_bytes()).is_some())
}

/// The tool's name and the id of each call in a model's output, which may be JSON in a string. The reader of Langfuse
/// and `LangSmith` logs uses this to notice calls that were requested, but never traced.
pub(super) fn requested_calls(output: &Value) -> Vec<(String, String)> {
    let parsed = output.as_str().and_then(crate::evidence::json_size::parse_within_limits);
    let output = parsed.as_ref().unwrap_or(output);
    // LangChain keeps the provider's own form of the calls in `additional_kwargs`, which `find_calls` would skip.
    [output, &output["additional_kwargs"]]
        .into_iter()
        .flat_map(|part| find_calls(part, Search::DECLARED))
        .filter_map(name_and_id)
        .collect()
}

/// If the call has no id, its whole JSON text serves as one.
fn name_and_id(call: &Value) -> Option<(String, String)> {
    let name = [&call["function"]["name"], &call["name"], &call["toolName"]].into_iter().find_map(Value::as_str)?;
    let id = call_id(call).map_or_else(|| call.to_string(), str::to_owned);
    Some((name.to_owned(), id))
}

fn call_id(call: &Value) -> Option<&str> {
    ID_KEYS.iter().find_map(|key| call[key].as_str())
}

fn find_calls(value: &Value, search: Search) -> Vec<&Value> {
    let mut calls = Vec::new();
    let is_under_call_key = false;
    collect_calls(value, is_under_call_key, search, &mut calls);
    calls
}

fn collect_calls<'a>(value: &'a Value, is_under_call_key: bool, search: Search, calls: &mut Vec<&'a Value>) {
    match value {
        Value::Array(items) => {
            for item in items {
                collect_calls(item, is_under_call_key, search, calls);
            }
        }
        Value::Object(members) => {
            let is_declared = (is_under_call_key && !members.is_empty()) || has_call_type(value);
            if is_declared || (search.includes_lookalikes && is_lookalike(members)) {
                calls.push(value);
                return;
            }
            for (key, member) in members {
                if (member.is_array() || member.is_object()) && !search.skipped_keys.contains(&key.as_str()) {
                    collect_calls(member, CALL_LIST_KEYS.contains(&key.as_str()), search, calls);
                }
            }
        }
        _ => {}
    }
}

fn is_lookalike(members: &Map<String, Value>) -> bool {
    let is_string = |key: &str| members.get(key).is_some_and(Value::is_string);
    // If `arguments` is a list, the object is the definition of an MCP prompt, and not a call.
    let is_function = is_string("name") && members.get("arguments").is_some_and(|arguments| !arguments.is_array());
    let has_tool_name = || TOOL_KEYS.into_iter().any(is_string);
    is_function || (has_tool_and_argument_keys(members.keys()) && has_tool_name())
}

fn has_call_type(object: &Value) -> bool {
    let Some(kind) = object["type"].as_str().or(object["part_kind"].as_str()) else { return false };
    // A call of `pay` has the type `tool-pay` in Vercel's AI SDK, and `tool` in opencode. Both formats add a `state`.
    if kind.starts_with("tool") && object.get("state").is_some() {
        return true;
    }
    let letters = kind.to_ascii_lowercase().replace(['_', '-', '.'], "");
    CALL_TYPES.iter().any(|ending| letters.ends_with(ending))
}
