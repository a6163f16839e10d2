//! Drops the doubts that no longer matter once the lab knows how many effects the client intended.
//!
//! For example, "a book" times out, and the client then orders "one book". Was that a retry or a second order? If the
//! client intended one effect, it no longer matters: one effect passes, and two are a duplicate.
//!
//! The number comes from the user's `--expect`, or from a run without a fault. `--expect` settles more doubts.

use crate::evidence::ledger::ReturnedObject;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::{Assessment, Doubt, Outcome, Remark};

impl Judge<'_> {
    /// Drops the settled doubts, and updates the remarks, which are notes beside the verdict.
    pub(super) fn drop_doubts_settled_by(&self, intended: usize, assessment: &mut Assessment) {
        // If the lab is unsure which task caused an effect, a right total says nothing about each task. Tell the user
        // so, whether or not the run goes on to pass.
        let is_total_as_stated = self.ledger.has_expect_option() && self.ledger.total_effects == intended;
        if is_total_as_stated && assessment.doubts.contains(&Doubt::Attribution) {
            assessment.remarks.insert(Remark::OnlyTotalChecked);
        }
        // This remark says that a repeated order may have been intended, which the number now settles.
        assessment.remarks.remove(&Remark::RepeatAfterSuccess);

        assessment.doubts.retain(|doubt| !self.is_doubt_settled(*doubt, intended));
    }

    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    pub(super) fn is_doubt_settled(&self, doubt: Doubt, intended: usize) -> bool {
        let is_stated_by_user = self.ledger.has_expect_option();
        let is_total_reached = self.ledger.total_effects >= intended;
        match doubt {
            // The client may have meant one order or two. The intended number settles that.
            Doubt::PossibleRetry | Doubt::PossibleRepeat | Doubt::ChangedPayload | Doubt::SeveralEffects => true,
            // The responses report more writes than were counted. The intended number is a better check of the count.
            Doubt::CountIncomplete => true,
            // The total differs from a fault-free run's. The comparison with the intended number replaces that.
            Doubt::CountDiffers => true,
            // An effect may belong to either of two tasks. The total is the same either way, and `--expect` checks the
            // total.
            Doubt::Attribution => is_stated_by_user && !self.queued_retry_may_hide_in_total(),
            // The count does not cover some write, such as an email. A run without a fault would miss it as well. With
            // `--expect`, the user confirms that only the counted effects matter.
            Doubt::UncountedWrite => is_stated_by_user,
            // The lab itself refused a write, such as an oversized one. With `--expect`, the total shows whether an
            // effect is missing.
            Doubt::Refused => is_stated_by_user,
            // The service has queued work, which may still supply a missing effect or add a duplicate. The lab waits
            // for that work if the user passes `--settle`.
            Doubt::Unsettled => is_total_reached && self.ledger.has_waited_for_late_effects,
            // The service may have replayed an order from an earlier run. That matters only if the total is too low.
            Doubt::StaleKey => is_total_reached,
            // The total itself is uncertain: the lab had no count, or the count went down during the run.
            Doubt::Uncounted | Doubt::CountFell => false,
            // Even if the total is right, a duplicate of one task may have made up for the loss of another.
            Doubt::IdenticalTasks | Doubt::HiddenLoss => false,
            // The lab disturbed the run: it delayed a response while counting, or changed a signed `Host` header.
            Doubt::SlowCount | Doubt::HostRewritten => false,
        }
    }

    /// Whether the service queued a retry as a second job, and the lab credited no effect to that job.
    ///
    /// For example, an order gets "202 Accepted" as job 1, and its retry as job 2. The second job is positive evidence
    /// of a duplicate, whose effect may have been credited to another task. So a right total is not enough here.
    fn queued_retry_may_hide_in_total(&self) -> bool {
        self.ledger.deliveries.iter().any(|delivery| {
            let is_second_job = delivery.response.outcome == Outcome::Accepted
                && delivery.returned_object == ReturnedObject::DiffersFromEarlier;
            is_second_job && delivery.effects == 0
        })
    }
}
