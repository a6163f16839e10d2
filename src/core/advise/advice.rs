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
//! The *recommended* policy is the one that the user should adopt today. Each [`Remedy`] says which policy that is.

use super::Answer;
use super::spec::SpecAdvice;
use crate::model::Scenario;
use crate::search::fix::{Fix, SweepResult};

/// The verdict on a retry policy, and how to fix it.
// This type is released. Some of its methods forward to `SpecAdvice`, which also supports pinned keys.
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
    /// Nothing, because the policy is safe already. The current policy is recommended.
    Unneeded,
    /// Only the retry policy. The [`Fix`] holds the recommended policy and its outcomes.
    Policy(Fix),
    /// The retry policy and the service. Until the service has changed, [`Advice::meanwhile`] is recommended.
    Answers {
        /// The changes, as new answers to the questionnaire, such as that the service honours keys.
        answers: Vec<Answer>,
        /// The user's scenario with the new answers applied.
        scenario: Box<Scenario>,
        /// The policy that is safe in the new `scenario`.
        mend: Fix,
    },
    /// No change was found that makes the client safe. [`Advice::meanwhile`] is still recommended.
    None,
}

impl Advice {
    /// Whether the task can complete, and no run ends in a duplicate, a false success or a false failure.
    pub const fn is_safe(&self) -> bool {
        self.now.passes()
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
        match (&self.mend, &self.meanwhile) {
            (Remedy::Policy(safe_policy), _) => &safe_policy.swept,
            (_, Some(interim_policy)) => &interim_policy.swept,
            (_, None) => &self.now,
        }
    }

    /// Whether the user can be safe today, without waiting for a change to the service.
    pub fn is_recommendation_safe(&self) -> bool {
        match &self.mend {
            Remedy::Policy(_) => true,
            // This is false for every result of `advise`. Only an `Advice` that a library user builds can have answers
            // that leave the service unchanged.
            Remedy::Answers { answers, .. } => !answers.iter().any(Answer::is_of_service),
            // No safe replacement is on offer, so the user is safe only if the current policy already is.
            Remedy::Unneeded | Remedy::None => self.is_safe(),
        }
    }

    pub(super) const fn found_no_remedy(&self) -> bool {
        matches!(self.mend, Remedy::None)
    }
}
