//! Removes the wrappers around a body or a tool's result, and passes the inside to [`text`] or [`json`].
//!
//! For example, `[{"type": "text", "text": "{\"error\": \"timed out\"}"}]` is a list of MCP content blocks, around a
//! string, around JSON that reports a timeout.
//!
//! Each part of a response gives a [`Reading`], and `max` keeps the most doubtful. The words "timed out" may be stored
//! data, as in "Closed issue #12: Login timed out". So `into_guess_unless` marks such a reading as a *guess*, unless
//! the response says that the call failed.
//!
//! Each value is visited once, and [`DEPTH_MAX`] limits how often the same bytes are parsed again.

use serde_json::Value;

use super::arguments::Arguments;
use super::wrappers::{exceeds_parser_limits, is_content_block, is_result_envelope, is_tool_result, python_to_json};
use super::{Kind, Reading, Rule, json, text};
use crate::evidence::payload;

/// The limit on nesting. An object, an array and a string that holds JSON each count as one level.
pub(super) const DEPTH_MAX: usize = 32;

/// Reads one part of a response. It knows the call, and what the wrappers around that part have said.
#[derive(Clone, Copy, Debug)]
pub(super) struct ContentReader<'a> {
    pub(super) tool: Option<&'a str>,
    pub(super) arguments: &'a Arguments<'a>,
    pub(super) origin: Origin,
    /// Whether something around the part, such as `"isError": true`, has flagged it as an error.
    pub(super) is_inside_error: bool,
    depth: usize,
}

/// Who may have written a text. "Invalid arguments for tool pay" proves that the tool never ran if it comes from an SDK
/// or the *harness*, the program that runs an agent's tools. From a tool it proves nothing: the tool may have had an
/// effect, and then passed on the error of another tool that it called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// A service or a tool.
    Service,
    /// A text in a log, which the harness or its SDK may have written too.
    Log,
}

impl<'a> ContentReader<'a> {
    pub(super) const fn new(tool: Option<&'a str>, arguments: &'a Arguments<'a>, origin: Origin) -> Self {
        Self { tool, arguments, origin, is_inside_error: false, depth: 0 }
    }

    pub(super) fn read(self, value: &Value) -> Reading {
        match value {
            Value::String(text) => self.read_text(text),
            Value::Array(blocks) if !blocks.is_empty() && blocks.iter().all(is_content_block) => {
                self.read_blocks(blocks)
            }
            Value::Object(_) if value["type"] == "text" && is_content_block(value) => {
                self.descend(|inner| inner.read(&value["text"]))
            }
            Value::Object(_) if is_tool_result(value) => self.read_tool_result(value),
            Value::Object(_) if is_result_envelope(value) => self.descend(|inner| inner.read(&value["result"])),
            _ => json::read(value, self),
        }
    }

    /// Reads a text, which may hold JSON or a Python dictionary.
    pub(super) fn read_text(self, text: &str) -> Reading {
        let text = text.trim_start_matches('\u{feff}').trim();
        if let Some(reading) = self.read_as_json(text).or_else(|| self.read_as_json(&python_to_json(text)?)) {
            return reading;
        }

        let by_wording = text::read(text, self);
        let hides_cause = by_wording.rule == Rule::HiddenCause;
        if by_wording.kind != Kind::OrdinaryError && !hides_cause {
            return by_wording;
        }

        // An error often ends with the body that caused it, as in `API error: {"status": 503}`.
        let Some(body_start) = text.find('{') else { return by_wording };
        let Some(by_body) = self.inside_error().read_as_json(&text[body_start..]) else { return by_wording };
        // In `Error POSTing to endpoint: {"status": 422}`, the body reveals the cause, and so removes the doubt.
        if hides_cause && matches!(by_body.rule, Rule::RelayedStatus(_)) {
            return by_body;
        }
        by_wording.max(by_body.into_guess_unless(text::reports_error(text, self)))
    }

    /// `None` if the text is not JSON.
    fn read_as_json(self, text: &str) -> Option<Reading> {
        if !text.starts_with(['{', '[', '"']) {
            return None;
        }
        match payload::parse(text.as_bytes()) {
            Some(value) => Some(self.descend(|inner| inner.read(&value))),
            None => exceeds_parser_limits(text).then(|| self.over_limit()),
        }
    }

    /// Reads both forms of an MCP tool result: its content blocks and its structured content.
    pub(super) fn read_tool_result(self, result: &Value) -> Reading {
        let has_error_flag = result["isError"] == true || result["is_error"] == true;
        self.inside_error_if(has_error_flag).descend(|inner| {
            let by_blocks = match &result["content"] {
                Value::Array(blocks) => inner.read_blocks(blocks),
                _ => inner.default_reading(),
            };
            match &result["structuredContent"] {
                Value::Null => by_blocks,
                structured => by_blocks.max(inner.read(structured)),
            }
        })
    }

    /// Reads only the first and the last text block, just as only the first and the last line of a text are read.
    fn read_blocks(self, blocks: &[Value]) -> Reading {
        let mut texts = blocks.iter().filter_map(|block| block["text"].as_str());
        let Some(first) = texts.next() else { return self.default_reading() };
        self.descend(|inner| {
            let by_first = inner.read_text(first);
            let Some(last) = texts.next_back() else { return by_first };

            // The Python SDK returns a list as one block for each item. An error in such an item may be stored data.
            let are_list_items = first.starts_with('{') && last.starts_with('{');
            let first_reports_error = by_first.kind.is_error() && !by_first.is_guess() && !are_list_items;
            by_first.max(inner.read_text(last)).into_guess_unless(self.is_inside_error || first_reports_error)
        })
    }

    /// Calls `read` with the reader for the next level of nesting, unless that is beyond the limit.
    pub(super) fn descend(self, read: impl FnOnce(Self) -> Reading) -> Reading {
        if self.depth < DEPTH_MAX { read(Self { depth: self.depth + 1, ..self }) } else { self.over_limit() }
    }

    /// A response beyond a limit is ambiguous, because the unread part may report a timeout, for example.
    fn over_limit(self) -> Reading {
        Reading::from(Rule::OverLimit).into_guess_unless(self.is_inside_error)
    }

    pub(super) const fn inside_error(self) -> Self {
        Self { is_inside_error: true, ..self }
    }

    pub(super) const fn inside_error_if(self, is_error: bool) -> Self {
        if is_error { self.inside_error() } else { self }
    }

    /// The reader for a string inside a tool's own JSON. An SDK's wording in such a string proves no rejection.
    pub(super) const fn written_by_tool(self) -> Self {
        Self { origin: Origin::Service, ..self }
    }

    /// The reading of a part that says nothing itself.
    pub(super) fn default_reading(self) -> Reading {
        if self.is_inside_error { Rule::OtherError.into() } else { Rule::NoError.into() }
    }
}
