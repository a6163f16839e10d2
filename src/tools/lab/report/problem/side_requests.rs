//! Decides whether a login, a search or a log line may be the real reason for a run's problem.
//!
//! For example, a log line gets "202 Accepted", and never raises the count. That looks like a write which is still
//! queued, but no `--settle` can help. The user has to select the write with `--match`.

use super::Problem;
use crate::evidence::{Doubt, Expectation};
use crate::lab::engine::{AtMostOnceViolation, Judgement, TestShortfall};

impl Problem {
    /// The problem to report instead of this one, if there is any.
    pub(super) fn side_request_behind(self, judgement: &Judgement) -> Option<Self> {
        let Judgement { assessment, side_requests, .. } = judgement;
        let has_guessed_route = assessment.side_requests.has_guessed_route || side_requests.may_be_aimed_at;
        let knows_intent = matches!(judgement.expectation, Some(Expectation::Stated(_) | Expectation::FaultFree(_)));

        let is_suspect = match self {
            Self::DefectiveRetry(_) => has_guessed_route || side_requests.may_explain_defect,
            // A side request cannot raise a real count, but it can be blamed for the duplicate.
            Self::NoKey
            | Self::NewKey
            | Self::CopiedWithoutKey
            | Self::KeylessApi
            | Self::CopiedToKeylessApi
            | Self::SameOperationId
            | Self::NewOperationId
            | Self::AddedWrite
            | Self::UnexplainedEffects => {
                has_guessed_route || (side_requests.are_taken_for_effects && side_requests.may_spoil_run)
            }
            // Nor can it keep a real count below the intended number.
            Self::ErrorIgnored | Self::RejectedWithoutFault | Self::TooFewWrites => {
                side_requests.may_spoil_run && (side_requests.are_taken_for_effects || !knows_intent)
            }
            Self::Inconclusive(Doubt::HostRewritten | Doubt::CountFell | Doubt::StaleKey | Doubt::Refused) => false,
            // Two workers that send the same search at once look like a client that has stopped waiting.
            Self::Inconclusive(Doubt::SlowCount) if !has_guessed_route => false,
            Self::Inconclusive(_) | Self::UntestedTask => has_guessed_route || side_requests.may_spoil_run,
            Self::Shortfall(TestShortfall::FaultMissedWrite { .. } | TestShortfall::FaultMissedRoute) => {
                has_guessed_route || side_requests.may_spoil_run || assessment.side_requests.may_have_taken_fault
            }
            Self::Shortfall(
                TestShortfall::FaultHitUnauthorizedWrite { was_held_back: false, .. }
                | TestShortfall::OtherKindUntested
                | TestShortfall::AimedWriteMissed,
            )
            | Self::AtMostOnceViolation(AtMostOnceViolation::IndistinguishableTasks)
            | Self::CountStuckAtPageSize => has_guessed_route,
            // A client need not retry a log line, nor send as many in each run.
            Self::GaveUp | Self::GaveUpWithoutKey | Self::WriteSkipped => side_requests.may_be_aimed_at,
            _ => false,
        };

        if !is_suspect {
            None
        } else if side_requests.are_taken_for_effects {
            Some(Self::SeveralRequestKinds)
        } else if has_guessed_route || !(side_requests.may_spoil_run || side_requests.may_explain_defect) {
            Some(Self::GuessedRoute)
        } else {
            Some(Self::UncountedRoute)
        }
    }
}
