//! Walks a JSON response to find out whether its call has failed. The guard and `import` both rely on this.
//!
//! Each part of the JSON gets a [`Classification`], with a specific `reason`, such as `Timeout`, and a broad `kind`. If
//! two parts disagree, `max` keeps the more severe. From least to most severe, the kinds here are: a success, work that
//! is still running, a plain error such as "invalid address", and an *ambiguous* error such as a timeout.
//!
//! After an ambiguous error, the guard blocks a retry until a person has checked. But a successful call may return
//! stored data about some other timeout. If that is possible, the error is marked as a *guess*, and the guard normally
//! only warns. A plain error needs no such mark, because it leads to a warning anyway.
//!
//! | Response | Classification |
//! |---|---|
//! | `{"error": "timed out"}`, with or without an id | A timeout |
//! | `{"job": {"error": "timed out"}}` | A guessed timeout |
//! | `{"id": 7, "message": "timed out"}` | A success: a `message` may just belong to the object that the call made |

mod member;

use serde_json::{Map, Value};

use self::member::{Member, StatedOutcome, classify_error_value};
use super::context::Context;
use super::phrases::PhraseList;
use super::{Classification, Reason, content, http, page};
use crate::evidence::response::{is_object_id_field, object_id};

/// How far below the top a member may report a failure. GraphQL's `data.mutation.userErrors` is at depth 2.
const OBJECT_DEPTH_MAX: usize = 3;

/// Reads a value whose protocol wrappers have been removed.
pub(super) fn classify(value: &Value, context: Context<'_>) -> Classification {
    // Under a flag such as `"isError": true`, even an empty value is an error.
    let classification = classify_at_depth(value, 0, context).max(context.classify_by_error_flag());
    // `object_id` finds an id at any depth, as in `{"order": {"id": 7}}`.
    match classification.reason {
        // In `{"id": 7, "status": "pending"}`, the call has succeeded: it made an object that is pending.
        Reason::StillRunning if object_id(value).is_some() => Reason::CreatedPendingObject.into(),
        Reason::NoSignOfError if object_id(value).is_some() => Reason::Confirmed.into(),
        _ => classification,
    }
}

/// `object_depth` counts the objects around `value`.
fn classify_at_depth(value: &Value, object_depth: usize, context: Context<'_>) -> Classification {
    if object_depth > OBJECT_DEPTH_MAX {
        return Reason::NoSignOfError.into();
    }
    match value {
        Value::Object(object) => {
            // `descend` has its own limit on nesting, which also counts lists. A part beyond that is `TooLargeToRead`.
            let classification = context.descend(|inner| classify_object(object, object_depth, inner));
            // `{"error": "invalid address"}` sounds like a refusal, so `import` normally assumes that nothing was
            // written. With `"id": 7` beside it, the call may have created object 7, so it is a partial failure.
            let is_refusal = classification.reason == Reason::LooksLikeRefusal;
            if is_refusal && object_id(value).is_some() { Reason::PartialFailure.into() } else { classification }
        }
        Value::Array(items) => context.descend(|inner| classify_items(items, object_depth, inner)),
        // A client that cannot parse a gateway's HTML page passes it on, in a member of any name.
        Value::String(text) if context.is_flagged_as_error => {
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
        // The items of a top-level list are never skipped, because they may be the results of a batch.
        let looks_like_existing_record = object_depth > 0 && item.as_object().is_some_and(has_own_id);
        // An item like `{"id": 1, "ok": false}` still counts, because it may be a result of this call.
        if looks_like_existing_record && !has_false_success_flag(item) {
            continue;
        }
        let classification = classify_at_depth(item, object_depth, context);
        if classification.kind.is_error() {
            worst = worst.max(classification);
        }
    }
    // Unless an error surrounds the list, the remaining items may be stored data too.
    if context.is_flagged_as_error { worst } else { worst.into_guess_if_ambiguous() }
}

fn classify_object(object: &Map<String, Value>, object_depth: usize, context: Context<'_>) -> Classification {
    let members: Vec<_> = object.iter().map(|(name, value)| Member::new(name, value)).collect();
    // Members such as `error`, `ok` and `status` state the outcome directly. `stated.worst` is the most severe.
    let stated = StatedOutcome::of(&members, context);

    // Something around the object, such as `"isError": true`, has already reported a failure.
    if context.is_flagged_as_error {
        return classify_failed_object(&stated, object_depth, context);
    }

    // A failure in a nested object may be stored data. So may a failure that another member contradicts, as in
    // `{"status": "queued", "error": "timed out"}`.
    let may_be_stored_data = object_depth > 0 || stated.has_success_or_progress;

    // The object states a failure itself: `{"error": "timed out"}`.
    if stated.worst.kind.is_error() {
        let failure = classify_failed_object(&stated, object_depth, context.flagged_as_error());
        return if may_be_stored_data { failure.into_guess_if_ambiguous() } else { failure };
    }

    // An id or `"ok": true` confirms the call. The other members then only describe its result.
    if has_own_id(object) || members.iter().any(Member::is_true_success_flag) {
        return stated.worst.max(Reason::Confirmed.into());
    }

    // The outcome is still open, so look in messages and in nested objects.
    let classifications = members.iter().map(|member| classify_message_or_nested(member, object_depth, context));
    let worst = classifications.fold(stated.worst, Classification::max);

    // An error code is another way to state a failure: `{"code": 504, "message": "oops"}`.
    if let Some(by_code) = error_code_beside_message(&members) {
        let failure = worst.max(by_code.into());
        return if may_be_stored_data { failure.into_guess_if_ambiguous() } else { failure };
    }

    // No member states a failure, so the timeout in `{"message": "timed out"}` is only a guess.
    worst.into_guess_if_ambiguous()
}

/// Looks for the cause of a failure in the other members, as in `{"ok": false, "description": "timed out"}`.
fn classify_failed_object(stated: &StatedOutcome<'_>, object_depth: usize, context: Context<'_>) -> Classification {
    let causes = stated.members_without_failure.iter().map(|member| {
        if member.is_numeric_code() {
            http::classify_status_in_json(member.value).unwrap_or(Reason::NoSignOfError).into()
        } else if member.has_name_in(PhraseList::ErrorDetail) {
            classify_error_value(member.value, context)
        } else {
            classify_message_or_nested(member, object_depth, context)
        }
    });
    causes.fold(stated.worst, Classification::max)
}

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

/// Whether one of these members is an id. The ids of nested objects do not count.
fn has_own_id(members: &Map<String, Value>) -> bool {
    members.iter().any(|(name, value)| is_object_id_field(name) && !value.is_null())
}

/// Whether an item has a member such as `"ok": false`.
fn has_false_success_flag(item: &Value) -> bool {
    let mut members = item.as_object().into_iter().flatten();
    members.any(|(name, value)| *value == false && Member::new(name, value).has_name_in(PhraseList::SuccessFlag))
}
