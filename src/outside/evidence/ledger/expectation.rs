//! Revises a verdict by comparing the run's *total* of effects with the number that the client *intended*.
//!
//! That number comes from `--expect`, or from a run without a fault. With `--expect 2`, three counted effects are a
//! duplicate, and one means that a task is missing. Two pass, unless a duplicate has made up for a lost task.
//!
//! A *duplicated task* has taken effect twice. That can be intended, because the lab may group two identical orders
//! into one task. A duplicate *within one operation*, as under one idempotency key, is never intended.
//!
//! The [`Assessment`] arrives with a verdict that was inferred from the requests alone. A verdict of `None` is unknown,
//! and each [`Doubt`] gives a reason. For example, `Doubt::Uncounted` says that the lab had to infer the total from the
//! responses, and asks the user for a way to count the service's effects.
//!
//! In two cases, the comparison is too weak to decide a verdict, but can still make it unknown: the fault-free run did
//! not pass, or the total was inferred from responses and may include a read such as `POST /search`.

mod doubts;
mod duplicate;

use std::collections::BTreeSet;

use retryscope_core::trace::Verdict;

use super::judge::Judge;
use super::lost_tasks::TotalCheck;
use crate::evidence::{Assessment, Doubt, Expectation, Remark};

/// What the comparison of the total with the intended number shows.
#[derive(Clone, Copy)]
enum TotalVerdict {
    ExactlyOnce,
    Duplicate,
    TooFewEffects {
        missing: usize,
    },
    /// The client intended a book and a lamp, but got two books.
    DuplicateHidesLoss,
    NewDoubt(Doubt),
    AlreadyInDoubt,
}

impl Judge<'_> {
    pub(super) fn revise_for_expectation(&self, expectation: Expectation, assessment: &mut Assessment) {
        let intended = expectation.effects();
        if matches!(expectation, Expectation::FromFailedFaultFreeRun(_)) {
            // The number comes from a fault-free run that did not pass, so it is unreliable. An equal total proves
            // nothing. A different total turns a pass into "unknown".
            if self.ledger.total_effects != intended && assessment.verdict == Some(Verdict::ExactlyOnce) {
                assessment.doubts.insert(Doubt::CountDiffers);
                assessment.verdict = None;
            }
        } else if self.total_may_include_reads() {
            self.keep_verdict_or_ask_for_count(intended, assessment);
        } else {
            self.revise_doubts_and_remarks(intended, assessment);
            let operations_with_effect = self.ledger.total_effects.min(intended);
            assessment.effective = operations_with_effect;
            self.judge_by_total(intended, &assessment.doubts).replace_verdict_of(assessment);
        }
    }

    fn judge_by_total(&self, intended: usize, doubts: &BTreeSet<Doubt>) -> TotalVerdict {
        // One operation took effect twice, or the lab can prove that there are more effects than intended.
        if self.has_unintended_duplicate(intended) {
            return TotalVerdict::Duplicate;
        }

        let total = self.ledger.total_effects;
        // The responses suggest too many effects, but do not prove them. Ask for a count.
        if total > intended {
            return TotalVerdict::NewDoubt(Doubt::Uncounted);
        }
        // Under `--expect 2`, a task with two effects is normally taken for two identical orders, both intended. But a
        // client that reported a failure may have duplicated its first order, and never sent its second.
        if total == intended && self.ledger.has_duplicated_task() && self.ledger.has_client_failed {
            return TotalVerdict::NewDoubt(Doubt::IdenticalTasks);
        }
        if !doubts.is_empty() {
            return TotalVerdict::AlreadyInDoubt;
        }

        if total < intended {
            return TotalVerdict::TooFewEffects { missing: intended - total };
        }
        match self.check_total_for_lost_task() {
            TotalCheck::Trusted => TotalVerdict::ExactlyOnce,
            TotalCheck::HidesLostTask => TotalVerdict::DuplicateHidesLoss,
            TotalCheck::Doubtful(doubt) => TotalVerdict::NewDoubt(doubt),
        }
    }

    /// Whether the total may include requests that write nothing. Without a count, every success looks like an effect.
    fn total_may_include_reads(&self) -> bool {
        // `POST /search` beside `POST /orders` may be a read. But if all requests go to one endpoint, that endpoint is
        // taken for the write under test. The user can also declare the writes, as with `--match "POST /orders"`.
        let has_one_endpoint =
            self.ledger.task_indices().all(|task| self.ledger.endpoint(task) == self.ledger.endpoint(0));
        let are_all_writes =
            has_one_endpoint || self.ledger.tasks.all.iter().all(|task| task.identity.is_declared_write);
        self.ledger.infers_effects_from_responses() && !are_all_writes
    }

    /// A total that may include reads is too weak for a verdict of its own. So the inferred verdict stays, unless the
    /// intended number calls it into question. In that case, the verdict becomes unknown.
    fn keep_verdict_or_ask_for_count(&self, intended: usize, assessment: &mut Assessment) {
        let total = self.ledger.total_effects;
        let is_stated_by_user = self.ledger.has_expect_option();
        let needs_count = match assessment.verdict {
            // The verdict is already unknown, and this total is too weak to decide it.
            None => true,
            Some(Verdict::ExactlyOnce) => total != intended,
            Some(Verdict::Duplicate) => {
                // With `--expect 2`, what looks like a duplicate may be two intended orders for the same book. That
                // excuse fails if both effects clearly belong to one operation, as under one idempotency key.
                let may_intend_identical_orders = is_stated_by_user && intended > 1;
                may_intend_identical_orders && !self.has_duplicate_within_one_operation()
            }
            Some(Verdict::Missing) => {
                // The client orders "a book", and retries as "one book". The retry looks like a second task that got
                // the first one's response, and so seems lost. If the total is right, that loss is in doubt.
                let got_response_of_other_task = assessment.remarks.contains(&Remark::ForeignReplay);
                total == intended && got_response_of_other_task
            }
        };

        if needs_count {
            // Withdraw any claim that a task was lost.
            assessment.missing = 0;
            assessment.remarks.remove(&Remark::ForeignReplay);
            // Each doubt is printed with its remedy. A count is needed first, so ask only for that.
            assessment.doubts = [Doubt::Uncounted].into();
            assessment.verdict = None;
        } else if is_stated_by_user {
            // Drop the doubts that `--expect` settles, such as whether a request was a retry or a second order.
            assessment.doubts.retain(|doubt| self.doubt_remains(*doubt, intended));
        }
    }
}

impl TotalVerdict {
    fn replace_verdict_of(self, assessment: &mut Assessment) {
        (assessment.verdict, assessment.missing) = match self {
            Self::ExactlyOnce => (Some(Verdict::ExactlyOnce), 0),
            Self::Duplicate => (Some(Verdict::Duplicate), 0),
            Self::TooFewEffects { missing } => (Some(Verdict::Missing), missing),
            Self::DuplicateHidesLoss => (Some(Verdict::Missing), 1),
            Self::NewDoubt(_) | Self::AlreadyInDoubt => (None, 0),
        };
        if matches!(self, Self::DuplicateHidesLoss) {
            assessment.remarks.insert(Remark::OffsettingEffects);
        }
        if let Self::NewDoubt(doubt) = self {
            assessment.doubts.insert(doubt);
        }
    }
}
