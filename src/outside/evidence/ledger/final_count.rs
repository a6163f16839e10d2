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

    /// Whether any delivery has no effect, even a delivery that was rejected or got a replay.
    pub(crate) fn has_delivery_without_effect(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0)
    }

    /// Whether a delivery got a response such as "202 Accepted", and has not taken effect.
    pub fn has_queued_work(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0 && delivery.response.outcome == Outcome::Accepted)
    }

    /// Whether a delivery got no response, or a timeout, and has not taken effect. The service may still be handling
    /// it.
    pub fn has_unanswered_work(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0 && delivery.response.is_timeout())
    }

    /// Returns the count if it seems to cover only the first page of a list. For example, the service confirms a new
    /// order, but the count stays at 20, which is a usual page size.
    pub(crate) fn count_stuck_at_page_size(&self) -> Option<u64> {
        let total = self.attribution.total?;
        let is_page_size = total > 0 && (total.is_multiple_of(5) || PAGE_SIZES.contains(&total));
        if !is_page_size {
            return None;
        }

        // A success that names no object may be only a login, while the real write failed. But if no task failed,
        // the write must be among the successes.
        let has_no_failed_task = self.is_fully_acknowledged();
        let has_uncounted_write = self.deliveries.iter().any(|delivery| {
            let names_object = delivery.response.status == Some(201) || delivery.response.id_and_body().is_some();
            let succeeded_without_effect =
                delivery.is_success_without_sign_of_replay() && !self.has_effect(delivery.task);
            let is_taken_for_write = names_object || has_no_failed_task;
            succeeded_without_effect && is_taken_for_write
        });
        has_uncounted_write.then_some(total)
    }
}
