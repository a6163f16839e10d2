//! The lab has grouped a request (a *call*) into an earlier task. How sure is it that the two are one operation? The
//! same order under the same key is a retry, but under a new key it may be a second order.
//!
//! The user can choose a field, such as `order_id`, that holds each call's operation ID (`OperationId::Explicit`).
//! Without one, the lab's mock payment API groups calls by their customer (`OperationId::Customer`).

use super::Task;
use crate::evidence::Identity;
use crate::evidence::identity::OperationId;

/// What a call has in common with the first call of its task. Unless the bond is `Firm`, the two may really be separate
/// operations, and the verdict has to allow for that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::evidence) enum TaskBond {
    /// Nothing suggests a separate operation.
    Firm,
    /// The idempotency key is the same, but the request has changed.
    SharesOnlyKey,
    /// The request is identical, but has a new idempotency key.
    SharesOnlyPayload,
    /// The explicit operation ID is the same, but the request has changed. If the user chose the field `account`,
    /// charges of 20 and of 35 to one account may be two orders.
    SharesOnlyOperationId,
    /// The request has changed, and neither an idempotency key nor an explicit operation ID ties it to the first call.
    /// This usually means that the calls share only their customer in the mock payment API.
    NeitherKeyNorOperationId,
}

/// How a call's idempotency key compares with the first call's.
#[derive(Clone, Copy, PartialEq, Eq)]
enum KeyComparison {
    Same,
    New,
    /// At least one of the calls has none.
    Absent,
}

impl TaskBond {
    /// | Route and payload | Operation ID | Same key | New key | Absent key |
    /// |---|---|---|---|---|
    /// | Identical | Either kind | `Firm` | `Firm` | `Firm` |
    /// | Identical | None | `Firm` | `SharesOnlyPayload` (1) | `Firm` |
    /// | Changed | Explicit | `Firm` | `SharesOnlyOperationId` | `SharesOnlyOperationId` (2) |
    /// | Changed | Customer or none | `SharesOnlyKey` | `NeitherKeyNorOperationId` | `NeitherKeyNorOperationId` |
    ///
    /// 1. `Firm` if the call retries a rejection.
    /// 2. `Firm` if only a value such as a timestamp has changed.
    pub(super) fn between(task: &Task, call: &Identity) -> Self {
        let first = &task.identity;
        let key = match call.has_same_key(first) {
            Some(true) => KeyComparison::Same,
            Some(false) => KeyComparison::New,
            None => KeyComparison::Absent,
        };

        let is_identical = call.route == first.route && call.payload.exact == first.payload.exact;
        if is_identical {
            // A new key suggests a second order, with two exceptions. An operation ID shows that the calls
            // belong together. And after a rejection, a new key is the right way to retry.
            let retries_rejection = task.client_saw_rejection() && task.awaits_retry();
            let may_be_second_order = key == KeyComparison::New && call.operation_id.is_none() && !retries_rejection;
            return if may_be_second_order { Self::SharesOnlyPayload } else { Self::Firm };
        }

        match (call.operation_id, key) {
            (Some(OperationId::Explicit(_)), KeyComparison::Same) => Self::Firm,
            (Some(OperationId::Explicit(_)), KeyComparison::Absent) if has_only_incidental_changes(call, first) => {
                Self::Firm
            }
            (Some(OperationId::Explicit(_)), KeyComparison::Absent | KeyComparison::New) => Self::SharesOnlyOperationId,
            (Some(OperationId::Customer(_)) | None, KeyComparison::Same) => Self::SharesOnlyKey,
            (Some(OperationId::Customer(_)) | None, KeyComparison::Absent | KeyComparison::New) => {
                Self::NeitherKeyNorOperationId
            }
        }
    }
}

/// Whether two requests differ only in what changes with every attempt.
fn has_only_incidental_changes(one: &Identity, other: &Identity) -> bool {
    // `stable` is a hash without the fields that are known to change, such as a single-use `card_token`.
    let differs_only_in_known_fields = one.route == other.route && one.payload.stable == other.payload.stable;
    // A client may also put the current time in a field of its own, such as `"when": 1772366820`. `stable` does not
    // know that field. This second hash recognises the time by its value, but does not allow for a new `card_token`.
    let differs_only_in_time_of_sending = one.outline.without_clock_readings == other.outline.without_clock_readings;
    differs_only_in_known_fields || differs_only_in_time_of_sending
}
