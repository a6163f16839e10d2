//! Have the ids in a response really changed, or has the service only filled in those that were `null`?
//!
//! For example, `{"orderId": 1, "paymentId": null}` becomes `{"orderId": 1, "paymentId": 3}` once the order is paid.
//! That does not suggest a second order. One hash of all ids could not show this, so each id is hashed separately.

use crate::evidence::Fingerprint;

/// A hash of each id, in order. It has a fixed size, because a `Response` is `Copy`, and one is kept for every call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct IdList {
    /// Padded with the hash of `null`.
    first: [u32; Self::SEPARATE_IDS_MAX],
    /// All remaining ids together.
    rest: Fingerprint,
    length: usize,
}

impl IdList {
    const SEPARATE_IDS_MAX: usize = 16;

    pub(super) fn of(ids: &[String]) -> Self {
        Self {
            first: std::array::from_fn(|index| Self::short_hash(ids.get(index).map_or("null", String::as_str))),
            rest: Fingerprint::of(ids.get(Self::SEPARATE_IDS_MAX..)),
            length: ids.len(),
        }
    }

    fn short_hash(id: &str) -> u32 {
        (Fingerprint::of(id).bits() >> 32) as u32
    }

    /// True for `[1, null]` and a later `[1, 3]`, and for equal lists. The lengths must match. The ids in `rest` share
    /// one hash, so even a `null` among them must stay the same.
    pub(super) fn non_null_ids_are_kept_in(&self, later: &Self) -> bool {
        let null = Self::short_hash("null");
        let keeps_set_ids = self.first.into_iter().zip(later.first).all(|(id, later)| id == null || id == later);
        keeps_set_ids && self.rest == later.rest && self.length == later.length
    }
}
