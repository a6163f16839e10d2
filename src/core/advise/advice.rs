//! The result of `retryscope advise`: how the user's retry policy fares, and what would make it safe.
//!
//! For example, a naive retry duplicates against a service without keys. The remedy is a service with keys and a client
//! that pins them. Until the service has changed, the recommendation is to send once.
//!
//! These types are released, and hold only a [`Scenario`]. Methods that need a whole spec go through [`SpecAdvice`].

use super::Answer;
use super::spec::SpecAdvice;
use crate::model::Scenario;
use crate::search::fix::{Fix, SweepResult};

/// The verdict on a retry policy, and how to fix it.
#[derive(Clone, Debug)]
pub struct Advice {
    /// The user's client and service.
    pub scenario: Scenario,
    /// The outcomes of the current policy under all the faults that were tried.
    pub now: SweepResult,
    /// What has to change.
    pub mend: Remedy,
    /// The best policy for today's service, with its outcomes. It is set if changing the client is not enough.
    pub meanwhile: Option<Fix>,
}

/// What has to change for a client to be safe.
#[derive(Clone, Debug)]
pub enum Remedy {
    /// Nothing: the policy is safe already. [`judge`](super::judge) looks for no remedy, and always leaves this value.
    Unneeded,
    /// Only the retry policy. The [`Fix`] holds the new policy and its outcomes.
    Policy(Fix),
    /// The retry policy, and something else that the questionnaire asks about.
    Answers {
        /// The new answers. Each is about the service (it keeps keys longer) or the client (its SDK does not retry).
        answers: Vec<Answer>,
        /// The user's scenario with the new answers applied.
        scenario: Box<Scenario>,
        /// The policy that is safe in the new `scenario`.
        mend: Fix,
    },
    /// No change was found that makes the client safe.
    None,
}

impl Advice {
    /// Whether the task can complete, and no run ends in a duplicate, a false success or a false failure.
    pub const fn is_safe(&self) -> bool {
        self.now.is_right()
    }

    /// The smallest failing run, if there is one.
    pub fn counterexample(&self) -> Option<Scenario> {
        SpecAdvice::from(self).counterexample().map(|run| run.to_scenario())
    }

    /// The best scenario that the user can have with today's service. It only comes close to the recipe, because a
    /// [`Scenario`] cannot hold a pinned key's record.
    pub fn recommended(&self) -> Scenario {
        Scenario { fault: self.scenario.fault.clone(), ..SpecAdvice::from(self).recommended_scenario() }
    }

    /// The results of the recommended policy against today's service.
    pub(super) fn recommended_results(&self) -> &SweepResult {
        if let Remedy::Policy(fix) = &self.mend {
            return &fix.swept;
        }
        match &self.meanwhile {
            Some(stopgap) => &stopgap.swept,
            None => &self.now,
        }
    }

    /// Whether the recommended scenario is safe. This needs the result of [`advise`](super::advise), not of `judge`.
    pub fn is_recommendation_safe(&self) -> bool {
        match &self.mend {
            Remedy::Unneeded | Remedy::Policy(_) => true,
            // The recommendation keeps today's service, so it lacks any change that the service has to make.
            Remedy::Answers { answers, .. } => !answers.iter().any(Answer::is_of_service),
            Remedy::None => self.is_safe(),
        }
    }

    pub(super) const fn found_no_remedy(&self) -> bool {
        matches!(self.mend, Remedy::None)
    }
}
