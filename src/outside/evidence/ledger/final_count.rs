//! The client under test has finished, and the lab counts the service's effects once more. Could that count be too low?
//!
//! A *delivery* (an arrival of a request at the service) may still be writing, or the count may cover only one page of
//! a paginated list.

use super::{Delivery, Ledger};
use crate::evidence::Outcome;

/// The usual sizes of one page, other than multiples of five.
const PAGE_SIZES: [u64; 8] = [12, 16, 24, 32, 48, 64, 128, 256];

impl Ledger {
    /// Whether a delivery may still take effect, so that the final count should wait.
    pub fn may_grow(&self) -> bool {
        // After an ambiguous ending, such as a timeout, even a delivery that has an effect may still be writing.
        let may_still_write = |delivery: &Delivery| {
            delivery.may_have_uncredited_effect() || delivery.response.outcome == Outcome::Ambiguous
        };
        self.attribution.service_writes_late || self.deliveries.iter().any(may_still_write)
    }

    /// Unlike [`Self::may_grow`], this includes rejections and replays. If the count has lagged before, the lab waits
    /// even for those.
    pub(crate) fn has_delivery_without_effect(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0)
    }

    /// Whether a delivery got a response such as "202 Accepted", and has not taken effect.
    pub fn has_queued_work(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0 && delivery.response.outcome == Outcome::Accepted)
    }

    /// Whether a delivery got no response, or a timeout, and has not taken effect, in which case the lab waits
    /// longer, because the handler may still be running.
    pub fn has_unanswered_work(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0 && delivery.response.is_timeout())
    }

    /// The count, if it seems to cover only the first page of a list: it is a usual page size, such as 20, and did not
    /// grow for a write that the service confirmed.
    pub(crate) fn count_stuck_at_page_size(&self) -> Option<u64> {
        let total = self.attribution.total?;
        let is_page_size = total > 0 && (total.is_multiple_of(5) || PAGE_SIZES.contains(&total));
        if !is_page_size {
            return None;
        }

        // A success counts as a write if it names an object. Otherwise it may be a login, and a failed task may be the
        // real write, so it counts only if no task failed.
        let has_no_failed_task = self.is_fully_acknowledged();
        let has_uncounted_write = self.deliveries.iter().any(|delivery| {
            let names_object = delivery.response.status == Some(201) || delivery.response.id_and_body().is_some();
            let succeeded_without_effect =
                delivery.is_success_without_sign_of_replay() && !self.has_effect(delivery.task);
            succeeded_without_effect && (names_object || has_no_failed_task)
        });
        has_uncounted_write.then_some(total)
    }
}
