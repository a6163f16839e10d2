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
//! These field names are released. Read `mend` as "fix", and `meanwhile` as "stopgap".
//!
//! The *recommended* policy is the one that the user should adopt today. In the example, that is the stopgap, because
//! the service still ignores keys. The stopgap is not safe: the network can deliver its one request twice.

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
    /// What has to change. [`judge`](super::judge) does not look for a fix, and always leaves this as `Unneeded`.
    pub mend: Remedy,
    /// A stopgap policy that limits the harm, with its outcomes. It is offered if the remedy is `Answers` or `None`.
    pub meanwhile: Option<Fix>,
}

/// What has to change for a client to be safe.
#[derive(Clone, Debug)]
pub enum Remedy {
    /// Nothing has to change. The current policy is recommended.
    Unneeded,
    /// Only the retry policy has to change. The [`Fix`] holds the recommended policy and its outcomes.
    Policy(Fix),
    /// More than the retry policy has to change. Normally the service has to, and the stopgap is recommended until it
    /// does. A change can also be on the user's side, such as saving the key so that it survives a crash.
    Answers {
        /// The changes, as new answers to the questionnaire, such as that the service honours keys.
        answers: Vec<Answer>,
        /// The user's scenario with the new answers applied.
        scenario: Box<Scenario>,
        /// The policy that is safe in the new `scenario`.
        mend: Fix,
    },
    /// No change was found that makes the client safe. The stopgap is recommended.
    None,
}

impl Advice {
    /// Whether the task can complete, and no run ends in a duplicate, a false success or a false failure.
    pub const fn is_safe(&self) -> bool {
        self.now.passes()
    }

    /// The smallest failing run, if there is one.
    pub fn counterexample(&self) -> Option<Scenario> {
        // `SpecAdvice` is the same advice for a `RunSpec`, and has the code that builds example runs.
        SpecAdvice::from(self).counterexample().map(|run| run.to_scenario())
    }

    /// The user's scenario with the recommended policy.
    ///
    /// A [`Scenario`] cannot express a pinned key, so such a policy is approximated:
    ///
    /// - A pinned client that resends gets one key for all attempts (`per-intent`).
    /// - A pinned client that sends once gets a single attempt, which has no key if the service stores none.
    pub fn recommended(&self) -> Scenario {
        // `recommended_scenario` comes without a fault, so put the user's fault back.
        Scenario { fault: self.scenario.fault.clone(), ..SpecAdvice::from(self).recommended_scenario() }
    }

    /// The results of the recommended policy against today's service.
    pub(super) fn recommended_results(&self) -> &SweepResult {
        if let Remedy::Policy(safe_policy) = &self.mend {
            return &safe_policy.swept;
        }
        match &self.meanwhile {
            Some(stopgap) => &stopgap.swept,
            None => &self.now,
        }
    }

    /// Whether the user can be safe today, by making only the changes that are in their own hands.
    ///
    /// This judges the remedy in `mend`, and does not look at the stopgap.
    pub fn is_recommendation_safe(&self) -> bool {
        match &self.mend {
            Remedy::Policy(_) => true,
            Remedy::Answers { answers, .. } => {
                let service_must_change = answers.iter().any(Answer::is_of_service);
                !service_must_change
            }
            // No safe replacement is on offer, so the user is safe only if the current policy already is.
            Remedy::Unneeded | Remedy::None => self.is_safe(),
        }
    }

    pub(super) const fn found_no_remedy(&self) -> bool {
        matches!(self.mend, Remedy::None)
    }
}
