//! Looks for the members of a JSON response that report a failure.
//!
//! A member's name gives it a meaning: `error` is in [`List::ErrorMember`], and `ok` is in [`List::SuccessFlag`]. Each
//! member gives a [`Reading`]. Readings are ordered by doubt, so `max` keeps the most doubtful.
//!
//! The difficulty is that a successful call may return stored data about another failure. So a timeout is *reported*
//! only if the response says that the call itself failed, and is otherwise a *guess* or ignored:
//!
//! | Response | Reading |
//! |---|---|
//! | `{"error": "timed out"}` | A reported timeout |
//! | `{"status": "queued", "error": "timed out"}` | A guessed timeout |
//! | `{"id": 7, "message": "timed out"}` | A success: the message belongs to the object that the call made |

use retryscope_core::model::json::unquoted_text;
use serde_json::{Map, Value};

use super::content::ContentReader;
use super::phrases::{self, List, Matches};
use super::{Reading, Rule, http, lines, page};
use crate::evidence::response::{is_object_id_field, object_id};

/// How far below the top a member may report a failure. GraphQL's `data.mutation.userErrors` is at level 2.
const REPORT_LEVEL_MAX: usize = 3;

/// Reads a value whose protocol wrappers have been removed.
pub(super) fn read(value: &Value, reader: ContentReader<'_>) -> Reading {
    let reading = read_at_level(value, 0, reader).max(reader.default_reading());
    match reading.rule {
        // In `{"id": 7, "status": "pending"}`, the call has finished: it made an object that is pending.
        Rule::StillRunning if object_id(value).is_some() => Rule::UnfinishedObject.into(),
        Rule::NoError if object_id(value).is_some() => Rule::Confirmed.into(),
        _ => reading,
    }
}

/// `level` counts the objects around the value.
fn read_at_level(value: &Value, level: usize, reader: ContentReader<'_>) -> Reading {
    if level > REPORT_LEVEL_MAX {
        return Rule::NoError.into();
    }
    match value {
        Value::Object(object) => {
            let reading = reader.descend(|inner| read_object(object, level, inner));
            // A refusal that comes with the id of an object may have followed that object's creation.
            let may_have_created = reading.rule == Rule::WordedRefusal && object_id(value).is_some();
            if may_have_created { Rule::PartialFailure.into() } else { reading }
        }
        Value::Array(items) => reader.descend(|inner| read_items(items, level, inner)),
        // A client that cannot parse a gateway's HTML page passes it on, in a member of any name.
        Value::String(text) if reader.is_inside_error => {
            page::server_error(text, reader.arguments).unwrap_or(Rule::NoError).into()
        }
        _ => Rule::NoError.into(),
    }
}

/// The most doubtful failure among the items of a list.
fn read_items(items: &[Value], level: usize, reader: ContentReader<'_>) -> Reading {
    let mut worst = Reading::from(Rule::NoError);
    for item in items {
        // In `{"jobs": [{"id": 1, "status": "failed"}]}`, an old job has failed, and not this call.
        let is_stored_object = level > 0 && item.as_object().is_some_and(has_id) && !has_false_success_flag(item);
        if is_stored_object {
            continue;
        }
        let reading = read_at_level(item, level, reader);
        if reading.kind.is_error() {
            worst = worst.max(reading);
        }
    }
    worst.into_guess_unless(reader.is_inside_error)
}

/// `outer.is_inside_error` says that something around the object, such as `"isError": true`, has reported a failure.
fn read_object(object: &Map<String, Value>, level: usize, outer: ContentReader<'_>) -> Reading {
    let members: Vec<_> = object.iter().map(|(name, value)| Member::new(name, value)).collect();
    let has_success_flag = members.iter().any(Member::is_true_success_flag);

    // First, read the members that state an outcome, such as `error` and `status`.
    let mut worst = Reading::from(Rule::NoError);
    let mut states_success_or_progress = has_success_flag;
    let mut members_without_failure = Vec::new();
    for member in &members {
        if let Some(outcome) = stated_outcome(member, outer) {
            worst = worst.max(outcome);
            if outcome.kind.is_error() {
                continue;
            }
            states_success_or_progress = true;
        }
        members_without_failure.push(member);
    }

    // Next to a member such as `"ok": false`, the other members count as inside an error too.
    let reader = outer.inside_error_if(worst.kind.is_error());

    // If nothing has failed, an id or `"ok": true` confirms the call. The other members then only describe its result.
    if !reader.is_inside_error && (has_id(object) || has_success_flag) {
        return worst.max(Rule::Confirmed.into());
    }

    // Then read the other members, which may explain a failure or have one further down.
    // `code` is an HTTP status in `{"code": 504, "message": "oops"}`, but not in `{"code": 512, "count": 3}`.
    let code_may_be_status = reader.is_inside_error || members.iter().any(|member| member.is(List::MessageMember));
    let mut has_error_code = false;
    for member in members_without_failure {
        let reading = match member.value {
            Value::String(text) if member.is(List::MessageMember) || member.is(List::StatusMember) => {
                reader.written_by_tool().read_text(text)
            }
            Value::Number(_) if member.name == "code" && code_may_be_status => {
                let by_code = read_http_status(member.value);
                has_error_code |= by_code.is_some();
                by_code.unwrap_or(Rule::NoError).into()
            }
            value if member.is(List::ErrorDetail) && reader.is_inside_error => read_error_value(value, reader),
            value => read_at_level(value, level + 1, reader),
        };
        worst = worst.max(reading);
    }

    // A failure is the call's own if it is at the top level, and no other member contradicts it.
    let states_failure = reader.is_inside_error || has_error_code;
    let call_has_failed = states_failure && level == 0 && !states_success_or_progress;
    worst.into_guess_unless(outer.is_inside_error || call_has_failed)
}

/// The outcome that a member such as `"ok": false` or `"status": "queued"` states. `None` if it states none.
fn stated_outcome(member: &Member<'_>, reader: ContentReader<'_>) -> Option<Reading> {
    let value = member.value;
    if member.is(List::ErrorMember) && !means_no_error(value) {
        Some(read_error_value(value, reader))
    } else if member.is(List::FailureFlag) && *value == true {
        // In `"timed_out": true`, the name is the error's message.
        Some(reader.inside_error().read_text(member.name))
    } else if member.is(List::RunningFlag) && *value == true {
        Some(Rule::StillRunning.into())
    } else if member.is(List::SuccessFlag) && (*value == false || *value == "false") {
        Some(Rule::OtherError.into())
    } else if member.is(List::ExitCodeMember) {
        value.as_i64().and_then(read_exit_code).map(Reading::from)
    } else if member.is(List::StatusMember) {
        read_http_status(value).map(Reading::from).or_else(|| read_status_word(value, reader))
    } else {
        None
    }
}

/// Reads a status such as "unknown", "declined", "queued" or "done".
fn read_status_word(value: &Value, reader: ContentReader<'_>) -> Option<Reading> {
    let matches = Matches::new(&lines::without_long_middle(value.as_str()?));
    if matches.has(List::UnknownState) {
        Some(read_error_value(value, reader).max(Rule::UnknownOutcome.into()))
    } else if matches.has(List::FailedState) {
        Some(read_error_value(value, reader))
    } else if matches.has(List::Running) {
        Some(Rule::StillRunning.into())
    } else if matches.has(List::Confirmation) {
        Some(Rule::Confirmed.into())
    } else {
        None
    }
}

/// Reads the value of a member such as `error`. Every string in it describes the error, at any depth.
fn read_error_value(value: &Value, outer: ContentReader<'_>) -> Reading {
    let reader = outer.inside_error();
    let unexplained_error = reader.default_reading();
    match value {
        Value::String(text) => reader.written_by_tool().read_text(text),
        Value::Array(items) => reader
            .descend(|inner| items.iter().map(|item| read_error_value(item, inner)).max().unwrap_or(unexplained_error)),
        Value::Object(object) => reader.descend(|inner| {
            let members = object.iter().map(|(name, value)| Member::new(name, value));
            members.filter_map(|member| read_member_of_error(&member, inner)).max().unwrap_or(unexplained_error)
        }),
        _ => unexplained_error,
    }
}

/// `None` for a number that says nothing about the outcome, as in `{"error": {"line": 502}}`.
fn read_member_of_error(member: &Member<'_>, reader: ContentReader<'_>) -> Option<Reading> {
    match member.value {
        Value::Bool(true) => Some(reader.read_text(member.name)),
        Value::Number(_) if member.name == "code" => read_http_status(member.value).map(Reading::from),
        Value::Number(_) => stated_outcome(member, reader),
        Value::String(_) if member.is(List::StatusMember) => {
            let failure = read_status_word(member.value, reader).filter(|reading| reading.kind.is_error());
            Some(failure.unwrap_or_else(|| read_error_value(member.value, reader)))
        }
        value => Some(read_error_value(value, reader)),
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
        Self { name, phrases: Matches::new(&lines::without_long_middle(name)), value }
    }

    fn is(&self, list: List) -> bool {
        self.phrases.has(list)
    }

    fn is_true_success_flag(&self) -> bool {
        self.is(List::SuccessFlag) && *self.value == true
    }
}

/// An HTTP error status, as a number or as a string.
pub(super) fn read_http_status(value: &Value) -> Option<Rule> {
    if !value.is_number() && !value.is_string() {
        return None;
    }
    phrases::error_status(&unquoted_text(value)).map(http::read_relayed_status)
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
    members.iter().any(|(name, value)| is_object_id_field(name) && !value.is_null())
}

/// Whether an item has a member such as `"ok": false`.
fn has_false_success_flag(item: &Value) -> bool {
    let mut members = item.as_object().into_iter().flatten();
    members.any(|(name, value)| *value == false && Member::new(name, value).is(List::SuccessFlag))
}

/// Whether the value of an error member only says that there is no error, as in `"errors": []`.
fn means_no_error(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(flag) => !flag,
        Value::Number(_) => *value == 0,
        Value::String(text) => text.is_empty() || text == "0" || text.eq_ignore_ascii_case("none"),
        Value::Array(items) => items.is_empty(),
        Value::Object(members) => members.is_empty(),
    }
}
