//! Reads the JSON members that state how a call ended, such as `"ok": false` and `"status": "queued"`.
//!
//! A member is recognised by its name. `assets/phrases.txt` has a [`PhraseList`] of names for each role: `error` is in
//! [`PhraseList::ErrorMember`], and `ok` is in [`PhraseList::SuccessFlag`].
//!
//! The member's value gives a [`Classification`], and `max` keeps the worst.

use serde_json::Value;

use crate::evidence::reader::context::Context;
use crate::evidence::reader::phrases::{PhraseList, PhraseMatches};
use crate::evidence::reader::{Classification, Reason, content, http, lines};

/// A member of an object, with the lists that its name matches.
pub(super) struct Member<'a> {
    name: &'a str,
    name_matches: PhraseMatches,
    pub(super) value: &'a Value,
}

impl<'a> Member<'a> {
    pub(super) fn new(name: &'a str, value: &'a Value) -> Self {
        Self { name, name_matches: find_phrases(name), value }
    }

    pub(super) fn has_name_in(&self, list: PhraseList) -> bool {
        self.name_matches.has(list)
    }

    pub(super) fn is_true_success_flag(&self) -> bool {
        self.has_name_in(PhraseList::SuccessFlag) && *self.value == true
    }

    pub(super) fn is_numeric_code(&self) -> bool {
        self.name == "code" && self.value.is_number()
    }

    /// Whether this is like `"attempts": 5`. An error beside it is then only the last of several.
    pub(super) fn counts_several_attempts(&self) -> bool {
        self.value.is_number() && find_phrases(&format!("{} {}", self.name, self.value)).counts_attempts_made()
    }
}

/// A name or a status can have any length, so only its ends are searched. That bounds the work.
pub(in crate::evidence::reader) fn find_phrases(text: &str) -> PhraseMatches {
    PhraseMatches::new(&lines::truncate_middle(text))
}

/// The outcome that the members of one object state together.
pub(super) struct StatedOutcome<'a> {
    pub(super) worst: Classification,
    /// Whether there is a member such as `"ok": true` or `"status": "queued"`.
    pub(super) has_success_or_progress: bool,
    /// The members that state no failure. They may still explain one, as `description` does beside `"ok": false`.
    pub(super) members_without_failure: Vec<&'a Member<'a>>,
}

impl<'a> StatedOutcome<'a> {
    pub(super) fn of(members: &'a [Member<'a>], context: Context<'_>) -> Self {
        let mut worst = Classification::from(Reason::NoSignOfError);
        // `"ok": true` gives no classification in the loop below, but it does state a success.
        let mut has_success_or_progress = members.iter().any(Member::is_true_success_flag);
        let mut members_without_failure = Vec::new();
        for member in members {
            match classify_stated_outcome(member, context) {
                Some(failure) if failure.kind.is_error() => worst = worst.with_other_part(failure),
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

/// The outcome that one member states.
///
/// | Member | Outcome |
/// |---|---|
/// | `"error": "timed out"`, `"timed_out": true`, `"exit_code": 124` | `Timeout` |
/// | `"ok": false`, `"exit_code": 1` | `OtherError` |
/// | `"status": 503` | `ServerError(503)` |
/// | `"status": "queued"` | `StillRunning` |
/// | `"status": "done"` | `Confirmed` |
/// | `"ok": true`, `"error": null`, `"exit_code": 0`, `"status": 200` | `None`, although they deny a failure |
/// | `"title": "timed out"` | `None`, because the name has no role |
fn classify_stated_outcome(member: &Member<'_>, context: Context<'_>) -> Option<Classification> {
    let value = member.value;
    if member.has_name_in(PhraseList::ErrorMember) && !means_no_error(value) {
        Some(classify_error_value(value, context))
    } else if member.has_name_in(PhraseList::FailureFlag) && *value == true {
        // In `"timed_out": true`, the name is the error's message.
        Some(content::classify_text(member.name, context.inside_error()))
    } else if member.has_name_in(PhraseList::RunningFlag) && *value == true {
        Some(Reason::StillRunning.into())
    } else if member.has_name_in(PhraseList::SuccessFlag) && (*value == false || *value == "false") {
        Some(Reason::OtherError.into())
    } else if member.has_name_in(PhraseList::ExitCodeMember) {
        value.as_i64().and_then(classify_exit_code).map(Classification::from)
    } else if member.has_name_in(PhraseList::StatusMember) {
        http::classify_status_in_json(value).map(Classification::from).or_else(|| classify_status_word(value, context))
    } else {
        None
    }
}

/// Reads a status such as "unknown", "declined", "queued" or "done".
fn classify_status_word(value: &Value, context: Context<'_>) -> Option<Classification> {
    let matches = find_phrases(value.as_str()?);
    if matches.has(PhraseList::UnknownState) {
        // The status may also name a cause, such as a timeout. `max` then keeps that more specific classification.
        Some(classify_error_value(value, context).max(Reason::UnknownOutcome.into()))
    } else if matches.has(PhraseList::FailedState) {
        Some(classify_error_value(value, context))
    } else if matches.has(PhraseList::Running) {
        Some(Reason::StillRunning.into())
    } else if matches.has(PhraseList::Confirmation) {
        Some(Reason::Confirmed.into())
    } else {
        None
    }
}

/// Reads the value of a member such as `error`. Every string in it describes the error, down to the limit on nesting
/// that `descend` enforces.
pub(super) fn classify_error_value(value: &Value, context: Context<'_>) -> Classification {
    let context = context.inside_error();
    let unexplained_error = Classification::from(Reason::OtherError);
    match value {
        Value::String(text) => content::classify_string_in_json(text, context),
        Value::Array(items) => context.descend(|inner| {
            items.iter().map(|item| classify_error_value(item, inner)).max().unwrap_or(unexplained_error)
        }),
        Value::Object(object) => context.descend(|inner| {
            let members = object.iter().map(|(name, value)| Member::new(name, value));
            members
                .filter_map(|member| classify_error_detail(&member, inner))
                .reduce(Classification::with_other_part)
                .unwrap_or(unexplained_error)
        }),
        _ => unexplained_error,
    }
}

/// Reads a member inside an error. `None` for a number that states no outcome, as in `{"error": {"line": 502}}`.
fn classify_error_detail(member: &Member<'_>, context: Context<'_>) -> Option<Classification> {
    match member.value {
        // In `"timed_out": true`, the name is the message.
        Value::Bool(true) => Some(content::classify_text(member.name, context)),
        // `"code": 504`.
        Value::Number(_) if member.is_numeric_code() => {
            http::classify_status_in_json(member.value).map(Classification::from)
        }
        Value::Number(_) if member.counts_several_attempts() => Some(Reason::PossibleEffect.into()),
        // `"status": 504` or `"exit_code": 124`.
        Value::Number(_) => classify_stated_outcome(member, context),
        Value::String(_) if member.has_name_in(PhraseList::StatusMember) => {
            // `{"error": {"status": "queued"}}` is still an error, so such a status is read as its message.
            let failure = classify_status_word(member.value, context).filter(|status| status.kind.is_error());
            Some(failure.unwrap_or_else(|| classify_error_value(member.value, context)))
        }
        value => Some(classify_error_value(value, context)),
    }
}

/// A shell reports signal N as 128 + N, and Python as -N. `timeout(1)` exits with 124.
/// The codes for signal 1 also mean ordinary errors: -1 in many programs, and 129 in Git. They do not count as killed.
fn classify_exit_code(code: i64) -> Option<Reason> {
    match code {
        0 => None,
        124 => Some(Reason::Timeout),
        -64..=-2 | 130..=159 => Some(Reason::Killed),
        _ => Some(Reason::OtherError),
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
