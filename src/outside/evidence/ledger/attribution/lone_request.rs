//! A user runs `retryscope lab --count "GET /orders" --expect 2`, because the client intends two orders. The lab must
//! credit each rise of the count to a delivery:
//!
//! | Delivery | Response | Count |
//! |---|---|---|
//! | Lamp | Timeout | 0 |
//! | Book | Success, which is lost | 1 |
//! | The book's retry | Success | 2 |
//!
//! The lab normally prefers a task that has no effect yet, so it would guess that the lamp was written late. Without
//! `--expect`, such a guess makes the verdict unknown. But with it, the right total settles that doubt, and this run
//! would pass with two books and no lamp.
//!
//! So under `--expect`, these two rules give the effect to the request that was running alone when the count rose.

use crate::evidence::ledger::{Delivery, DeliveryId, Ledger, ReturnedObject};

impl Ledger {
    /// Whether a successful repeat, like the book's retry, should get the new effect.
    pub(super) fn is_clear_duplicate(&self, repeat: DeliveryId) -> bool {
        let Delivery { call, returned_object, .. } = self.deliveries[repeat];
        let looks_like_second_write = match returned_object {
            // The first attempt got order 1, and the retry got order 2.
            ReturnedObject::DiffersFromEarlier => true,
            ReturnedObject::SameAsEarlier | ReturnedObject::OfOtherTask => false,
            // The response shows nothing, but a retry without its original key probably wrote again.
            ReturnedObject::NothingToCompare => !self.tasks.calls[call].reuses_first_calls_key,
        };
        self.has_expect_option() && self.attribution.has_one_possible_writer() && looks_like_second_write
    }

    /// The only delivery since the lab last counted an idle service, if it should get the remaining effects too.
    ///
    /// Suppose that the lamp is followed by one request for two books, which raises the count by two. That request has
    /// been given the first effect, and the lamp must not get the second.
    pub(super) fn lone_bulk_request(&self) -> Option<DeliveryId> {
        let id = self.attribution.batch_start;
        let [lone_delivery] = &self.deliveries[id..] else { return None };

        // The run must already have shown that one request can have several effects.
        let may_be_bulk_request = lone_delivery.effects > 0 && self.any_request_had_several_effects();
        // If the service is known to write after it responds, the effect may really be the lamp's.
        let writes_promptly = !self.attribution.service_writes_late;
        (self.has_expect_option() && may_be_bulk_request && writes_promptly).then_some(id)
    }
}
