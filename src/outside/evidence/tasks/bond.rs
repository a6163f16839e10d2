//! The lab has grouped a request (a *call*) into an earlier task. How sure is it that the two are one operation? The
//! same order under the same key is a retry, but under a new key it may be a second order.
//!
//! A call may have a *name*, which says which operation it belongs to. The user can select a field as the name, as in
//! `--key order_id`. In the lab's mock payment API, the customer serves as the name. In the code below, *key* always
//! means the idempotency key.

use super::Task;
use crate::evidence::Identity;
use crate::evidence::identity::TaskName;

/// What a call has in common with the first call of its task. Unless the bond is `Firm`, the two may really be separate
/// operations, and the verdict has to allow for that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::evidence) enum Bond {
    /// Nothing suggests a separate operation.
    Firm,
    /// The idempotency key is the same, but the request has changed.
    OnlyKey,
    /// The request is identical, but has a new idempotency key.
    OnlyPayload,
    /// The field that the user chose with `--key` is the same, but the request has changed. With `--key customer`,
    /// charges of 20 and of 35 for one customer may be two orders.
    OnlyName,
    /// The request has changed, and neither an idempotency key nor a `--key` field ties it to the first call. This
    /// usually means that the mock payment API has grouped the calls by their customer.
    Loose,
}

/// How a call's idempotency key compares with the first call's.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Key {
    Same,
    New,
    /// At least one of the calls has none.
    Absent,
}

impl Bond {
    pub(super) fn between(task: &Task, call: &Identity) -> Self {
        let first = &task.identity;
        let key = match call.has_same_key(first) {
            Some(true) => Key::Same,
            Some(false) => Key::New,
            None => Key::Absent,
        };

        let is_identical = call.route == first.route && call.payload.exact == first.payload.exact;
        if is_identical {
            // A new key suggests a second order, with two exceptions. A name shows that the calls belong together. And
            // if the service rejected the earlier call, a new key is the right way to retry.
            let retries_rejection = task.client_saw_rejection() && task.awaits_retry();
            let may_be_second_order = key == Key::New && call.name.is_none() && !retries_rejection;
            return if may_be_second_order { Self::OnlyPayload } else { Self::Firm };
        }

        match (call.name, key) {
            (Some(TaskName::Field(_)), Key::Same) => Self::Firm,
            (Some(TaskName::Field(_)), Key::Absent) if has_only_incidental_changes(call, first) => Self::Firm,
            (Some(TaskName::Field(_)), Key::Absent | Key::New) => Self::OnlyName,
            (Some(TaskName::Customer(_)) | None, Key::Same) => Self::OnlyKey,
            (Some(TaskName::Customer(_)) | None, Key::Absent | Key::New) => Self::Loose,
        }
    }
}

/// Whether two requests differ only in what changes with every attempt.
fn has_only_incidental_changes(one: &Identity, other: &Identity) -> bool {
    // The hash `stable` leaves out the fields that are known by name to change, such as `timestamp` and `card_token`.
    let differs_only_in_volatile_fields = one.route == other.route && one.payload.stable == other.payload.stable;
    // The hash `content` covers the route and the payload. Besides fields such as `timestamp`, it leaves out any value
    // that equals the time of sending, whatever its field is called.
    let differs_only_in_time_of_sending = one.outline.content == other.outline.content;
    differs_only_in_volatile_fields || differs_only_in_time_of_sending
}
