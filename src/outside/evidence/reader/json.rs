//! Walks a JSON response to find out whether its call has failed.
//!
//! Each part gives a [`Classification`], with a `reason` such as `Timeout`, and a coarser `kind`. If two parts disagree, `max`
//! keeps the greater reading in this order:
//!
//! `NoSignOfError` (no information) < `Confirmed` < `StillRunning` < a plain error < an *ambiguous* error, such as a timeout.
//!
//! A successful call may return stored data about some other timeout. If that is possible, the timeout is either
//! ignored or marked as a *guess*. Only an ambiguous error can be a guess.
//!
//! | Response | Reading |
//! |---|---|
//! | `{"error": "timed out"}` | A timeout |
//! | `{"job": {"error": "timed out"}}` | A guessed timeout |
//! | `{"id": 7, "message": "timed out"}` | A success: the message belongs to the object that the call made |

mod member;

use serde_json::{Map, Value};

use self::member::{Member, StatedOutcome, read_error_value};
use super::context::Context;
use super::phrases::PhraseList;
use super::{Classification, Reason, content, http, page};
use crate::evidence::response::{is_object_id_field, object_id};

/// How far below the top a member may report a failure. GraphQL's `data.mutation.userErrors` is at depth 2.
const OBJECT_DEPTH_MAX: usize = 3;

/// Reads a value whose protocol wrappers have been removed.
pub(super) fn classify(value: &Value, context: Context<'_>) -> Classification {
    // Under a flag such as `"isError": true`, even an empty value is an error.
    let reading = read_at_depth(value, 0, context).max(context.classify_by_error_flag());
    // `object_id` finds an id at any depth, as in `{"order": {"id": 7}}`.
    match reading.reason {
        // In `{"id": 7, "status": "pending"}`, the call has finished: it made an object that is pending.
        Reason::StillRunning if object_id(value).is_some() => Reason::UnfinishedObject.into(),
        Reason::NoSignOfError if object_id(value).is_some() => Reason::Confirmed.into(),
        _ => reading,
    }
}

/// Lists do not add to `object_depth`, so `Context::descend` enforces a separate limit on all nesting.
fn read_at_depth(value: &Value, object_depth: usize, context: Context<'_>) -> Classification {
    if object_depth > OBJECT_DEPTH_MAX {
        return Reason::NoSignOfError.into();
    }
    match value {
        Value::Object(object) => {
            let reading = context.descend(|inner| read_object(object, object_depth, inner));
            // `{"id": 7, "error": "invalid address"}` sounds like a refusal, but the call may have created object 7.
            let may_have_created = reading.reason == Reason::RefusalAfterPossibleEffect && object_id(value).is_some();
            if may_have_created { Reason::PartialFailure.into() } else { reading }
        }
        Value::Array(items) => context.descend(|inner| read_items(items, object_depth, inner)),
        // A client that cannot parse a gateway's HTML page passes it on, in a member of any name.
        Value::String(text) if context.is_flagged_as_error => {
            page::server_error(text, context.arguments).unwrap_or(Reason::NoSignOfError).into()
        }
        _ => Reason::NoSignOfError.into(),
    }
}

/// The worst failure among the items of a list.
fn read_items(items: &[Value], object_depth: usize, context: Context<'_>) -> Classification {
    let mut worst = Classification::from(Reason::NoSignOfError);
    for item in items {
        // In `{"jobs": [{"id": 1, "status": "failed"}]}`, an old job has failed, and not this call.
        // But an item of a top-level list, or one like `{"id": 1, "ok": false}`, may be a result of this call.
        let is_stored_object =
            object_depth > 0 && item.as_object().is_some_and(has_own_id) && !has_false_success_flag(item);
        if is_stored_object {
            continue;
        }
        let reading = read_at_depth(item, object_depth, context);
        if reading.kind.is_error() {
            worst = worst.max(reading);
        }
    }
    // Unless an error surrounds the list, the remaining items may be stored data too.
    if context.is_flagged_as_error { worst } else { worst.into_guess_if_ambiguous() }
}

fn read_object(object: &Map<String, Value>, object_depth: usize, context: Context<'_>) -> Classification {
    let members: Vec<_> = object.iter().map(|(name, value)| Member::new(name, value)).collect();
    // Members such as `error`, `ok` and `status` state the outcome directly.
    let stated = StatedOutcome::of(&members, context);

    // Something around the object, such as `"isError": true`, has already reported a failure.
    if context.is_flagged_as_error {
        return read_failed_object(&stated, object_depth, context);
    }

    // A failure in a nested object may be stored data. So may a failure that another member contradicts, as in
    // `{"status": "queued", "error": "timed out"}`.
    let may_be_stored_data = object_depth > 0 || stated.has_success_or_progress;

    // The object states a failure itself: `{"error": "timed out"}`.
    if stated.worst.kind.is_error() {
        let failure = read_failed_object(&stated, object_depth, context.flagged_as_error());
        return if may_be_stored_data { failure.into_guess_if_ambiguous() } else { failure };
    }

    // An id or `"ok": true` confirms the call. The other members then only describe its result.
    if has_own_id(object) || members.iter().any(Member::is_true_success_flag) {
        return stated.worst.max(Reason::Confirmed.into());
    }

    // The outcome is still open, so look in messages and in nested objects.
    let readings = members.iter().map(|member| read_message_or_nested(member, object_depth, context));
    let worst = readings.fold(stated.worst, Classification::max);

    // An error code is another way to state a failure: `{"code": 504, "message": "oops"}`.
    if let Some(by_code) = error_code_beside_message(&members) {
        let failure = worst.max(by_code.into());
        return if may_be_stored_data { failure.into_guess_if_ambiguous() } else { failure };
    }

    // No member states a failure, so the timeout in `{"message": "timed out"}` is only a guess.
    worst.into_guess_if_ambiguous()
}

/// Looks for the cause of a failure in the other members, as in `{"ok": false, "description": "timed out"}`.
fn read_failed_object(stated: &StatedOutcome<'_>, object_depth: usize, context: Context<'_>) -> Classification {
    let causes = stated.members_without_failure.iter().map(|member| {
        if member.is_numeric_code() {
            http::read_status_in_json(member.value).unwrap_or(Reason::NoSignOfError).into()
        } else if member.has_name_in(PhraseList::ErrorDetail) {
            read_error_value(member.value, context)
        } else {
            read_message_or_nested(member, object_depth, context)
        }
    });
    causes.fold(stated.worst, Classification::max)
}

fn read_message_or_nested(member: &Member<'_>, object_depth: usize, context: Context<'_>) -> Classification {
    match member.value {
        Value::String(text)
            if member.has_name_in(PhraseList::MessageMember) || member.has_name_in(PhraseList::StatusMember) =>
        {
            content::read_string_in_json(text, context)
        }
        value => read_at_depth(value, object_depth + 1, context),
    }
}

/// `code` is an HTTP status in `{"code": 504, "message": "oops"}`, but not in `{"code": 512, "count": 3}`.
fn error_code_beside_message(members: &[Member<'_>]) -> Option<Reason> {
    let code = members.iter().find(|member| member.is_numeric_code())?;
    let has_message = members.iter().any(|member| member.has_name_in(PhraseList::MessageMember));
    if has_message { http::read_status_in_json(code.value) } else { None }
}

/// Whether one of these members is an id. The ids of nested objects do not count.
fn has_own_id(members: &Map<String, Value>) -> bool {
    members.iter().any(|(name, value)| is_object_id_field(name) && !value.is_null())
}

/// Whether an item has a member such as `"ok": false`.
fn has_false_success_flag(item: &Value) -> bool {
    let mut members = item.as_object().into_iter().flatten();
    members.any(|(name, value)| *value == false && Member::new(name, value).has_name_in(PhraseList::SuccessFlag))
}
