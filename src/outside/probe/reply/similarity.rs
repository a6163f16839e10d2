//! What do two responses have in common?
//!
//! A response's *object id* is its main id field or its `Location`, such as `{"id": 7}` or `/orders/7`. These responses
//! resemble `201 {"id": 7, "paymentId": 1, "state": "new"}` less and less:
//!
//! | Response | Strictest test that it passes |
//! |---|---|
//! | `201 {"id": 7, "paymentId": 1, "state": "new"}` | `has_same_content` |
//! | `201 {"id": 7, "paymentId": 1, "state": "paid"}` | `agrees_on_all_ids` |
//! | `201 {"id": 7, "paymentId": 2, "state": "paid"}` | `has_same_object_id` |
//! | `201 {"id": 8, "paymentId": 2, "state": "paid"}` | `is_same_kind_as` |

use super::Reply;

/// Comparisons of bodies.
impl Reply {
    /// Whether id and body are equal, apart from timestamps and fields such as a trace id. The status may differ.
    pub(in crate::probe) fn has_same_content(&self, other: &Self) -> bool {
        self.evidence.same_body(&other.evidence) && !self.has_different_object_id(other)
    }

    /// Whether the body contains the other's body, as an envelope around a stored response does.
    pub(in crate::probe) fn contains_body_of(&self, other: &Self) -> bool {
        !other.unmasked_excerpt.is_empty() && self.unmasked_excerpt.contains(&other.unmasked_excerpt)
    }

    /// Whether the object ids differ. Without ids, whether the texts differ only in numbers, as "order 1" and
    /// "order 2" do. Other wording, such as "already done 5 s ago", does not count: its number may mean something else.
    pub(in crate::probe) fn names_another_object(&self, other: &Self) -> bool {
        self.evidence.is_distinct_from(&other.evidence)
    }

    /// Whether this is the same response, or its counterpart for another object, as "409, order 2 exists" is for
    /// "409, order 1 exists".
    pub(in crate::probe) fn is_same_kind_as(&self, other: &Self) -> bool {
        if self.status != other.status || self.failure != other.failure {
            return false;
        }
        self.has_same_content(other) || self.names_another_object(other)
    }
}

/// Comparisons of ids. All are false if either response has no object id, as with `{"ok": true}`.
impl Reply {
    pub(in crate::probe) fn has_same_object_id(&self, other: &Self) -> bool {
        self.evidence.same_object(&other.evidence) == Some(true)
    }

    pub(in crate::probe) fn has_different_object_id(&self, other: &Self) -> bool {
        self.evidence.same_object(&other.evidence) == Some(false)
    }

    /// Whether the object ids are equal, and no further id has changed. Tracing ids, such as `reqId`, may differ.
    pub(in crate::probe) fn agrees_on_all_ids(&self, other: &Self) -> bool {
        self.has_same_object_id(other) && !self.evidence.suggests_second_object(&other.evidence)
    }

    /// Whether both responses have an id field, or both have a `Location`.
    pub(in crate::probe) fn has_comparable_object_id(&self, other: &Self) -> bool {
        self.evidence.same_object(&other.evidence).is_some()
    }

    pub(in crate::probe) fn has_object_id(&self) -> bool {
        // `evidence` keeps the id private, and offers only comparisons. So compare the response with itself.
        self.has_comparable_object_id(self)
    }
}
