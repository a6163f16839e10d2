//! Revises a verdict by comparing the run's *total* of effects with the number that the client *intended*.
//!
//! The total comes from the service's count, or is inferred from the responses if there is no count. The intended
//! number comes from `--expect`, or from a run without a fault. With `--expect 2`, a count of 3 shows a duplicate, and
//! a count of 1 shows a missing task. A count of 2 passes, unless a duplicate has made up for a lost task.
//!
//! In two cases, the comparison is too weak to give a verdict, and can only withdraw one: if the fault-free run did not
//! pass itself, or if the total may include reads.
//!
//! The [`Assessment`] arrives with a verdict that was reached without the intended number. A verdict of `None` is
//! unknown, and each [`Doubt`] gives a reason.

mod doubts;
mod duplicate;
mod misleading_total;
mod replaced_operation;
mod total_with_reads;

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
            // Without a count, even a successful `POST /search` looks like an effect.
            self.keep_verdict_or_ask_for_count(intended, assessment);
        } else {
            self.drop_doubts_settled_by(intended, assessment);
            self.warn_if_total_may_mislead(intended, assessment);

            let operations_with_effect = self.ledger.total_effects.min(intended);
            assessment.effective = operations_with_effect;
            self.judge_by_total(intended, &assessment.doubts).replace_verdict_of(assessment);
        }
    }

    fn judge_by_total(&self, intended: usize, doubts: &BTreeSet<Doubt>) -> TotalVerdict {
        // A task that is surely one operation took effect twice, or the count or the responses' ids prove more effects
        // than intended.
        if self.has_unintended_duplicate(intended) {
            return TotalVerdict::Duplicate;
        }

        let total = self.ledger.total_effects;
        // The total is too high, but nothing proves it, as when two tasks both got `{"ok": true}`. Ask for a count.
        if total > intended {
            return TotalVerdict::NewDoubt(Doubt::Uncounted);
        }
        // Under `--expect 2`, a task with two effects is normally taken for two identical orders, both intended. But a
        // client that reported a failure may have duplicated its first order, and never sent its second.
        if total == intended && self.ledger.has_duplicated_task() && self.ledger.has_client_failed {
            return TotalVerdict::NewDoubt(Doubt::IdenticalTasks);
        }
        // A proven duplicate holds despite any doubt, but a pass or a loss does not.
        if !doubts.is_empty() {
            return TotalVerdict::AlreadyInDoubt;
        }

        if total < intended {
            return TotalVerdict::TooFewEffects { missing: intended - total };
        }
        // The total is as intended.
        match self.check_total_for_lost_task() {
            TotalCheck::Trusted => TotalVerdict::ExactlyOnce,
            TotalCheck::HidesLostTask => TotalVerdict::DuplicateHidesLoss,
            TotalCheck::Doubtful(doubt) => TotalVerdict::NewDoubt(doubt),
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
