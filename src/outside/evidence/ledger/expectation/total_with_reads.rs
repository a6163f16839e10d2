//! This file handles a lab run in which the service reports no count, and some requests may be reads.
//!
//! For example, `POST /search` and `POST /orders` each succeed once. The lab takes each success for an effect, so the
//! run passes with a *total* of 2, although the search wrote nothing.
//!
//! The lab then compares that total with the number of effects that the client *intended*. Under `--expect 2`, the pass
//! stays. Under `--expect 1`, the lab does not report a duplicate, because the total may be wrong. It makes the verdict
//! unknown, and asks the user for a count.

use retryscope_core::trace::Verdict;

use crate::evidence::ledger::judge::Judge;
use crate::evidence::{Assessment, Doubt, Remark};

impl Judge<'_> {
    pub(super) fn total_may_include_reads(&self) -> bool {
        // `POST /search` beside `POST /orders` may be a read. But if all requests go to one endpoint, that endpoint is
        // taken for the write under test. The user can also declare the writes, as with `--match "POST /orders"`.
        let has_one_endpoint =
            self.ledger.task_indices().all(|task| self.ledger.endpoint(task) == self.ledger.endpoint(0));
        let are_all_writes =
            has_one_endpoint || self.ledger.tasks.all.iter().all(|task| task.identity.is_declared_write);
        self.ledger.infers_effects_from_responses() && !are_all_writes
    }

    /// `intended` comes from `--expect`, or else from a run without a fault.
    pub(super) fn keep_verdict_or_ask_for_count(&self, intended: usize, assessment: &mut Assessment) {
        if self.verdict_needs_count(intended, assessment) {
            // Withdraw any claim that a task was lost, and the remark that it got another task's response.
            assessment.missing = 0;
            assessment.remarks.remove(&Remark::ForeignReplay);
            // Each doubt is printed with its remedy. A count is needed first, so ask only for that.
            assessment.doubts = [Doubt::Uncounted].into();
            assessment.verdict = None;
        } else if self.ledger.has_expect_option() {
            // The verdict stays. Even a duplicate can come with doubts, so drop those that the user has answered. For
            // example, `--expect 1` settles whether the client meant one order or two.
            assessment.doubts.retain(|doubt| !self.is_doubt_settled(*doubt, intended));
        }
    }

    fn verdict_needs_count(&self, intended: usize, assessment: &Assessment) -> bool {
        let total = self.ledger.total_effects;
        match assessment.verdict {
            // The verdict is already unknown, and this total is too weak to decide it.
            None => true,
            // A pass stays only if the total is as intended.
            Some(Verdict::ExactlyOnce) => total != intended,
            Some(Verdict::Duplicate) => {
                // With `--expect 2`, what looks like a duplicate may be two intended orders for the same book. That
                // excuse fails if both effects clearly belong to one operation, as under one idempotency key.
                let may_intend_identical_orders = self.ledger.has_expect_option() && intended > 1;
                may_intend_identical_orders && !self.has_duplicate_within_one_operation()
            }
            Some(Verdict::Missing) => {
                // The client orders "a book", and retries as "one book". The retry looks like a second task that got
                // the first one's response, and so seems lost. If the total is right, that loss is in doubt.
                let got_response_of_other_task = assessment.remarks.contains(&Remark::ForeignReplay);
                total == intended && got_response_of_other_task
            }
        }
    }
}
