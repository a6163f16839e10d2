//! The client under test has finished, and the lab counts the service's effects once more. Could that count be too low?
//!
//! A delivery may still be writing. The first four methods find signs of that, so that the lab can wait before it
//! counts. Or the count may cover only one page of a paginated list, which the report then points out.

use super::{Delivery, Ledger};
use crate::evidence::Outcome;

/// The usual sizes of one page, other than multiples of five.
const PAGE_SIZES: [u64; 8] = [12, 16, 24, 32, 48, 64, 128, 256];

impl Ledger {
    /// Whether the count may still grow, because a delivery may yet take effect. If so, the lab waits at least briefly.
    pub fn may_grow(&self) -> bool {
        // After an ambiguous ending, such as a timeout, even a delivery that has an effect may still be writing.
        let may_still_write = |delivery: &Delivery| {
            delivery.may_have_uncredited_effect() || delivery.response.outcome == Outcome::Ambiguous
        };
        // A service is known to write late if it has answered 202, or if its count rose while it was idle.
        self.attribution.service_writes_late || self.deliveries.iter().any(may_still_write)
    }

    /// Whether any delivery has no effect, even a delivery that was rejected or got a replay. If so, the lab waits
    /// longer than any earlier effect took to appear in the count.
    pub(crate) fn has_delivery_without_effect(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0)
    }

    /// Whether a delivery got no response, or a timeout, and has not taken effect. The service may still be handling
    /// it, so the lab uses its longest default wait.
    pub fn has_unanswered_work(&self) -> bool {
        self.deliveries.iter().any(|delivery| delivery.effects == 0 && delivery.response.handler_may_be_running())
    }

    /// Returns the count if it seems to cover only the first page of a list. For example, the service confirms a new
    /// order, but the count stays at 20, which is a usual page size.
    pub(crate) fn count_stuck_at_page_size(&self) -> Option<u64> {
        let count = self.attribution.latest_count?;
        let is_page_size = count > 0 && (count.is_multiple_of(5) || PAGE_SIZES.contains(&count));
        (is_page_size && self.count_may_have_missed_write()).then_some(count)
    }

    /// Whether a request that may be a write succeeded, although its task was credited with no effect. This is only a
    /// guess, and can take a login for a write. But it only helps to explain a run that has not passed anyway.
    fn count_may_have_missed_write(&self) -> bool {
        let mut uncounted_successes = self
            .deliveries
            .iter()
            .filter(|delivery| delivery.is_success_without_sign_of_replay() && !self.has_effect(delivery.task))
            // A request that only prepares a write has left the count unchanged in the run without a fault too.
            .filter(|success| !self.earlier_non_writes.uncounted_kinds.contains(&self.kind_of_call(success.call)));

        // If no task failed, nothing else would explain a low count, so any such success is enough.
        if self.has_success_for_every_task() {
            return uncounted_successes.next().is_some();
        }

        // A failed task may explain a low count by itself. So the success must also look like a write: it is a
        // "201 Created", or it returns an id.
        uncounted_successes
            .any(|success| success.response.status == Some(201) || success.response.id_and_body().is_some())
    }
}
