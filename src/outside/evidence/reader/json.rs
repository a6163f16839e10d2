//! Walks a JSON response to find out whether its call has failed.
//!
//! Each part gives a [`Reading`], with a `rule` such as `Timeout`, and a coarser `kind`. Readings sort from a success,
//! through a plain error, to an unknown outcome such as a timeout, so `max` keeps the worst.
//!
//! A successful call may return stored data about some other timeout. If that is possible, the timeout is either
//! ignored or marked as a *guess*, for which the guard only warns:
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
use super::phrases::List;
use super::{Reading, Rule, content, http, page};
use crate::evidence::response::{is_object_id_field, object_id};

/// How far below the top a member may report a failure. GraphQL's `data.mutation.userErrors` is at depth 2.
const OBJECT_DEPTH_MAX: usize = 3;

/// Reads a value whose protocol wrappers have been removed.
pub(super) fn read(value: &Value, context: Context<'_>) -> Reading {
    // Under a flag such as `"isError": true`, even an empty value is an error.
    let reading = read_at_depth(value, 0, context).max(context.reading_by_error_flag());
    match reading.rule {
        // In `{"id": 7, "status": "pending"}`, the call has finished: it made an object that is pending.
        Rule::StillRunning if object_id(value).is_some() => Rule::UnfinishedObject.into(),
        Rule::NoError if object_id(value).is_some() => Rule::Confirmed.into(),
        _ => reading,
    }
}

/// Lists do not add to `object_depth`, so `descend` enforces a separate limit on all nesting.
fn read_at_depth(value: &Value, object_depth: usize, context: Context<'_>) -> Reading {
    if object_depth > OBJECT_DEPTH_MAX {
        return Rule::NoError.into();
    }
    match value {
        Value::Object(object) => {
            let reading = context.descend(|inner| read_object(object, object_depth, inner));
            // A refusal that comes with the id of an object may have followed that object's creation.
            let may_have_created = reading.rule == Rule::ApparentRefusal && object_id(value).is_some();
            if may_have_created { Rule::PartialFailure.into() } else { reading }
        }
        Value::Array(items) => context.descend(|inner| read_items(items, object_depth, inner)),
        // A client that cannot parse a gateway's HTML page passes it on, in a member of any name.
        Value::String(text) if context.is_inside_error => {
            page::server_error(text, context.arguments).unwrap_or(Rule::NoError).into()
        }
        _ => Rule::NoError.into(),
    }
}

/// The worst failure among the items of a list.
fn read_items(items: &[Value], object_depth: usize, context: Context<'_>) -> Reading {
    let mut worst = Reading::from(Rule::NoError);
    for item in items {
        // In `{"jobs": [{"id": 1, "status": "failed"}]}`, an old job has failed, and not this call.
        let is_stored_object =
            object_depth > 0 && item.as_object().is_some_and(has_top_level_id) && !has_false_success_flag(item);
        if is_stored_object {
            continue;
        }
        let reading = read_at_depth(item, object_depth, context);
        if reading.kind.is_error() {
            worst = worst.max(reading);
        }
    }
    // Unless an error surrounds the list, the remaining items may be stored data too.
    worst.into_guess_unless(context.is_inside_error)
}

fn read_object(object: &Map<String, Value>, object_depth: usize, context: Context<'_>) -> Reading {
    let members: Vec<_> = object.iter().map(|(name, value)| Member::new(name, value)).collect();
    // Members such as `error`, `ok` and `status` state the outcome directly.
    let stated = StatedOutcome::of(&members, context);

    // Something around the object, such as `"isError": true`, has already reported a failure.
    if context.is_inside_error {
        return read_failed_object(&stated, object_depth, context);
    }

    // The object states a failure itself. The failure is this call's if the object is the outermost one, and no other
    // member disagrees, as `status` does in `{"status": "queued", "error": "timed out"}`.
    let is_about_this_call = object_depth == 0 && !stated.has_success_or_progress;
    if stated.worst.kind.is_error() {
        return read_failed_object(&stated, object_depth, context.inside_error()).into_guess_unless(is_about_this_call);
    }

    // An id or `"ok": true` confirms the call. The other members then only describe its result.
    if has_top_level_id(object) || members.iter().any(Member::is_true_success_flag) {
        return stated.worst.max(Rule::Confirmed.into());
    }

    // The outcome is still open, so look in messages and further down. A timeout there is only a guess, unless the
    // object also has an error code.
    let readings = members.iter().map(|member| read_message_or_nested(member, object_depth, context));
    let worst = readings.fold(stated.worst, Reading::max);
    match error_code_beside_message(&members) {
        Some(by_code) => worst.max(by_code.into()).into_guess_unless(is_about_this_call),
        None => worst.into_guess_if_ambiguous(),
    }
}

/// Looks for the cause of a failure in the other members, as in `{"ok": false, "description": "timed out"}`.
fn read_failed_object(stated: &StatedOutcome<'_>, object_depth: usize, context: Context<'_>) -> Reading {
    let causes = stated.members_without_failure.iter().map(|member| {
        if member.is_numeric_code() {
            http::read_status_in_json(member.value).unwrap_or(Rule::NoError).into()
        } else if member.has_name_in(List::ErrorDetail) {
            read_error_value(member.value, context)
        } else {
            read_message_or_nested(member, object_depth, context)
        }
    });
    causes.fold(stated.worst, Reading::max)
}

fn read_message_or_nested(member: &Member<'_>, object_depth: usize, context: Context<'_>) -> Reading {
    match member.value {
        Value::String(text) if member.has_name_in(List::MessageMember) || member.has_name_in(List::StatusMember) => {
            content::read_string_in_json(text, context)
        }
        value => read_at_depth(value, object_depth + 1, context),
    }
}

/// `code` is an HTTP status in `{"code": 504, "message": "oops"}`, but not in `{"code": 512, "count": 3}`.
fn error_code_beside_message(members: &[Member<'_>]) -> Option<Rule> {
    let code = members.iter().find(|member| member.is_numeric_code())?;
    let has_message = members.iter().any(|member| member.has_name_in(List::MessageMember));
    if has_message { http::read_status_in_json(code.value) } else { None }
}

fn has_top_level_id(members: &Map<String, Value>) -> bool {
    members.iter().any(|(name, value)| is_object_id_field(name) && !value.is_null())
}

/// Whether an item has a member such as `"ok": false`.
fn has_false_success_flag(item: &Value) -> bool {
    let mut members = item.as_object().into_iter().flatten();
    members.any(|(name, value)| *value == false && Member::new(name, value).has_name_in(List::SuccessFlag))
}
