//! What does an id in a JSON response say about the call? It shows that an object exists.
//!
//! Normally, the call is assumed to have made that object, so `{"id": 7}` confirms a success. But in a nested list, as
//! in `{"jobs": [{"id": 1, "status": "failed"}]}`, the object is assumed to be older than the call.

use serde_json::{Map, Value};

use super::member::Member;
use crate::evidence::reader::phrases::PhraseList;
use crate::evidence::reader::{Classification, Reason};
use crate::evidence::response::{is_object_id_field, object_id};

/// If a response reports no error, an id makes it a success.
pub(super) fn confirm_success_by_id(classification: Classification, value: &Value) -> Classification {
    match classification.reason {
        // In `{"id": 7, "status": "pending"}`, the call has succeeded: it made an object that is pending.
        Reason::StillRunning if has_id_at_any_depth(value) => Reason::CreatedPendingObject.into(),
        Reason::NoSignOfError if has_id_at_any_depth(value) => Reason::Confirmed.into(),
        _ => classification,
    }
}

/// `{"error": "invalid address"}` sounds like a refusal, so `import` normally assumes that nothing was written. With
/// `"id": 7` beside it, the call may have created object 7, so it is a partial failure.
pub(super) fn doubt_refusal_with_id(classification: Classification, value: &Value) -> Classification {
    let is_refusal = classification.reason == Reason::LooksLikeRefusal;
    if is_refusal && has_id_at_any_depth(value) { Reason::PartialFailure.into() } else { classification }
}

/// Whether an item of a nested list seems older than the call. `{"id": 1, "ok": false}` does not, because it may be a
/// result of the call.
pub(super) fn looks_like_existing_record(item: &Value) -> bool {
    item.as_object().is_some_and(has_own_id) && !has_false_success_flag(item)
}

fn has_id_at_any_depth(value: &Value) -> bool {
    object_id(value).is_some()
}

/// Whether one of these members is an id. The ids of nested objects do not count.
pub(super) fn has_own_id(members: &Map<String, Value>) -> bool {
    members.iter().any(|(name, value)| is_object_id_field(name) && !value.is_null())
}

/// Whether an item has a member such as `"ok": false`.
fn has_false_success_flag(item: &Value) -> bool {
    let mut members = item.as_object().into_iter().flatten();
    members.any(|(name, value)| *value == false && Member::new(name, value).has_name_in(PhraseList::SuccessFlag))
}
