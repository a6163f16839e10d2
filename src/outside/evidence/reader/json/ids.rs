//! What does an id in a JSON response say about the call? It shows that an object exists.
//!
//! Normally, the call is assumed to have made that object, so `{"id": 7}` confirms a success. But in a nested list, as
//! in `{"jobs": [{"id": 1, "status": "failed"}]}`, the object is assumed to be older than the call.

use serde_json::{Map, Value};

use super::member::Member;
use crate::evidence::reader::phrases::PhraseList;
use crate::evidence::response::{is_object_id_field, object_id};

/// Whether an item of a nested list seems older than the call. `{"id": 1, "ok": false}` does not, because it may be a
/// result of the call.
pub(super) fn looks_like_existing_record(item: &Value) -> bool {
    item.as_object().is_some_and(has_id_as_direct_member) && !has_false_success_flag(item)
}

pub(super) fn has_id_at_any_depth(value: &Value) -> bool {
    object_id(value).is_some()
}

pub(super) fn has_id_as_direct_member(members: &Map<String, Value>) -> bool {
    members.iter().any(|(name, value)| is_object_id_field(name) && !value.is_null())
}

/// Whether an item has a member such as `"ok": false`.
fn has_false_success_flag(item: &Value) -> bool {
    let mut members = item.as_object().into_iter().flatten();
    members.any(|(name, value)| *value == false && Member::new(name, value).has_name_in(PhraseList::SuccessFlag))
}
