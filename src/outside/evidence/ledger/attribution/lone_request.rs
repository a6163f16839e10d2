//! Under `retryscope lab --expect N`, a request that ran alone while the service's count rose gets the new effect, even
//! if its task already has one. Suppose that the client intends two orders, and that these run one after another:
//!
//! | Delivery | Response | Count afterwards |
//! |---|---|---|
//! | Lamp | Timeout | 0 |
//! | Book | Order 1, but the response is lost | 1 |
//! | The book's retry | Order 2 | 2 |
//!
//! The lab normally prefers a task that has no effect yet, and would guess that the lamp was written late. Without
//! `--expect`, that guess makes the verdict unknown. But `--expect 2` would pass this run, with two books and no lamp.

use crate::evidence::ledger::{Delivery, DeliveryId, Ledger, ReturnedObject};

impl Ledger {
    /// Whether a successful repeat, like the book's retry, ran alone and looks like a second write.
    pub(super) fn is_lone_duplicate(&self, repeat: DeliveryId) -> bool {
        // A batch has the deliveries since the lab last counted an idle service, so the lamp is not in it. Nor is the
        // lamp's timeout a sign of late writes. Only a 202 is, or a count that rises while the service is idle.
        if !self.attribution.batch_has_one_task_and_no_late_writes() {
            return false;
        }

        let Delivery { call, returned_object, .. } = self.deliveries[repeat];
        match returned_object {
            // The first attempt got order 1, and the retry got order 2.
            ReturnedObject::DiffersFromEarlier => true,
            ReturnedObject::SameAsEarlier | ReturnedObject::OfOtherTask => false,
            // The response shows nothing, but a retry without its original key probably wrote again.
            ReturnedObject::NothingToCompare => !self.tasks.calls[call].reuses_first_calls_key,
        }
    }

    /// The batch's only delivery, if it should get the remaining effects too.
    ///
    /// Suppose that an earlier request for two pens had two effects. The lamp then times out, and one request for two
    /// books raises the count by two. That request has been given the first effect, and the lamp must not get the
    /// second.
    pub(super) fn lone_bulk_request(&self) -> Option<DeliveryId> {
        let id = self.attribution.batch_start;
        let [lone_delivery] = &self.deliveries[id..] else { return None };

        // The run must already have shown that one request can have several effects, as the pens did.
        let may_be_bulk_request = lone_delivery.effects > 0 && self.any_request_had_several_effects();
        // If the service is known to write after it responds, the effect may really be the lamp's.
        let writes_promptly = !self.attribution.service_writes_late;
        (self.has_expect_option() && may_be_bulk_request && writes_promptly).then_some(id)
    }
}
