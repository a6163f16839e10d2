//! Does a JSON response say that its call has failed?
//!
//! Each part of the JSON gets a [`Classification`], and `max` keeps the worst. These rows go from best to worst:
//!
//! | JSON | Reason |
//! |---|---|
//! | `{"count": 3}` | `NoSignOfError` |
//! | `{"status": "queued"}` | `StillRunning` |
//! | `{"error": "invalid amount"}` | `LooksLikeRefusal` |
//! | `{"error": "timed out"}` | `Timeout` |
//!
//! An id shows that an object exists, which changes the result:
//!
//! | JSON | Reason | Where the id must be |
//! |---|---|---|
//! | `{"data": {"id": 7}}` | `Confirmed` | Anywhere |
//! | `{"id": 7, "status": "queued"}` | `CreatedPendingObject` | Anywhere |
//! | `{"id": 7, "error": "invalid amount"}` | `PartialFailure` | Anywhere in an object that holds the refusal |
//! | `{"id": 7, "message": "timed out"}` | `Confirmed` | Beside the message, which is then ignored |
//! | `{"jobs": [{"id": 1, "status": "failed"}]}` | `Confirmed` | In an item of a nested list, which is then skipped |
//!
//! The words of a timeout may be stored data that a successful call has returned. So an [ambiguous](super) error is
//! marked as a [guess](Classification::is_guess) if it is:
//!
//! - only mentioned: `{"message": "timed out"}`;
//! - in a list: `[{"error": "timed out"}]`;
//! - in a nested object: `{"job": {"error": "timed out"}}`;
//! - contradicted: `{"status": "queued", "error": "timed out"}`.
//!
//! The [`Context`] describes what surrounds a part. Its `is_inside_error` is set under a flag such as `"isError":
//! true` or `"ok": false`. The call is then known to have failed, so those four cases are not guesses.

mod member;

use serde_json::{Map, Value};

pub(super) use self::member::find_phrases;
use self::member::{Member, StatedOutcome, classify_error_value};
use super::context::Context;
use super::phrases::PhraseList;
use super::status::{self, Placement};
use super::{Classification, Reason, content, http, page};
use crate::evidence::response::{is_object_id_field, object_id};

/// How far below the top a member may report a failure. GraphQL's `data.mutation.userErrors` is at depth 2. Deeper
/// members are taken for data.
const OBJECT_DEPTH_MAX: usize = 3;

/// Reads a value whose protocol wrappers have been removed.
pub(super) fn classify(value: &Value, context: Context<'_>) -> Classification {
    // Under a flag such as `"isError": true`, even an empty value is an error.
    let classification = classify_at_depth(value, 0, context).max(context.classify_by_error_flag());
    if !classification.reason.is_ambiguous()
        && let Some(reason) = lost_outcome_in_status(value, 0)
    {
        return Classification::from(reason).into_guess_if_ambiguous();
    }

    match classification.reason {
        // In `{"id": 7, "status": "pending"}`, the call has succeeded: it made an object that is pending.
        Reason::StillRunning if has_id_at_any_depth(value) => Reason::CreatedPendingObject.into(),
        // If nothing reports an error, even an id in a list confirms the call: `[{"id": 7}]`.
        Reason::NoSignOfError if has_id_at_any_depth(value) => Reason::Confirmed.into(),
        _ => classification,
    }
}

/// The worst [lost outcome](status) that any status names, even beside an id or inside `{"ok": true, "data": …}`.
fn lost_outcome_in_status(value: &Value, object_depth: usize) -> Option<Reason> {
    if object_depth > OBJECT_DEPTH_MAX {
        return None;
    }

    let placement = if object_depth == 0 { Placement::TopLevel } else { Placement::Nested };
    match value {
        Value::Object(object) => {
            let has_id = has_id_as_direct_member(object);
            let reasons = object.iter().filter_map(|(name, member)| match member {
                Value::String(text) => status::lost_outcome(name, text, placement),
                // A list beside an id belongs to that object, like its history.
                Value::Array(_) if has_id => None,
                _ => lost_outcome_in_status(member, object_depth + 1),
            });
            reasons.max()
        }
        Value::Array(items) => {
            let results = items.iter().filter(|item| object_depth == 0 || !looks_like_existing_record(item));
            results.filter_map(|item| lost_outcome_in_status(item, object_depth)).max()
        }
        _ => None,
    }
}

/// `object_depth` counts the objects around `value`.
fn classify_at_depth(value: &Value, object_depth: usize, context: Context<'_>) -> Classification {
    if object_depth > OBJECT_DEPTH_MAX {
        return Reason::NoSignOfError.into();
    }
    match value {
        Value::Object(object) => {
            // `descend` calls the closure, unless the whole response is nested too deeply to read safely.
            let classification = context.descend(|inner| classify_object(object, object_depth, inner));
            // A refusal suggests that nothing was written. But with `"id": 7`, the call may have created object 7.
            let is_refusal = classification.reason == Reason::LooksLikeRefusal;
            if is_refusal && has_id_at_any_depth(value) { Reason::PartialFailure.into() } else { classification }
        }
        Value::Array(items) => context.descend(|inner| classify_items(items, object_depth, inner)),
        // A client that cannot parse a gateway's HTML page passes it on, in a member of any name.
        Value::String(text) if context.is_inside_error => {
            page::server_error(text, context.arguments).unwrap_or(Reason::NoSignOfError).into()
        }
        _ => Reason::NoSignOfError.into(),
    }
}

/// The worst failure among the items of a list.
fn classify_items(items: &[Value], object_depth: usize, context: Context<'_>) -> Classification {
    let mut worst = Classification::from(Reason::NoSignOfError);
    for item in items {
        // In `{"jobs": [{"id": 1, "status": "failed"}]}`, an old job has failed, and not this call.
        // A top-level list may hold the results of a batch, so all its items are read.
        if object_depth > 0 && looks_like_existing_record(item) {
            continue;
        }
        let classification = classify_at_depth(item, object_depth, context);
        // Only failures count. One "queued" item, for example, does not show that this call is still running.
        if classification.kind.is_error() {
            worst = worst.max(classification);
        }
    }
    // A list may hold stored data as well as this call's results, so a timeout in it is normally a guess.
    if context.is_inside_error { worst } else { worst.into_guess_if_ambiguous() }
}

/// The strongest evidence decides: an error around the object, then a stated failure, then an id, and last a message.
fn classify_object(object: &Map<String, Value>, object_depth: usize, context: Context<'_>) -> Classification {
    let members: Vec<_> = object.iter().map(|(name, value)| Member::new(name, value)).collect();
    // Members such as `error`, `ok` and `status` state the outcome directly. `stated.worst` is the most severe.
    let stated = StatedOutcome::of(&members, context);

    if context.is_inside_error {
        return find_cause_of_failure(&stated, object_depth, context);
    }

    let is_nested_or_contradicted = object_depth > 0 || stated.has_success_or_progress;
    // `{"error": "timed out"}`, with or without an id.
    if stated.worst.kind.is_error() {
        let failure = find_cause_of_failure(&stated, object_depth, context.inside_error());
        return if is_nested_or_contradicted { failure.into_guess_if_ambiguous() } else { failure };
    }
    // An id or `"ok": true` confirms the call. In `{"id": 7, "message": "timed out"}`, the message is object 7's.
    if has_id_as_direct_member(object) || members.iter().any(Member::is_true_success_flag) {
        return stated.worst.max(Reason::Confirmed.into());
    }

    // The outcome is still open, so look in messages and in nested objects.
    let classifications = members.iter().map(|member| classify_message_or_nested(member, object_depth, context));
    let worst = classifications.fold(stated.worst, Classification::max);
    // `{"code": 504, "message": "oops"}` states a failure after all.
    if let Some(by_code) = error_code_beside_message(&members) {
        let failure = worst.with_other_part(by_code.into());
        return if is_nested_or_contradicted { failure.into_guess_if_ambiguous() } else { failure };
    }

    // `{"message": "timed out"}` only mentions one.
    let worst = if worst.kind.is_error() { worst } else { worst.max(classify_other_texts(&members, context)) };
    Classification { is_about_call: worst.is_about_call && object_depth == 0, ..worst.into_guess_if_ambiguous() }
}

/// Reads the members in which agent frameworks put an exception. Beside a status that is no failure, they are data.
fn classify_other_texts(members: &[Member<'_>], context: Context<'_>) -> Classification {
    let has_status = members.iter().any(|it| it.has_name_in(PhraseList::StatusMember) && !it.value.is_null());
    let texts = members.iter().filter(|member| !has_status && member.has_name_in(PhraseList::ExceptionMember));
    let worst =
        texts.filter_map(|member| Some(content::classify_string_in_json(member.value.as_str()?, context))).max();
    match worst {
        Some(failure) if failure.reason.is_ambiguous() => Reason::VagueError.into(),
        Some(failure) if failure.kind.is_error() => failure,
        _ => Reason::NoSignOfError.into(),
    }
}

/// The call is known to have failed. Other members may say why, as in `{"ok": false, "description": "timed out"}`.
fn find_cause_of_failure(stated: &StatedOutcome<'_>, object_depth: usize, context: Context<'_>) -> Classification {
    let causes = stated.members_without_failure.iter().map(|member| {
        if member.is_numeric_code() {
            http::classify_status_in_json(member.value).unwrap_or(Reason::NoSignOfError).into()
        } else if member.counts_several_attempts() {
            Reason::PossibleEffect.into()
        } else if member.has_name_in(PhraseList::ErrorDetail) {
            classify_error_value(member.value, context)
        } else {
            classify_message_or_nested(member, object_depth, context)
        }
    });
    causes.fold(stated.worst, Classification::with_other_part)
}

/// Reads a member such as `message` or `status` as free text, and any other member as nested JSON.
fn classify_message_or_nested(member: &Member<'_>, object_depth: usize, context: Context<'_>) -> Classification {
    match member.value {
        Value::String(text)
            if member.has_name_in(PhraseList::MessageMember) || member.has_name_in(PhraseList::StatusMember) =>
        {
            content::classify_string_in_json(text, context)
        }
        value => classify_at_depth(value, object_depth + 1, context),
    }
}

/// `code` is an HTTP status in `{"code": 504, "message": "oops"}`, but not in `{"code": 512, "count": 3}`.
fn error_code_beside_message(members: &[Member<'_>]) -> Option<Reason> {
    let code = members.iter().find(|member| member.is_numeric_code())?;
    let has_message = members.iter().any(|member| member.has_name_in(PhraseList::MessageMember));
    if has_message { http::classify_status_in_json(code.value) } else { None }
}

/// Whether an item of a nested list seems older than the call. `{"id": 1, "ok": false}` does not, because it may be a
/// result of the call.
fn looks_like_existing_record(item: &Value) -> bool {
    item.as_object().is_some_and(has_id_as_direct_member) && !has_false_success_flag(item)
}

fn has_id_at_any_depth(value: &Value) -> bool {
    object_id(value).is_some()
}

fn has_id_as_direct_member(members: &Map<String, Value>) -> bool {
    members.iter().any(|(name, value)| is_object_id_field(name) && !value.is_null())
}

/// Whether an item has a member such as `"ok": false`.
fn has_false_success_flag(item: &Value) -> bool {
    let mut members = item.as_object().into_iter().flatten();
    members.any(|(name, value)| *value == false && Member::new(name, value).has_name_in(PhraseList::SuccessFlag))
}
