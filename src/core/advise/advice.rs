//! The result of `retryscope advise`: whether the user's retry policy is safe, and what to change if it is not.
//!
//! The user describes their client and their service by answering a questionnaire. Suppose that the client retries
//! after a timeout, and the service ignores keys. [`advise`](super::advise()) simulates both under many faults, and
//! fills in an [`Advice`]:
//!
//! | Field | Says | In the example |
//! |---|---|---|
//! | `now` | How the policy fares today | A lost response causes a duplicate. |
//! | `mend` | What would make it safe | The service honours keys, and the client pins its key. |
//! | `meanwhile` | What the client can do until then | It sends once, and asks a person after a timeout. |
//!
//! A user may have to wait for the service's owner, so the *recommended* policy is always one for today's service:
//!
//! | `mend` | Who has to change | The recommended policy | Is it safe? |
//! |---|---|---|---|
//! | `Remedy::Unneeded` | Nobody | The current policy | Yes |
//! | `Remedy::Policy(fix)` | Only the client | `fix` | Yes |
//! | `Remedy::Answers` | The service too | `meanwhile` | No |
//! | `Remedy::None` | No change that was tried is enough. | `meanwhile` | No |
//!
//! These types are released. Newer code wraps them in a [`SpecAdvice`], to which some methods forward.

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
    /// What has to change. Ignore it in a result of [`judge`](super::judge), which computes only `now`.
    pub mend: Remedy,
    /// The best policy for today's service, with its outcomes. It is set if `mend` is `Answers` or `Remedy::None`.
    pub meanwhile: Option<Fix>,
}

/// What has to change for a client to be safe.
#[derive(Clone, Debug)]
pub enum Remedy {
    /// Nothing, because the policy is safe already.
    Unneeded,
    /// Only the retry policy. The [`Fix`] holds the new policy and its outcomes.
    Policy(Fix),
    /// The retry policy, and something else that the questionnaire asks about. In a result of `advise`, that is always
    /// the service.
    Answers {
        /// The new answers, such as that the service honours keys.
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

    /// The user's scenario with the recommended policy.
    ///
    /// A [`Scenario`] cannot express a pinned key, so it holds the closest strategy:
    ///
    /// - A client that resends has a `per-intent` key.
    /// - A client that sends once has a single attempt. If the service stores no keys, that attempt carries no key.
    pub fn recommended(&self) -> Scenario {
        // `recommended_scenario` comes without a fault, so put the user's fault back.
        Scenario { fault: self.scenario.fault.clone(), ..SpecAdvice::from(self).recommended_scenario() }
    }

    /// The results of the recommended policy against today's service.
    pub(super) fn recommended_results(&self) -> &SweepResult {
        let recommended_fix = match &self.mend {
            Remedy::Policy(fix) => Some(fix),
            // With `Unneeded`, `meanwhile` is unset, which leaves the current policy.
            Remedy::Unneeded | Remedy::Answers { .. } | Remedy::None => self.meanwhile.as_ref(),
        };
        match recommended_fix {
            Some(Fix { swept: results, .. }) => results,
            None => &self.now,
        }
    }

    /// Whether the recommended policy is safe with today's service.
    pub fn is_recommendation_safe(&self) -> bool {
        match &self.mend {
            Remedy::Policy(_) => true,
            // The user can change their client today, but may have to wait for a change to the service. (`advise` lists
            // only changes to the service here, but a caller may build an `Advice` with other answers.)
            Remedy::Answers { answers, .. } => {
                let service_must_change = answers.iter().any(Answer::is_of_service);
                !service_must_change
            }
            // There is no fix, so the verdict on the current policy stands.
            Remedy::Unneeded | Remedy::None => self.is_safe(),
        }
    }

    pub(super) const fn found_no_remedy(&self) -> bool {
        matches!(self.mend, Remedy::None)
    }
}
