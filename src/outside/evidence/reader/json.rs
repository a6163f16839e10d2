//! The content of a response: removes protocol wrappers, and looks for JSON members that report a failure.
//!
//! Each value is visited once, and [`DEPTH_MAX`] limits how often the same bytes are parsed again.
//!
//! Each part of a response gives a [`Reading`]. Readings are ordered by doubt, so `max` keeps the most doubtful. A lost
//! outcome is *reported* if the response itself failed, as in `{"error": "timed out"}`. Anywhere else it is a *guess*,
//! because it may be stored data.

use retryscope_core::model::json::plain;
use serde_json::{Map, Value};

use super::arguments::Arguments;
use super::phrases::{self, List, Matches};
use super::wrappers::{exceeds_parser_depth, is_block, is_tool_result, python_to_json};
use super::{Kind, Origin, Reading, Rule, http, lines, page, text};
use crate::evidence::{object_id, payload};

/// The limit on nesting. An object, an array and a string that holds JSON each count as one level.
pub(super) const DEPTH_MAX: usize = 32;
/// How far below the top a member may report a failure. GraphQL's `data.mutation.userErrors` is at level 2.
const REPORT_LEVEL_MAX: usize = 3;

/// Reads a body or a tool's result.
#[derive(Clone, Copy, Debug)]
pub(super) struct Content<'a> {
    pub(super) tool: Option<&'a str>,
    pub(super) arguments: &'a Arguments<'a>,
    pub(super) origin: Origin,
    /// Whether a wrapper has flagged it as an error.
    pub(super) is_error: bool,
    depth: usize,
}

impl<'a> Content<'a> {
    pub(super) const fn new(tool: Option<&'a str>, arguments: &'a Arguments<'a>, origin: Origin) -> Self {
        Self { tool, arguments, origin, is_error: false, depth: 0 }
    }

    pub(super) fn read(self, value: &Value) -> Reading {
        match value {
            Value::String(text) => self.read_text(text),
            Value::Array(blocks) if !blocks.is_empty() && blocks.iter().all(is_block) => self.read_blocks(blocks),
            Value::Object(_) if value["type"] == "text" && is_block(value) => {
                self.descend(|inner| inner.read(&value["text"]))
            }
            Value::Object(_) if is_tool_result(value) => self.read_result(value),
            // JSON-RPC's envelope, and the Python SDK's around a return value that is not an object.
            Value::Object(members)
                if members.contains_key("result")
                    && value["error"].is_null()
                    && (members.len() == 1 || members.contains_key("jsonrpc")) =>
            {
                self.descend(|inner| inner.read(&value["result"]))
            }
            _ => {
                let reading = self.read_members(value, 0).max(self.least());
                match reading.rule {
                    // In `{"id": 7, "status": "pending"}`, the call has finished: it made an object that is pending.
                    Rule::StillRunning if object_id(value).is_some() => Rule::UnfinishedObject.into(),
                    Rule::NoError if object_id(value).is_some() => Rule::Confirmed.into(),
                    _ => reading,
                }
            }
        }
    }

    /// A text, which may hold JSON.
    pub(super) fn read_text(self, text: &str) -> Reading {
        let text = text.trim_start_matches('\u{feff}').trim();
        if let Some(reading) = self.read_json(text).or_else(|| self.read_json(&python_to_json(text)?)) {
            return reading;
        }
        let reading = text::read(text, self);
        if reading.kind != Kind::OrdinaryError && reading.rule != Rule::HiddenCause {
            return reading;
        }

        // An error often ends with the body that caused it.
        let by_body = text.find('{').and_then(|start| self.flagged(true).read_json(&text[start..]));
        match by_body {
            // The body has the status that the wrapper left out.
            Some(by_body) if reading.rule == Rule::HiddenCause && matches!(by_body.rule, Rule::RelayedStatus(_)) => {
                by_body
            }
            Some(by_body) => reading.max(by_body.guessed_if(!text::is_reported(text, self))),
            None => reading,
        }
    }

    /// `None` if the text is not JSON.
    fn read_json(self, text: &str) -> Option<Reading> {
        if !text.starts_with(['{', '[', '"']) {
            return None;
        }
        match payload::parse(text.as_bytes()) {
            Some(value) => Some(self.descend(|inner| inner.read(&value))),
            None => exceeds_parser_depth(text).then(|| self.over_limit()),
        }
    }

    /// An MCP tool result.
    pub(super) fn read_result(self, result: &Value) -> Reading {
        self.flagged(result["isError"] == true || result["is_error"] == true).descend(|inner| {
            let by_blocks = result["content"].as_array().map_or(inner.least(), |blocks| inner.read_blocks(blocks));
            match &result["structuredContent"] {
                Value::Null => by_blocks,
                structured => by_blocks.max(inner.read(structured)),
            }
        })
    }

    /// Like the lines of a text, only the first and the last count.
    fn read_blocks(self, blocks: &[Value]) -> Reading {
        let mut texts = blocks.iter().filter_map(|block| block["text"].as_str());
        let Some(first) = texts.next() else { return self.least() };
        self.descend(|inner| {
            let by_first = inner.read_text(first);
            let Some(last) = texts.next_back() else { return by_first };
            // The Python SDK returns a list as one block for each item.
            let are_rows = first.starts_with('{') && last.starts_with('{');
            let is_reported = self.is_error || (by_first.kind.is_error() && !by_first.is_guess() && !are_rows);
            by_first.max(inner.read_text(last)).guessed_if(!is_reported)
        })
    }

    /// `level` counts the objects around the value.
    fn read_members(self, value: &Value, level: usize) -> Reading {
        if level > REPORT_LEVEL_MAX {
            return Rule::NoError.into();
        }
        match value {
            Value::Object(members) => {
                let reading = self.descend(|inner| inner.read_object(members, level));
                // A refusal that comes with the id of an object may have followed that object's creation.
                let may_have_created = reading.rule == Rule::WordedRefusal && object_id(value).is_some();
                if may_have_created { Rule::PartialFailure.into() } else { reading }
            }
            Value::Array(items) => self.descend(|inner| inner.read_items(items, level)),
            // A client that cannot parse a gateway's page passes it on, in a member of any name.
            Value::String(text) if self.is_error => {
                page::server_error(text, self.arguments).unwrap_or(Rule::NoError).into()
            }
            _ => Rule::NoError.into(),
        }
    }

    /// The most doubtful failure among the items of a list.
    fn read_items(self, items: &[Value], level: usize) -> Reading {
        let mut worst = Reading::from(Rule::NoError);
        for item in items {
            // An item with an id in a nested list is a record, such as an old job, and not this call's outcome.
            if level > 0 && item.as_object().is_some_and(has_id) && !has_failed(item) {
                continue;
            }
            let reading = self.read_members(item, level);
            if reading.kind.is_error() {
                worst = worst.max(reading);
            }
        }
        worst.guessed_if(!self.is_error)
    }

    fn read_object(self, members: &Map<String, Value>, level: usize) -> Reading {
        let named: Vec<_> = members.iter().map(|(name, value)| Member::new(name, value)).collect();
        let has_success_flag = named.iter().any(Member::is_success_flag);

        // First, the members whose names give them a meaning, such as `error` and `status`.
        let mut reading = Reading::from(Rule::NoError);
        let mut is_going_well = has_success_flag;
        let mut others = Vec::new();
        for member in &named {
            if let Some(report) = self.read_member(member) {
                reading = reading.max(report);
                if report.kind.is_error() {
                    continue;
                }
                is_going_well = true;
            }
            others.push(member);
        }

        let content = self.flagged(reading.kind.is_error());
        // The other members of an object that the call made describe that object.
        if !content.is_error && (has_id(members) || has_success_flag) {
            return reading.max(Rule::Confirmed.into());
        }

        // Then the members that reported no failure. They may explain one, or have one further down.
        let has_message = named.iter().any(|member| member.is(List::MessageMember));
        let mut has_failure = content.is_error;
        for member in others {
            reading = reading.max(match member.value {
                Value::String(text) if member.is(List::MessageMember) || member.is(List::StatusMember) => {
                    content.quoted().read_text(text)
                }
                Value::Number(_) if member.name == "code" && (content.is_error || has_message) => {
                    let by_code = read_status(member.value);
                    has_failure |= by_code.is_some();
                    by_code.unwrap_or(Rule::NoError).into()
                }
                value if member.is(List::ErrorDetail) && content.is_error => content.read_error(value),
                value => content.read_members(value, level + 1),
            });
        }

        // In `{"status": "queued", "error": "timed out"}`, the error is a field of a stored record.
        let is_reported = self.is_error || (has_failure && !is_going_well && level == 0);
        reading.guessed_if(!is_reported)
    }

    /// What one member reports, if its name gives it a meaning.
    fn read_member(self, member: &Member<'_>) -> Option<Reading> {
        let value = member.value;
        let says_none = || value.as_str().is_some_and(|text| text.eq_ignore_ascii_case("none"));
        if member.is(List::ErrorMember) && is_set(value) && !says_none() {
            Some(self.read_error(value))
        } else if member.is(List::FailureFlag) && *value == true {
            // A flag has no message, so its name is read as one.
            Some(self.flagged(true).read_text(member.name))
        } else if member.is(List::RunningFlag) && *value == true {
            Some(Rule::StillRunning.into())
        } else if member.is(List::SuccessFlag) && (*value == false || *value == "false") {
            Some(Rule::OtherError.into())
        } else if member.is(List::ExitCodeMember) {
            value.as_i64().and_then(read_exit_code).map(Reading::from)
        } else if member.is(List::StatusMember) {
            read_status(value).map(Reading::from).or_else(|| self.read_state(value))
        } else {
            None
        }
    }

    fn read_state(self, value: &Value) -> Option<Reading> {
        let found = Matches::new(&lines::ends(value.as_str()?));
        if found.has(List::UnknownState) {
            Some(self.read_error(value).max(Rule::UnknownOutcome.into()))
        } else if found.has(List::FailedState) {
            Some(self.read_error(value))
        } else if found.has(List::Running) {
            Some(Rule::StillRunning.into())
        } else {
            found.has(List::Confirmation).then(|| Rule::Confirmed.into())
        }
    }

    /// Everything in the value of an error member describes the error, except numbers such as a count or a line.
    fn read_error(self, value: &Value) -> Reading {
        let content = self.flagged(true);
        let most_doubtful = |readings: &mut dyn Iterator<Item = Reading>| readings.max().unwrap_or(content.least());
        match value {
            Value::String(text) => content.quoted().read_text(text),
            Value::Array(items) => {
                content.descend(|inner| most_doubtful(&mut items.iter().map(|item| inner.read_error(item))))
            }
            Value::Object(members) => content.descend(|inner| {
                let named = members.iter().map(|(name, value)| Member::new(name, value));
                most_doubtful(&mut named.filter_map(|member| inner.read_error_member(&member)))
            }),
            _ => content.least(),
        }
    }

    fn read_error_member(self, member: &Member<'_>) -> Option<Reading> {
        match member.value {
            Value::Bool(true) => Some(self.read_text(member.name)),
            Value::Number(_) if member.name == "code" => read_status(member.value).map(Reading::from),
            Value::Number(_) => self.read_member(member),
            Value::String(_) if member.is(List::StatusMember) => {
                let failure = self.read_state(member.value).filter(|state| state.kind.is_error());
                Some(failure.unwrap_or_else(|| self.read_error(member.value)))
            }
            value => Some(self.read_error(value)),
        }
    }

    /// Reads one level further down, unless that is beyond the limit.
    fn descend(self, read: impl FnOnce(Self) -> Reading) -> Reading {
        if self.depth < DEPTH_MAX { read(Self { depth: self.depth + 1, ..self }) } else { self.over_limit() }
    }

    /// The part that is not read may report a lost outcome.
    fn over_limit(self) -> Reading {
        Reading::from(Rule::OverLimit).guessed_if(!self.is_error)
    }

    /// Marks the content as part of an error if `is_error` is true. An earlier mark is never removed.
    pub(super) const fn flagged(self, is_error: bool) -> Self {
        Self { is_error: self.is_error || is_error, ..self }
    }

    /// For a string inside a tool's own JSON. The tool wrote it, so an SDK's wording in it proves no rejection.
    const fn quoted(self) -> Self {
        Self { origin: Origin::Service, ..self }
    }

    /// The reading if the content says nothing.
    fn least(self) -> Reading {
        if self.is_error { Rule::OtherError } else { Rule::NoError }.into()
    }
}

/// A member of an object, with the phrases in its name.
struct Member<'a> {
    name: &'a str,
    phrases: Matches,
    value: &'a Value,
}

impl<'a> Member<'a> {
    fn new(name: &'a str, value: &'a Value) -> Self {
        Self { name, phrases: Matches::new(&lines::ends(name)), value }
    }

    fn is(&self, list: List) -> bool {
        self.phrases.has(list)
    }

    fn is_success_flag(&self) -> bool {
        self.is(List::SuccessFlag) && *self.value == true
    }
}

/// An HTTP error status, as a number or as a string.
pub(super) fn read_status(value: &Value) -> Option<Rule> {
    if !value.is_number() && !value.is_string() {
        return None;
    }
    phrases::error_status(&plain(value)).map(http::read_relayed_status)
}

/// A shell reports signal N as 128 + N, and Python as -N. `timeout(1)` exits with 124.
fn read_exit_code(code: i64) -> Option<Rule> {
    match code {
        0 => None,
        124 => Some(Rule::Timeout),
        -64..=-2 | 130..=159 => Some(Rule::Killed),
        _ => Some(Rule::OtherError),
    }
}

fn has_id(members: &Map<String, Value>) -> bool {
    members.iter().any(|(name, value)| crate::evidence::response::names_object(name) && !value.is_null())
}

fn has_failed(item: &Value) -> bool {
    let mut members = item.as_object().into_iter().flatten();
    members.any(|(name, value)| *value == false && Member::new(name, value).is(List::SuccessFlag))
}

fn is_set(value: &Value) -> bool {
    match value {
        Value::Array(items) => !items.is_empty(),
        Value::Object(members) => !members.is_empty(),
        scalar => !(scalar.is_null() || *scalar == false || *scalar == 0 || *scalar == "" || *scalar == "0"),
    }
}
