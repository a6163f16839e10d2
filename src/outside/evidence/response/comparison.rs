//! Do two responses describe the same object, as after a replay, or two objects, as after a duplicate?
//!
//! A body may have several ids, as `{"authorId": 7, "commentId": 1, "reqId": 5}` does. One is taken for the object's
//! id, and is called *primary*. The others are *further ids*, of which there are two kinds:
//!
//! | Field | Role | Why |
//! |---|---|---|
//! | `authorId` | Primary | No field is named just `id`, and this name sorts first. |
//! | `commentId` | A further id that is *secondary* | It may be the object's real id. |
//! | `reqId` | A further id for *tracing* | It probably identifies only the request. |
//!
//! An id that clearly belongs to something else, such as `customerId`, is ignored.
//!
//! Callers need different degrees of certainty, so there are several tests:
//!
//! | Test | True for these values of `IdChange` |
//! |---|---|
//! | `is_surely_same_object` | `Unchanged` |
//! | `has_same_primary_id_or_location` | `Unchanged`, `Tracing`, `Secondary` |
//! | `differs_only_in_further_id` | `Tracing`, `Secondary` |
//! | `suggests_second_object` | `Secondary` |
//! | `has_other_primary_id_or_location` | `Primary` |
//! | `is_distinct_from` | `Primary`, and `NotComparable` if the bodies differ only in their numbers |

use super::Response;

/// The most significant change between the ids of two responses. The examples refer to the body above.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::evidence) enum IdChange {
    /// The responses do not both have a primary id, and do not both have a `Location` header.
    NotComparable,
    Unchanged,
    /// `reqId` has changed. A second object is unlikely, because even a replay may have a new id for its request.
    Tracing,
    /// `commentId` has changed, so there may be a second object.
    Secondary,
    /// `authorId` has changed, or the `Location` that stands in for it. This counts as proof of a second object.
    Primary,
}

impl Response {
    pub(in crate::evidence) fn id_change(&self, other: &Self) -> IdChange {
        match self.same_object(other) {
            None => IdChange::NotComparable,
            Some(false) => IdChange::Primary,
            Some(true) => self.change_beside_primary_id(other),
        }
    }

    /// Whether two responses have the same primary id, or else the same `Location`. `None` if neither can be compared.
    pub fn same_object(&self, other: &Self) -> Option<bool> {
        if let (Some(id), Some(other_id)) = (self.primary_id, other.primary_id) {
            return Some(id == other_id);
        }
        Some(self.location? == other.location?)
    }

    fn change_beside_primary_id(&self, other: &Self) -> IdChange {
        // An equal `Location` names the object outright, so no further id can be its real id.
        let matched_by_location = self.primary_id.is_none() || other.primary_id.is_none();
        if matched_by_location {
            return IdChange::Unchanged;
        }
        let (Some(body), Some(other_body)) = (self.body, other.body) else { return IdChange::Unchanged };

        // Both need a further id, because the same `{"orderId": 7}` may gain a `paymentId` later.
        let both_have_further_id = body.has_several_ids && other_body.has_several_ids;
        if !both_have_further_id || body.candidate_ids == other_body.candidate_ids {
            return IdChange::Unchanged;
        }

        // Some further id has changed. The change is secondary if it still shows without the tracing ids.
        match (body.non_tracing_ids, other_body.non_tracing_ids) {
            (Some(ids), Some(other_ids)) if ids != other_ids => IdChange::Secondary,
            _ => IdChange::Tracing,
        }
    }

    /// Whether this provably describes another object than `other`. False if the responses leave that open.
    pub fn is_distinct_from(&self, other: &Self) -> bool {
        if let Some(is_same) = self.same_object(other) {
            return !is_same;
        }
        // There are no ids to compare. After "Created order 1", "Created order 2" shows a second order. Other wording,
        // such as "Already done 5 s ago", proves nothing, because its number may mean something else.
        let (Some(own), Some(other)) = (self.body, other.body) else { return false };
        own.wording == other.wording && own.numbers != other.numbers
    }

    pub(in crate::evidence) fn has_same_primary_id_or_location(&self, other: &Self) -> bool {
        self.same_object(other) == Some(true)
    }

    pub(in crate::evidence) fn has_other_primary_id_or_location(&self, other: &Self) -> bool {
        self.id_change(other) == IdChange::Primary
    }

    /// Whether the primary id or `Location` is the same, and no further id has changed either.
    pub(crate) fn is_surely_same_object(&self, other: &Self) -> bool {
        self.id_change(other) == IdChange::Unchanged
    }

    /// Whether only a further id has changed, of either kind.
    pub(crate) fn differs_only_in_further_id(&self, other: &Self) -> bool {
        matches!(self.id_change(other), IdChange::Tracing | IdChange::Secondary)
    }

    pub(crate) fn suggests_second_object(&self, other: &Self) -> bool {
        self.id_change(other) == IdChange::Secondary
    }

    /// Whether `later` changes only ids that were null, as when an order's `paymentId` has been set since.
    pub(crate) fn has_only_null_ids_changed_by(&self, later: &Self) -> bool {
        let ids = |response: &Self| response.body?.non_tracing_ids;
        ids(self).zip(ids(later)).is_some_and(|(ids, later_ids)| ids.non_null_ids_are_kept_in(&later_ids))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::evidence::{EffectRange, estimate};

    #[test]
    fn a_change_in_a_secondary_id_can_raise_a_doubt_but_proves_no_duplicate() {
        for (first, second, is_surely_same) in [
            // The id that changes could be that of the returned object.
            (r#"{"authorId":7,"commentId":null}"#, r#"{"authorId":7,"commentId":2}"#, false),
            (r#"{"authorId":7,"commentId":1}"#, r#"{"authorId":7,"commentId":2}"#, false),
            (r#"{"authorId":7,"commentId":1}"#, r#"{"authorId":7,"commentId":2,"parentId":1}"#, false),
            (r#"{"cartId":7,"request":{"id":"a1"}}"#, r#"{"cartId":7,"request":{"id":"a2"}}"#, false),
            (r#"{"cartId":7,"meta":{"reqId":1}}"#, r#"{"cartId":7,"meta":{"reqId":2}}"#, false),
            (
                r#"{"cartId":7,"ResponseMetadata":{"HostId":1}}"#,
                r#"{"cartId":7,"ResponseMetadata":{"HostId":2}}"#,
                false,
            ),
            // One response has no secondary id that could have changed.
            (r#"{"projectId":7,"task":{"id":3}}"#, r#"{"projectId":7}"#, true),
            (r#"{"orderId":7}"#, r#"{"orderId":7,"paymentId":3}"#, true),
            // A `requestId` never identifies the object.
            (r#"{"cartId":7,"requestId":1}"#, r#"{"cartId":7,"requestId":2}"#, true),
            // A plain `id` identifies the object, so other ids do not matter.
            (r#"{"id":7,"workerId":1}"#, r#"{"id":7,"workerId":2}"#, true),
        ] {
            let responses = [first, second].map(|body| Response::http(201, [], Some(body.as_bytes())));
            // Even the same object may have had two effects, as when a book is added to cart 7 twice.
            assert_eq!(estimate(&responses), EffectRange { min: 1, max: 2 }, "{first}");
            assert_eq!(responses[0].is_surely_same_object(&responses[1]), is_surely_same, "{first}");
        }
    }
}
