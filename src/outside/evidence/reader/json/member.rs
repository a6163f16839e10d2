//! Reads the JSON members that state how a call ended, such as `"ok": false` and `"status": "queued"`.
//!
//! A member is recognised by its name. `assets/phrases.txt` has a [`List`] of names for each role: `error` is in
//! [`List::ErrorMember`], and `ok` is in [`List::SuccessFlag`].
//!
//! The member's value gives a [`Reading`] of how the call ended, which is made from a [`Rule`] such as `Timeout`.
//! Readings are ordered as success < still running < plain error < unknown outcome, so `max` keeps the worst.
//! `is_error()` is true for the last two.
//!
//! A [`Context`] carries facts about the enclosing JSON, such as whether it is an error.

use serde_json::Value;

use crate::evidence::reader::context::Context;
use crate::evidence::reader::phrases::{List, Matches};
use crate::evidence::reader::{Reading, Rule, content, http, lines};

/// A member of an object, with the lists that its name matches.
pub(super) struct Member<'a> {
    name: &'a str,
    name_matches: Matches,
    pub(super) value: &'a Value,
}

impl<'a> Member<'a> {
    pub(super) fn new(name: &'a str, value: &'a Value) -> Self {
        Self { name, name_matches: find_phrases(name), value }
    }

    pub(super) fn has_name_in(&self, list: List) -> bool {
        self.name_matches.has(list)
    }

    pub(super) fn is_true_success_flag(&self) -> bool {
        self.has_name_in(List::SuccessFlag) && *self.value == true
    }

    pub(super) fn is_numeric_code(&self) -> bool {
        self.name == "code" && self.value.is_number()
    }
}

/// A name or a status can have any length, so only its ends are searched. That bounds the work.
fn find_phrases(text: &str) -> Matches {
    Matches::new(&lines::without_long_middle(text))
}

/// The outcome that the members of one object state together.
pub(super) struct StatedOutcome<'a> {
    pub(super) worst: Reading,
    /// Whether there is a member such as `"ok": true` or `"status": "queued"`.
    pub(super) has_success_or_progress: bool,
    pub(super) members_without_failure: Vec<&'a Member<'a>>,
}

impl<'a> StatedOutcome<'a> {
    pub(super) fn of(members: &'a [Member<'a>], context: Context<'_>) -> Self {
        let mut worst = Reading::from(Rule::NoError);
        // `"ok": true` gives no reading in the loop below, but it does state a success.
        let mut has_success_or_progress = members.iter().any(Member::is_true_success_flag);
        let mut members_without_failure = Vec::new();
        for member in members {
            match read_stated_outcome(member, context) {
                Some(failure) if failure.kind.is_error() => worst = worst.max(failure),
                Some(success_or_progress) => {
                    worst = worst.max(success_or_progress);
                    has_success_or_progress = true;
                    members_without_failure.push(member);
                }
                None => members_without_failure.push(member),
            }
        }
        Self { worst, has_success_or_progress, members_without_failure }
    }
}

/// The outcome that a member such as `"ok": false` or `"status": "queued"` states. `None` if it states none.
fn read_stated_outcome(member: &Member<'_>, context: Context<'_>) -> Option<Reading> {
    let value = member.value;
    if member.has_name_in(List::ErrorMember) && !means_no_error(value) {
        Some(read_error_value(value, context))
    } else if member.has_name_in(List::FailureFlag) && *value == true {
        // In `"timed_out": true`, the name is the error's message.
        Some(content::read_text(member.name, context.inside_error()))
    } else if member.has_name_in(List::RunningFlag) && *value == true {
        Some(Rule::StillRunning.into())
    } else if member.has_name_in(List::SuccessFlag) && (*value == false || *value == "false") {
        Some(Rule::OtherError.into())
    } else if member.has_name_in(List::ExitCodeMember) {
        value.as_i64().and_then(read_exit_code).map(Reading::from)
    } else if member.has_name_in(List::StatusMember) {
        http::read_status_in_json(value).map(Reading::from).or_else(|| read_status_word(value, context))
    } else {
        None
    }
}

/// Reads a status such as "unknown", "declined", "queued" or "done".
fn read_status_word(value: &Value, context: Context<'_>) -> Option<Reading> {
    let matches = find_phrases(value.as_str()?);
    if matches.has(List::UnknownState) {
        // The status may also name a cause, such as a timeout. `max` then keeps that more specific reading.
        Some(read_error_value(value, context).max(Rule::UnknownOutcome.into()))
    } else if matches.has(List::FailedState) {
        Some(read_error_value(value, context))
    } else if matches.has(List::Running) {
        Some(Rule::StillRunning.into())
    } else if matches.has(List::Confirmation) {
        Some(Rule::Confirmed.into())
    } else {
        None
    }
}

/// Reads the value of a member such as `error`. Every string in it describes the error, down to the limit on nesting
/// that `descend` enforces.
pub(super) fn read_error_value(value: &Value, context: Context<'_>) -> Reading {
    let context = context.inside_error();
    let unexplained_error = Reading::from(Rule::OtherError);
    match value {
        Value::String(text) => content::read_string_in_json(text, context),
        Value::Array(items) => context
            .descend(|inner| items.iter().map(|item| read_error_value(item, inner)).max().unwrap_or(unexplained_error)),
        Value::Object(object) => context.descend(|inner| {
            let members = object.iter().map(|(name, value)| Member::new(name, value));
            members.filter_map(|member| read_error_detail(&member, inner)).max().unwrap_or(unexplained_error)
        }),
        _ => unexplained_error,
    }
}

/// Reads a member inside an error. `None` for a number that states no outcome, as in `{"error": {"line": 502}}`.
fn read_error_detail(member: &Member<'_>, context: Context<'_>) -> Option<Reading> {
    match member.value {
        // In `"timed_out": true`, the name is the message.
        Value::Bool(true) => Some(content::read_text(member.name, context)),
        // `"code": 504`.
        Value::Number(_) if member.is_numeric_code() => http::read_status_in_json(member.value).map(Reading::from),
        // `"status": 504` or `"exit_code": 124`.
        Value::Number(_) => read_stated_outcome(member, context),
        Value::String(_) if member.has_name_in(List::StatusMember) => {
            // `{"error": {"status": "queued"}}` is still an error, so such a status is read as its message.
            let failure = read_status_word(member.value, context).filter(|reading| reading.kind.is_error());
            Some(failure.unwrap_or_else(|| read_error_value(member.value, context)))
        }
        value => Some(read_error_value(value, context)),
    }
}

/// A shell reports signal N as 128 + N, and Python as -N. `timeout(1)` exits with 124.
/// The codes for signal 1 also mean ordinary errors: -1 in many programs, and 129 in Git. They do not count as killed.
fn read_exit_code(code: i64) -> Option<Rule> {
    match code {
        0 => None,
        124 => Some(Rule::Timeout),
        -64..=-2 | 130..=159 => Some(Rule::Killed),
        _ => Some(Rule::OtherError),
    }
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
